package nodes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/nodelist"
)

// ErrNotRead is the error of a Known if no attempt was made to read its value.
var ErrNotRead = errors.New("no data was read")

// Known is a value, or the error that prevented reading it. The zero value has ErrNotRead.
type Known[T any] struct {
	value T
	ok    bool
	err   error
}

// Is returns a known value.
func Is[T any](value T) Known[T] { return Known[T]{value: value, ok: true} }

// Unknown returns a value that could not be read, for this reason.
func Unknown[T any](reason error) Known[T] { return Known[T]{err: reason} }

// Get returns the value. ok is false if it is not known.
func (k Known[T]) Get() (value T, ok bool) { return k.value, k.ok }

// Or returns the value if it is known, and the argument otherwise.
func (k Known[T]) Or(instead T) T {
	if k.ok {
		return k.value
	}
	return instead
}

// Err returns why the value is unknown, or nil if it is known.
func (k Known[T]) Err() error {
	if !k.ok && k.err == nil {
		return ErrNotRead
	}
	return k.err
}

// known converts the two results of a read to a Known.
func known[T any](value T, err error) Known[T] {
	if err != nil {
		return Unknown[T](err)
	}
	return Is(value)
}

// knownFirst is like known, for a read that returns a list with exactly one element.
func knownFirst[T any](all []T, err error) Known[T] {
	if err != nil {
		return Unknown[T](err)
	}
	return Is(all[0])
}

// An Inventory describes a cluster, or machines that will become one.
type Inventory struct {
	Nodes      []Machine // in the order of the targets
	SourceNode string    // the node from which the following values were read; "" if none answered

	Members Known[pve.Members]
	Ring    Known[map[string]nodelist.Node] // the node list of corosync.conf, by name; Ring, Totem and QDevice are empty without a cluster
	Totem   Known[pve.Totem]
	QDevice Known[pve.Settings]
	Options Known[pve.Options]

	Ceph     CephFound
	Layout   CephLayout // see ReadLayout
	Storages Known[[]pve.Storage]

	Replication Known[[]pve.ReplicationConfig]

	HAResources Known[[]pve.HAResource]
	HAGroups    Known[[]pve.HAGroup] // only Proxmox VE 8 has groups
	HARules     Known[[]pve.HARule]  // only Proxmox VE 9 has rules

	Guests     Known[[]pve.Guest]
	VMs        map[int]Known[pve.VM] // by VMID, if Want.VMs requests them
	BackupJobs Known[[]pve.BackupJob]
	Users      Known[[]pve.User]

	GuestConfigs Known[map[int]pve.Settings] // by VMID; see ReadGuestConfigs
}

// A CephFound is the part of an Inventory that describes Ceph. If Ceph is not set up, all values are known and empty.
type CephFound struct {
	SourceNode       string                   // the node from which the values were read; "" without Ceph
	Global           Known[map[string]string] // the section [global] of ceph.conf
	Mons, Mgrs, MDSs Known[[]pve.CephDaemon]
	OSDs             Known[[]pve.OSD]
	OSDAddresses     Known[[]pve.CephAddresses] // of the OSDs that are up
	Pools            Known[[]pve.Pool]
	Config           Known[[]pve.CephSetting]
	Filesystems      Known[[]pve.Filesystem]
	// DataChunks has k of each erasure-coded pool, by its name. It is read over SSH, and only if there is such a pool.
	DataChunks Known[map[string]int]
}

// Addresses returns where the monitors and OSDs listen, as far as that is known.
func (c CephFound) Addresses() []pve.CephAddresses {
	return slices.Concat(pve.MonitorAddresses(c.Mons.Or(nil)), c.OSDAddresses.Or(nil))
}

// Node returns the machine with this name, and whether the inventory has it.
func (i Inventory) Node(name string) (Machine, bool) {
	for _, m := range i.Nodes {
		if m.Name == name {
			return m, true
		}
	}
	return Machine{}, false
}

// AllVMs is the value for Want.VMs that selects each VM.
func AllVMs(int) bool { return true }

// A Target is a node to read. Shell may be nil.
type Target struct {
	Name  string
	API   pve.API
	Shell Shell
}

// Targets returns a Target for each of the named nodes.
func Targets(names []string, nodes Set) []Target {
	var out []Target
	for _, n := range names {
		out = append(out, Target{n, nodes.API(n), nodes.Shell(n)})
	}
	return out
}

