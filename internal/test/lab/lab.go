package lab

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// DefaultDir is the directory of a lab without Options.Dir.
const DefaultDir = "/var/tmp/quorate-lab"

// The networks of a node, in the order of its interfaces.
const (
	Link0      = 0 // corosync's first link
	Link1      = 1 // corosync's second link
	Storage    = 2 // Ceph's public and cluster network
	management = 3 // to the qnetd server, in labs with a QDevice
)

const (
	maxNodes  = 20
	qnetdNode = 250 // the qnetd server is set up like a node

	upTimeout   = 10 * time.Minute
	downTimeout = 2 * time.Minute
)

// ErrUsage is wrapped by errors about a fault's name or arguments.
var ErrUsage = errors.New("usage")

// ErrNoLab means that a directory has no lab.
var ErrNoLab = errors.New("no lab there (start one with: quorate-lab up)")

// Options describe a lab.
type Options struct {
	Dir     string // all files of the lab; empty: DefaultDir. Not below /run or /dev, which are private in a node
	Nodes   int    // 1 to 20; 0: 3
	QDevice bool   // add a qnetd server, and corosync-qdevice on each node
	Ceph    bool
	CephPGs int // placement groups of the rbd pool; 0: 32
	// NoErasure leaves out the erasure-coded pool, which needs three nodes.
	NoErasure bool
	// Bare starts nodes without daemons. MakeCluster and JoinCluster then make the cluster, and MakeMon, MakeMgr and
	// MakeOSD the daemons of Ceph, which uses corosync's second link. With PVE, the nodes are new installations, whose
	// tasks call these methods.
	Bare       bool
	PVE        bool   // add a simulated Proxmox VE: API, /etc/pve, guests, HA
	PVEVersion string // "8.4", "9.2" or "9.3"; empty: "9.3"
	Pager      bool   // the simulated nodes show a pager, whose ports StartPaging serves
	PVESSH     bool   // nodes of the simulated Proxmox VE have SSH servers, for the commands of quorate
	// RealBoots lets the exporters of StartExporter see a loss of power: the uptime counts from that loss, and their
	// directory of state stays. Without it, each node has the uptime of the machine.
	RealBoots bool
	// Operable lets the commands of quorate act on the real daemons: Ceph, the firewall, OSDs, power, and units of systemd. It
	// needs PVESSH.
	Operable bool
	Program  string        // the quorate that units run; empty: the one in the directory of Self
	Services bool          // the services that quorate installs over SSH run as real processes; needs Operable or Bare
	Pace     Pace          // of the alert rules that these services get
	HAPace   int           // how many times faster than in reality the HA manager works; 0: 1
	Token    time.Duration // corosync's token timeout; 0: corosync's default
	Self     string        // program that plays the lab's roles (RoleCommand); empty: this one
	Queue    bool          // wait until the machine has enough cores and memory
	NoQueue  bool          // New does not set Queue
	Guests   []Guest       // of the simulated Proxmox VE; nil: those of the demo
	Log      *slog.Logger  `json:"-"` // nil: no log
	// Prometheus has the pace of each Prometheus that will watch the lab, so that the queue counts their CPU time.
	Prometheus []Pace
	// CapitalNode is a node whose name has capital letters, such as PVE2; 0: none. Ceph, VMs, faults and Bare do not support it.
	CapitalNode int
}

// Lab is a running lab. Its state is on disk, so several goroutines and processes can use it at once.
type Lab struct {
	o       Options
	log     *slog.Logger
	prefix  string // of the names of its network namespaces
	reapers *sync.WaitGroup
	ceph    *cephShell
}

// Up starts a lab and returns when corosync has quorum on each node and Ceph is healthy. If it fails or ctx ends, it
// removes what it has started. The lab ends with this process (see Leave).
func Up(ctx context.Context, o Options) (*Lab, error) {
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	l := newLab(o)
	if err := Sweep(ctx, o.Log); err != nil {
		l.log.Warn("cannot remove an earlier lab", "err", err)
	}
	if err := l.register(); err != nil {
		return nil, err
	}
	if o.Queue {
		err = l.waitTurn(ctx)
	}
	if err == nil {
		err = l.claim()
	}
	if err != nil {
		return nil, errors.Join(err, l.unregister(context.WithoutCancel(ctx)))
	}
	ctx, cancel := context.WithTimeout(ctx, upTimeout)
	defer cancel()
	unlock, err := l.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := l.build(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("lab %s: %w", o.Dir, err), ctx.Err(), l.remove(context.WithoutCancel(ctx)))
	}
	return l, nil
}

