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

// usesHA reports whether the cluster has HA resources. It is also true if HA could not be read.
func (v *shutdownRun) usesHA() bool { return v.seen.HA == nil || len(v.seen.HA.Services) > 0 }

// disarmMode reads the resource mode in which HA is disarmed: "freeze" or "ignore". It returns "" if HA is armed, or if findReader has
// found no node whose API answers.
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

// readHA reads the state of HA from the node that findReader has selected.
func (s *session) readHA(ctx context.Context) (pve.HA, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return s.StateReader().HA(ctx, s.reader())
}

// commandHA sends disarm-ha with the resource mode, or arm-ha if mode is "". The command is only queued, and the HA master carries
// it out later.
func (s *session) commandHA(ctx context.Context, mode string) error {
	return operation.Within(ctx, answerTimeout, func(ctx context.Context) error {
		if mode == "" {
			return s.Nodes.API(s.reader()).Do(ctx, "POST", "/cluster/ha/status/arm-ha", nil, nil)
		}
		return s.Nodes.API(s.reader()).Do(ctx, "POST", "/cluster/ha/status/disarm-ha", pve.Params{"resource-mode": mode}, nil)
	})
}

// disarm makes HA release its watchdogs and stop managing the guests. With a time limit, the guests begin to shut down meanwhile.
// disarm then gives up after half of the remaining time, so that the HA guests have the other half to shut down.
func (v *shutdownRun) disarm(ctx context.Context) error {
	began := v.Clock.Now()
	// Half of the time is over when more of it has passed than is left.
	halfIsOver := func() bool { return v.Clock.Now().Sub(began) > v.timeLeft() }
	return v.disarmUntil(ctx, v.timeLeft()/2, halfIsOver)
}

// finishDisarm tries again to disarm HA, if disarm has run out of time. It uses the time that is left after the guests have stopped,
// and then stops any guest that has started meanwhile. With some HA shutdown policies, a node cannot go off until HA is disarmed (see
// powerOffNeedsDisarm). In that case, finishDisarm also uses the time that is reserved for the power-off, up to lastNodeAt.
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

// powerOffNeedsDisarm reports whether the HA shutdown policy is known to be freeze or migrate. With these, an active LRM delays the
// power-off of its node until the master has frozen or moved its resources (PVE::HA::LRM). A master that has got the command to
// disarm does neither, so the node would hang.
func (v *shutdownRun) powerOffNeedsDisarm(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, readLimit(v.wanted()))
	defer cancel()

	options, err := pve.ClusterOptions().ByName(ctx, v.api(v.reader()))
	policy := options[""].HA["shutdown_policy"]

	return err == nil && (policy == "freeze" || policy == "migrate")
}