// Want has the options of TakeInventory: what it reads in addition to the basic facts.
type Want struct {
	// VMs selects the VMs whose configuration is read; nil selects none.
	VMs func(vmid int) bool
	// VMFiles is VMReader.FromFiles.
	VMFiles bool
	// Storages are the IDs of storages whose pool, volume group or directory is looked for on each node, over SSH.
	Storages []string
	// Probes are the network measurements to make. Each runs over SSH on the node that its From names.
	Probes []Probe
	// Now is the clock with which the clocks of the nodes are compared. If it is nil, System.Skew stays unknown.
	Now func() time.Time
}

// TakeInventory reads the facts of each node. Then it asks one of the nodes for the values of the whole cluster.
func TakeInventory(ctx context.Context, targets []Target, want Want) Inventory {
	var i Inventory
	i.Nodes, _ = parallel.Map(targets, func(t Target) (Machine, error) {
		return readMachine(ctx, t, want), nil // each fact carries its own error
	})
	reader, ok := pickSourceNode(ctx, targets, i.Nodes)
	if !ok {
		i.Members = Unknown[pve.Members](errors.New("no node answers"))
		return i
	}
	i.SourceNode = reader.Name
	i.read(ctx, reader)
	i.readCeph(ctx, reader, targets)
	i.readLocations(ctx, targets, want)
	if want.VMs != nil {
		i.readVMs(ctx, VMReader{Targets: targets, Member: reader, FromFiles: want.VMFiles}, want)
	}
	return i
}

// pickSourceNode returns the node from which the values of the whole cluster are read. It prefers a node with quorum, then any member of a
// cluster, then any node that answers.
func pickSourceNode(ctx context.Context, targets []Target, machines []Machine) (Target, bool) {
	var names []string
	for _, t := range targets {
		names = append(names, t.Name)
	}
	// Find sends no requests here: it only groups the member lists that were read already.
	f := cluster.Find(ctx, "", names, func(_ context.Context, n string) (pve.Members, error) {
		m := machines[slices.Index(names, n)].Members
		return m.Or(pve.Members{}), m.Err()
	})

	byPreference := slices.Concat([]pve.Members{f.Quorate}, f.Without, f.Others)
	for _, m := range byPreference {
		if i := slices.Index(names, m.Node); i >= 0 {
			return targets[i], true
		}
	}
	return Target{}, false
}

// read reads the values of the whole cluster, except Ceph and the configurations of VMs, from node t.
func (i *Inventory) read(ctx context.Context, t Target) {
	api := t.API
	m, _ := i.Node(t.Name)
	i.Members = m.Members
	if i.Members.Or(pve.Members{}).Name == "" {
		// A standalone node has no corosync.conf, and refuses some of these requests.
		i.Ring = Is(map[string]nodelist.Node{})
		i.Totem = Is(pve.Totem{})
		i.QDevice = Is(pve.Settings{})
	} else {
		readTogether(
			func() { i.Ring = known(pve.ReadRing(ctx, api)) },
			func() { i.Totem = known(pve.ReadTotem(ctx, api)) },
			func() { i.QDevice = known(pve.ReadQDevice(ctx, api)) },
		)
	}

	readTogether(
		func() { i.Options = knownFirst(pve.ClusterOptions().List(ctx, api)) },
		func() { i.Storages = known(pve.Storages().List(ctx, api)) },
		func() { i.Replication = known(pve.ReplicationConfigs().List(ctx, api)) },
		func() { i.HAResources = known(pve.HAResources().List(ctx, api)) },
		func() { i.HAGroups = readHAGroups(ctx, api) },
		func() { i.HARules = readHARules(ctx, api, m.Version.Or(pve.Version{})) },
		func() { i.Guests = known(pve.ReadGuests(ctx, api)) },
		func() { i.BackupJobs = known(pve.BackupJobs().List(ctx, api)) },
		func() { i.Users = known(pve.Read[[]pve.User](ctx, api, "/access/users?full=1")) },
	)
}

func readHAGroups(ctx context.Context, api pve.API) Known[[]pve.HAGroup] {
	groups, err := pve.HAGroups().List(ctx, api)
	// Proxmox VE 9 answers with this error once it has replaced the groups by rules.
	if pve.Says(err, "migrated to rules") {
		return Is([]pve.HAGroup{})
	}
	return known(groups, err)
}

func readHARules(ctx context.Context, api pve.API, v pve.Version) Known[[]pve.HARule] {
	if major, _ := v.Numbers(); major == 8 {
		return Is([]pve.HARule{})
	}
	return known(pve.HARules().List(ctx, api))
}