// build starts all parts of the lab.
func (l *Lab) build(ctx context.Context) error {
	// Ceph and corosync do not need each other.
	clusters := func(ctx context.Context) error {
		return each([]func(context.Context) error{l.corosyncUp, l.cephUp}, func(up func(context.Context) error) error { return up(ctx) })
	}
	for _, step := range []struct {
		name string
		when bool
		do   func(context.Context) error
	}{
		{keeperName, true, l.startKeeper},
		{"network", true, l.makeSwitches},
		{"nodes", true, l.makeNodes},
		{"corosync and Ceph", !l.o.Bare, clusters},
		{"Proxmox VE", l.o.PVE, l.pveUp},
	} {
		if !step.when {
			continue
		}
		began := time.Now()
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("start %s: %w", step.name, err)
		}
		l.log.Debug("started", "part", step.name, "took", time.Since(began).Round(time.Millisecond))
	}
	return nil
}

// Open returns the lab in dir, whether its processes run or not. It fails with ErrNoLab if there is none.
func Open(dir string, log *slog.Logger) (*Lab, error) {
	dir, err := absolute(dir)
	if err != nil {
		return nil, err
	}
	o, err := readJSON[Options](filepath.Join(dir, stateFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", dir, ErrNoLab)
	}
	if err != nil {
		return nil, err
	}
	o.Dir, o.Log = dir, log
	return newLab(o), nil
}

// Remove removes what is left of a lab in dir, also if its files are damaged or lost.
func Remove(ctx context.Context, dir string, log *slog.Logger) error {
	dir, err := absolute(dir)
	if err != nil {
		return err
	}
	return newLab(Options{Dir: dir, Log: log}).Down(ctx)
}

// Down ends all processes of the lab and removes its namespaces and its directory. It can be repeated.
func (l *Lab) Down(ctx context.Context) error {
	unlock, err := l.lock(ctx)
	if err == nil {
		defer unlock()
	} else if !errors.Is(err, ErrNoLab) { // without a directory, namespaces may be left
		return err
	}
	return l.remove(ctx)
}

func (l *Lab) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, downTimeout)
	defer cancel()
	err := kill(ctx, func() ([]identity, error) { return l.processes(l.namespaces(), true) })
	if err == nil {
		err = each(l.namespaces(), func(path string) error {
			_, err := l.Run(ctx, 0, "ip", "netns", "delete", filepath.Base(path))
			return err
		})
	}
	if err == nil {
		err = l.removeDir()
	}
	if err == nil {
		err = l.unregister(ctx)
	}
	if err != nil {
		return fmt.Errorf("lab %s is not fully removed (run quorate-lab down again): %w", l.o.Dir, err)
	}
	l.ceph.close()
	l.reapers.Wait()
	return nil
}

// Nodes are the ids of the nodes, from 1.
func (l *Lab) Nodes() []int {
	nodes := make([]int, l.o.Nodes)
	for i := range nodes {
		nodes[i] = i + 1
	}
	return nodes
}

// Has fails if the lab has no such node.
func (l *Lab) Has(node int) error {
	if node < 1 || node > l.o.Nodes {
		return fmt.Errorf("node %d: this lab has the nodes 1 to %d", node, l.o.Nodes)
	}
	return nil
}

// Dir is the lab's directory.
func (l *Lab) Dir() string { return l.o.Dir }

// NodeDir is the directory of a node, the same path on the node and on the machine. Node 0 is the machine itself.
func (l *Lab) NodeDir(node int) string { return filepath.Join(l.o.Dir, strconv.Itoa(node)) }

// NodeName is a node's hostname and its name in corosync.conf.
func NodeName(node int) string {
	if node == qnetdNode {
		return "qnetd"
	}
	return "pve" + strconv.Itoa(node)
}

// hostName is NodeName with regard to Options.CapitalNode.
func (l *Lab) hostName(node int) string {
	if node == l.o.CapitalNode {
		return strings.ToUpper(NodeName(node))
	}
	return NodeName(node)
}

