package shutdown

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// haQueueFile has the commands that no HA master has read yet. It outlasts a power cycle.
const haQueueFile = "/etc/pve/ha/crm_commands"

// readHAStops returns the resources for which HA has a command to stop. The master moves such a command from the queue to its
// status, and keeps it there while the node of the resource is offline.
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

// cancelHAStops returns the guests that HA would still stop, because the shutdown has asked for that while HA was armed. They get
// the state ignored, so that the master drops these commands (PVE::HA::Manager). armHA restores their states.
func (v *startRun) cancelHAStops(ctx context.Context) (left []string, err error) {
	if len(v.state.HA) == 0 || v.state.HARestored || v.state.Disarm == "ignore" { // in that mode, HA has got no command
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
		changeable := s.Requested != "" && s.State != pve.HAServiceError // the end of an error drops the command too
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

// awaitHAStops waits until HA has no command left to stop a guest. A queued command to disarm HA needs no wait,
// because the command to arm HA follows it.
//
// A master cannot finish a disarm while a resource is in recovery or migrates. Until then, it neither drops commands nor removes
// ignored resources (PVE::HA::Manager). So it is armed first. It does not run the command of an ignored resource.
func (v *startRun) awaitHAStops(ctx context.Context) error {
	w := progress.Wait{For: "an HA master to drop the commands of the shutdown", Until: v.Clock.Now().Add(haTimeout), End: crmHint}
	asked := false
	return v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		v.findReader(ctx)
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

// stoppedByHA reports whether HA is carrying out a stop of a guest that has to run. HA starts it again only after that.
func (v *startRun) stoppedByHA(g Guest, now clusterSnapshot) bool {
	s, _ := now.ha.Service(g.sid())
	return s.State == pve.HAServiceRequestStop && now.managed[s.SID] != "" && v.state.shouldRunInHA(s.SID)
}
