package shutdown

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// Plan returns what Run would do. It changes nothing.
func Plan(ctx context.Context, c *operation.Cluster, d Shutdown) (*ShutdownReport, error) {
	s := newSession(c, "shutdown", d.Here)
	s.exchange(ctx, s.Names, withholdDone) // only reads, because a new session has no request to write
	if len(s.answering()) == 0 {
		return nil, s.whyNoAnswer(ctx)
	}
	s.findSourceNode(ctx)
	v := s.newShutdownRun(request{})
	err := v.plan(ctx, d.request(s, c.Clock.Now()))
	if err != nil && d.Within == 0 {
		return nil, err
	}
	if err != nil {
		v.report.Warnings = append(v.report.Warnings, strings.Split(err.Error(), "\n")...)
	}
	return v.report, nil
}

// plan reads the cluster, and fills the report and the state to save. It changes nothing in the cluster. After an error, both have
// what could be read.
func (v *shutdownRun) plan(ctx context.Context, r request) error {
	v.report.Planned = true

	// Read what an earlier shutdown has saved.
	asked := v.answering()
	v.state, _, v.stateErr = v.loadState(ctx)
	if v.stateErr == nil {
		v.merged = asked
		v.stateMayBeOld = !v.quorate()
	} else {
		v.stateMayBeOld = errors.Is(v.stateErr, nodes.ErrNotMounted)
	}

	// Read HA, Ceph and the problems of the cluster.
	var readerErr error
	if m := v.view(); m.Node != "" {
		reader := v.StateReader()
		reader.Nodes = routedNodes{reader.Nodes, v.session}
		reader.Limit = readLimit(r)
		v.seen = reader.Read(ctx, m)
		v.warnOfProblems()
	} else {
		_, readerErr = v.Members(ctx) // only to get the reason why no API answers
	}

	// Build the state to save, and the report.
	v.findNodes()
	old := v.state
	v.renewState(ctx)
	guestErr := v.readGuests(ctx)
	v.addMovingHAGuests(ctx)
	v.warnOfDropped(old)
	v.report.fill(v, r)

	v.warnOfMissingProgram(ctx)
	v.findPendingNetworks(ctx, r)
	return errors.Join(v.stateErr, readerErr, guestErr)
}

// warnOfMissingProgram adds a warning for each node on which quorate is not installed.
func (v *shutdownRun) warnOfMissingProgram(ctx context.Context) {
	missing := parallel.Each(v.answering(), func(n string) error {
		if nodes.ExitedWith(v.run(ctx, n, nodes.FindProgram()), 1) {
			return fmt.Errorf("quorate is not installed on %s, which therefore cannot continue the shutdown or lead the start; "+
				"run `quorate setup`", n)
		}
		return nil
	})
	if missing != nil {
		v.report.Warnings = append(v.report.Warnings, strings.Split(missing.Error(), "\n")...)
	}
}

// readLimit returns the timeout of an optional read. With a time limit, it is a twentieth of that limit, from 5 s to answerTimeout.
func readLimit(r request) time.Duration {
	if r.Within == 0 {
		return answerTimeout
	}
	return min(max(r.Within/20, 5*time.Second), answerTimeout)
}

// warnOfDropped warns of guests that the next start leaves off, although an earlier shutdown has saved them. old is the state of that
// shutdown. Such a guest has run again since, and is off now. It is not started, because it is unknown whether a person or a reboot of
// its node has stopped it.
func (v *shutdownRun) warnOfDropped(old savedState) {
	for _, g := range old.Guests {
		isDropped := slices.Contains(old.Nodes, g.Node) && !v.state.hasGuest(g.VMID)
		if v.ranAtUnknownBoot(old, g) && isDropped {
			v.report.Warnings = append(v.report.Warnings, g.String()+" stays off: "+unknownStopReason)
		}
	}
}