// Addr is a node's address in a network: Link0, Link1 or Storage.
func (l *Lab) Addr(node, network int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 77, byte(network), byte(node)})
}

// Status describes the lab for users: a line for each node, the health of Ceph, and the active faults.
func (l *Lab) Status(ctx context.Context) []string {
	lines := make([]string, l.o.Nodes)
	_ = each(l.Nodes(), func(node int) error { // an error is part of the line
		lines[node-1] = fmt.Sprintf("%-6s %s", NodeName(node), l.corosyncStatus(ctx, node))
		return nil
	})
	if l.o.Ceph {
		health, err := l.CephCLI(ctx, "health")
		if err != nil {
			health = err.Error()
		}
		lines = append(lines, "ceph   "+strings.ReplaceAll(strings.TrimSpace(health), "\n", "; "))
	}
	var faults []string
	for _, f := range l.Active() {
		faults = append(faults, f.String())
	}
	for _, f := range l.switchedOff() {
		faults = append(faults, NodeName(numbers(f.Args)[0])+" is off")
	}
	for _, o := range l.outsiders() {
		faults = append(faults, l.advice(o))
	}
	if len(faults) == 0 {
		faults = []string{"none"}
	}
	return append(lines, "faults "+strings.Join(faults, ", "))
}

func newLab(o Options) *Lab {
	log := o.Log
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	// The names of the namespaces follow from the directory, so that they are found without any file.
	l := &Lab{o: o, log: log, prefix: fmt.Sprintf("qlab-%.4x-", sha256.Sum256([]byte(o.Dir))), reapers: new(sync.WaitGroup)}
	l.ceph = &cephShell{l: l}
	return l
}

func (o Options) complete() (Options, error) {
	dir, err := absolute(o.Dir)
	if err != nil {
		return o, err
	}
	o.Dir = dir
	if o.Nodes == 0 {
		o.Nodes = 3
	}
	if o.Nodes < 1 || o.Nodes > maxNodes {
		return o, fmt.Errorf("a lab has 1 to %d nodes, not %d", maxNodes, o.Nodes)
	}
	return o, requirements(o)
}

func absolute(dir string) (string, error) {
	if dir == "" {
		dir = DefaultDir
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("lab directory: %w", err)
	}
	for _, private := range []string{"/run", "/var/run", "/dev", "/etc", "/proc", "/sys"} {
		if dir == private || strings.HasPrefix(dir, private+"/") {
			return "", fmt.Errorf("lab directory %s: %s is private in each node (choose one below /var/tmp)", dir, private)
		}
	}
	if slices.Contains([]string{"/", "/var", "/tmp", "/var/tmp", "/home", "/root", "/usr"}, dir) {
		return "", fmt.Errorf("lab directory %s: choose another, because down removes it", dir)
	}
	return dir, nil
}

// requirements names the Debian packages that a lab needs and this machine does not have.
func requirements(o Options) error {
	if os.Geteuid() != 0 {
		return errors.New("a lab needs root, for network and mount namespaces")
	}
	programs := map[string]string{"ip": "iproute2", "unshare": "util-linux", "nsenter": "util-linux", "mount": "mount",
		"corosync": "corosync", "corosync-quorumtool": "corosync"}
	if o.QDevice {
		programs["corosync-qnetd"] = "corosync-qnetd"
		programs["corosync-qdevice"] = "corosync-qdevice"
		programs["certutil"] = "libnss3-tools"
	}
	if o.Ceph {
		programs["ceph-mon"], programs["ceph-mgr"], programs["ceph-osd"] = "ceph-mon", "ceph-mgr", "ceph-osd"
		programs["ceph"], programs["rbd"] = "ceph-common", "ceph-common"
		programs["/usr/share/ceph/mgr/prometheus/module.py"] = "ceph-mgr-modules-core"
	}
	return missing(programs)
}

// missing returns an error with the packages of programs and files that do not exist.
func missing(programs map[string]string) error {
	var packages []string
	for program, pkg := range programs {
		_, err := exec.LookPath(program)
		if filepath.IsAbs(program) {
			_, err = os.Stat(program)
		}
		if err != nil {
			packages = append(packages, pkg)
		}
	}
	if len(packages) == 0 {
		return nil
	}
	slices.Sort(packages)
	return fmt.Errorf("programs are missing (apt install --no-install-recommends %s)", strings.Join(slices.Compact(packages), " "))
}
