package shutdown

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui/progress"
)

// usesHA returns whether the HA manager has anything to manage.
func (v *shutdownRun) usesHA() bool { return v.seen.HA == nil || len(v.seen.HA.Services) > 0 }

// disarmMode is the resource mode in which HA is disarmed, "" if it is armed.
func (s *session) disarmMode(ctx context.Context) (string, error) {
	if s.reader() == "" {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	rows, err := pve.Read[[]struct {
		Mode string `json:"resource_mode"`
	}](ctx, s.Nodes.API(s.reader()), "/cluster/ha/status/current")
	for _, r := range rows {
		if r.Mode != "" {
			return r.Mode, nil
		}
	}
	return "", err
}

// readHA reads the state of HA from the reader.
func (s *session) readHA(ctx context.Context) (pve.HA, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return s.StateReader().HA(ctx, s.reader())
}

// commandHA gives the HA manager a command: arm-ha, or with a resource mode disarm-ha. Commands wait in a queue.
func (s *session) commandHA(ctx context.Context, mode string) error {
	return operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
		if mode == "" {
			return s.Nodes.API(s.reader()).Do(ctx, "POST", "/cluster/ha/status/arm-ha", nil, nil)
		}
		return s.Nodes.API(s.reader()).Do(ctx, "POST", "/cluster/ha/status/disarm-ha", pve.Params{"resource-mode": mode}, nil)
	})
}

// disarm releases the watchdogs, and makes the HA manager ignore its guests. With a time limit, the guests begin to shut down
// meanwhile, and none waits for HA for more than half of the time.
func (v *shutdownRun) disarm(ctx context.Context) error {
	began := v.Clock.Now()
	halfIsOver := func() bool { return v.Clock.Now().Sub(began) > v.timeLeft() }
	return v.disarmUntil(ctx, v.timeLeft()/2, halfIsOver)
}

// finishDisarm gives HA the time that the guests have left over, and then stops the guests that have started meanwhile. If an
// active LRM would keep its node from going off, HA also gets the time of the nodes, except the part for the last one.
func (v *shutdownRun) finishDisarm(ctx context.Context) error {
	if v.disarmed || !v.usesHA() || !v.quorate() {
		return nil
	}

	left := v.timeLeft
	if v.hasTimeLimit() && v.powerOffNeedsDisarm(ctx) {
		left = func() time.Duration { return max(v.wanted().lastNodeAt().Sub(v.Clock.Now()), 0) }
	}
	if left() == 0 {
		return nil
	}

	err := v.disarmUntil(ctx, left(), func() bool { return left() == 0 })
	if mustEnd(ctx, err) {
		return err
	}

	return errors.Join(err, v.stopGuests(ctx))
}

// powerOffNeedsDisarm reports whether the shutdown policy is known to make an active LRM wait until the master has frozen or moved
// its resources (PVE::HA::LRM). A master that has the command to disarm does neither.
func (v *shutdownRun) powerOffNeedsDisarm(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, readLimit(v.wanted()))
	defer cancel()

	options, err := pve.ClusterOptions().ByName(ctx, v.api(v.reader()))
	policy := options[""].HA["shutdown_policy"]

	return err == nil && (policy == "freeze" || policy == "migrate")
}

// disarmUntil disarms HA within limit. isOver ends it earlier, because a newer request can shorten the time.
func (v *shutdownRun) disarmUntil(ctx context.Context, limit time.Duration, isOver func() bool) error {
	v.findReader(ctx)
	if !v.usesHA() || !v.quorate() {
		return nil
	}

	v.log.Change("", "disarm HA")
	asked := false
	legacy := false // see askToDisarm
	w := v.newWait("HA to be disarmed", min(haTimeout, limit))
	err := v.poll(ctx, w, func(ctx context.Context) (_ bool, _ string, err error) {
		v.findReader(ctx)
		if !v.quorate() || isOver() {
			return false, "", errors.New("the quorum is lost, or the time is over")
		}

		if !asked {
			if err = v.rememberHA(ctx); err != nil {
				return false, "", err
			}
			if legacy, err = v.askToDisarm(ctx); err != nil {
				return false, "", err
			}
			asked = true
		}

		h, busy, err := v.readDisarm(ctx, legacy)
		if err == nil && busy == "" {
			return true, "", nil
		}

		// With a time limit, the guests begin to shut down meanwhile. Without one they wait, so that an error of HA ends the shutdown
		// before any guest is off.
		if v.hasTimeLimit() {
			haRestarts := err != nil || v.mayRestartGuests(h)
			err = errors.Join(err, v.stopDuringDisarm(ctx, haRestarts))
		}
		return false, busy, err
	})

	v.disarmed = err == nil
	if !legacy || err != nil { // after an error, HA must keep running: only HA can stop the guests that it still manages
		return err
	}

	// Without the command disarm-ha, the HA services would keep their watchdogs active for 10 more minutes.
	v.warn(parallel.Each(v.answering(), func(n string) error {
		return v.run(ctx, n, stopHAServices())
	}))
	v.haRunsHere = v.here != "" && !v.peer(v.here).answers
	return nil
}

