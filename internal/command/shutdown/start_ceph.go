package shutdown

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// Times of Ceph during a start.
const (
	osdStartTimeout = 2 * time.Minute // how long the start waits for the last OSDs, while the guests already run
	// staleReportTime is how long Ceph can still show the placement group states from before the shutdown. A manager that is gone
	// counts as active for 30 s (mon_mgr_beacon_grace), and a new one sends its first report after up to 20 s (four times
	// mgr_stats_period).
	staleReportTime = 45 * time.Second
)

// A cephView is Ceph as the start has last seen it.
type cephView struct {
	ceph       *cluster.Ceph // nil if Ceph does not answer
	manager    string
	managerErr error
	waitReason string // why guests cannot use Ceph yet; "" if they can
	pgs        pgWatch
}

// watchCeph reads Ceph into v.ceph, and decides whether guests can use it. For that, all placement groups must be active, but not
// all OSDs need to be up.
func (v *startRun) watchCeph(ctx context.Context) {
	c := &v.ceph
	var err error
	c.ceph, err = v.readCeph(ctx)
	if err != nil {
		*c = cephView{waitReason: err.Error()} // forget all earlier observations, because the daemons may be restarting
		return
	}
	c.waitReason = ""
	if c.ceph.Absent {
		return
	}

	// An earlier release has set more flags than noout. Remove those at once: with nodown, Ceph would not notice that OSDs have not
	// started.
	if err := v.removeFlags(ctx, exclude(v.state.Flags, []string{noout})); err != nil {
		c.waitReason = err.Error()
		return
	}
	v.markLostOSDs(ctx)

	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	c.manager, c.managerErr = v.activeManager(ctx, c.ceph.Node)
	if c.managerErr != nil {
		c.waitReason = "its managers cannot be read: " + c.managerErr.Error()
		return
	}

	// The report of the placement groups is current if an earlier start has already restored Ceph, or if the monitors were never off.
	// Setting sawInactive makes pgWatch trust the report without waiting.
	restored := v.state.OnlyLateNodesLeft && len(v.state.Flags) == 0
	if restored || v.keptRunning(c.ceph.MonNodes) {
		c.pgs.sawInactive = true
	}
	online := slices.DeleteFunc(slices.Clone(v.Names), func(n string) bool { return !v.online(n) })
	now := v.Clock.Now()
	c.pgs.observe(c.ceph, c.manager, now)
	c.waitReason = c.pgs.waitReason(c.ceph, online, now)
}

// markLostOSDs marks the OSDs of nodes that are still off as down. Ceph can still list them as up from before the shutdown, and can
// need minutes to notice that they are gone. Until then, their placement groups do not become active.
//
// Each OSD is marked only once. An OSD that is in fact running marks itself up again, but it exits if it is marked down too often.
func (v *startRun) markLostOSDs(ctx context.Context) {
	var ids, names []string
	for _, o := range v.ceph.ceph.OSDs {
		off := slices.Contains(v.state.Nodes, o.Node) && !v.online(o.Node) && !v.peer(o.Node).answers
		id := strconv.Itoa(o.ID)
		if o.Up && off && !v.state.OnlyLateNodesLeft && !slices.Contains(v.markedDown, id) {
			ids = append(ids, id)
			names = append(names, pve.OSDID(o.ID).String())
		}
	}
	if len(ids) == 0 {
		return
	}

	v.markedDown = append(v.markedDown, ids...)
	v.log.Change("", "mark "+strings.Join(names, ", ")+" as down, because their nodes are off")
	markDown := nodes.Change(append([]string{"ceph", "osd", "down"}, ids...)...)
	if err := v.run(ctx, v.ceph.ceph.Node, markDown); err != nil && ctx.Err() == nil {
		v.log.Warning("", "", err.Error(), nil)
	}
}

// keptRunning reports whether all named nodes have been up since before the shutdown began, with a margin of cephReadTimeout. It is
// false for an empty list.
func (v *startRun) keptRunning(names []string) bool {
	for _, n := range names {
		if v.uptime[n] <= v.Clock.Now().Sub(v.state.Began)+cephReadTimeout {
			return false
		}
	}
	return len(names) > 0
}

// cephProblems describes what is wrong with Ceph: OSDs that are down, and placement groups that are not active. If names is nil, it
// covers all OSDs and also the manager. Otherwise it covers only the OSDs of the named nodes.
func (v *startRun) cephProblems(names []string) []string {
	c := v.ceph
	switch {
	case c.ceph == nil && v.state.hasCeph():
		return []string{c.waitReason}
	case c.ceph == nil || c.ceph.Absent:
		return nil
	}
	missing := slices.Concat(downOSDs(c.ceph, names), inactivePGs(c.ceph))
	if names == nil && c.managerErr != nil {
		missing = append(missing, c.waitReason)
	} else if names == nil && c.manager == "" {
		missing = append(missing, noManager)
	}
	return missing
}

const cephReadTimeout = 30 * time.Second

