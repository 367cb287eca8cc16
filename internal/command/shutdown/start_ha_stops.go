package shutdown

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// haQueueFile has the commands that no HA master has read yet. It outlasts a power cycle.
const haQueueFile = "/etc/pve/ha/crm_commands"

// readHAStops returns the resources for which HA still has a command to stop them. Such a command is in one of two places: in the
// queue until a master reads it, and then in the manager's status, where it stays while the node of the resource is offline.
func (s *session) readHAStops(ctx context.Context) (sids []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	node := s.fileNode()
	if node == "" {
		return nil, errNoFileNode
	}

	queue, err := nodes.Read(ctx, s.Nodes.Shell(node), haQueueFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(queue) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "stop" {
			sids = append(sids, words[1])
		}
	}

	status, err := pve.Read[struct {
		Manager struct {
			Services map[string]struct {
				Command []pve.Text `json:"cmd"`
			} `json:"service_status"`
		} `json:"manager_status"`
	}](ctx, s.Nodes.API(s.reader()), "/cluster/ha/status/manager_status")
	for sid, service := range status.Manager.Services {
		if len(service.Command) > 0 && service.Command[0] == "stop" {
			sids = append(sids, sid)
		}
	}
	return sids, err
}

// cancelHAStops keeps HA from stopping guests that have to run again. If the shutdown has asked a guest to shut down while HA was
// armed, HA may still have that command. Such a guest gets the requested state "ignored", so that the master drops the command
// (PVE::HA::Manager), and armHA restores the state later. left are the guests for which the command still exists.
func (v *startRun) cancelHAStops(ctx context.Context) (left []string, err error) {
	// There is nothing to cancel without HA guests, or after HA is restored. Nor has HA got a command to stop a guest if it was
	// already disarmed in the mode ignore before the shutdown.
	if len(v.state.HA) == 0 || v.state.HARestored || v.state.Disarm == "ignore" {
		return nil, nil
	}

	sids, err := v.readHAStops(ctx)
	if err != nil || len(sids) == 0 {
		return nil, err
	}
	h, err := v.readHA(ctx)
	if err != nil {
		return nil, err
	}

	v.state.adoptHARequests(h)
	ignored := map[string]pve.HARequest{}
	for _, s := range h.Services {
		// A resource in the state "error" cannot be set to ignored. Clearing that state drops the command too.
		changeable := s.Requested != "" && s.State != pve.HAServiceError
		if !changeable || v.state.HA[s.SID] != pve.HARequestStarted || !slices.Contains(sids, s.SID) {
			continue
		}
		left = append(left, s.SID)
		if s.Requested != pve.HARequestIgnored {
			v.log.Change(s.Node, "take "+s.SID+" out of HA, which still has a command to stop it")
			ignored[s.SID] = pve.HARequestIgnored
		}
	}
	return left, v.setHAStates(ctx, ignored)
}

// lateRequestTime is how long after the beginning of a start a request of the shutdown can still arrive at HA.
const lateRequestTime = 15 * time.Second

// noteHARequests saves once which requested HA states the shutdown has left. A later change then comes from a person, and is kept. It
// leaves out the resources that HA still has to stop. After an error, the next round tries again.
func (v *startRun) noteHARequests(ctx context.Context) {
	isDue := v.state.HAFound == nil && len(v.state.HA) > 0 && !v.state.HARestored
	if !isDue || v.Clock.Now().Sub(v.began) < lateRequestTime {
		return
	}

	stops, err := v.readHAStops(ctx)
	if err != nil {
		return
	}
	h, err := v.readHA(ctx)
	if err != nil {
		return
	}
	v.state.HAFound = map[string]pve.HARequest{}
	for _, s := range h.Services {
		if s.Requested != "" && !slices.Contains(stops, s.SID) {
			v.state.HAFound[s.SID] = s.Requested
		}
	}
}

// awaitHAStops waits until HA has no command left to stop a guest. It need not wait for a queued command to disarm HA, because the
// command to arm HA is queued after that one.
//
// A master cannot finish disarming while a resource is in recovery or migrates. Until it has finished, it neither drops commands nor
// removes ignored resources (PVE::HA::Manager). So if HA is disarming or disarmed, awaitHAStops arms it first. That is safe, because
// the master does not run the command of an ignored resource.
func (v *startRun) awaitHAStops(ctx context.Context) error {
	w := progress.Wait{For: "an HA master to drop the commands of the shutdown", Until: v.Clock.Now().Add(haTimeout), End: crmHint}
	asked := false
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		v.findSourceNode(ctx)
		if !v.quorate() {
			return false, "", errQuorumLost
		}
		left, err := v.cancelHAStops(ctx)
		if err != nil || len(left) == 0 {
			return err == nil, "", err
		}
		mode, err := v.disarmMode(ctx)
		if mode != "" && v.state.Disarm == "" && !asked {
			err = v.askToArm(ctx, left)
			asked = err == nil
		}
		return false, "stop " + strings.Join(left, ", "), err
	})
}

// stoppedByHA reports whether HA is stopping a guest that has to run. HA starts the guest again only after that stop has ended.
func (v *startRun) stoppedByHA(g Guest, now clusterSnapshot) bool {
	s, _ := now.ha.Service(g.sid())
	return s.State == pve.HAServiceRequestStop && now.managed[s.SID] != "" && v.state.shouldRunInHA(s.SID)
}
