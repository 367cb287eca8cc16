package shutdown

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// errPending is wrapped in the error of a start that cannot finish yet because of a fault in the cluster. The units try such a start
// again without limit, and do not count it as a failure of quorate.
var errPending = errors.New("the start is not complete")

// restoreHA arms HA, and clears the HA errors that the shutdown has caused. It leaves HA disarmed and returns errPending while an HA
// guest waits for Ceph or for a backup: if it were armed, HA would try to start that guest, fail, and then give up on it for good.
func (v *startRun) restoreHA(ctx context.Context) error {
	if v.state.OnlyLateNodesLeft {
		return nil
	}

	cephIsSilent := v.state.hasCeph() && v.ceph.ceph == nil
	for _, g := range v.state.Guests {
		s := v.guests[g.VMID]
		// Only an HA guest that this start has to start itself can keep HA disarmed.
		if v.state.HA[g.sid()] == "" || s.byHA || v.state.HARestored || v.skipsMissing() {
			continue
		}

		switch {
		// The storages of a guest on a missing node are unknown, so it may need Ceph too.
		case s.needsCeph(), s.state == guestAway && cephIsSilent:
			return v.reportPending(ctx, errors.New("HA stays disarmed until Ceph works"))
		case s.state == guestBlocked && s.locked:
			return v.reportPending(ctx, fmt.Errorf("HA stays disarmed until the backup of %s has ended", g))
		}
	}

	if leaving := v.leavingNodesNeededForQuorum(ctx); len(leaving) > 0 {
		return v.reportPending(ctx, fmt.Errorf("HA stays disarmed, because the quorum needs %s, whose power-off has not ended: "+
			"switch off each node that hangs, and then switch on all nodes", strings.Join(leaving, ", ")))
	}

	problem := "HA is not armed"
	err := v.armHA(ctx)
	if err == nil {
		problem = "HA may not start all of its guests"
		err = v.clearHAErrors(ctx)
	}
	// A guest is still blocked, so the start is not over. Record in the state that HA is restored, so that later changes by a person
	// are kept.
	if _, blocked := v.firstGuestIn(guestBlocked); err == nil && blocked != nil && !v.skipsMissing() {
		v.state.HARestored = true
	}

	if err == nil || mustEnd(ctx, err) || errors.Is(err, errQuorumLost) {
		return err
	}
	return v.reportPending(ctx, fmt.Errorf("%s: %w", problem, err))
}

// leavingNodesNeededForQuorum returns the online nodes that are still shutting down. It returns nil if the other online nodes are a
// majority without them. Such a node may hang because it waits for HA, and then goes off as soon as HA is armed. The others would lose
// quorum, and their watchdogs would reset them.
func (v *startRun) leavingNodesNeededForQuorum(ctx context.Context) []string {
	if len(v.state.HA) == 0 || v.state.HARestored || v.skipsMissing() {
		return nil
	}

	online := slices.DeleteFunc(slices.Clone(v.Names), func(n string) bool { return !v.online(n) })
	var leaving []string
	for _, n := range online {
		if v.ready[n] != "" {
			continue
		}
		if state, _ := v.systemState(ctx, n); state == "stopping" {
			leaving = append(leaving, n)
		}
	}

	staying := len(online) - len(leaving)
	if 2*staying > len(v.Names) {
		return nil
	}

	return leaving
}

// reportPending publishes the result of a start that cannot finish yet, saves the state, and returns errPending with why.
func (v *startRun) reportPending(ctx context.Context, why error) error {
	v.fillReport(why.Error())
	v.writeResultMetric(ctx)
	return errors.Join(fmt.Errorf("%w: %w", errPending, why), v.save(ctx))
}

// awaitRemaining waits up to osdStartTimeout for slow OSDs, and for the guests that HA has to start. It then removes the flag noout.
func (v *startRun) awaitRemaining(ctx context.Context) error {
	ready := v.readyNodes()
	w := progress.Wait{For: "the remaining OSDs and HA guests", Until: v.Clock.Now().Add(osdStartTimeout), End: skipHint}
	err := v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		if err := v.startReadyGuests(ctx); err != nil {
			return false, "", err
		}
		_, busy := v.firstGuestIn(guestReady, guestStarting, guestRetry)
		missing := v.describePending(ready)
		nothingToAwait := v.skipsMissing() || len(missing) == 0
		settled := busy == nil && nothingToAwait
		return len(ready) == 0 || settled, strings.Join(missing, ", "), nil
	})
	if err != nil && !errors.Is(err, wait.ErrTimeout) {
		return err
	}

	if v.ceph.ceph == nil { // Ceph does not answer, so the flags stay in the state for a later start
		return nil
	}
	if err = v.removeFlags(ctx, slices.Clone(v.state.Flags)); err != nil && !mustEnd(ctx, err) {
		v.log.Warning("", "", err.Error(), nil)
		return nil
	}
	return err
}

