package pvesim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"time"
	_ "time/tzdata" // for the zone of the nodes

	"golang.org/x/crypto/ssh"
)

// Version is a release of Proxmox VE.
type Version string

// The releases that are simulated.
const (
	V84 Version = "8.4"
	V92 Version = "9.2"
	V93 Version = "9.3"
)

// Versions returns all releases that are simulated, oldest first.
func Versions() []Version { return []Version{V84, V92, V93} }

// since reports whether v is the release first or a later one.
func (v Version) since(first Version) bool {
	return slices.Index(Versions(), v) >= slices.Index(Versions(), first)
}

// Options describe a cluster. The zero value is three nodes of 9.3 on a virtual clock.
type Options struct {
	Nodes       int     // default 3; they are pve1, pve2, …
	ClusterName string  // default "lab1"
	Version     Version // default V93
	// Start is the first instant of the cluster's clock; default 2026-01-01 00:00 UTC. Use time.Now() if a program compares
	// its timestamps with the real clock.
	Start time.Time
	// Zone is the time zone of the nodes; default Europe/Vienna, so that no program gets away with taking it for UTC.
	Zone         *time.Location
	Guests       []Guest
	Machines     []Machine // default: as Machine says
	RootPassword string    // of root@pam; default "fake-root"
	// Standalone starts with nodes that are in no cluster and have SSH servers. POST /cluster/config and /cluster/config/join
	// make a cluster of them.
	Standalone bool
	// DelayScale turns the waits of the real server into wall time, such as 3 s before a 401 and 10 s for a lock without
	// quorum: 0 answers at once, 1 waits as long as the real one.
	DelayScale float64
	Watchdog   bool // resets a node with an active LRM 60 s after it lost quorum
	// RealConnections closes connections as pveproxy does, and resumes no TLS session. The handshakes would slow most tests down.
	RealConnections bool
	// HAPace is how many times faster the HA manager works: its rounds, its delay before fencing and its locks. More than 10 is
	// no faster, because the clock ticks in seconds.
	HAPace   int
	BootTime time.Duration // how long a machine is away that reboots or is reset; default 60 s
	Real     Real          // faults that happen at random times in a real Proxmox VE
	Seed     uint64        // makes ids reproducible; the order of keys and rows stays random

	// Listen opens the socket of node i if that is not a loopback address of its own, and again whenever the node comes back.
	// Addresses are then those of the nodes in the cluster.
	Listen    func(i int) (net.Listener, error)
	Addresses []net.IP
	// ListenSSH is the same for SSH servers. They also accept RootKey.
	ListenSSH func(i int) (net.Listener, error)
	RootKey   ssh.PublicKey
	// DialFrom connects from node i, for a tunnel of SSH. nil: all ports are closed.
	DialFrom func(i int, address string) (net.Conn, error)
	// Intercept gets each command that comes over SSH, and returns its result. It can call simulate once, to leave the command
	// to the simulator. The cluster is not locked.
	Intercept func(command ShellCommand, simulate func() Reply) Reply

	// Migrate is called for a migration of a running VM whose process is real (SetGuestProcess). The cluster is locked, so it must
	// return at once. The work is then done as after BeginMigration. nil: the migration is simulated.
	Migrate func(MigrationRequest)
	// Perform is called for a task that another program may do on real daemons: making a cluster, joining, a monitor, manager, OSD
	// or pool, a guest with its disks. The cluster is locked, so it must return at once. With true the task is left to that
	// program: it reports with LogTask and ends the task with FinishTask, and then the simulator changes its own state.
	Perform func(Work) bool
	// PerformCommand gets the commands of Ceph that come over SSH and that the simulator would accept. With true its reply is the
	// answer. The cluster is locked until it returns.
	PerformCommand func(CephCommand) (Reply, bool)
	// Refuse gets each valid request that changes something. An error refuses it with that text: the program that does the work
	// on real daemons cannot do this. The cluster is locked until it returns.
	Refuse func(Change) error
	// PerformOSD starts, stops or erases an OSD of a real Ceph. The cluster is not locked meanwhile.
	PerformOSD func(OSDWork) error
	// AskCeph sends a command to a real Ceph and returns its JSON: "status", "osd dump", "osd set noout" and so on. nil without an
	// error leaves the command to the simulator.
	AskCeph func(command string) ([]byte, error)
	// Outside runs commands on real machines, and switches their power. nil: the machines are simulated too.
	Outside RealMachines
}

// Real is a set of faults of a real Proxmox VE.
type Real uint

const (
	// RealHiccups: now and then "500 partial read", calls of Ceph that fail while a new monitor makes the others elect, and on
	// the last node a pveceph install that fails after it has installed all packages.
	RealHiccups Real = 1 << iota
	// RealPenalties: OpenSSH 9.8 refuses clients that connect several times without a login.
	RealPenalties
	// RealLostCertificate: the first join makes its certificate while pmxcfs replaces the cluster's files, and the certificate is
	// lost. The task fails, the node is a member, and no other node can join until the certificate is made again. The join also
	// replaces the CA, so the other members have certificates of the old one.
	RealLostCertificate
	// RealLateAPI: after a boot, the port of the API is closed until the node has quorum, but for 82 s at most.
	RealLateAPI
	// RealAbsurdSizes: for 15 s after an OSD is marked out, RBD storages have a negative usage and a size near 2^64.
	RealAbsurdSizes

	// RealAll is all of them.
	RealAll = 1<<iota - 1
)