// readCeph reads the state of Ceph from one of the nodes that have started.
func (v *startRun) readCeph(ctx context.Context) (*cluster.Ceph, error) {
	ctx, cancel := context.WithTimeout(ctx, cephReadTimeout)
	defer cancel()
	s := cluster.State{SourceNode: v.reader()}
	for _, n := range v.Names {
		s.Nodes = append(s.Nodes, cluster.Node{Name: n, Online: v.online(n) && v.peer(n).answers})
	}
	if err := v.StateReader().ReadCeph(ctx, &s); err != nil {
		return nil, err
	}
	if s.Ceph.Absent && v.state.hasCeph() && len(v.awayNodes()) > 0 {
		return nil, errors.New("none of its nodes is on")
	}
	return s.Ceph, nil
}

// activeManager returns the name of the active manager of Ceph, "" if there is none.
func (v *startRun) activeManager(ctx context.Context, node string) (string, error) {
	managers, err := pve.ReadCephDaemons(ctx, v.Nodes.API(node), node, "mgr")
	if err != nil {
		return "", err
	}
	for _, m := range managers {
		if m.State == "active" {
			return m.Name, nil
		}
	}
	return "", nil
}

// removeFlags removes OSD flags from Ceph, and then from v.state.
func (v *startRun) removeFlags(ctx context.Context, flags []string) error {
	if len(flags) == 0 {
		return nil
	}
	if !v.ceph.ceph.Absent {
		if err := v.confirmWorker(ctx); err != nil {
			return err
		}
		v.log.Change("", "remove the OSD flags "+strings.Join(flags, ", "))
		if err := setOSDFlags(ctx, v.api(v.ceph.ceph.Node), flags, false); err != nil {
			return err
		}
	}
	v.state.Ceph = true
	v.state.Flags = slices.DeleteFunc(v.state.Flags, func(f string) bool { return slices.Contains(flags, f) })
	return nil
}

// noManager is the reason that is shown while Ceph has no active manager.
const noManager = "no manager is active, so the state of the placement groups is unknown"

// A pgWatch decides whether the placement groups are active. After a start, the monitors first show the last report from before
// the shutdown, in which all of them can be active although no OSD runs.
type pgWatch struct {
	manager     string    // name of the active manager; "" if there is none
	since       time.Time // when that manager was first seen
	sawInactive bool      // inactive placement groups were seen, so a later report with all active is not from before the shutdown
}

// observe notes the active manager, and whether it reports placement groups that are not active.
func (w *pgWatch) observe(ceph *cluster.Ceph, manager string, now time.Time) {
	if w.since.IsZero() || manager != w.manager {
		w.manager = manager
		w.since = now
	}
	if manager != "" && len(inactivePGs(ceph)) > 0 {
		w.sawInactive = true
	}
}

// waitReason returns why guests cannot use Ceph yet, or "" if they can. online are the nodes that are online in the cluster.
func (w *pgWatch) waitReason(ceph *cluster.Ceph, online []string, now time.Time) string {
	settled := now.Sub(w.since) >= staleReportTime
	// Without a manager, for example because the only one is on a node that is off, there is no report about the placement groups.
	// After a while, the states of the OSDs decide instead.
	if w.manager == "" {
		if !settled {
			return noManager
		}
		return strings.Join(slices.Concat(downOSDs(ceph, online), lostOSDs(ceph, online)), ", ")
	}
	if inactive := inactivePGs(ceph); len(inactive) > 0 {
		return strings.Join(inactive, ", ")
	}
	if !w.sawInactive && !settled {
		return "the state of the placement groups can be from before the shutdown"
	}
	return ""
}

// inactivePGs lists the states of the placement groups that cannot serve their data. A degraded one that is active does not count,
// because Ceph recovers it while the guests run.
func inactivePGs(ceph *cluster.Ceph) []string {
	var out []string
	for _, s := range ceph.States {
		if !strings.Contains(s, "active") || strings.Contains(s, "stale") {
			out = append(out, "placement groups: "+s)
		}
	}
	return out
}

// downOSDs describes the OSDs on the given nodes that are in and down. If nodes is nil, it covers all nodes.
func downOSDs(ceph *cluster.Ceph, nodes []string) []string {
	var out []string
	for _, o := range ceph.OSDs {
		selected := nodes == nil || slices.Contains(nodes, o.Node)
		if o.In && !o.Up && selected {
			out = append(out, fmt.Sprintf("%s on %s is down", pve.OSDID(o.ID), o.Node))
		}
	}
	return out
}

// lostOSDs lists the OSDs that count as up although their node is off. Their placement groups cannot become active yet.
func lostOSDs(ceph *cluster.Ceph, online []string) []string {
	var out []string
	for _, o := range ceph.OSDs {
		if o.Up && !slices.Contains(online, o.Node) {
			out = append(out, fmt.Sprintf("%s on %s still counts as up", pve.OSDID(o.ID), o.Node))
		}
	}
	return out
}
