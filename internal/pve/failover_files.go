package pve

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"path"
	"strings"
)

// FailoverFileNames returns the files below /etc/pve that a FailoverConfig is made of, beside those of the guests. Each can be missing.
func FailoverFileNames() []string {
	return []string{
		"datacenter.cfg", "storage.cfg", "ha/resources.cfg", "ha/groups.cfg", "ha/rules.cfg",
		"mapping/pci.cfg", "mapping/usb.cfg", "mapping/directory.cfg", AcceptedFile, DrillsFile,
	}
}

// GuestDir returns the directory below /etc/pve with the configurations of a node's VMs (qemu) or containers (lxc).
func GuestDir(node, kind string) string {
	if kind == KindVM {
		kind = "qemu-server"
	}
	return path.Join("nodes", node, kind)
}

// ParseFailoverConfig returns the configuration in the files of FailoverFileNames. needs has those of all guests that were read.
func ParseFailoverConfig(files map[string]string, needs map[GuestID]GuestNeeds) FailoverConfig {
	c := FailoverConfig{
		Scheduler: ParseProperties(ParseGuestFile(files["datacenter.cfg"])["crs"])["ha"], // both files have lines KEY: VALUE
		Resources: parseHAResources(files["ha/resources.cfg"]),
		Storages:  map[string]Storage{},
		Guests:    map[int]GuestNeeds{},
		DisksOn:   map[GuestID][]string{},
		Mappings:  map[string]map[string]int{},
		Complete:  true,
		Accepted:  ParseAccepted(files[AcceptedFile]),
	}
	c.Drills, _ = ParseDrills(files[DrillsFile]) // a damaged file must not prevent a forecast; `quorate status` reports it
	c.Rules = parseSections[HARule](files["ha/rules.cfg"], "rule")
	c.Rules = append(c.Rules, RulesOfGroups(parseSections[HAGroup](files["ha/groups.cfg"], "group"), c.Resources)...)
	c.Storages["local"] = Storage{ID: "local", Type: "dir", Path: "/var/lib/vz"} // exists also without an entry
	for _, s := range parseSections[Storage](files["storage.cfg"], "storage") {
		if s.ID == "local" {
			s.Nodes = nil // Proxmox VE ignores them
		}
		c.Storages[s.ID] = s
	}
	c.addMappings("pci/", files["mapping/pci.cfg"])
	c.addMappings("usb/", files["mapping/usb.cfg"])
	c.addMappings("dir/", files["mapping/directory.cfg"])
	for id, g := range needs {
		c.DisksOn[id] = g.diskStorages()
		if _, underHA := c.Resources[id.String()]; underHA || g.usesExclusiveDevice() {
			c.Guests[id.VMID] = g
		}
	}
	return c
}

// parseSections reads a file with sections: a line "TYPE: NAME", and indented lines "KEY VALUE". A key without a value is true.
// nameKey is the property of the name.
func parseSections[T any](text, nameKey string) []T {
	var sections []Settings
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case line[0] != ' ' && line[0] != '\t':
			kind, name, _ := strings.Cut(line, ":")
			sections = append(sections, Settings{"type": strings.ToLower(kind), nameKey: strings.TrimSpace(name)})
		case len(sections) == 0:
		case len(words) == 1:
			sections[len(sections)-1][words[0]] = "1"
		default:
			sections[len(sections)-1][words[0]] = strings.Join(words[1:], " ")
		}
	}
	all := make([]T, len(sections))
	for i, s := range sections {
		readObject(s, &all[i])
	}
	return all
}

// addMappings reads a file of mappings: a line with the name, and an indented line "map node=NODE,…" for each device.
func (c FailoverConfig) addMappings(prefix, text string) {
	devices := map[string]int{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case line[0] != ' ' && line[0] != '\t':
			devices = map[string]int{}
			c.Mappings[prefix+words[0]] = devices
		case words[0] == "map":
			devices[ParseProperties(strings.Join(words[1:], " "))["node"]]++
		}
	}
}