// mayRestartGuests reports whether HA would start a guest again that shuts down now. Without a master, an LRM gets no new command
// (PVE::HA::LRM), and the next master first reads the command to disarm. A master that has read it only finishes migrations and
// recoveries, and the last call has no time for these.
func (v *shutdownRun) mayRestartGuests(h pve.HA) bool {
	hasMaster := h.Arming != pve.HAStandby && v.online(h.Master)
	willNotRestart := h.Arming == pve.HADisarming && v.isTimeToStopAll()

	return hasMaster && !willNotRestart
}

// readDisarm returns the state of HA, and why it is not disarmed yet.
func (v *shutdownRun) readDisarm(ctx context.Context, legacy bool) (h pve.HA, busy string, err error) {
	h, err = v.readHA(ctx)
	if err == nil && v.state.Disarm == "freeze" {
		if mode, err := v.disarmMode(ctx); mode != "ignore" {
			return h, "its guests are frozen", err
		}
	}

	return h, v.stillManaged(h, legacy), err
}

// mayBeManaged reports whether HA can still manage a guest.
func (v *shutdownRun) mayBeManaged(g Guest) bool {
	_, isResource := v.seen.HA.Service(g.sid())
	return isResource && !v.disarmed
}

func stopHAServices() nodes.Command {
	return nodes.Change("systemctl", "stop", "--no-block", "pve-ha-lrm", "pve-ha-crm")
}

// rememberHA saves the states of the HA resources if the plan could not read them. Without them, a shutdown of an HA guest would
// change its requested state for good.
func (v *shutdownRun) rememberHA(ctx context.Context) error {
	if v.seen.HA != nil {
		return nil
	}
	h, err := v.readHA(ctx)
	if err != nil {
		return err
	}
	v.seen.HA = &h
	v.state.addHA(h)
	return v.save(ctx)
}

// askToDisarm sends the command. Proxmox VE before 9.2 does not have it, and each resource gets the state ignored instead.
func (v *shutdownRun) askToDisarm(ctx context.Context) (legacy bool, err error) {
	if v.state.Disarm == "freeze" { // in this mode, guests cannot be stopped
		if err := v.commandHA(ctx, ""); err != nil {
			return false, err
		}
	}

	v.warn(v.releaseMaintenanceLRMs(ctx))
	if err = v.commandHA(ctx, "ignore"); !pve.IsKind(err, pve.NotImplemented) {
		return false, err
	}

	ignored := map[string]pve.HARequest{}
	for sid := range v.state.HA {
		ignored[sid] = pve.HARequestIgnored
	}
	return true, v.setHAStates(ctx, ignored)
}

// releaseMaintenanceLRMs gives the state ignored to the resources that run on a node whose LRM is in the state maintenance. With
// such a resource, the LRM keeps this state after the maintenance, and its watchdog while HA is disarmed (PVE::HA::LRM). The node
// would be reset when the others go off. A manager that is disarmed no longer notices the change.
func (v *shutdownRun) releaseMaintenanceLRMs(ctx context.Context) error {
	h, err := v.readHA(ctx)
	if err != nil { // HA must be disarmed in any case
		h = *v.seen.HA
	}

	ignored := map[string]pve.HARequest{}
	for _, s := range h.Services {
		inMaintenance := slices.ContainsFunc(h.LRMs, func(l pve.HALRM) bool { return l.Node == s.Node && l.State == pve.LRMInMaintenance })
		keepsWatchdog := inMaintenance && s.State == pve.HAServiceStarted && v.online(s.Node)
		isSaved := v.state.HA[s.SID] != "" // so the start restores its requested state
		if keepsWatchdog && isSaved && v.state.Disarm == "" {
			ignored[s.SID] = pve.HARequestIgnored
		}
	}
	return v.setHAStates(ctx, ignored)
}

