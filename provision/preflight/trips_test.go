package preflight

import (
	"errors"
	"net/netip"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/provision/spec"
)

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

// specTrips are files that are not right.
func specTrips() []trip {
	on := func(check, name string, level Level, want string, change func(s *spec.Spec)) trip {
		return trip{check, name, level, want, func(c *spec.Cluster, _ *machines) { change(&c.Spec) }}
	}
	pool := func(change func(p *spec.Pool)) func(*spec.Spec) {
		return func(s *spec.Spec) { change(&s.Ceph.Pools[0]) }
	}
	network := func(name string, change func(n *spec.Network)) func(*spec.Spec) {
		return func(s *spec.Spec) {
			n := s.Networks[name]
			change(&n)
			s.Networks[name] = n
		}
	}
	return []trip{
		{"ClusterName", "16 characters", Error, "has 16 characters", func(c *spec.Cluster, _ *machines) { c.Metadata.Name = "homelab-clusters" }},
		{"InvisibleText", "copied", Warning, "keyFile contains an invisible character", func(c *spec.Cluster, _ *machines) {
			c.Spec.Access.SSH.KeyFile = "id\u200b_rsa"
			text, _ := spec.Marshal(c) // Parse fails then too
			if parsed, err := spec.Parse("f", text); err == nil {
				*c = *parsed
			}
		}},
		on("Spelling", "CPU type", Warning, "the CPU type x86-64-v2-ASE is not known", func(s *spec.Spec) { s.Guests[0].CPU.Type = "x86-64-v2-ASE" }),
		on("Spelling", "role", Warning, "the role PVEAuditer is not known", func(s *spec.Spec) { s.Monitoring.Role = "PVEAuditer" }),
		on("Spelling", "Ceph option", Warning, "the Ceph option osd_memory_traget is not known", func(s *spec.Spec) {
			s.Ceph.Config = map[string]map[string]spec.Value{"osd": {"osd_memory_traget": "4294967296"}}
		}),
		on("ManagementAddress", "swapped digits", Warning, "pve2 has the management address 10.0.10.21, but the address 10.0.10.12", func(s *spec.Spec) {
			s.Nodes[1].Management = addr("10.0.10.21")
		}),
		on("MTUUsual", "900", Warning, "network storage has the MTU 900", network("storage", func(n *spec.Network) { n.MTU = 900 })),
		on("GuestBridges", "misspelt", Warning, "no network of the file has the bridge vmrb0", func(s *spec.Spec) { s.Guests[0].Net[0].Bridge = "vmrb0" }),
		on("GuestBridges", "missing", Warning, "have no bridge vmbr7", func(s *spec.Spec) { s.Guests[0].Net[0].Bridge = "vmbr7" }),
		on("GuestBridges", "only on another node", Error, "no bridge vmbr7, so dns cannot start there", func(s *spec.Spec) {
			s.Nodes[1].Bridges = map[string]spec.Bridge{"vmbr7": {}}
			s.Guests[0].Net[0].Bridge = "vmbr7"
		}),
		on("GuestVLANs", "a plain bridge", Error, "dns and pve1 both use VLAN 9", func(s *spec.Spec) {
			network("storage", func(n *spec.Network) { n.VLAN = 9 })(s)
			s.Nodes[0].NICs["storage"] = spec.NIC{Address: addr("10.0.100.11"), Port: "vmbr0"}
			s.Guests[0].Net[0].VLAN = 9
		}),
		on("CorosyncBond", "round robin", Warning, "on bond0 in mode balance-rr", func(s *spec.Spec) {
			network("storage", func(n *spec.Network) { n.CorosyncLink = nil })(s)
			s.Nodes[0].Bonds = map[string]spec.Bond{"bond0": {Ports: []string{"eno1"}, Mode: "balance-rr"}}
			s.Nodes[0].NICs["mgmt"] = spec.NIC{Address: addr("10.0.10.11"), Port: "bond0"}
		}),
		on("Nodes3Plus", "two", Error, "1 of 2 votes", func(s *spec.Spec) { s.Nodes = s.Nodes[:2] }),
		on("Nodes3Plus", "one", Warning, "one node", func(s *spec.Spec) { s.Nodes = s.Nodes[:1] }),
		on("VotesOdd", "four", Warning, "4 votes", func(s *spec.Spec) { s.Nodes = append(s.Nodes, s.Nodes[0]) }),
		on("VotesOdd", "three with qdevice", Warning, "quorum device has 2 votes", func(s *spec.Spec) { s.Corosync.QDevice = "10.0.10.9" }),
		on("NodeCountMax", "21", Warning, "21 nodes", func(s *spec.Spec) {
			for len(s.Nodes) < 21 {
				s.Nodes = append(s.Nodes, s.Nodes[0])
			}
		}),
		on("CorosyncLinks", "missing", Error, "pve2 has no address on corosync link 1", func(s *spec.Spec) { delete(s.Nodes[1].NICs, "storage") }),
		on("CorosyncLinks", "families", Error, "cannot mix IPv4 and IPv6", func(s *spec.Spec) {
			s.Nodes[2].NICs["mgmt"] = spec.NIC{Address: addr("fd00::13"), Port: "eno1"}
		}),
		on("CorosyncRedundant", "one link", Warning, "one link", network("storage", func(n *spec.Network) { n.CorosyncLink = nil })),
		on("CorosyncSeparateNIC", "one port", Warning, "share port eno1", func(s *spec.Spec) {
			s.Nodes[0].NICs["storage"] = spec.NIC{Address: addr("10.0.100.11"), Port: "eno1"}
		}),
		on("CephNetDistinct", "preferred", Warning, "network storage has both Ceph traffic", network("storage", func(n *spec.Network) { n.Priority = 20 })),
		on("CephAddresses", "missing", Error, "pve3 has no address in network storage", func(s *spec.Spec) { delete(s.Nodes[2].NICs, "storage") }),
		on("CephVersion", "unknown", Error, `no Ceph release "luminary"`, func(s *spec.Spec) { s.Ceph.Release = "luminary" }),
		on("CephVersion", "later", Warning, "Ceph vampire is newer than this quorate", func(s *spec.Spec) { s.Ceph.Release = "vampire" }),
		on("CephVersion", "too old for packages", Error, "no packages for Ceph pacific", func(s *spec.Spec) { s.Ceph.Release = "pacific" }),
		on("CephVersion", "replaced", Error, "the support for Ceph squid ended on 2026-09-19", func(s *spec.Spec) { s.Ceph.Release = "squid" }),
		on("CephVersion", "newest of 8", Warning, "Proxmox VE 8 has no newer", func(s *spec.Spec) { s.PVE.Major, s.Ceph.Release = 8, "squid" }),
		on("MonsOdd", "one", Error, "with 1 monitor,", func(s *spec.Spec) { s.Ceph.Monitors = s.Ceph.Monitors[:1] }),
		on("MonsOdd", "two", Error, "2 monitors", func(s *spec.Spec) { s.Ceph.Monitors = s.Ceph.Monitors[:2] }),
		on("MonsOdd", "four", Error, "4 monitors", func(s *spec.Spec) { s.Ceph.Monitors = append(s.Ceph.Monitors, "pve4") }),
		on("MonsOdd", "seven", Warning, "7 monitors", func(s *spec.Spec) { s.Ceph.Monitors = append(s.Ceph.Monitors, "4", "5", "6", "7") }),
		on("MgrStandby", "one", Warning, "no standby manager", func(s *spec.Spec) { s.Ceph.Managers = s.Ceph.Managers[:1] }),
		on("CephNetDistinct", "no link in the file", Warning, "network mgmt has both Ceph traffic", func(s *spec.Spec) {
			for name, n := range s.Networks {
				n.CorosyncLink = nil
				n.Ceph = map[string]string{"mgmt": "public", "storage": "cluster"}[name]
				s.Networks[name] = n
			}
		}),
		on("PoolSize", "more than hosts", Error, "needs 4 nodes with OSDs for its copies, but there are only 3", pool(func(p *spec.Pool) { p.Size = 4 })),
		on("PoolSize", "one", Warning, "only 1 copy:", pool(func(p *spec.Pool) { p.Size = 1 })),
		on("PoolSize", "two", Warning, "2 copies", pool(func(p *spec.Pool) { p.Size = 2 })),
		on("PoolMinSize", "one", Error, "min_size 1", pool(func(p *spec.Pool) { p.MinSize = 1 })),
		on("PoolMinSize", "above size", Error, "min_size 4, but only 3 copies", pool(func(p *spec.Pool) { p.MinSize = 4 })),
		on("PoolMinSize", "equal", Warning, "when a node reboots", pool(func(p *spec.Pool) { p.MinSize = 3 })),
		on("RacksFit", "no racks", Error, "needs 3 racks with OSDs, but the nodes are in 0", pool(func(p *spec.Pool) { p.FailureDomain = "rack" })),
		on("RacksFit", "a node without one", Error, "pve3 is in no rack", func(s *spec.Spec) {
			s.Ceph.Pools[0].FailureDomain, s.Ceph.Pools[0].Size = "rack", 2
			s.Nodes[0].Rack, s.Nodes[1].Rack = "left", "right"
		}),
		on("RacksFit", "two spellings", Warning, "r2 and R2 are two racks", func(s *spec.Spec) { s.Nodes[0].Rack, s.Nodes[1].Rack = "r2", "R2" }),
		on("ECFits", "too wide", Error, "needs 4 + 2 = 6 nodes", pool(func(p *spec.Pool) { p.Erasure = &spec.Erasure{K: 4, M: 2} })),
		on("ECFits", "one fault", Warning, "survives only one failure", pool(func(p *spec.Pool) { p.Erasure = &spec.Erasure{K: 2, M: 1} })),
		on("PGTarget", "refused", Error, "creates no pool above 250", pool(func(p *spec.Pool) { p.PGNum = 1024 })),
		on("PGTarget", "many", Warning, "213 placement groups", pool(func(p *spec.Pool) { p.PGNum = 512 })),
		on("PGTarget", "few", Warning, "44 placement groups", pool(func(p *spec.Pool) { p.PGNum = 4 })),
		on("PGPowerOfTwo", "100", Warning, "100 placement groups", pool(func(p *spec.Pool) { p.PGNum = 100 })),
		on("Autoscaler", "on", Info, "can change the pgNum of vm-storage", pool(func(p *spec.Pool) { p.Autoscale = "on" })),
		on("Autoscaler", "warn", Info, "POOL_TOO_MANY_PGS", pool(func(p *spec.Pool) { p.Autoscale = "warn" })),
		on("RBDCache", "no disk with writeback", Info, "no effect", func(s *spec.Spec) { s.Guests[0].Disks[0].Cache = "none" }),
		on("RBDNoBackupContent", "content", Error, "storage vm-storage has the type rbd", func(s *spec.Spec) { s.Storage[0].Content = []string{"backup"} }),
		on("RBDNoBackupContent", "job", Error, "job nightly uses storage vm-storage", func(s *spec.Spec) { s.Backup.Jobs[0].Storage = "vm-storage" }),
		on("BackupSchedule", "cron", Error, "cron line", func(s *spec.Spec) { s.Backup.Jobs[0].Schedule = "0 2 * * *" }),
		on("BackupSchedule", "no event", Error, `"25:00" is not a weekday`, func(s *spec.Spec) { s.Backup.Jobs[0].Schedule = "25:00" }),
		on("GuestStorages", "none", Error, "has a storage tank", func(s *spec.Spec) { s.Guests[0].Disks[0].Storage = "tank" }),
		on("BackupStorages", "none", Error, "has a storage nas", func(s *spec.Spec) { s.Backup.Jobs[0].Storage = "nas" }),
		on("HASharedStorage", "local", Error, "on the local storage vm-storage", func(s *spec.Spec) { s.Storage[0].Type = spec.StorageDir }),
		on("HASharedStorage", "some nodes", Warning, "only available on pve1", func(s *spec.Spec) { s.Storage[0].Nodes = []string{"pve1"} }),
		on("GuestTemplate", "no login", Warning, "has no cloudInit", func(s *spec.Spec) { s.Guests[0].Template.Import = "local:import/a.qcow2" }),
		on("GuestTemplate", "ide2", Error, "needs ide2 for its ISO image", func(s *spec.Spec) {
			s.Guests[0].Template.ISO = "local:iso/a.iso"
			s.Guests[0].Disks[0].Bus = "ide2"
		}),
		on("GuestTemplate", "an image among the ISO images", Error, "cannot import local:iso/noble.img", func(s *spec.Spec) {
			s.Guests[0].Template.Import = "local:iso/noble.img"
			s.Guests[0].CloudInit = &spec.CloudInit{}
		}),
		on("GuestAddresses", "of a node", Error, "pve2 and vm:100 (dns) both have the address 10.0.10.12", func(s *spec.Spec) {
			s.Guests[0].CloudInit = &spec.CloudInit{Address: "10.0.10.12/24"}
		}),
		on("HAGroupOn9", "a group", Info, "a node-affinity rule for the group g", func(s *spec.Spec) { s.HA.Groups = []spec.HAGroup{{Name: "g"}} }),
		on("ShutdownPolicy", "default", Info, "conditional", func(s *spec.Spec) { s.HA.ShutdownPolicy = "" }),
		on("WatchdogPresent", "softdog", Warning, "softdog", func(s *spec.Spec) { s.HA.Watchdog = "softdog" }),
		on("DiskNames", "sdb", Info, "/dev/sdb can change at a reboot", func(s *spec.Spec) { s.Nodes[0].OSDs[0] = spec.OSD{Dev: "/dev/sdb"} }),
	}
}

