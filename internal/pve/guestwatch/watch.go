package guestwatch

import (
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
)

// A Mode says whose agents are asked. It is the value of a flag.
type Mode string

// The modes. The empty one is Auto.
const (
	Auto Mode = "auto" // on the nodes whose qemu-server has the repair of bug 8355
	On   Mode = "on"
	Off  Mode = "off"
)

// A Reading is what a scrape with quorum has seen.
type Reading struct {
	Nodes  map[string]Node // the online ones that this exporter watches
	Guests []Guest         // of all nodes that it watches, without templates

	// These give the exporter its share of the requests in the cluster.
	ClusterNodes, ClusterGuests int
	IsAlone                     bool // no other node has an exporter that asks

	// Limits returns the shares above which a file system is nearly full, and full.
	Limits func(pve.Guest, pve.FileSystem) (nearlyFull, full float64)
}

// A Node is an online node in a Reading.
type Node struct {
	IsSilent bool              // its pvestatd reports nothing, so the values of its guests are old
	Clock    time.Time         // in its time zone
	Tasks    *watch.TaskCounts // nil if they are unknown
}

// A Guest is a guest in a Reading.
type Guest struct {
	pve.Guest
	Uptime   time.Duration // of its process
	Written  int64         // bytes
	Traffic  int64         // bytes read, written and sent. What it receives does not depend on it
	BusyCPUs float64

	MustRun         bool     // it has "Start at boot", or HA should keep it running
	BackupSchedules []string // of the jobs that select it
	NextReplication []time.Time
}

// GuestOf returns the guest of a row of /cluster/resources, without what other answers say about it.
func GuestOf(row *pve.Resource) Guest {
	return Guest{
		Guest:    row.Guest(),
		Uptime:   time.Duration(row.Uptime.V) * time.Second,
		Written:  row.DiskWrite.V,
		Traffic:  row.DiskRead.V + row.DiskWrite.V + row.NetOut.V,
		BusyCPUs: row.CPU.V * row.MaxCPU.V,
	}
}

// A View is the result of Observe. Its maps are by VMID.
type View struct {
	Inside    map[int]pve.VMInside // of each VM with a process
	Stuck     []pve.StuckGuest
	Pressures map[int]pve.Pressure
}

// A Watch follows the guests of some nodes. It is safe for concurrent use.
type Watch struct {
	mode     Mode
	now      func() time.Time
	wake     func()
	log      *slog.Logger
	failures *source.ChangeLog

	mu      sync.Mutex
	guests  map[int]*guest
	nodes   map[string]*node
	budget  budget
	changes uint64
}

// A guest is what the Watch remembers about one.
type guest struct {
	VM   *vm  `json:"vm,omitempty"` // nil for a container, and for a VM without a process
	Hold hold `json:"hold,omitzero"`
	// Usual has for how long each lock has kept the guest from running the last time.
	Usual map[pve.GuestLock]time.Duration `json:"usual,omitempty"`

	isKnown bool      // this exporter has seen its status
	ranAt   time.Time // when it last ran
	outline outline
}

// A node is what the Watch remembers about one.
type node struct {
	QEMUServer   string    `json:"qemuServer"`
	QEMUServerAt time.Time `json:"readAt"` // zero before the first answer

	serverFailedAt time.Time // of the last request, until that is answered
	pressures      map[int]pve.Pressure
	pressuresAt    time.Time // of the last request
	lacksPressures bool
	logs           map[string]*backupLog // by UPID

	granted   []request
	grantedAt time.Time
	sentAt    time.Time
	hasSent   bool // since the last scrape
	isBehind  bool // it has sent none of the requests that the scrape before has granted
}

// New returns a Watch. It calls wake, which must not block, when HasWork has become true for a node.
func New(mode Mode, now func() time.Time, wake func(), log *slog.Logger) *Watch {
	return &Watch{
		mode:     mode,
		now:      now,
		wake:     wake,
		log:      log,
		failures: source.NewChangeLog(log, "cannot ask a node about its VMs", "the nodes answer about their VMs again"),
		guests:   map[int]*guest{},
		nodes:    map[string]*node{},
	}
}

// Observe judges the guests, and grants the next requests. It does not wait.
func (w *Watch) Observe(r Reading) View {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := w.now()
	for name := range r.Nodes {
		if w.nodes[name] == nil {
			w.nodes[name] = &node{sentAt: now}
		}
	}

	view := View{Inside: map[int]pve.VMInside{}, Pressures: map[int]pve.Pressure{}}
	guests := make(map[int]*guest, len(r.Guests))
	for _, g := range r.Guests {
		known := w.guests[g.VMID]
		if known == nil {
			known = &guest{}
		}
		guests[g.VMID] = known

		if n, isOnline := r.Nodes[g.Node]; isOnline {
			if !n.IsSilent && g.Activity() != pve.Unreported {
				w.follow(known, g, n, now)
			}
			w.addTo(&view, known, g, r, now)
		}
	}
	w.guests = guests
	maps.DeleteFunc(w.nodes, func(name string, n *node) bool {
		_, isOnline := r.Nodes[name]
		return !isOnline && now.Sub(n.QEMUServerAt).Abs() > serverInterval
	})

	w.grant(r, now)
	w.noteChanges()
	return view
}

// follow takes the current values of a guest.
func (w *Watch) follow(known *guest, g Guest, n Node, now time.Time) {
	known.followHold(g, n, now)

	if g.Kind != pve.KindVM || !g.IsOn() {
		known.VM = nil
		return
	}
	known.VM = known.VM.continued(g, now)
	if w.mayAsk(g) != "" {
		known.VM.FrozenSince = 0 // no answer will end that freeze, so a write must
	}
	known.VM.follow(g, now)
	known.VM.judgeStall(g.Lock.IsSet())
	w.nodes[g.Node].findFailedThaw(known.VM, g, n, now)
	known.VM.judgeFailedThaw(w.mayAsk(g) == "" && !g.Lock.IsSet())
}

func (w *Watch) addTo(view *View, known *guest, g Guest, r Reading, now time.Time) {
	stuck, isStuck := known.Hold.stuck(now)
	if v := known.VM; v != nil {
		view.Inside[g.VMID] = w.insideOf(v, g, r, now)
		if !isStuck && v.Stuck != "" {
			stuck, isStuck = v.stuck(), true
		}

		n := w.nodes[g.Node]
		if p, isRead := n.pressures[g.VMID]; isRead && now.Sub(n.pressuresAt).Abs() < 3*pressureInterval {
			view.Pressures[g.VMID] = p
		}
	}

	if isStuck && !g.HasTag("no-alert") {
		stuck.VMID = g.VMID
		view.Stuck = append(view.Stuck, stuck)
	}
}

// mayAsk returns why the agent of a VM is not asked at any time, or "".
func (w *Watch) mayAsk(g Guest) pve.NotSeen {
	n := w.nodes[g.Node]
	switch {
	case w.mode == Off:
		return pve.NotSeenOff
	case g.HasTag(pve.NoAgentTag):
		return pve.NotSeenTag
	case w.mode == On, hasRepair(n.QEMUServer):
		return ""
	case !n.QEMUServerAt.IsZero():
		return pve.NotSeenOldServer
	case !n.serverFailedAt.IsZero():
		return pve.NotSeenNodeFailed
	}
	return pve.NotSeenYet
}