func (v *shutdownRun) warnOfProblems() {
	if !v.quorate() {
		v.report.Warnings = append(v.report.Warnings,
			"without quorum, HA cannot be disarmed, and only nodes that answer over SSH go off; a watchdog can reset a node with HA guests")
		return
	}
	for _, err := range v.seen.Unread {
		v.report.Warnings = append(v.report.Warnings, err.Error())
	}
	v.report.problems = slices.DeleteFunc(verdict.Problems(v.seen), func(p cluster.Problem) bool { return p.Severity == cluster.Unknown })
	problems, _ := cluster.Sentences(v.report.problems)
	v.report.Warnings = append(v.report.Warnings, problems...)
}

// findNodes sets v.up to the nodes that are on. That includes a node that has left the cluster but answers over SSH, because it can
// still run guests.
func (v *shutdownRun) findNodes() {
	v.up = slices.DeleteFunc(slices.Clone(v.Names), func(n string) bool { return !v.online(n) && !v.peer(n).answers })
}

// renewState turns the state that an earlier shutdown has saved, if any, into the state of this shutdown. Guests that have not been
// started since the earlier shutdown stay in it.
func (v *shutdownRun) renewState(ctx context.Context) {
	if v.seen.HA != nil && v.quorate() {
		v.state.adoptHARequests(*v.seen.HA)
	}

	// If the start after the earlier shutdown has not reached its end, that state is continued. Otherwise a new state begins, which
	// takes over the late nodes and the OSD flags.
	v.state.HARestored = false
	v.state.HAFound = nil
	old := v.state
	if old.Began.IsZero() || old.OnlyLateNodesLeft {
		v.state = savedState{Began: v.Clock.Now(), Flags: old.Flags, ListsHAResets: true}
		v.state.Nodes = slices.DeleteFunc(slices.Clone(old.Nodes), func(n string) bool { return !slices.Contains(v.Names, n) })
		v.state.keepBoots(old, v.state.Nodes...)
		var err error
		v.state.Disarm, err = v.disarmMode(ctx)
		if err != nil {
			v.report.Warnings = append(v.report.Warnings, err.Error())
		}
	}

	// Keep only the guests that the last start still had to start. readGuests adds those that run now.
	v.state.Guests = slices.DeleteFunc(slices.Clone(old.Guests), func(g Guest) bool {
		mayBeOffOnPurpose := v.ranAtUnknownBoot(old, g) && slices.Contains(v.up, g.Node)
		nodeIsFinished := old.OnlyLateNodesLeft && !slices.Contains(old.Nodes, g.Node)
		return v.ranSinceBoot(old, g) || mayBeOffOnPurpose || nodeIsFinished
	})
	v.state.Started = nil
	v.state.Missing = ""
	v.state.Reported = time.Time{}

	if v.state.HA == nil {
		v.state.HA = map[string]pve.HARequest{}
	}
	if v.seen.HA != nil {
		v.state.addHA(*v.seen.HA)
	}
	if v.seen.Ceph.Runs() {
		v.state.Ceph = true
	}
}

// noBootID is used as the boot ID of a node that has never answered over SSH.
const noBootID = "unknown"

// bootOf returns the boot ID of a node, or noBootID.
func (s *session) bootOf(node string) string { return cmp.Or(s.peer(node).boot, noBootID) }

// ranSinceBoot reports whether a guest is known to have run again since the last boot of its node.
func (s *session) ranSinceBoot(state savedState, g Guest) bool {
	return state.Started[g.VMID] == s.bootOf(g.Node) && !s.ranAtUnknownBoot(state, g)
}

// ranAtUnknownBoot reports whether a guest has run again after the shutdown, but a boot ID of its node is missing. It is then unknown
// whether the node has booted since the guest ran. If such a guest is off, a person may have stopped it, so it is not started a second
// time.
func (s *session) ranAtUnknownBoot(state savedState, g Guest) bool {
	boot, ran := state.Started[g.VMID]
	if !ran {
		return false
	}
	return boot == noBootID || s.bootOf(g.Node) == noBootID
}

const unknownStopReason = "it has run since the last shutdown, and it is unknown whether a person or a boot has stopped it; start it if it should run"
