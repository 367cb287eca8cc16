package pve

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
)

// A Failover has the facts that decide whether HA guests can start on other nodes: the configuration, and what the nodes provide. It does
// not have the current state of the cluster. Several goroutines share a Failover, so it must not be changed.
type Failover struct {
	FailoverConfig
	Offers
	// GuestsReadAt is when the oldest configuration of an HA guest was read. Only an exporter with a token sets it; the others read all at once.
	GuestsReadAt time.Time `json:",omitzero"`
}

// A FailoverConfig is the part of a Failover that is in the configuration of the cluster.
type FailoverConfig struct {
	Scheduler string                // the HA scheduler in the option crs: basic, static or dynamic; "" means basic
	Resources map[string]HAResource // by SID
	Rules     []HARule              // includes each HA group that has resources, converted to a rule
	Storages  map[string]Storage    // by ID
	// Guests has the HA guests, and other guests that use a PCI device or ballooning, by VMID. A guest is missing if it was not read.
	Guests map[int]GuestNeeds
	// DisksOn has, for each guest that was read, the storages that hold its disks. In a result of ReadFailoverConfig, only the HA guests
	// were read. It is nil with a token.
	DisksOn map[GuestID][]string
	// Mappings has the devices of the resource mappings, by the name of the mapping as in Need.Name (pci/gpu), and then by node.
	Mappings map[string]map[string][]MappedDevice
	// CPUTypes has the built-in and the custom CPU types by name.
	CPUTypes map[string]CPUType
	// Complete is false if the configuration is from the API. It then has no Mappings, no custom CPUTypes, and perhaps not all Storages.
	Complete bool
	Accepted Accepted
	Drills   Drills // nil if they are unknown
	// Stamp is the result of ReadFailoverStamp for the files that were read. Only FailoverFiles sets it.
	Stamp uint64
}

// IsShared reports whether all nodes that have the storage see the same content (PVE::Storage::Plugin).
func (s Storage) IsShared() bool {
	always := []string{"iscsi", "nfs", "cifs", "glusterfs", "rbd", "cephfs", "iscsidirect", "zfs", "drbd", "pbs", "nvmeof"}
	return s.Shared.V || slices.Contains(always, s.Type)
}

// IsLVM reports whether a type of storage lies in a volume group.
func IsLVM(storageType string) bool { return storageType == "lvm" || storageType == "lvmthin" }

// EnabledOn reports whether the configuration allows the storage on a node.
func (s Storage) EnabledOn(node string) bool {
	isForNode := len(s.Nodes) == 0 || slices.Contains(s.Nodes, node)
	return isForNode && !s.Disabled.V
}

// InOwnCeph reports whether the storage is in the Ceph of this cluster.
func (s Storage) InOwnCeph() bool {
	isCeph := s.Type == "rbd" || s.Type == "cephfs"
	return isCeph && s.Rest["monhost"] == "" // only a storage in an external Ceph names the monitors
}

// StorageOf returns the storage of a need for a volume or a file. For a path, it returns the storage whose directory contains that path; if
// the directories of several storages are nested, the innermost counts. The result is the zero Storage if there is none.
func (c FailoverConfig) StorageOf(n Need) (found Storage) {
	if n.Kind != NeedPath {
		return c.Storages[n.Storage()]
	}
	name := path.Clean(n.Name) + "/"
	for _, id := range slices.Sorted(maps.Keys(c.Storages)) {
		s := c.Storages[id]
		containsPath := strings.HasPrefix(name, path.Clean(s.Path)+"/")
		if containsPath && len(s.Path) > len(found.Path) {
			found = s
		}
	}
	return found
}

// RulesOfGroups returns HA groups as node affinity rules, as Proxmox VE 9 converts them. Each has the name of its group.
func RulesOfGroups(groups []HAGroup, resources map[string]HAResource) (rules []HARule) {
	members := map[string]List{}
	for sid, r := range resources {
		members[r.Group] = append(members[r.Group], sid)
	}
	for _, g := range groups {
		if sids := members[g.Name]; sids != nil {
			slices.Sort(sids)
			rules = append(rules, HARule{Name: g.Name, Type: "node-affinity", Resources: sids, Nodes: g.Nodes, Strict: g.Restricted})
		}
	}
	return rules
}

// parallelConfigs is the number of configurations of guests that are read at the same time.
const parallelConfigs = 8

// ReadFailoverConfig reads a FailoverConfig from the API, with one request for each HA guest. The result has no mappings and no accepted
// risks. On a node, FailoverFiles reads the complete configuration, and is much faster.
func ReadFailoverConfig(ctx context.Context, api API, guests []Guest) (c FailoverConfig, err error) {
	resources, err := HAResources().ByName(ctx, api)
	if err != nil {
		return c, err
	}
	if c, err = ReadHAConfig(ctx, api, resources); err != nil {
		return c, err
	}

	var haGuests []Guest
	for _, g := range guests {
		if _, underHA := c.Resources[g.SID()]; underHA {
			haGuests = append(haGuests, g)
		}
	}
	c.Guests = readGuestNeeds(ctx, api, haGuests)

	c.DisksOn = map[GuestID][]string{}
	for _, g := range guests {
		if needs, read := c.Guests[g.VMID]; read {
			c.DisksOn[g.ID()] = needs.diskStorages()
		}
	}
	return c, nil
}

