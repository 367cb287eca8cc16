package pvesim

import (
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"strings"
	"time"
)

// node is one machine of the cluster. Its fields are guarded by Cluster.mu.
type node struct {
	unmounted bool // pmxcfs restarts during the current command

	c    *Cluster
	id   int
	spec Machine
	name string
	ip   net.IP // in the cluster
	machine
	programs

	alone       *cfs // its own pmxcfs while it is in no cluster
	listed      bool // in corosync.conf
	listedAt    time.Time
	nodeID      int            // in corosync.conf
	votes       int            // there
	links       map[int]string // there: address by link number
	locked      bool           // it is joining: nobody can log in
	joinsBySSH  bool           // so it does not need the API of a member
	silent      bool           // SilenceJoiner
	replaced    bool           // corosync.conf lists its former installation
	keyless     bool           // the key of corosync was removed
	reinstalled bool           // so it has no link to ceph.conf until it gets a daemon
	stale       bool           // a failed join has left corosync.conf and authkey
	expected    int            // votes by `pvecm expected`; 0: those of corosync.conf

	up        bool            // powered
	wakes     bool            // WakeOnLAN
	stuck     bool            // StayDown
	switching bool            // it is off, and its real machine is not off yet
	unplugged bool            // no interface has its address
	stopping  bool            // it shuts down
	halted    map[string]bool // units that run on every node, but were stopped
	apiDown   bool            // corosync runs, the daemons of Proxmox VE do not
	apiWaits  bool            // RealLateAPI
	booted    time.Time
	group     int   // of Partition: nodes of one group hear each other
	cutLinks  []int // corosync links whose packets the firewall drops
	cutDevice bool  // the firewall drops the packets to the quorum device

	switchPorts map[string]SwitchPort // by card

	disconnected bool   // the firewall drops all packets
	leaving      string // the mode of its LRM during a shutdown: shutdown, restart or maintenance
	released     bool   // its LRM has given its lock back in a shutdown

	// What corosync reports to this node, and since when.
	members   map[int]bool
	met       map[int]bool // the members since its boot; nil: all
	quorate   bool
	viewSince time.Time
	lostAt    time.Time // when quorum was lost; zero while quorate
	steered   bool      // SetMembership decides
	pending   time.Time // when a change of the network will be noticed; zero: none
	frozen    *cfs      // what a node without quorum still sees

	waitsForStorage bool // pvestatd hangs

	cephNetwork string // the public network of Ceph in which it has had an address
	offCeph     bool   // that address does not work

	stats        *sample         // the last one that pvestatd has sent
	seen         map[int]*sample // the last one of each node
	lastOnline   time.Time       // when the HA manager last saw it
	agentRenewed time.Time       // when its LRM last held its lock

	cert *certificate
	// Until reloadEnds, a joining node sees the certificate with replacedFingerprint instead of cert.
	reloadEnds          time.Time
	replacedFingerprint string

	certifiedAt time.Time    // before that it has no certificate of the cluster
	certLost    bool         // RealLostCertificate
	oldCert     *certificate // from before the join
	turnsUntil  time.Time    // until then the API shows both in turn
	turn        int

	stopAPI func() // nil: its port is closed
	ssh     *sshServer

	localHTTP func(url string) (string, error) // see ServeLocal
	written   map[string]bool                  // the files of the last WriteEtcPVE
	versions  cfsVersions                      // of these files
	journal   []logged                         // see Log
}

func (c *Cluster) newNode(i int, m Machine) *node {
	ip, _, err := net.ParseCIDR(m.Address)
	refuseIf(err != nil, 500, "address of machine %d: %v", i, err)
	n := &node{
		c: c, id: i, spec: m, name: m.Name, ip: ip, nodeID: i, votes: 1, up: true, booted: c.now.Add(-time.Hour),
		quorate: true, viewSince: c.now, seen: map[int]*sample{},
	}
	n.machine = n.newMachine()
	n.cert = n.newCertificate()
	n.ifreload()
	return n
}

// running reports whether the daemons of Proxmox VE work on this node.
func (n *node) running() bool { return n.up && !n.apiDown }

// own is the pmxcfs that this node writes to.
func (n *node) own() *cfs {
	if n.alone != nil {
		return n.alone
	}
	return n.c.live
}