func (c *Cluster) real(r Real) bool { return c.opt.Real&r != 0 }

// Machine is the hardware and the installation of one node.
type Machine struct {
	Name      string // default pve1, pve2, …
	Address   string // in the cluster, with its prefix: "10.0.10.11/24"; default: where the node listens
	Gateway   string
	NICs      []NIC  // default eno1 and eno2, 10 Gbit/s
	Disks     []Disk // default sda with the system, and sdb, sdc, sdd of 1 TB, empty
	CPUModel  string // default "Simulated CPU"
	ClockSkew time.Duration
	MachineID string // default: its own
	NoKVM     bool   // as in most machines that are VMs themselves
	Ceph      string // release whose packages are installed already

	Architecture string // x86_64 (default) or aarch64
	CPUs         int    // threads; default 16
	CPUFlags     string // as in /proc/cpuinfo
	MemoryBytes  int64  // default 64 GiB
	// OwnMemoryBytes is what the node uses beside its guests. With 0, it uses a third of its memory, whichever guests run.
	OwnMemoryBytes int64
	DropsPings     bool // its firewall does
}

// NIC is a network card.
type NIC struct {
	Name    string
	Address string // with prefix, configured already

	KernelName string // if Name is only an alternative name
}

// Disk is a block device.
type Disk struct {
	Dev    string // "/dev/sdb"
	Bytes  int64  // default 1 TB
	Type   string // ssd, hdd, nvme; default ssd
	Model  string
	Serial string
	// Used is as in disks/list: "" for an empty disk, "partitions", "LVM", "ZFS", "BIOS boot", "mounted", "ext4".
	Used    string
	Wearout int    // percent left; default 100
	Health  string // default PASSED
	Fails   bool   // an OSD cannot be made of it
	Guest   string // VMID of a guest to which it is passed through; disks/list does not show that

	// Partitions come after the three of the installer if Used is "BIOS boot". Only their Bytes, Used and Guest count.
	Partitions []Disk
}

func (o *Options) fill() {
	o.Nodes = cmp.Or(o.Nodes, len(o.Machines), 3)
	o.Version = cmp.Or(o.Version, V93)
	o.ClusterName = cmp.Or(o.ClusterName, "lab1")
	o.RootPassword = cmp.Or(o.RootPassword, "fake-root")
	o.BootTime = cmp.Or(o.BootTime, bootTime)
	if o.Start.IsZero() {
		o.Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	if o.Zone == nil {
		o.Zone, _ = time.LoadLocation("Europe/Vienna") // time/tzdata has it
	}
	o.Start = o.Start.Truncate(time.Second)
	if o.Listen == nil {
		subnet := freeSubnet()
		address := func(i int) string { return fmt.Sprint(subnet, i) }
		o.Listen = func(i int) (net.Listener, error) { return net.Listen("tcp4", net.JoinHostPort(address(i), apiPort)) }
		for i := range o.Nodes {
			o.Addresses = append(o.Addresses, net.ParseIP(address(i+1)))
		}
	}
	o.Machines = append(slices.Clone(o.Machines), make([]Machine, max(0, o.Nodes-len(o.Machines)))...)
	refuseIf(len(o.Machines) != o.Nodes || len(o.Addresses) != o.Nodes, 500, "%d nodes have other numbers of machines or addresses", o.Nodes)
	for i := range o.Machines {
		o.Machines[i].fill(i+1, o.Addresses[i])
	}
}

// freeSubnet returns the beginning of loopback addresses at which nothing listens, such as "127.42.7.". Each node gets an
// address of its own, so that the address of a lost node refuses connections.
func freeSubnet() (subnet string) {
	for range 20 {
		subnet = fmt.Sprintf("127.%d.%d.", 10+rand.IntN(200), 1+rand.IntN(250))
		if l, err := net.Listen("tcp4", subnet+"1:"+apiPort); err == nil {
			_ = l.Close() // it was only a test
			break
		}
	}
	return subnet
}

func (m *Machine) fill(i int, listens net.IP) {
	m.Name = cmp.Or(m.Name, fmt.Sprintf("pve%d", i))
	m.Address = cmp.Or(m.Address, listens.String()+"/24")
	m.MachineID = cmp.Or(m.MachineID, fmt.Sprintf("%032x", 0xfa4e0000+i))
	m.Architecture = cmp.Or(m.Architecture, x86)
	m.CPUs = cmp.Or(m.CPUs, 16)
	m.MemoryBytes = cmp.Or(m.MemoryBytes, 64<<30)
	if m.NICs == nil {
		m.NICs = []NIC{{Name: "eno1"}, {Name: "eno2"}}
	}
	if m.Disks == nil {
		m.Disks = []Disk{{Dev: "/dev/sda", Bytes: 128 << 30, Used: "BIOS boot"}, {Dev: "/dev/sdb"}, {Dev: "/dev/sdc"}, {Dev: "/dev/sdd"}}
	}
}