// ReadHAConfig reads from the API the part of a FailoverConfig that is not about single guests. resources are all HA resources, by SID.
func ReadHAConfig(ctx context.Context, api API, resources map[string]HAResource) (c FailoverConfig, err error) {
	options, err := ClusterOptions().List(ctx, api)
	if err != nil {
		return c, err
	}

	c.Resources = resources
	c.CPUTypes = parseCPUTypes("")
	c.Scheduler = ParseProperties(options[0].Rest["crs"])["ha"]
	if c.Storages, err = Storages().ByName(ctx, api); err != nil {
		return c, err
	}
	if c.Rules, err = HARules().List(ctx, api); err != nil && !IsKind(err, NotImplemented) {
		return c, err
	}

	isInGroup := func(r HAResource) bool { return r.Group != "" }
	if !slices.ContainsFunc(slices.Collect(maps.Values(resources)), isInGroup) {
		return c, nil
	}
	groups, err := HAGroups().List(ctx, api)
	if err != nil && !Says(err, "migrated to rules") {
		return c, err
	}

	// Until Proxmox VE 9 has migrated a group, it also lists it as a rule. Two node rules for one resource would count as a conflict.
	for _, g := range groups {
		c.Rules = slices.DeleteFunc(c.Rules, func(r HARule) bool { return r.Name == "ha-group-"+g.Name })
	}
	c.Rules = append(c.Rules, RulesOfGroups(groups, resources)...)
	return c, nil
}

// ReadStartConfig reads from the API the part of a FailoverConfig that decides whether the given guests can start on a node: the storages,
// the CPU types and the needs of these guests.
func ReadStartConfig(ctx context.Context, api API, guests []Guest) (c FailoverConfig, err error) {
	c.CPUTypes = parseCPUTypes("")
	if c.Storages, err = Storages().ByName(ctx, api); err != nil {
		return c, err
	}

	configs, err := parallel.MapLimit(guests, parallelConfigs, func(g Guest) (Settings, error) {
		if g.MovesLive() {
			return readGuestConfig(ctx, api, g, "config?current=1") // a live migration does not apply the pending changes
		}
		return readGuestConfig(ctx, api, g, "config")
	})
	if err != nil {
		return c, err
	}
	c.Guests = map[int]GuestNeeds{}
	for i, g := range guests {
		c.Guests[g.VMID] = NeedsOf(g.Kind, g.Node, configs[i])
	}
	return c, nil
}

// readGuestNeeds reads the needs of guests from the API, by VMID. It leaves out the guests whose configuration cannot be read.
func readGuestNeeds(ctx context.Context, api API, guests []Guest) map[int]GuestNeeds {
	configs, _ := parallel.MapLimit(guests, parallelConfigs, func(g Guest) (Settings, error) {
		config, _ := readGuestConfig(ctx, api, g, "config")
		return config, nil
	})
	all := map[int]GuestNeeds{}
	for i, g := range guests {
		if configs[i] != nil {
			all[g.VMID] = NeedsOf(g.Kind, g.Node, configs[i])
		}
	}
	return all
}

// ReadNeeds reads the needs of a guest at its next start, which applies the pending changes.
func ReadNeeds(ctx context.Context, api API, g Guest) (GuestNeeds, error) {
	config, err := readGuestConfig(ctx, api, g, "config")
	if err != nil {
		return GuestNeeds{}, err
	}
	return NeedsOf(g.Kind, g.Node, config), nil
}

// A GuestUse is what the configuration of a guest says about its start and its disks.
type GuestUse struct {
	OnBoot  bool     // it has the option "Start at boot"
	DisksOn []string // the storages with its disks, ordered by name
	Needs   GuestNeeds
}

// ReadGuestUse reads the configuration of a guest on its node, without pending changes.
func ReadGuestUse(ctx context.Context, api API, g Guest) (GuestUse, error) {
	config, err := readGuestConfig(ctx, api, g, "config?current=1")
	if err != nil {
		return GuestUse{}, err
	}

	needs := NeedsOf(g.Kind, g.Node, config)
	return GuestUse{OnBoot: On(config["onboot"]), DisksOn: needs.diskStorages(), Needs: needs}, nil
}

// readGuestConfig reads the configuration of a guest from the API, in the form that ParseGuestFile returns. The API returns the raw LXC
// settings of a container as a list of [key, value] pairs. The mounts among them are stored under RawMountKey, one in each line.
func readGuestConfig(ctx context.Context, api API, g Guest, path string) (Settings, error) {
	answer, err := Read[json.RawMessage](ctx, api, NodePath(g.Node, g.ID().Label()+"/"+path))
	if err != nil {
		return nil, err
	}
	var config Settings
	if err := json.Unmarshal(answer, &config); err != nil {
		return nil, err
	}
	var raw struct{ LXC [][2]string }
	if err := json.Unmarshal(answer, &raw); err != nil {
		return nil, err
	}
	for _, pair := range raw.LXC {
		if pair[0] == RawMountKey {
			config[RawMountKey] += pair[1] + "\n"
		}
	}
	return config, nil
}