// factTrips are machines that do not fit.
func factTrips() []trip {
	// on changes the facts of pve2.
	on := func(check, name string, level Level, want string, change func(n *nodes.Machine)) trip {
		return trip{check, name, level, want, func(_ *spec.Cluster, f *machines) { change(&f.Nodes[1]) }}
	}
	// disk changes one of its disks.
	disk := func(i int, change func(d *pve.Disk)) func(*nodes.Machine) {
		return func(n *nodes.Machine) {
			with(&n.Disks, func(d *[]pve.Disk) { change(&(*d)[i]) })
		}
	}
	return []trip{
		on("Reachable", "dead", Error, "connection refused", func(n *nodes.Machine) {
			n.Version = nodes.Unknown[pve.Version](errors.New("connection refused"))
		}),
		{"Reachable", "restarting", Warning, "is in the cluster, but does not answer", func(_ *spec.Cluster, f *machines) {
			f.Ring = nodes.Is(map[string]corosync.ConfNode{"pve2": {}})
			f.Nodes[1].Version = nodes.Unknown[pve.Version](errors.New("connection refused"))
		}},
		on("SameVersion", "8", Error, "has Proxmox VE 8.4.1, but the file has major: 9", func(n *nodes.Machine) { n.Version = nodes.Is(pve.Version{Version: "8.4.1"}) }),
		on("SameVersion", "9.1", Warning, "has Proxmox VE 9.1.2, but pve1 has 9.2.11", func(n *nodes.Machine) { n.Version = nodes.Is(pve.Version{Version: "9.1.2"}) }),
		on("UniqueHostname", "swapped", Error, "has the host name pve3", func(n *nodes.Machine) {
			with(&n.Members, func(m *pve.Members) { m.Node = "pve3" })
		}),
		on("HostnameResolves", "loopback", Warning, "the address 127.0.1.1", func(n *nodes.Machine) { n.Hosts = nodes.Is(nodes.Hosts{Data: "127.0.1.1 pve2\n"}) }),
		on("HostnameResolves", "other address", Error, "the address 10.0.10.99, not 10.0.10.12", func(n *nodes.Machine) { n.Hosts = nodes.Is(nodes.Hosts{Data: "10.0.10.99 pve2.lan pve2\n"}) }),
		on("HostnameResolves", "not configured", Error, "no interface has the address 10.0.10.12", func(n *nodes.Machine) { n.Network = nodes.Is(pve.Network{}) }),
		{"UnmanagedAddresses", "missing", Error, "no interface has the address 10.0.100.99", func(c *spec.Cluster, _ *machines) {
			c.Spec.Nodes[1].NICs["storage"] = spec.NIC{Address: addr("10.0.100.99"), Unmanaged: true}
		}},
		on("UniqueMachineID", "clone", Error, "has the same machine ID as pve1", func(n *nodes.Machine) { n.Host.MachineID = nodes.Is("id0") }),
		on("UniqueSystemUUID", "clone", Error, "has the same system UUID as pve1", func(n *nodes.Machine) { n.Host.ProductUUID = nodes.Is("uuid0") }),
		on("UniqueSSHHostKey", "clone", Error, "has the same SSH host key as pve1", func(n *nodes.Machine) { n.Host.HostKey = nodes.Is("key0") }),
		on("NotClustered", "other name", Error, "is already in cluster old", func(n *nodes.Machine) { with(&n.Members, func(m *pve.Members) { m.Name = "old" }) }),
		{"NotClustered", "same name", Error, "is in another cluster with the same name homelab-cluster", func(c *spec.Cluster, f *machines) {
			f.Ring = nodes.Is(map[string]corosync.ConfNode{"pve1": {}})
			with(&f.Nodes[1].Members, func(m *pve.Members) { m.Name = "homelab-cluster" })
		}},
		on("NotClustered", "leftover key", Error, "corosync authkey of an earlier cluster", func(n *nodes.Machine) { n.Host.Authkey = nodes.Is(true) }),
		on("NoGuestsOnJoiner", "guests", Error, "has 6 guests, but a node that joins must have none: vm:100 (web), 101, 102, 103, 104, …", func(n *nodes.Machine) {
			n.Guests = nodes.Is([]pve.Guest{{Kind: pve.KindVM, VMID: 100, Name: "web"}, {VMID: 101}, {VMID: 102}, {VMID: 103}, {VMID: 104}, {VMID: 105}})
		}),
		{"VMIDFree", "taken", Error, "VMID 100 is already used by ct:100 (web) on pve1", func(_ *spec.Cluster, f *machines) {
			f.Guests = nodes.Is([]pve.Guest{{VMID: 100, Name: "web", Node: "pve1", Kind: "lxc"}})
		}},
		on("TimeSync", "far", Error, "differs by 7s from the clock of pve1", func(n *nodes.Machine) { n.Host.Skew = nodes.Is(7 * time.Second) }),
		on("TimeSync", "near", Warning, "differs by 2s", func(n *nodes.Machine) { n.Host.Skew = nodes.Is(-2 * time.Second) }),
		on("TimeSync", "no NTP", Warning, "not synchronized", func(n *nodes.Machine) { n.Host.NTP = nodes.Is(false) }),
		on("PortsOpen", "closed", Warning, "cannot reach port 8006 of pve3", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) {
				if len(p.Ports) > 0 {
					p.Closed = nodes.Is([]int{8006})
				}
			})
		}),
		on("CorosyncLatency", "slow", Error, "take up to 12ms", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) {
				p.RTT = nodes.Is(nodes.Pings{Sent: 1, RTT: []time.Duration{12 * time.Millisecond}})
			})
		}),
		on("CorosyncLatency", "slowish", Warning, "take up to 6ms", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) {
				p.RTT = nodes.Is(nodes.Pings{Sent: 1, RTT: []time.Duration{6 * time.Millisecond}})
			})
		}),
		on("CorosyncLatency", "lossy", Warning, "1 of 2 packets", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) {
				p.RTT = nodes.Is(nodes.Pings{Sent: 2, RTT: []time.Duration{time.Millisecond}})
			})
		}),
		on("CorosyncLatency", "dead", Error, "no answer to 20 packets", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) { p.RTT = nodes.Is(nodes.Pings{Sent: 20}) })
		}),
		on("MTUEqual", "dead", Error, "could not be measured: no machine answers", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) { p.MTUPasses = nodes.Unknown[bool](nodes.ErrNoNeighbor) })
		}),
		on("MTUEqual", "switch", Error, "packets of 9000 bytes do not reach pve3", func(n *nodes.Machine) {
			probe(n, func(p *nodes.ProbeResult) { p.MTUPasses = nodes.Is(false) })
		}),
		on("CephNet10G", "gigabit", Warning, "eno2 for network storage has only 1000 Mbit/s", func(n *nodes.Machine) { n.Host.Speeds = nodes.Is(map[string]int{"eno2": 1000}) }),
		on("CephNet10G", "no link", Warning, "has no link", func(n *nodes.Machine) { n.Host.Speeds = nodes.Is(map[string]int{}) }),

		on("DisksExist", "gone", Error, "pve2: the node has no disk nvme-c", disk(3, func(d *pve.Disk) { d.ByID = "/dev/disk/by-id/nvme-x" })),
		{"DisksExist", "too few match", Error, "pve2: 4 disks are needed, but only 3 match", func(c *spec.Cluster, _ *machines) {
			c.Spec.Nodes[1].OSDs = []spec.OSD{{Match: &spec.Match{Type: "nvme", MinSize: 900e9, Count: 4}}}
		}},
		{"OSDisk", "named", Error, "nvme-a of pve2 contains the operating system", func(c *spec.Cluster, _ *machines) {
			c.Spec.Nodes[1].OSDs = append(c.Spec.Nodes[1].OSDs[:2:2], spec.OSD{ByID: "nvme-a"})
		}},
		on("DisksEmpty", "LVM", Error, "nvme-b of pve2 is not empty (LVM)", disk(2, func(d *pve.Disk) { d.Used = "LVM" })),
		{"DisksEmpty", "wipe", Warning, "which will be destroyed", func(c *spec.Cluster, f *machines) {
			c.Spec.Nodes[1].OSDs = append([]spec.OSD{{ByID: "nvme-b", Wipe: true}}, c.Spec.Nodes[1].OSDs[1:]...)
			with(&f.Nodes[1].Disks, func(d *[]pve.Disk) { (*d)[2].Used = "partitions" })
		}},
		{"DBDevices", "too small", Error, "pve2: /dev/nvmed has 894.1 GiB free, but 1 DB needs 900.0 GiB", func(c *spec.Cluster, _ *machines) {
			c.Spec.Nodes[1].OSDs = []spec.OSD{{ByID: "nvme-b", DB: "/dev/nvmed", DBSize: 900 << 30}}
		}},
		{"DBDevices", "the size in Ceph's options", Error, "1 DB needs 1000.0 GiB", func(c *spec.Cluster, f *machines) {
			c.Spec.Nodes[1].OSDs = []spec.OSD{{ByID: "nvme-b", DB: "/dev/nvmed"}}
			f.Layout.DBSize = nodes.Is[int64](1000 << 30)
		}},
		{"DBDevices", "a full group", Error, "has 10.0 GiB free", func(c *spec.Cluster, f *machines) {
			c.Spec.Nodes[1].OSDs = []spec.OSD{{ByID: "nvme-b", DB: "/dev/nvmed", DBSize: 60 << 30}}
			with(&f.Nodes[1].Disks, func(d *[]pve.Disk) { (*d)[4].Used = "LVM" })
			f.Nodes[1].Host.Disks.Physical = nodes.Is([]nodes.PhysicalVolume{{Device: "/dev/nvmed", Group: "ceph-1", Free: 10 << 30}})
		}},
		{"PoolClasses", "no such disk", Error, "needs the device class hdd in 3 hosts, but it is in 1", func(c *spec.Cluster, f *machines) {
			c.Spec.Ceph.Pools[0].DeviceClass = "hdd"
			f.Layout.Tree = nodes.Is(pve.OSDTree{OSDs: []pve.OSDReport{{OSD: pve.OSD{Node: "pve1", Class: "hdd"}}}})
		}},
		on("DisksEqual", "larger", Warning, "has 1920 GB nvme, 960 GB nvme, 960 GB nvme for OSDs", disk(2, func(d *pve.Disk) { d.Size = sized(1920e9) })),
		on("DiskHealth", "failed", Warning, "reports its health as FAILED!", disk(2, func(d *pve.Disk) { d.Health = "FAILED!" })),
		on("DiskHealth", "worn", Warning, "has only 3 % of its lifetime left", disk(2, func(d *pve.Disk) { d.Wearout = "3" })),
		on("DiskHealth", "RAID", Warning, "behind a RAID controller", disk(2, func(d *pve.Disk) { d.Model = "PERC H730P" })),
		on("RAMForOSD", "too little", Error, "has 16 GiB", func(n *nodes.Machine) { with(&n.Hardware, func(h *nodes.Hardware) { h.Memory = 16 << 30 }) }),
		on("RAMForOSD", "little", Warning, "29 GiB are recommended", func(n *nodes.Machine) { with(&n.Hardware, func(h *nodes.Hardware) { h.Memory = 20 << 30 }) }),
		on("CPUForCeph", "few", Warning, "has 4 CPU threads for 5 Ceph daemons", func(n *nodes.Machine) { with(&n.Hardware, func(h *nodes.Hardware) { h.CPUs = 4 }) }),
		{"HACapacity", "too large", Warning, "need 204800 MiB", func(c *spec.Cluster, _ *machines) { c.Spec.Guests[0].Memory = 200 << 10 }},
		on("CPUCompat", "vendors", Warning, "AuthenticAMD and GenuineIntel", func(n *nodes.Machine) {
			with(&n.Hardware, func(h *nodes.Hardware) { h.CPUModel, h.Vendor = "Xeon", "GenuineIntel" })
		}),
		{"CPUCompat", "host", Warning, "live migration does not work", func(c *spec.Cluster, f *machines) {
			c.Spec.Guests[0].CPU.Type = "host"
			with(&f.Nodes[1].Hardware, func(h *nodes.Hardware) { h.CPUModel = "older EPYC" })
		}},
		{"ExporterProgram", "static", Error, "neither corosync nor Ceph", func(_ *spec.Cluster, f *machines) {
			f.Program = program("linux", false, nil)
		}},
		{"ExporterProgram", "a laptop's", Error, "built for darwin/amd64", func(_ *spec.Cluster, f *machines) {
			f.Program = program("darwin", true, nil)
		}},
		{"ExporterProgram", "unreadable", Warning, "could not be read", func(_ *spec.Cluster, f *machines) {
			f.Program = program("", false, errors.New("permission denied"))
		}},
		on("ExporterProgram", "another processor", Error, "architecture aarch64", func(n *nodes.Machine) { n.Host.Machine = nodes.Is("aarch64") }),
		{"ExporterPackage", "missing", Error, "no such file", func(c *spec.Cluster, f *machines) {
			c.Spec.Monitoring.Exporter.Package, f.Files = "./quorate.deb", packageFile{err: errors.New("open ./quorate.deb: no such file or directory")}
		}},
		{"ExporterPackage", "something else", Error, "./quorate.tar is not a Debian package", func(c *spec.Cluster, f *machines) {
			c.Spec.Monitoring.Exporter.Package, f.Files = "./quorate.tar", packageFile{text: "a tar"}
		}},
		{"EnterpriseRepo", "left", Warning, "refuses downloads", func(c *spec.Cluster, f *machines) {
			c.Spec.PVE.Repository = "leave"
			f.Nodes[1].Repositories = repositories("https://enterprise.proxmox.com/debian/pve")
		}},
		on("EnterpriseRepo", "replaced", Info, "on pve2 by no-subscription", func(n *nodes.Machine) {
			n.Repositories = repositories("https://enterprise.proxmox.com/debian/pve")
		}),
		{"WatchdogPresent", "as found", Warning, "uses the watchdog softdog", func(c *spec.Cluster, f *machines) {
			c.Spec.HA.Watchdog = ""
			f.Nodes[1].Host.Watchdog = nodes.Is("softdog")
		}},
		{"HAGroupOn9", "left over", Warning, "1 HA group of Proxmox VE 8 is not", func(_ *spec.Cluster, f *machines) {
			f.HAGroups = nodes.Is([]pve.HAGroup{{Name: "old"}})
		}},
	}
}

// calendarEvents that Proxmox VE takes, and what it does not.
var calendarEvents = map[string]bool{
	"02:00": true, "2:00": true, "sun 03:00": true, "mon..fri 22:30": true, "mon,wed 8:0/30": true, "*/15": true, "daily": true,
	"*:0/30": true, "sat *-1..7 15:00": true, "2027-01-01": true, "*-*-1 4:00:30": true, "monday 5:00": true, "Sat 1:00": true,
	"": false, "0 2 * * *": false, "25:00": false, "12:60": false, "foo": false, "mon..xyz 1:00": false, "13-32": false,
	"02:00 extra": false, "1:2:3:4": false, "*/0": false, "mon tue": false, "*..5:00": false,
}
