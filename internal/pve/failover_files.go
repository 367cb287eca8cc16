package pve

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"path"
)

// FailoverFileNames returns the files below /etc/pve that a FailoverConfig is made of, except the configurations of the guests. Each of the
// files can be missing.
func FailoverFileNames() []string {
	return []string{
		"datacenter.cfg", "storage.cfg", "ha/resources.cfg", "ha/groups.cfg", "ha/rules.cfg",
		"mapping/pci.cfg", "mapping/usb.cfg", "mapping/directory.cfg", "virtual-guest/cpu-models.conf", AcceptedFile, DrillsFile,
	}
}

// GuestDir returns the directory below /etc/pve with the configurations of a node's VMs (qemu) or containers (lxc).
func GuestDir(node, kind string) string {
	if kind == KindVM {
		kind = "qemu-server"
	}
	return path.Join("nodes", node, kind)
}

// ParseFailoverConfig builds a FailoverConfig from the files of /etc/pve. files has the text of each of FailoverFileNames, by name. needs
// has the needs of all guests whose configuration was read.
func ParseFailoverConfig(files map[string]string, needs map[GuestID]GuestNeeds) FailoverConfig {
	c := FailoverConfig{
		Scheduler: ParseProperties(ParseGuestFile(files["datacenter.cfg"])["crs"])["ha"], // datacenter.cfg has the syntax of a guest's file
		Resources: parseHAResources(files["ha/resources.cfg"]),
		Storages:  map[string]Storage{},
		Guests:    map[int]GuestNeeds{},
		DisksOn:   map[GuestID][]string{},
		Mappings:  map[string]map[string][]MappedDevice{},
		CPUTypes:  parseCPUTypes(files["virtual-guest/cpu-models.conf"]),
		Complete:  true,
		Accepted:  ParseAccepted(files[AcceptedFile]),
	}
	c.Drills, _ = ParseDrills(files[DrillsFile]) // a damaged file must not prevent a forecast; `quorate status` reports it

	c.Rules = parseObjects[HARule](files["ha/rules.cfg"], "rule")
	c.Rules = append(c.Rules, RulesOfGroups(parseObjects[HAGroup](files["ha/groups.cfg"], "group"), c.Resources)...)

	c.Storages["local"] = Storage{ID: "local", Type: "dir", Path: "/var/lib/vz"} // Proxmox VE has this storage even if storage.cfg lacks it
	for _, s := range parseObjects[Storage](files["storage.cfg"], "storage") {
		if s.ID == "local" {
			s.Nodes = nil // Proxmox VE ignores a restriction of the storage local to some nodes
		}
		c.Storages[s.ID] = s
	}

	c.addMappings("pci/", files["mapping/pci.cfg"])
	c.addMappings("usb/", files["mapping/usb.cfg"])
	c.addMappings("dir/", files["mapping/directory.cfg"])

	for id, g := range needs {
		c.DisksOn[id] = g.diskStorages()
		if _, underHA := c.Resources[id.String()]; underHA || g.LimitsOthers() {
			c.Guests[id.VMID] = g
		}
	}
	return c
}

// addMappings adds the mappings in a file below mapping/. Each has a line "map node=NODE,…" for each of its devices.
func (c FailoverConfig) addMappings(prefix, text string) {
	for _, mapping := range parseMappingSections(text) {
		devices := map[string][]MappedDevice{} // by node
		for _, value := range mapping.Values["map"] {
			p := ParseProperties(value)
			device := MappedDevice{Path: p["path"], ID: p["id"], Subsystem: p["subsystem-id"], IOMMUGroup: p["iommugroup"]}
			devices[p["node"]] = append(devices[p["node"]], device)
		}
		c.Mappings[prefix+mapping.ID] = devices
	}
}

// FailoverFiles reads a FailoverConfig from /etc/pve repeatedly. It reads the configuration of a guest again only if its version in .vmlist
// has changed. It is not safe for concurrent use.
type FailoverFiles struct {
	guests  map[listedGuest]GuestNeeds
	started Int // the start time of pmxcfs at the last read; the versions in guests are valid only for that process
}

// A listedGuest is an entry of the file .vmlist. Its version grows with each change of the configuration.
type listedGuest struct {
	VMID    int64  `json:"-"`
	Node    string `json:"node"`
	Type    string `json:"type"`
	Version int64  `json:"version"`
}

const guestList = ".vmlist"

// failoverTexts are the files of FailoverFileNames, and the list of guests with the versions of their configurations.
type failoverTexts struct {
	started Int // the start time of pmxcfs
	files   map[string][]byte
	guests  []byte
}

func readFailoverTexts(etcPVE fs.FS) (t failoverTexts, err error) {
	// Read the start time first. If pmxcfs restarts during this call, the next call then sees another start time.
	t.started = readGuestsVersion(etcPVE).Started
	t.files = map[string][]byte{}
	for _, name := range FailoverFileNames() {
		if t.files[name], err = ReadFileIfExists(etcPVE, name); err != nil {
			return t, err
		}
	}
	// Read the guest list last. If pmxcfs has stopped meanwhile, the files above only seemed to be missing, but this read fails.
	t.guests, err = ReadFile(etcPVE, guestList)
	return t, err
}

// stamp returns a hash of the texts and of the start time of pmxcfs.
func (t failoverTexts) stamp() uint64 {
	h := fnv.New64a() // its writes never fail
	_, _ = fmt.Fprintln(h, t.started)
	for _, name := range FailoverFileNames() {
		_, _ = h.Write(t.files[name])
		_, _ = h.Write([]byte{0})
	}
	_, _ = h.Write(t.guests)
	return h.Sum64()
}

// ReadFailoverStamp returns a number that changes if the FailoverConfig in /etc/pve may have changed. It reads a fixed number of files.
func ReadFailoverStamp(etcPVE fs.FS) (uint64, error) {
	texts, err := readFailoverTexts(etcPVE)
	if err != nil {
		return 0, err
	}
	return texts.stamp(), nil
}

// Read reads the configuration. A guest that has just moved to another node can be missing.
func (f *FailoverFiles) Read(etcPVE fs.FS) (FailoverConfig, error) {
	texts, err := readFailoverTexts(etcPVE)
	if err != nil {
		return FailoverConfig{}, err
	}
	listed, err := parseGuestList(texts.guests)
	if err != nil {
		return FailoverConfig{}, err
	}

	if texts.started != f.started { // after a restart, pmxcfs reuses version numbers, so the cached needs cannot be trusted
		f.guests = nil
	}
	f.started = texts.started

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

	files := map[string]string{}
	for name, text := range texts.files {
		files[name] = string(text)
	}
	config := ParseFailoverConfig(files, needs)
	config.Stamp = texts.stamp()
	return config, nil
}

func readGuestList(etcPVE fs.FS) ([]listedGuest, error) {
	text, err := ReadFile(etcPVE, guestList)
	if err != nil {
		return nil, err
	}
	return parseGuestList(text)
}

func parseGuestList(text []byte) (all []listedGuest, err error) {
	var list struct {
		IDs map[int64]listedGuest `json:"ids"`
	}
	if err := UnmarshalStrict(text, &list); err != nil {
		return nil, fileError(Type, guestList, err)
	}
	for vmid, l := range list.IDs {
		l.VMID = vmid
		all = append(all, l)
	}
	return all, nil
}
