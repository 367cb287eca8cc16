package pvesim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"
)

// Cluster is a simulated Proxmox VE cluster. Its methods are safe for concurrent use.
type Cluster struct {
	newFields bool // see SendNewFields

	opt      Options
	schema   *schema
	ca       *certificate
	commands []command // of the nodes

	mu       sync.Mutex
	now      time.Time // the simulation's time
	realTime bool      // Start was called
	events   []event
	rnd      *rand.Rand
	nodes    []*node

	clusterName     string
	totem           totemOptions
	confVersion     int              // of corosync.conf
	conf            string           // corosync.conf as SetCorosyncConf gave it
	qdevice         string           // address of the qnetd host
	qdeviceKey      string           // the only SSH key of a node that this host accepts
	newCA           *certificate     // replaces ca for the members; see ReplaceCA
	absurdUntil     time.Time        // RealAbsurdSizes
	lostCertificate bool             // RealLostCertificate has happened
	live            *cfs             // what nodes with quorum see and write
	running         map[int]*process // guests by VMID
	ceph            *cephState       // nil: none
	spaces          map[string]space // how full storages are, by name
	lostStorages    map[string]bool  // by name
	hangingStorage  string           // "": none
	wantsHA         bool
	detached        bool                  // the command that runs now does not wait for its task
	failing         map[string]bool       // services whose start fails, by sid
	deaf            map[int]bool          // guests of IgnoreShutdown
	slow            map[int]time.Duration // guests of ShutDownAfter
	powerCuts       []int                 // paused VMs that a shutdown has stopped
	tasks           []*task               // oldest first
	held            map[string]bool       // types of tasks that do not end by themselves
	nextPID         int
	writers         []*drillWriter // that drills have started
	testImages      []*drillWriter // those whose image exists

	rules        []*Rule
	calls        []Call
	sshErrors    []string
	secondFactor string // user whose password is not enough
	lockAge      time.Duration
	requests     int // API requests and SSH commands so far
	crashAt      int // the request that CrashAfter named
	crash        func()

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	stray      netip.Prefix  // see AnswerPings
	reloadTime time.Duration // see SlowCorosyncReload

	backups []Backup
	watch   *outageWatch // nil before WatchOutages
}

// New makes a cluster whose nodes listen already. Close ends it.
func New(opt Options) (*Cluster, error) {
	ctx, cancel := context.WithCancel(context.Background())
	c := &Cluster{
		opt: opt, ctx: ctx, cancel: cancel, nextPID: 4100, running: map[int]*process{}, held: map[string]bool{}, failing: map[string]bool{}, deaf: map[int]bool{},
		spaces: map[string]space{}, lostStorages: map[string]bool{}, slow: map[int]time.Duration{},
	}
	if err := c.attempt(c.build); err != nil {
		c.Close()
		return nil, fmt.Errorf("pvesim: %w", err)
	}
	return c, nil
}

func (c *Cluster) build() {
	c.opt.fill()
	c.schema, c.commands = schemas()[c.opt.Version], commands()
	refuseIf(c.schema == nil, 500, "unknown version %q", c.opt.Version)
	c.now, c.rnd = c.opt.Start, rand.New(rand.NewPCG(c.opt.Seed, 0x9e3779b97f4a7c15))
	c.clusterName, c.confVersion = c.opt.ClusterName, c.opt.Nodes
	c.live, c.ca = newCFS(c), newAuthority()
	for i, m := range c.opt.Machines {
		n := c.newNode(i+1, m)
		c.nodes = append(c.nodes, n)
		switch {
		case i == 0 && (c.opt.Standalone || c.opt.Nodes == 1):
			n.alone = c.live
		case c.opt.Standalone:
			n.alone = newCFS(c)
		}
		if n.stopAPI == nil {
			must(true, n.startAPI())
		}
	}
	for _, n := range c.nodes {
		n.members = n.reachable()
	}
	for _, g := range c.opt.Guests {
		c.addGuest(g)
	}
	for _, n := range c.nodes {
		c.sampleNode(n)
	}
	if c.opt.Standalone {
		c.startSSH()
	}
}