// describePending describes the guests, nodes and OSDs that are not back yet, but may still come back without help.
func (v *startRun) describePending(ready []string) (missing []string) {
	for _, g := range v.state.Guests {
		state := v.guests[g.VMID].state
		ofHA := state == guestOfHA && v.ready[g.Node] != ""
		if ofHA || slices.Contains([]guestState{guestStopping, guestReady, guestStarting, guestRetry}, state) {
			missing = append(missing, g.String()+" has not started")
		}
	}
	for _, n := range v.awayNodes() {
		if v.online(n) { // wait for an online node, so that one failed read does not put it into the report
			missing = append(missing, n+" does not answer")
		}
	}

	osdNodes := append([]string{}, ready...) // never nil, which would select all nodes
	return slices.Concat(missing, v.stillLocked, v.cephProblems(osdNodes))
}

// warnOfFailedStarts logs why guests have failed to start, from the logs of their start tasks. These causes are kept out of the
// report, because its text becomes the label of a metric.
func (v *startRun) warnOfFailedStarts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	for _, g := range v.state.Guests {
		state := v.guests[g.VMID].state
		if v.ready[g.Node] == "" || !slices.Contains([]guestState{guestFailed, guestOfHA}, state) {
			continue
		}
		if why := v.WhyNotStarted(ctx, g.VMID, g.Node); why != "" {
			v.log.Warning(g.Node, "", g.String()+" is off"+why, nil)
		}
	}
}

// fillReport counts the guests that run, and lists in the report all that is missing. more are further sentences for that list.
func (v *startRun) fillReport(more ...string) {
	missing := v.describeMissingNodes()

	v.report.Guests = 0
	for _, g := range v.state.Guests {
		if v.guests[g.VMID].state == guestDone {
			v.report.Guests++
		} else {
			missing = append(missing, v.describeMissingGuest(g))
		}
	}

	v.report.Notes = nil
	for _, sid := range v.state.Disabled {
		text := fmt.Sprintf("%s was not started, because it was disabled in HA: if it should run, use `ha-manager set %s --state started`", sid, sid)
		if v.state.ListsHAResets { // the start lists each resource that it disables, so a person has disabled this one
			v.report.Notes = append(v.report.Notes, text)
		} else {
			missing = append(missing, text)
		}
	}

	if problems := v.cephProblems(nil); len(problems) > 0 {
		missing = append(missing, "Ceph: "+strings.Join(problems, ", "))
	}
	v.report.Missing = slices.Concat(missing, v.stillLocked, more)
	for _, text := range slices.Concat(v.report.Missing, v.report.Notes) {
		v.log.Warning("", "", text, nil)
	}
}

// describeMissingNodes returns a sentence for each node that is not back, and for each problem of a node that is back.
func (v *startRun) describeMissingNodes() (missing []string) {
	for _, n := range v.awayNodes() {
		if v.online(n) {
			missing = append(missing, n+" does not answer")
		} else {
			missing = append(missing, n+" is off")
		}
	}

	for _, n := range v.readyNodes() {
		switch v.state.Boots[n] {
		case bootInterrupted:
			missing = append(missing, `the guests with "Start at boot" of `+n+" cannot be read")
		case bootUnknown:
			missing = append(missing, n+` may have been booting during the shutdown: check its guests with "Start at boot"`)
		}
		if !v.peer(n).answers {
			missing = append(missing, n+" does not answer over SSH: until it does, it keeps the files of the shutdown, "+
				"and a reboot can leave its guests off")
		}
	}
	return missing
}

// describeMissingGuest returns the sentence of the report for a guest that does not run.
func (v *startRun) describeMissingGuest(g Guest) string {
	text := fmt.Sprintf("%s does not run on %s", g, g.Node)
	switch s := v.guests[g.VMID]; {
	case s.state == guestBlocked && !s.needsCeph():
		text += ", and waits for " + s.why
	case s.state == guestOfHA:
		text += ", and HA has to start it"
	case s.state == guestFailed && v.ranAtUnknownBoot(v.state, g):
		text += ": " + unknownStopReason
	case s.state == guestFailed && s.tries > 0:
		text += ": its start fails"
	}
	return text
}

// writeResultMetric writes the result of the start to MetricsFile on all nodes, from which the pager makes its message. If the
// result has not changed, it keeps its timestamp, so that the pager does not send the message again.
func (v *startRun) writeResultMetric(ctx context.Context) {
	if missing := strings.Join(v.report.Missing, "; "); v.state.Reported.IsZero() || missing != v.state.Missing {
		v.state.Missing = missing
		v.state.Reported = v.Clock.Now()
	}

	metric := pager.ClusterBackMetric(v.state.Missing, v.state.Reported)
	write := func(n string) error { return v.run(ctx, n, writeMetrics(metric)...) }
	if err := parallel.Each(v.answering(), write); err != nil {
		v.log.Warning("", "", err.Error(), nil)
	}
}

