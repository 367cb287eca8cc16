package chaos

import (
	"cmp"
	"slices"
	"time"
)

// A setup is the way in which a cluster is monitored.
type setup int

const (
	outsideWithRelay setup = iota // one pager on another machine
	onNodes                       // three pagers, as `quorate pager install` makes them
	outsidePlain                  // one Prometheus on another machine, and an Alertmanager without the relay
)

func (s setup) String() string {
	return []string{"one pager outside", "pagers on the nodes", "a plain Alertmanager outside"}[s]
}

const (
	wantedPagers       = 3
	pagerStart         = 10 * time.Second // after a boot
	longestPagerReboot = 3 * time.Minute
)

// A pagerState is the pager of one machine.
type pagerState struct {
	installs        int // 0 if the machine has no pager. Each installation begins without data.
	prometheusOff   bool
	alertmanagerOff bool // and the relay
}

// pagerOf returns the pager of a node, or that outside of the cluster for nil.
func (w *world) pagerOf(n *node) *pagerState {
	if n == nil {
		return &w.outside
	}
	return &n.pager
}

// pagerHasPower returns whether the machine of a pager can run it.
func (w *world) pagerHasPower(n *node) bool {
	if w.pagerOf(n).installs == 0 {
		return false
	}
	return n == nil || (n.member && n.on && w.now-n.bootedAt >= pagerStart)
}

func hasPager(n *node) bool { return n.member && n.pager.installs > 0 }

// installPagers gives further nodes a pager if the cluster has too few.
func (w *world) installPagers() {
	if w.shape.setup != onNodes {
		w.outside.installs = 1
		return
	}
	for _, n := range w.members() {
		if len(where(w.nodes, hasPager)) < wantedPagers && !hasPager(n) && n.on {
			n.pager.installs++
			if w.now > 0 {
				w.note("%s gets a pager", n.name)
			}
		}
	}
}

// pickPager returns a running pager, and its place for the diary, such as " on pve1". The pager is nil if there is none.
func (w *world) pickPager(e event) (*pagerState, string) {
	runs := func(p *pagerState) bool { return p.installs > 0 && !p.prometheusOff }
	if runs(&w.outside) {
		return &w.outside, ""
	}
	if n := w.pickNode(e, func(n *node) bool { return runs(&n.pager) }); n != nil {
		return &n.pager, " on " + n.name
	}
	return nil, ""
}

func (w *world) restartPrometheus(e event) {
	if p, place := w.pickPager(e); p != nil {
		w.hold(atMost(e, time.Duration(1+e.pick%6)*tick), &p.prometheusOff, "Prometheus"+place+" is restarted")
	}
}

func (w *world) rebootPager(e event) {
	if p, place := w.pickPager(e); p != nil {
		w.stopPager(atMost(e, longestPagerReboot), p, place)
	}
}

func (w *world) stopPager(e event, p *pagerState, place string) {
	w.hold(e, &p.prometheusOff, "Prometheus"+place+" is off")
	w.hold(e, &p.alertmanagerOff, "Alertmanager and the relay"+place+" are off")
}

func (w *world) keepPagerOff(e event) {
	if p, place := w.pickPager(e); p != nil {
		w.stopPager(e, p, place)
	}
}

// withMissedFault adds a short fault to one of five plans with several pagers. One pager is off from before it until after its repair.
func withMissedFault(p plan) plan {
	r := newRandom(p.seed, "missed fault")
	a := actionNamed(oneOf(r, "start-fails", "start-fails", "move-and-back", "power-loss", "migrations-fail"))
	if r.IntN(5) > 0 || !withPagers(p.shape) || !inCluster(p.shape) {
		return p
	}
	at := warmUp + between(r, 0, eventsLast)
	p.events = append(slices.Clip(p.events),
		event{at: at, lasts: 11 * time.Minute, action: "pager-away", pick: r.IntN(420)},
		event{at: at + time.Minute, lasts: 30 * time.Second, action: a.name, pick: 2 * r.IntN(210)})
	slices.SortStableFunc(p.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	return p
}

// renewPager installs a pager again, after its data was deleted.
func (w *world) renewPager(e event) {
	if p, place := w.pickPager(e); p != nil {
		w.stopPager(atMost(e, 4*tick), p, place)
		w.after(tick, func() {
			w.note("the data of the pager%s is deleted", place)
			p.installs++
		})
	}
}

// blackoutWithPager takes the power from all nodes, and from a pager outside.
func (w *world) blackoutWithPager(e event) {
	for _, n := range where(w.members(), func(n *node) bool { return n.on }) {
		w.cutPower(n, e.lasts)
	}
	if w.shape.setup != onNodes {
		e.lasts += w.shape.bootTime + pagerStart
		w.stopPager(e, &w.outside, "")
	}
}

// outageWithRouter takes the power from the router, and from all nodes but one.
func (w *world) outageWithRouter(e event) {
	survivor := w.pickNode(e, anyNode)
	if w.routerOff || survivor == nil {
		return
	}
	for _, n := range slices.DeleteFunc(w.members(), func(n *node) bool { return n == survivor || !n.on }) {
		w.cutPower(n, e.lasts)
	}
	w.hold(e, &w.routerOff, "no message can leave")
}