// view is pmxcfs as this node sees it.
func (n *node) view() *cfs {
	if n.alone == nil && n.frozen != nil {
		return n.frozen
	}
	return n.own()
}

// Node is a handle on one machine of the cluster.
type Node struct{ n *node }

// Node returns the i-th node, counted from 1. It panics if the cluster does not have it.
func (c *Cluster) Node(i int) Node { return Node{read(c, func() *node { return c.node(i) })} }

// Name is the node's host name, for example pve1.
func (n Node) Name() string { return n.n.name }

// Addr is host:port of its API.
func (n Node) Addr() string { return net.JoinHostPort(n.n.c.opt.Addresses[n.n.id-1].String(), apiPort) }

// Fingerprint is the SHA-256 of its certificate as PVE prints it.
func (n Node) Fingerprint() string {
	return read(n.n.c, func() string { return n.n.cert.fingerprint })
}

// bootTime is how long a machine is away when it boots, unless Options.BootTime says otherwise.
const bootTime = 60 * time.Second

// lateAPI is how long `pvecm updatecerts` waits for quorum at a boot, before pveproxy starts.
const lateAPI = 82 * time.Second

// updatePorts opens and closes the ports of the API and of SSH, as the state of the node says. The cluster does it every second
// too, so a port that cannot be opened is tried again.
func (n *node) updatePorts() {
	reachable := n.up && !n.unplugged && !n.disconnected && n.c.ctx.Err() == nil
	n.apiWaits = n.apiWaits && !n.quorate && n.c.since(n.booted) < lateAPI
	switch open := reachable && !n.apiDown && !n.apiWaits; {
	case open && n.stopAPI == nil:
		_ = n.startAPI()
	case !open && n.stopAPI != nil:
		n.stopAPI()
		n.stopAPI = nil
	}
	if n.ssh != nil {
		n.ssh.update(reachable)
	}
}

// SetNodeDown cuts a node's power or boots it. Its API refuses connections at once; the others notice it as corosync does.
// Its guests stop. Those with onboot start after the boot, those under HA when the manager wants it.
func (c *Cluster) SetNodeDown(i int, down bool) error {
	return c.attempt(func() {
		if n := c.node(i); down {
			n.switching = false
			n.powerOff()
		} else if !n.up && !n.switching {
			n.powerOn()
		}
	})
}

// StayDown makes a node that boots stay off until SetNodeDown starts it.
func (c *Cluster) StayDown(i int, stay bool) { c.update(func() { c.node(i).stuck = stay }) }

// guestsDropIn changes how the guests of a node start when it boots.
const guestsDropIn = "/etc/systemd/system/pve-guests.service.d/quorate.conf"

func (n *node) powerOff() {
	n.logBoot()
	n.c.ceph.storeReport(n.c.now)
	n.up, n.members, n.pending, n.quorate, n.frozen = false, map[int]bool{}, time.Time{}, false, nil
	maps.DeleteFunc(n.c.running, func(_ int, p *process) bool { return p.node == n })
	n.updatePorts()
}

// powerOn boots: the newest kernel runs, firewall rules are gone, and all services start.
func (n *node) powerOn() {
	c := n.c
	n.runDropIns("pvenetcommit")
	n.commitInterfaces()
	n.guestVLANs = nil
	n.kernel = n.kernels[len(n.kernels)-1]
	n.up, n.booted, n.lostAt, n.stats, n.cutLinks = true, c.now, c.now, nil, nil
	n.apiWaits = c.real(RealLateAPI) && n.inCluster()
	n.ifreload()
	maps.DeleteFunc(n.units, func(_ string, u *unit) bool { return u.transient })
	maps.DeleteFunc(n.files, func(name string, _ nodeFile) bool { return strings.HasPrefix(name, "/run/") })
	n.stopping, n.halted = false, nil
	n.hanging, n.blocked = nil, nil
	maps.DeleteFunc(n.units, func(name string, u *unit) bool { return u.failed && slices.Contains(baseUnits, name) })
	n.cutDevice = false
	n.disconnected, n.leaving, n.released = false, "", false
	c.ceph.booted(n)
	n.members, n.met, n.pending = map[int]bool{n.id: true}, map[int]bool{n.id: true}, c.now.Add(joinDelay)
	if n.quorate = n.majority(n.members); !n.quorate {
		n.frozen = c.live.clone()
	}
	if _, changed := n.files[guestsDropIn]; changed { // pve-guests.service runs another command
		return
	}

	n.startTask("startall", "", "root@pam", time.Second, func(*task) {})
	for _, g := range n.view().guests {
		if g.node == n && g.conf["onboot"] == "1" && n.isWithoutHA(g) {
			n.startTask(g.taskPrefix()+"start", g.vmid, "root@pam", time.Second, func(*task) { c.startGuest(g, n) })
		}
	}
}

