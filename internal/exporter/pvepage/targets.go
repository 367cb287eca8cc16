package pvepage

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// A target is a host with a Proxmox VE API. It is normalized, so different spellings of one name or address compare equal.
type target struct {
	host string // an address in its shortest form, or a name in lower case
	port uint16 // 0 if no port was given
}

func (t target) String() string {
	if t.port == 0 {
		return t.host
	}
	return net.JoinHostPort(t.host, strconv.Itoa(int(t.port)))
}

var hostLabel = regexp.MustCompile(`^\w[\w-]*$`)

func isHostName(name string) bool {
	const longestName, longestLabel = 253, 63
	for label := range strings.SplitSeq(name, ".") {
		if len(label) > longestLabel || !hostLabel.MatchString(label) {
			return false
		}
	}
	return len(name) <= longestName
}

// parseTarget parses HOST, HOST:PORT, ADDRESS or [ADDRESS]:PORT. It refuses everything that a URL parser could understand
// differently: schemes, users, paths, escapes and spaces.
func parseTarget(s string) (t target, err error) {
	brackets := strings.HasPrefix(s, "[")
	host, port, err := net.SplitHostPort(s)
	switch hasPort := err == nil; {
	case hasPort:
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return t, errors.New("the port must be a number from 1 to 65535")
		}
		t.port = uint16(n)
	case brackets && strings.HasSuffix(s, "]"):
		host = s[1 : len(s)-1]
	default:
		host = s
	}

	addr, err := netip.ParseAddr(host)
	isAddress := err == nil
	bracketsFit := !brackets || addr.Is6() // only an IPv6 address may stand in brackets
	switch {
	case isAddress && addr.Zone() != "":
		return t, errors.New("addresses with a zone are not supported")
	case isAddress && bracketsFit:
		t.host = addr.Unmap().String()
	case !isAddress && !brackets && isHostName(host):
		t.host = strings.ToLower(host)
	default:
		return t, errors.New("expected HOST, HOST:PORT or [ADDRESS]:PORT")
	}
	return t, nil
}

// Targets are the allowed targets of each module.
type Targets struct{ allowed map[login]bool }

// anyModule is the module name of a Targets entry that is valid for all modules.
const anyModule = ""

// ParseTargets parses entries of the form [MODULE=]TARGET. An entry without a module is for the module "default". An entry without a port
// allows only the port of the module, or pve.DefaultPort. An empty list allows only the loopback addresses, for all modules.
func ParseTargets(list []string) (Targets, error) {
	t := Targets{map[login]bool{}}
	if len(list) == 0 {
		for _, here := range []string{"localhost", "127.0.0.1", "::1"} {
			t.allowed[login{anyModule, target{host: here}}] = true
		}
	}

	for _, s := range list {
		module, host := defaultModule, s
		if i := strings.LastIndexByte(s, '='); i >= 0 { // a host contains no "="
			module, host = s[:i], s[i+1:]
			if module == "" {
				return Targets{}, fmt.Errorf("--pve.dropin.target %q: module is missing before the =", s)
			}
		}

		one, err := parseTarget(host)
		if err != nil {
			return Targets{}, fmt.Errorf("--pve.dropin.target %q: %w", s, err)
		}
		t.allowed[login{module, one}] = true
	}
	return t, nil
}

// allow reports whether the credentials of module may be sent to t. It also returns t, with defaultPort filled in if t had no port.
func (l Targets) allow(module string, t target, defaultPort uint16) (target, bool) {
	if t.port == 0 {
		t.port = defaultPort
	}
	for _, m := range []string{module, anyModule} {
		listedWithPort := l.allowed[login{m, t}]
		listedWithoutPort := t.port == defaultPort && l.allowed[login{m, target{host: t.host}}]
		if listedWithPort || listedWithoutPort {
			return t, true
		}
	}
	return t, false
}
