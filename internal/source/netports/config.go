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

// A config has the entries of /etc/network/interfaces and of the files that it includes, by name.
type config map[string]*entry

type entry struct {
	auto      bool // it is started at boot
	virtual   bool // it is created when it is started
	lower     []string
	addresses []netip.Addr
}

// maxFiles ends a loop of files that include each other.
const maxFiles = 100

// readConfig returns no entries if the file does not exist.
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

func (c config) findOrAddEntry(name string) *entry {
	name, _, _ = strings.Cut(name, ":") // eno1:0 is a further address of eno1
	if c[name] == nil {
		c[name] = &entry{}
	}
	return c[name]
}

// parse adds the entries of a file, and returns the patterns of the files that it includes.
func (c config) parse(text string) (includes []string) {
	current, name := &entry{}, ""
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

// portNames leaves out the patterns in a list of ports. They need not match anything.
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

// vlanName matches a VLAN that needs no entry: eno1.50.
var vlanName = regexp.MustCompile(`^(.+)\.\d+$`)

// below returns the interfaces that are configured right below one.
func (c config) below(name string) []string {
	if e := c[name]; e != nil && e.lower != nil {
		return e.lower
	}
	if vlan := vlanName.FindStringSubmatch(name); vlan != nil {
		return vlan[1:]
	}
	return nil
}

// ports returns the physical ports that are configured at and below an interface.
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

// interfaceFor returns the interface that gets an address of a network at boot, or "".
func (c config) interfaceFor(u Use) (string, netip.Addr) {
	for _, name := range c.startedAtBoot() {
		if i := slices.IndexFunc(c[name].addresses, u.contains); i >= 0 {
			return name, c[name].addresses[i]
		}
	}
	return "", netip.Addr{}
}
