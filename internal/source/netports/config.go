package netports

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source"
)

// A config has the interfaces in /etc/network/interfaces and in the files that it includes, by name.
type config map[string]*entry

// An entry is the configuration of one interface.
type entry struct {
	auto      bool     // the interface is started at boot
	virtual   bool     // the interface is no physical port: it is created when it is started
	lower     []string // the interfaces directly below this one, such as the ports of a bridge
	addresses []netip.Addr
}

// maxFiles limits the number of files that are read, so that files which include each other cause no endless loop.
const maxFiles = 100

// readConfig reads an interfaces file and the files that it includes. If the file does not exist, the config is empty.
func readConfig(name string) (config, error) {
	c := config{}
	files := []string{name}
	for i := 0; i < len(files) && i < maxFiles; i++ {
		text, err := source.ReadFile(files[i])
		// An included file may be unreadable: it can be a directory, or be protected because it contains secrets.
		isUnreadableInclude := i > 0 && err != nil
		if errors.Is(err, fs.ErrNotExist) || isUnreadableInclude {
			continue
		}
		if err != nil {
			return c, fmt.Errorf("read the configuration of the ports: %w", err)
		}

		for _, pattern := range c.parse(string(text)) {
			if !filepath.IsAbs(pattern) {
				pattern = filepath.Join(filepath.Dir(files[i]), pattern)
			}
			found, _ := filepath.Glob(pattern) // a wrong pattern includes nothing
			files = append(files, found...)
		}
	}
	return c, nil
}

// findOrAddEntry returns the entry of an interface, and creates it if there is none.
func (c config) findOrAddEntry(name string) *entry {
	name, _, _ = strings.Cut(name, ":") // an alias such as eno1:0 only adds an address to eno1
	if c[name] == nil {
		c[name] = &entry{}
	}
	return c[name]
}

// parse adds the entries of a file, and returns the patterns of the files that it includes.
func (c config) parse(text string) (includes []string) {
	current, name := &entry{}, "" // the last "iface" stanza; options before the first one are discarded
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}

		switch key, values := strings.ReplaceAll(words[0], "_", "-"), words[1:]; key {
		case "source":
			includes = append(includes, values[0])
		case "source-directory":
			includes = append(includes, values[0]+"/*")
		case "auto", "allow-ovs":
			for _, started := range values {
				c.findOrAddEntry(started).auto = true
			}
		case "iface":
			name = values[0]
			current = c.findOrAddEntry(name)
		case "bond-master":
			bond := c.findOrAddEntry(values[0])
			bond.lower = append(bond.lower, portNames([]string{name})...)
		default:
			current.set(key, values)
		}
	}
	return includes
}

// set applies one option of an "iface" stanza.
func (e *entry) set(key string, values []string) {
	switch key {
	case "address":
		text, _, _ := strings.Cut(values[0], "/")
		if addr, err := netip.ParseAddr(text); err == nil {
			e.addresses = append(e.addresses, addr)
		}
	case "bridge-ports", "bond-slaves", "slaves", "vlan-raw-device", "ovs-ports", "ovs-bonds":
		e.virtual = true
		e.lower = append(e.lower, portNames(values)...)
	case "ovs-type":
		e.virtual = values[0] != "OVSPort"
	case "link-type", "vxlan-id", "veth-peer-name", "vrf-table", "tunnel-mode", "pre-up":
		e.virtual = true
	}
}

var portName = regexp.MustCompile(`^[\w.-]+$`)

// portNames returns the plain interface names in a list of ports. It leaves out keywords and patterns. If a pattern matches no interface,
// that does not mean that a port is missing.
func portNames(words []string) (names []string) {
	for i, word := range words {
		isPattern := i > 0 && slices.Contains([]string{"regex", "glob"}, words[i-1])
		isKeyword := slices.Contains([]string{"none", "all", "regex", "noregex", "glob"}, word)
		if !isPattern && !isKeyword && portName.MatchString(word) {
			names = append(names, word)
		}
	}
	return names
}

func (c config) startedAtBoot() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if c[name].auto {
			names = append(names, name)
		}
	}
	return names
}

// vlanName matches a name such as eno1.50, which defines a VLAN on eno1 without any option.
var vlanName = regexp.MustCompile(`^(.+)\.\d+$`)

// below returns the interfaces that are configured directly below an interface: the ports of a bridge or bond, or the parent of a VLAN.
func (c config) below(name string) []string {
	if e := c[name]; e != nil && e.lower != nil {
		return e.lower
	}
	if vlan := vlanName.FindStringSubmatch(name); vlan != nil {
		return vlan[1:]
	}
	return nil
}

// ports returns the physical ports that are configured below an interface, at any depth, or the interface itself if it is a physical
// port. It does not check whether they exist.
func (c config) ports(name string) (all []Missing) {
	seen := map[string]bool{}
	queue := []Missing{{Name: name}}
	for len(queue) > 0 {
		current := queue[0]
		queue = queue[1:]
		if seen[current.Name] {
			continue
		}
		seen[current.Name] = true

		lower := c.below(current.Name)
		for _, port := range lower {
			queue = append(queue, Missing{Name: port, Of: current.Name})
		}

		e := c[current.Name]
		isVirtual := e != nil && e.virtual
		if lower == nil && !isVirtual {
			all = append(all, current)
		}
	}
	return all
}

// interfaceFor looks for the interface that should get an address in the network u at boot. It returns the name of that interface, and the
// address. The name is "" if there is no such interface.
func (c config) interfaceFor(u Use) (string, netip.Addr) {
	for _, name := range c.startedAtBoot() {
		if i := slices.IndexFunc(c[name].addresses, u.contains); i >= 0 {
			return name, c[name].addresses[i]
		}
	}
	return "", netip.Addr{}
}