// update runs do while the cluster is locked.
func (c *Cluster) update(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

// attempt is an update that may be refused.
func (c *Cluster) attempt(do func()) (err error) {
	c.update(func() {
		if refused := try(do); refused != nil {
			err = refused
		}
	})
	return err
}

// read returns a value that is read while the cluster is locked.
func read[T any](c *Cluster, get func() T) (v T) {
	c.update(func() { v = get() })
	return v
}

// Start moves the cluster with the wall clock until ctx ends or Close is called.
func (c *Cluster) Start(ctx context.Context) {
	c.update(func() { c.realTime = true })
	c.wg.Go(func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		last := time.Now()
		for {
			select {
			case <-ctx.Done():
				return
			case <-c.ctx.Done():
				return
			case now := <-tick.C:
				step := now.Sub(last).Truncate(time.Second)
				last = last.Add(step)
				c.Advance(step)
			}
		}
	})
}

// Close ends listeners, connections and the ticker, and waits for them.
func (c *Cluster) Close() {
	c.cancel()
	c.update(func() {
		for _, n := range c.nodes {
			n.updatePorts()
		}
	})
	c.wg.Wait()
}

// Advance moves the simulation by d, second by second.
func (c *Cluster) Advance(d time.Duration) {
	c.update(func() {
		for ; d >= time.Second; d -= time.Second {
			c.tick()
		}
	})
}

// AdvanceUntil moves the simulation second by second until ok holds, and returns how long that took. It fails after limit.
func (c *Cluster) AdvanceUntil(limit time.Duration, ok func() bool) (time.Duration, error) {
	for d := time.Duration(0); d <= limit; d += time.Second {
		if ok() {
			return d, nil
		}
		c.Advance(time.Second)
	}
	return limit, fmt.Errorf("pvesim: the condition did not hold within %s", limit)
}

// Now is the simulation's time.
func (c *Cluster) Now() time.Time { return read(c, func() time.Time { return c.now }) }

// Size is the number of nodes.
func (c *Cluster) Size() int { return c.opt.Nodes }

// tick is one second of the whole cluster, in the order in which the real daemons would notice.
func (c *Cluster) tick() {
	c.now = c.now.Add(time.Second)
	c.tickEvents()
	c.tickMembership()
	c.tickCephNetwork()
	c.tickTasks()
	for _, n := range c.nodes {
		if n.running() && c.since(n.booted)%(10*time.Second) == time.Duration(n.id%10)*time.Second {
			c.sampleNode(n)
		}
	}
	c.spreadSamples()
	for _, n := range c.nodes {
		c.tickLRM(n)
	}
	c.tickCRM()
	c.tickOutages()
}

// event is something that happens later.
type event struct {
	at time.Time
	do func()
}

func (c *Cluster) later(d time.Duration, do func()) {
	c.events = append(c.events, event{c.now.Add(d), do})
}

func (c *Cluster) tickEvents() {
	all := c.events
	c.events = nil
	for _, e := range all {
		if e.at.After(c.now) {
			c.events = append(c.events, e)
		} else {
			e.do()
		}
	}
}

func (c *Cluster) since(t time.Time) time.Duration { return c.now.Sub(t) }

func (c *Cluster) unix() int64 { return c.now.Unix() }

// stamp is the time that tasks get: the simulation's, or the wall clock's while the simulation follows it, because its steps
// of a second are late.
func (c *Cluster) stamp() int64 {
	if now := time.Now(); c.realTime && now.Sub(c.now).Abs() < 10*time.Second {
		return now.Unix()
	}
	return c.unix()
}

// node returns node i. A number that the cluster does not have is a mistake in the test.
func (c *Cluster) node(i int) *node {
	refuseIf(i < 1 || i > len(c.nodes), 500, "no node %d of %d", i, len(c.nodes))
	return c.nodes[i-1]
}

func (c *Cluster) nodeByName(name string) *node {
	return first(c.nodes, func(n *node) bool { return n.name == name })
}