// readCeph sets i.Ceph. Not every node needs to have Ceph, so it looks for one that has: it tries the node reader first, and then the other
// members of the same cluster.
func (i *Inventory) readCeph(ctx context.Context, reader Target, all []Target) {
	var from Target
	for _, t := range append([]Target{reader}, all...) {
		m, _ := i.Node(t.Name)
		cluster := m.Members.Or(pve.Members{}).Name
		inSameCluster := cluster != "" && cluster == i.Members.Or(pve.Members{}).Name
		if t.Name != reader.Name && !inSameCluster {
			continue
		}
		if _, err := pve.ReadCephStatus(ctx, t.API, t.Name); !pve.CephAbsent(err) {
			from = t
			break
		}
	}

	if from.API == nil {
		i.Ceph = CephFound{
			Global:       Is(map[string]string{}),
			Mons:         Is([]pve.CephDaemon{}),
			Mgrs:         Is([]pve.CephDaemon{}),
			MDSs:         Is([]pve.CephDaemon{}),
			OSDs:         Is([]pve.OSD{}),
			OSDAddresses: Is([]pve.CephAddresses{}),
			Pools:        Is([]pve.Pool{}),
			Config:       Is([]pve.CephSetting{}),
			Filesystems:  Is([]pve.Filesystem{}),
			DataChunks:   Is(map[string]int{}),
		}
		return
	}

	c, api, node := &i.Ceph, from.API, from.Name
	c.SourceNode = node
	readTogether(
		func() { c.Global = known(pve.ReadCephConf(ctx, api, node)) },
		func() { c.Mons = known(pve.ReadCephDaemons(ctx, api, node, "mon")) },
		func() { c.OSDs = known(pve.ReadOSDs(ctx, api, node)) },
		func() { c.OSDAddresses = known(pve.ReadOSDAddresses(ctx, api, node)) },
		func() { c.Mgrs = known(pve.ReadCephDaemons(ctx, api, node, "mgr")) },
		func() { c.MDSs = known(pve.ReadCephDaemons(ctx, api, node, "mds")) },
		func() { c.Pools = known(pve.ReadCeph[[]pve.Pool](ctx, api, node, "pool")) },
		func() { c.Config = known(pve.ReadCeph[[]pve.CephSetting](ctx, api, node, "cfg/db")) },
		func() { c.Filesystems = known(pve.ReadCeph[[]pve.Filesystem](ctx, api, node, "fs")) },
	)

	switch {
	case !slices.ContainsFunc(i.Ceph.Pools.Or(nil), pve.Pool.Erasure):
		i.Ceph.DataChunks = known(map[string]int{}, i.Ceph.Pools.Err())
	case from.Shell != nil:
		i.Ceph.DataChunks = known(ReadDataChunks(ctx, from.Shell))
	}
}

// readVMs reads the configurations of the VMs that want.VMs selects.
func (i *Inventory) readVMs(ctx context.Context, r VMReader, want Want) {
	var vms []pve.Guest
	for _, g := range i.Guests.Or(nil) {
		if g.Kind == "qemu" && want.VMs(g.VMID) {
			vms = append(vms, g)
		}
	}
	i.VMs = r.Read(ctx, vms)
}

// A Machine has the facts about one node, which need not be in a cluster yet.
type Machine struct {
	Name string

	Version      Known[pve.Version]
	Members      Known[pve.Members]
	Hardware     Known[Hardware]
	Network      Known[pve.Network]
	Disks        Known[[]pve.Disk] // and their partitions
	Hosts        Known[Hosts]
	Repositories Known[Repositories]
	Guests       Known[[]pve.Guest] // the guests on this node
	Running      Known[[]pve.Task]

	OwnStorages Known[[]pve.Storage]   // empty for a member of a cluster
	HasLocation map[string]Known[bool] // by ID, for the local storages of the cluster that Want.Storages names

	Host System
}

func readMachine(ctx context.Context, t Target, want Want) Machine {
	m := Machine{Name: t.Name}
	m.Version = known(pve.Read[pve.Version](ctx, t.API, "/version"))
	m.Members = known(pve.ReadMembers(ctx, t.API))

	if why := m.Version.Err(); why != nil && m.Members.Err() != nil {
		// The node does not answer. Skip the other requests, each of which would wait for the same timeout.
		m.Hardware = Unknown[Hardware](why)
		m.Network = Unknown[pve.Network](why)
		m.Disks = Unknown[[]pve.Disk](why)
		m.Hosts = Unknown[Hosts](why)
		m.Repositories = Unknown[Repositories](why)
		m.Guests = Unknown[[]pve.Guest](why)
		m.Running = Unknown[[]pve.Task](why)
		m.OwnStorages = Unknown[[]pve.Storage](why)
		return m
	}

	api, node := t.API, t.Name
	readTogether(
		func() {
			m.Disks = known(pve.Read[[]pve.Disk](ctx, api, pve.NodePath(node, "disks/list?include-partitions=1")))
		},
		func() { m.Guests = known(pve.ReadNodeGuests(ctx, api, node)) },
		func() { m.Hardware = known(ReadHardware(ctx, api, node)) },
		func() { m.Network = known[pve.Network](pve.Interfaces(node).ByName(ctx, api)) },
		func() { m.Hosts = known(pve.Read[Hosts](ctx, api, pve.NodePath(node, "hosts"))) },
		func() {
			m.Repositories = known(pve.Read[Repositories](ctx, api, pve.NodePath(node, "apt/repositories")))
		},
		func() { m.OwnStorages = readOwnStorages(ctx, api, m.Members) },
	)
	// The tasks come last. If a task has begun to change a disk or a guest, checks accept that state only while they see the task.
	m.Running = known(pve.RunningTasks(ctx, api, node))
	if t.Shell != nil {
		m.Host = readSystem(ctx, t, m.Network, want)
	}
	return m
}