// stillManaged returns why HA could start a guest again or reset a node, or "".
func (v *shutdownRun) stillManaged(h pve.HA, legacy bool) string {
	for _, s := range h.Services {
		// v.state.HA has no resource in the state error: such a resource cannot be changed, and HA does not start it.
		if legacy && s.Known && v.state.HA[s.SID] != "" {
			return "HA still manages " + s.SID
		}
	}

	if legacy || h.Arming == pve.HADisarmed {
		return ""
	}
	if h.Arming != pve.HADisarming {
		return "it is " + h.Arming
	}
	for _, l := range h.LRMs {
		if v.online(l.Node) && l.State.MayHaveWatchdog() {
			return fmt.Sprintf("the LRM of %s is %s", l.Node, l.State)
		}
	}
	return "" // the master needs one more round to notice it
}

// endIdleLRMs ends the LRMs that are disarmed. Asked to stop, they would take their watchdogs again, and with the shutdown policy
// freeze wait for ever for the manager. With migrate, their nodes would count as in maintenance if they stay off.
func (v *shutdownRun) endIdleLRMs(ctx context.Context) {
	if !v.usesHA() || v.reader() == "" {
		return
	}

	h, err := v.readHA(ctx)
	disarmed := h.Arming == pve.HADisarmed || h.Arming == pve.HADisarming
	if err != nil || !disarmed {
		return
	}

	v.warn(parallel.Each(h.LRMs, func(l pve.HALRM) error {
		if l.State.MayHaveWatchdog() || !v.peer(l.Node).answers {
			return nil
		}
		err := v.run(ctx, l.Node, nodes.Change("systemctl", "kill", "--signal=KILL", "pve-ha-lrm"))
		if _, ran := errors.AsType[*nodes.CommandError](err); ran { // it has ended already
			return nil
		}
		return err
	}))
}

// unfreeze lets HA recover the guests of nodes that have stayed off. An LRM that was stopped before its node went off has left
// the mode "restart", in which the manager freezes its guests until the node is back.
func (v *startRun) unfreeze(ctx context.Context, h pve.HA) error {
	for _, l := range h.LRMs {
		if l.Mode != pve.LRMModeRestart || v.online(l.Node) || !slices.Contains(v.state.Nodes, l.Node) {
			continue
		}
		err := operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
			file := "/etc/pve/nodes/" + l.Node + "/lrm_status"
			status, err := nodes.Read(ctx, v.Nodes.Shell(v.fileNode()), file)
			if err != nil {
				return err
			}
			status = strings.Replace(status, `"mode":"restart"`, `"mode":"shutdown"`, 1)
			return v.onCluster(ctx, nodes.ReplaceClusterFile(file, []byte(status))...)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// setHAStates changes the requested states of HA resources.
func (s *session) setHAStates(ctx context.Context, want map[string]pve.HARequest) (err error) {
	for _, sid := range slices.Sorted(maps.Keys(want)) {
		requestErr := operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
			return operation.RequestHAState(ctx, s.api(s.reader()), sid, want[sid])
		})
		err = errors.Join(err, requestErr)
	}
	return err
}

// clearHAErrors lets HA start the guests that have the state error because it has failed to stop or start them since the shutdown
// began. HA must be armed. After an error, such a guest can be disabled, and the next call continues its reset.
func (v *startRun) clearHAErrors(ctx context.Context) error {
	if len(v.state.HA) == 0 || v.state.Disarm != "" {
		return nil
	}

	resets := map[string]*operation.HAReset{}
	w := progress.Wait{For: "HA to end the state error", Until: v.Clock.Now().Add(haTimeout)}
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		v.findReader(ctx)
		if !v.quorate() {
			return false, "", errQuorumLost
		}

		h, err := v.readHA(ctx)
		if err != nil {
			return false, "", err
		}
		v.state.adoptHARequests(h)
		for _, s := range h.Services {
			needsReset := v.hasNewHAError(s) || slices.Contains(v.state.HAResets, s.SID)
			if needsReset && v.state.HA[s.SID] == pve.HARequestStarted && resets[s.SID] == nil {
				resets[s.SID] = &operation.HAReset{}
			}
		}

		var waiting []string
		for _, sid := range slices.Sorted(maps.Keys(resets)) {
			done, state, failure := v.continueHAReset(ctx, h, sid, resets[sid])
			err = errors.Join(err, failure)
			if done {
				delete(resets, sid)
			} else {
				waiting = append(waiting, state)
			}
		}
		return waiting == nil, strings.Join(waiting, "; "), err
	})
}