// goDown cuts the power; a reboot brings it back.
func (n *node) goDown(reboot bool) {
	wasUp := n.up
	n.powerOff()
	if n.c.opt.Outside != nil {
		if wasUp {
			n.switchMachine(choose(reboot, Reset, PowerCut))
		}
		return
	}
	n.c.later(n.c.opt.BootTime, func() {
		if reboot && !n.up && !n.stuck {
			n.powerOn()
		}
	})
}

// SetServicesDown stops Proxmox VE's daemons of a node while corosync and the guests run: the others see it online, but
// get 595 and old numbers.
func (c *Cluster) SetServicesDown(i int, down bool) error {
	return c.attempt(func() {
		c.node(i).apiDown = down
		c.node(i).updatePorts()
	})
}

// restartAPI takes the API away for two seconds.
func (n *node) restartAPI() {
	if !n.running() {
		return
	}
	n.apiDown = true
	n.updatePorts()
	n.c.later(2*time.Second, func() {
		n.apiDown = false
		n.updatePorts()
	})
}

// hasAddressOf reports whether pmxcfs knows the address of another node. It gets it from the node itself.
func (n *node) hasAddressOf(m *node) bool { return !m.joining() && (n.met == nil || n.met[m.id]) }

// inCluster reports whether this node has a corosync.conf.
func (n *node) inCluster() bool { return n.alone == nil }

// joining reports whether corosync.conf lists the node while its corosync does not run yet.
func (n *node) joining() bool { return n.alone != nil && n.listed && !n.replaced }

// members are the nodes in corosync.conf.
func (c *Cluster) members() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n.alone != nil && !n.listed })
}

// mates are the nodes that this one knows, itself among them.
func (n *node) mates() []*node {
	if n.alone != nil {
		return []*node{n}
	}
	return n.c.members()
}

func (n *node) mate(name string) *node {
	return first(n.c.nodes, func(m *node) bool { return m.name == name && slices.Contains(n.mates(), m) })
}

// nodeByAddress finds a machine by its name or any of its addresses.
func (c *Cluster) nodeByAddress(host string) *node {
	return first(c.nodes, func(n *node) bool { return n.name == host || n.name+".lab" == host || n.hasAddress(host) })
}

// rings are the node's corosync links: address by link number.
func (n *node) rings() map[int]string {
	if len(n.links) == 0 {
		return map[int]string{0: n.ip.String()}
	}
	return n.links
}

// linkNumbers are those of the first member.
func (c *Cluster) linkNumbers() []int {
	if all := c.members(); len(all) > 0 {
		return slices.Sorted(maps.Keys(all[0].rings()))
	}
	return nil
}

// AddLink gives corosync one more link: node i has the address made of prefix and i.
func (c *Cluster) AddLink(link int, prefix string) {
	c.update(func() {
		for _, n := range c.nodes {
			n.links = maps.Clone(n.rings())
			n.links[link] = fmt.Sprint(prefix, n.id)
		}
	})
}

// numbers are what a node reports about itself.
func (n *node) numbers() obj {
	wave := math.Sin(float64(n.c.unix()%900)/143 + float64(n.id))
	root := n.c.rootSpace()
	return obj{
		"cpu": 0.25 + 0.1*wave, "maxcpu": n.spec.CPUs, "maxmem": n.spec.MemoryBytes, "mem": min(n.usedMemory(wave)+n.zfsCache, n.spec.MemoryBytes),
		"maxdisk": root.total, "disk": root.used, "uptime": int64(n.c.since(n.booted) / time.Second),
	}
}

func (n *node) usedMemory(wave float64) int64 {
	used := n.spec.OwnMemoryBytes
	if used == 0 {
		return int64(float64(n.spec.MemoryBytes) * (0.32 + 0.02*wave))
	}
	for _, g := range n.view().guests {
		if n.c.runsOn(g, n) {
			used += g.usedMem()
		}
	}
	return min(used, n.spec.MemoryBytes) // caches shrink
}