// Hardware describes the CPUs and the memory of a node.
type Hardware struct {
	CPUs             int // threads; 0 if unknown
	CPUModel, Vendor string
	CPUFlags         []string // as in /proc/cpuinfo
	Memory           int64    // bytes; 0 if unknown
}

// Memory returns the bytes of memory.
func (m Machine) Memory() Known[int64] { return m.positive(m.Hardware.value.Memory) }

// CPUs returns the number of CPU threads.
func (m Machine) CPUs() Known[int64] { return m.positive(int64(m.Hardware.value.CPUs)) }

// positive returns n, a number from m.Hardware, as a Known. A number that is not positive is unknown.
func (m Machine) positive(n int64) Known[int64] {
	if n <= 0 {
		return Unknown[int64](cmp.Or(m.Hardware.Err(), errors.New("the API reports no valid number")))
	}
	return Is(n)
}

// ReadHardware reads the CPUs and the memory of a node from the API.
func ReadHardware(ctx context.Context, api pve.API, node string) (Hardware, error) {
	r, err := pve.ReadStrict[struct {
		CPU struct {
			CPUs   pve.Int  `json:"cpus" allow:"wrong"`
			Model  pve.Text `json:"model"`
			Vendor pve.Text `json:"vendor"`
			Flags  pve.Text `json:"flags"`
		} `json:"cpuinfo"`
		Memory struct {
			Total pve.Int `json:"total" allow:"wrong"`
		} `json:"memory"`
	}](ctx, api, pve.NodePath(node, "status"))

	h := Hardware{
		CPUs:     int(r.CPU.CPUs.V),
		CPUModel: string(r.CPU.Model),
		Vendor:   pve.CPUVendor(string(r.CPU.Vendor), string(r.CPU.Model)),
		CPUFlags: strings.Fields(string(r.CPU.Flags)),
		Memory:   r.Memory.Total.V,
	}
	return h, err
}

// Hosts is the file /etc/hosts of a node, as the API returns it.
type Hosts proxmox.NodeHosts

// UnmarshalJSON rejects an unexpected null, which json.Unmarshal would read as an empty value (see pve.UnmarshalStrict).
func (h *Hosts) UnmarshalJSON(text []byte) error { return pve.UnmarshalStrict(text, h) }

// Repositories are the APT repositories of a node, as the API returns them.
type Repositories struct {
	Standard []struct {
		Handle string   `json:"handle"`              // no-subscription, ceph-squid-enterprise, …
		Status pve.Bool `json:"status" allow:"null"` // whether the repository is enabled; unknown if it is not configured
	} `json:"standard-repos"`
	Files []RepositoryFile `json:"files"`
}

// UnmarshalJSON rejects an unexpected null, which json.Unmarshal would read as an empty value (see pve.UnmarshalStrict).
func (r *Repositories) UnmarshalJSON(text []byte) error { return pve.UnmarshalStrict(text, r) }

// A RepositoryFile is a file below /etc/apt.
type RepositoryFile struct {
	Path         string       `json:"path"`
	Repositories []Repository `json:"repositories"`
}

// A Repository is an entry of a RepositoryFile.
type Repository struct {
	Enabled    pve.Bool `json:"Enabled"`
	URIs       []string `json:"URIs"`
	Components []string `json:"Components"`
}

// Enterprise reports whether the repository needs a subscription. Without a subscription, its server answers with HTTP 401.
func (r Repository) Enterprise() bool {
	return slices.ContainsFunc(r.URIs, func(u string) bool { return strings.Contains(u, "://enterprise.proxmox.com/") })
}

// On returns the enabled repositories of all files.
func (r Repositories) On() []Repository {
	var out []Repository
	for _, f := range r.Files {
		for _, e := range f.Repositories {
			if e.Enabled.V {
				out = append(out, e)
			}
		}
	}
	return out
}