func (v *startRun) hasNewHAError(s pve.HAService) bool {
	if s.State != pve.HAServiceError {
		return false
	}

	failedToStop := s.Requested == pve.HARequestStopped
	failedToStart := s.Requested == pve.HARequestStarted && v.waitsForHA(s.SID)
	return failedToStop || failedToStart
}

// continueHAReset makes the next request of the reset of one resource.
func (v *startRun) continueHAReset(ctx context.Context, h pve.HA, sid string, reset *operation.HAReset) (done bool, state string, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	s, _ := h.Service(sid)

	if v.hasNewHAError(s) {
		v.state.HAResets = union(v.state.HAResets, []string{sid}) // else the next run would leave the guest disabled
		if err := v.save(ctx); err != nil {
			return false, sid, err
		}
		v.log.Change(s.Node, "end the HA state error of "+sid+", so that HA starts it")
		return false, sid, operation.BeginHAReset(ctx, v.api(v.reader()), sid)
	}

	done, state, err = reset.Finish(ctx, v.api(v.reader()), s, sid)
	if !done || s.Requested == "" { // a resource that is not listed can still be disabled
		return done, state, err
	}
	v.state.HAResets = slices.DeleteFunc(v.state.HAResets, func(other string) bool { return other == sid })
	return true, "", v.save(ctx)
}

// armHA makes the HA manager manage its guests again. They run already, so it does not start them. It waits for the result:
// a shutdown that follows would take HA for disarmed on purpose.
func (v *startRun) armHA(ctx context.Context) error {
	if v.state.HARestored {
		return nil
	}
	if err := v.awaitUnpreparedBoots(ctx); err != nil {
		return err
	}
	if err := v.awaitHAStops(ctx); err != nil {
		return err
	}

	asked := false
	w := progress.Wait{For: "HA to be armed", Until: v.Clock.Now().Add(haTimeout), End: crmHint}
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		v.findReader(ctx)
		if !v.quorate() {
			return false, "", errQuorumLost
		}

		if !asked {
			if err := v.askToArm(ctx, nil); err != nil {
				return false, "", err
			}
			asked = true
		}
		mode, err := v.disarmMode(ctx)
		isRestored := mode == v.state.Disarm || mode == ""
		return isRestored, "it is disarmed", err
	})
}

// askToArm restores the requested states, except those of some resources, and sends the command to arm HA.
func (v *startRun) askToArm(ctx context.Context, except []string) error {
	ha, err := v.readHA(ctx)
	if err != nil {
		return err
	}
	if err := v.unfreeze(ctx, ha); err != nil {
		return err
	}

	if err := v.restoreHAStates(ctx, ha, except); err != nil {
		return err
	}

	disarmed := ha.Arming == pve.HADisarmed || ha.Arming == pve.HADisarming
	unused := !disarmed && len(ha.Services) == 0
	if v.state.Disarm == "ignore" || unused {
		return nil
	}

	if disarmed {
		v.log.Change("", "arm HA")
	}
	err = v.commandHA(ctx, "") // also if HA is armed: the command to disarm it can still be in the queue
	if pve.IsKind(err, pve.NotImplemented) {
		return nil
	}
	if err != nil || v.state.Disarm == "" {
		return err
	}
	return v.commandHA(ctx, v.state.Disarm)
}

// restoreHAStates gives each resource that is not in except its saved requested state. It skips a resource in the state error,
// which clearHAErrors handles.
func (v *startRun) restoreHAStates(ctx context.Context, ha pve.HA, except []string) error {
	v.state.adoptHARequests(ha)
	changed := map[string]pve.HARequest{}
	for _, s := range ha.Services {
		if slices.Contains(except, s.SID) {
			continue
		}
		if want := v.state.HA[s.SID]; want != "" && want != s.Requested && s.State != pve.HAServiceError {
			changed[s.SID] = want
		}
	}
	if len(changed) == 0 {
		return nil
	}

	v.log.Change("", "return "+human.Count(len(changed), "guest")+" to HA")
	return v.setHAStates(ctx, changed)
}