// disarmUntil disarms HA, and waits at most limit for the result. It gives up earlier if isOver returns true, which is needed
// because a newer request can shorten the time limit.
func (v *shutdownRun) disarmUntil(ctx context.Context, limit time.Duration, isOver func() bool) error {
	v.findSourceNode(ctx)
	if !v.usesHA() || !v.quorate() {
		return nil
	}

	v.log.Change("", "disarm HA")
	asked := false
	legacy := false // Proxmox VE is older than 9.2, and has no command disarm-ha
	w := v.newWait("HA to be disarmed", min(haTimeout, limit))
	err := v.poll(ctx, w, func(ctx context.Context) (_ bool, _ string, err error) {
		v.findSourceNode(ctx)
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

// mayRestartGuests reports whether HA would restart a guest that shuts down now, while HA is not disarmed yet. The result is false in
// two cases:
//
// If there is no master. An LRM then gets no new command (PVE::HA::LRM), and the next master first reads the command to disarm.
//
// If the master is disarming and it is time to stop all guests. A disarming master only finishes migrations and recoveries, and the
// shutdown waits for these until that time.
func (v *shutdownRun) mayRestartGuests(h pve.HA) bool {
	hasMaster := h.Arming != pve.HAStandby && v.online(h.Master)
	willNotRestart := h.Arming == pve.HADisarming && v.isTimeToStopAll()

	return hasMaster && !willNotRestart
}

// readDisarm reads the state of HA. busy says why HA is not disarmed yet, and is "" if it is. legacy is true if Proxmox VE has no
// command disarm-ha.
func (v *shutdownRun) readDisarm(ctx context.Context, legacy bool) (h pve.HA, busy string, err error) {
	h, err = v.readHA(ctx)
	// If HA was disarmed in the mode freeze before the shutdown, "disarmed" is not enough: the mode must have changed to ignore.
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

// rememberHA reads and saves the requested states of the HA resources, if the first read of the cluster has not got them. Shutting
// down an HA guest can change its requested state to stopped, and the start can restore only a state that was saved.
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

// askToDisarm sends the command disarm-ha. Proxmox VE before 9.2 does not have that command. There, legacy is true, and each
// resource gets the requested state "ignored" instead.
func (v *shutdownRun) askToDisarm(ctx context.Context) (legacy bool, err error) {
	// HA was already disarmed, in the mode freeze. HA guests cannot be stopped in that mode, so arm HA first.
	if v.state.Disarm == "freeze" {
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

// releaseMaintenanceLRMs finds the nodes whose LRM is in the state "maintenance", and sets their running resources to "ignored". As
// long as such an LRM has a running resource, it stays in that state, even after the maintenance. It also keeps its watchdog while HA
// is disarmed (PVE::HA::LRM), and the watchdog would reset the node when the others go off.
//
// This must happen before the disarm, because a disarmed manager no longer notices the change.
func (v *shutdownRun) releaseMaintenanceLRMs(ctx context.Context) error {
	h, err := v.readHA(ctx)
	if err != nil { // a failed read must not prevent the disarm, so use what the plan has read
		h = *v.seen.HA
	}

	ignored := map[string]pve.HARequest{}
	for _, s := range h.Services {
		inMaintenance := slices.ContainsFunc(h.LRMs, func(l pve.HALRM) bool { return l.Node == s.Node && l.State == pve.LRMInMaintenance })
		keepsWatchdog := inMaintenance && s.State == pve.HAServiceStarted && v.online(s.Node)
		isSaved := v.state.HA[s.SID] != "" // only then can the start restore its requested state
		if keepsWatchdog && isSaved && v.state.Disarm == "" {
			ignored[s.SID] = pve.HARequestIgnored
		}
	}
	return v.setHAStates(ctx, ignored)
}

// stillManaged returns why HA could still restart a guest or reset a node. It returns "" if HA can do neither. legacy is true if
// Proxmox VE has no command disarm-ha, so that the resources were set to "ignored" instead.
func (v *shutdownRun) stillManaged(h pve.HA, legacy bool) string {
	for _, s := range h.Services {
		// Only saved resources count. One that was in the state "error" is not saved: it cannot be changed, and HA does not start it.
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
	return "" // no LRM has a watchdog; the master would report "disarmed" only in its next round
}

// endIdleLRMs kills the LRMs that have released their watchdogs, before the nodes go off. A normal stop by systemd would make such an
// LRM take its watchdog again. With the shutdown policy freeze, the LRM would then wait for ever for the disarmed manager. With the
// policy migrate, HA would treat a node that stays off as a node in maintenance.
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
		if _, ran := errors.AsType[*nodes.CommandError](err); ran { // systemctl fails if the LRM has ended already
			return nil
		}
		return err
	}))
}

// unfreeze lets HA recover the guests of nodes that have stayed off after the shutdown. If an LRM was stopped before its node went
// off, its status file has the mode "restart". In that mode, the manager freezes the node's guests until the node is back. unfreeze
// changes the mode to "shutdown".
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

// clearHAErrors resets the HA guests that have to run but are in the state "error". It resets only errors that are new since the
// shutdown began (see hasNewHAError). A reset disables the resource, and then requests it as started. HA must be armed. If
// clearHAErrors fails, a resource can be left disabled, and the next call continues its reset.
func (v *startRun) clearHAErrors(ctx context.Context) error {
	if len(v.state.HA) == 0 || v.state.Disarm != "" {
		return nil
	}

	resets := map[string]*operation.HAReset{}
	w := progress.Wait{For: "HA to end the state error", Until: v.Clock.Now().Add(haTimeout)}
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		v.findSourceNode(ctx)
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

// hasNewHAError reports whether a resource is in the state "error" because HA has failed to stop it for the shutdown, or to start it
// afterwards.
func (v *startRun) hasNewHAError(s pve.HAService) bool {
	if s.State != pve.HAServiceError {
		return false
	}

	failedToStop := s.Requested == pve.HARequestStopped
	failedToStart := s.Requested == pve.HARequestStarted && v.waitsForHA(s.SID)
	return failedToStop || failedToStart
}

// continueHAReset does the next step in the reset of one resource: first it disables the resource, later it requests the start.
// Until done is true, state says what the reset waits for.
func (v *startRun) continueHAReset(ctx context.Context, h pve.HA, sid string, reset *operation.HAReset) (done bool, state string, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	s, _ := h.Service(sid)

	if v.hasNewHAError(s) {
		// Save the reset before it begins. After an interrupt, the next run would otherwise leave the guest disabled.
		v.state.HAResets = union(v.state.HAResets, []string{sid})
		if err := v.save(ctx); err != nil {
			return false, sid, err
		}
		v.log.Change(s.Node, "end the HA state error of "+sid+", so that HA starts it")
		return false, sid, operation.BeginHAReset(ctx, v.api(v.reader()), sid)
	}

	done, state, err = reset.Finish(ctx, v.api(v.reader()), s, sid)
	if !done || s.Requested == "" { // a resource that HA does not list may still be disabled, so it stays in HAResets
		return done, state, err
	}
	v.state.HAResets = slices.DeleteFunc(v.state.HAResets, func(other string) bool { return other == sid })
	return true, "", v.save(ctx)
}

// armHA makes the HA manager manage its guests again. The guests normally run by now, so HA does not have to start them. armHA waits
// until HA is armed. Otherwise a new shutdown right after this start would find HA disarmed and assume that a person has done that,
// and the next start would leave HA disarmed.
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
		v.findSourceNode(ctx)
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

// askToArm restores the requested states of all resources that are not in except, and sends the command to arm HA. If HA was
// disarmed before the shutdown, it gets its earlier resource mode back instead.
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
	// Send arm-ha even if HA is armed: the shutdown's command to disarm it may still be in the queue.
	err = v.commandHA(ctx, "")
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