// finish reports the result, and removes the files of the shutdown from the nodes that are back. The saved state is removed only if
// no node is left with something to do.
func (v *startRun) finish(ctx context.Context) error {
	var flags []string
	if len(v.state.Flags) > 0 {
		flags = []string{"the OSD flags " + strings.Join(v.state.Flags, ", ") + " are still set"}
	}
	v.fillReport(slices.Concat(v.describeMaintenanceGuests(ctx), flags)...)
	v.warnOfFailedStarts(ctx)
	v.RememberLeftOff(ctx, v.failedGuests(), v.log)

	if err := v.markLate(ctx); err != nil {
		return err
	}
	v.writeResultMetric(ctx)

	if err := v.confirmWorker(ctx); err != nil {
		return err
	}
	ready := v.readyNodes()
	clean, err := parallel.Map(ready, func(n string) (bool, error) { return v.cleanUpIfSafe(ctx, n) })
	if err != nil {
		v.log.Warning("", "", err.Error(), nil)
	}

	// A node leaves the state when its files are removed, none of its guests waits, and no OSD flag is left to remove.
	v.state.Nodes = slices.DeleteFunc(v.state.Nodes, func(n string) bool {
		i := slices.Index(ready, n)
		return i >= 0 && clean[i] && !v.hasWaitingGuests(n) && len(v.state.Flags) == 0
	})
	maps.DeleteFunc(v.state.Boots, func(n string, _ bootState) bool { return !slices.Contains(v.state.Nodes, n) })
	if len(v.state.Nodes) > 0 {
		return v.save(ctx)
	}
	return v.removeState(ctx)
}

// failedGuests returns the guests that have not run since the shutdown, and that the start has given up on.
func (v *startRun) failedGuests() (vmids []int) {
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s.state == guestFailed && s.tries > 0 {
			vmids = append(vmids, g.VMID)
		}
	}
	return vmids
}

// cleanUpIfSafe calls cleanUp, unless the node still boots and needs its files. Without startDropIn, the boot could start guests that were
// off before the shutdown. It would also not start the unit of the node, which has to start the waiting guests. That unit cleans up later.
func (v *startRun) cleanUpIfSafe(ctx context.Context, node string) (cleaned bool, err error) {
	unit, _ := v.guestsUnitState(ctx, node)
	bootsWithWaitingGuests := unit != "" && v.hasWaitingGuests(node)
	if unit == "inactive" || bootsWithWaitingGuests {
		return false, nil
	}

	err = v.cleanUp(ctx, node)
	return err == nil, err
}

// hasWaitingGuests reports whether a node has guests that a later start still has to start.
func (v *startRun) hasWaitingGuests(node string) bool {
	if v.state.Boots[node] == bootInterrupted {
		return true
	}

	finalStates := []guestState{guestDone, guestFailed, guestOfHA}
	return slices.ContainsFunc(v.state.guestsOn(node), func(g Guest) bool { return !slices.Contains(finalStates, v.guests[g.VMID].state) })
}

// guestsUnitState returns the state of pve-guests.service on a node that is still booting, such as "inactive" or "activating". unit
// is "" if the node is not booting. known is false if the node has not answered.
func (s *session) guestsUnitState(ctx context.Context, node string) (unit string, known bool) {
	if state, _ := s.systemState(ctx, node); state != "initializing" && state != "starting" {
		return "", state != ""
	}

	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	query := nodes.Query("systemctl", "is-active", "pve-guests.service")
	out, _ := nodes.Run(ctx, s.Nodes.Shell(node), query) // the exit status is 0 only for the state active
	unit = strings.TrimSpace(out)
	return unit, unit != ""
}

// cleanUp starts the services that the shutdown has stopped on a node, and removes the files of the shutdown. It does not reload
// systemd, so the removed drop-in stays in effect. After a reload, a node that is still booting would start all guests with "Start at
// boot", even those that were off before the shutdown.
func (s *session) cleanUp(ctx context.Context, node string) error {
	err := s.run(ctx, node, startServices("pve-ha-crm", "pve-ha-lrm", "pvestatd", "pvescheduler"))
	if _, ran := errors.AsType[*nodes.CommandError](err); ran { // systemctl fails if one service is masked, but starts the others
		s.log.Warning(node, "", err.Error(), nil)
	} else if err != nil {
		return err
	}
	return s.run(ctx, node, nodes.RemoveFile(nodeFiles()...))
}