// FailoverFiles reads a FailoverConfig from /etc/pve again and again. It reads the configuration of a guest only if its version has
// changed. It is not safe for concurrent use.
type FailoverFiles struct {
	guests  map[listedGuest]GuestNeeds
	version int64 // of the list of guests
}

// A listedGuest is an entry of the file .vmlist. Its version grows with each change of the configuration.
type listedGuest struct {
	VMID    int64  `json:"-"`
	Node    string `json:"node"`
	Type    string `json:"type"`
	Version int64  `json:"version"`
}

const guestList = ".vmlist"

// FailoverStamp returns a function whose result changes if the FailoverConfig in /etc/pve may have changed. It reads a fixed number of files.
func FailoverStamp() func(etcPVE fs.FS) (uint64, error) {
	seed := maphash.MakeSeed()
	return func(etcPVE fs.FS) (uint64, error) {
		var h maphash.Hash
		h.SetSeed(seed)
		for _, name := range append(FailoverFileNames(), guestList) {
			text, err := ReadFileIfExists(etcPVE, name)
			if err != nil {
				return 0, err
			}
			_, _ = h.Write(text) // it never fails
			_ = h.WriteByte(0)
		}
		return h.Sum64(), nil
	}
}

// Read reads the configuration. A guest that has just moved to another node can be missing.
func (f *FailoverFiles) Read(etcPVE fs.FS) (FailoverConfig, error) {
	files := map[string]string{}
	for _, name := range FailoverFileNames() {
		text, err := ReadFileIfExists(etcPVE, name)
		if err != nil {
			return FailoverConfig{}, err
		}
		files[name] = string(text)
	}
	listed, version, err := readGuestList(etcPVE) // last, because without pmxcfs the other files only seem to be missing
	if err != nil {
		return FailoverConfig{}, err
	}
	if version < f.version { // pmxcfs has restarted, and uses the same versions again
		f.guests = nil
	}
	f.version = version
	current := make(map[listedGuest]GuestNeeds, len(listed))
	needs := make(map[GuestID]GuestNeeds, len(listed))
	for _, l := range listed {
		g, known := f.guests[l]
		if !known {
			text, err := ReadFile(etcPVE, fmt.Sprintf("%s/%d.conf", GuestDir(l.Node, l.Type), l.VMID))
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err != nil {
				return FailoverConfig{}, err
			}
			g = NeedsOf(l.Type, l.Node, ParseGuestFile(string(text)))
		}
		current[l] = g
		needs[GuestID{l.Type, int(l.VMID)}] = g
	}
	f.guests = current
	return ParseFailoverConfig(files, needs), nil
}

func readGuestList(etcPVE fs.FS) (all []listedGuest, version int64, err error) {
	text, err := ReadFile(etcPVE, guestList)
	if err != nil {
		return nil, 0, err
	}
	var list struct {
		Version int64                 `json:"version"`
		IDs     map[int64]listedGuest `json:"ids"`
	}
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, 0, fileError(Type, guestList, err)
	}
	for vmid, l := range list.IDs {
		l.VMID = vmid
		all = append(all, l)
	}
	return all, list.Version, nil
}

// LocalNeeds returns which of the bridges and snippets that HA guests need this node has, by their names. root is its root directory.
// The API hides these from some users. Other paths are left out, because the sandbox of a service can hide them.
func (c FailoverConfig) LocalNeeds(root fs.FS) map[string]bool {
	has := map[string]bool{}
	exists := func(name string) error {
		_, err := fs.Stat(root, strings.TrimPrefix(path.Clean(name), "/"))
		return err
	}
	for _, n := range c.Questions(nil).Needs {
		name := c.HostPath(n)
		storage := c.Storages[n.Storage()]
		isLocalFile := n.Kind == NeedFile && name != "" && !storage.IsShared() && exists(storage.Path) == nil
		if n.Kind != NeedBridge && !isLocalFile {
			continue
		}
		switch err := exists(name); {
		case err == nil:
			has[n.Name] = true
		case errors.Is(err, fs.ErrNotExist) && isLocalFile:
			has[n.Name] = false
		}
	}
	return has
}
