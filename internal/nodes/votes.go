package nodes

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// corosyncTimeout limits the command-line tools of corosync, which wait forever if the daemon hangs.
const corosyncTimeout = 10 * time.Second

// QuorumStatus returns a command that shows how a node sees the cluster, without the API.
func QuorumStatus() Command { return Query("pvecm", "status") }

// QuorumSettings returns a command that shows the quorum settings of the running corosync. They can differ from corosync.conf, because most
// changes in that file need a restart.
func QuorumSettings() Command { return Query("corosync-cmapctl", "quorum.", "runtime.votequorum.") }

// ReadQuorumStatus returns the output of QuorumStatus. pvecm exits with 2 if the node has no quorum, which is not an error here.
func ReadQuorumStatus(ctx context.Context, shell Shell) (string, error) {
	text, err := Run(ctx, shell, QuorumStatus())
	if _, known := votequorum.ParseQuorate(text); known && ExitedWith(err, 2) {
		return text, nil
	}
	return text, err
}

// readVotes reads the votes from corosync on the node m.Node, over SSH. If that fails, it estimates them from the API. If SSH itself works,
// the fault must be in corosync, so the estimate is marked as unsure.
func readVotes(ctx context.Context, set Set, m pve.Members) (pve.Votes, error) {
	api := set.API(m.Node)
	if m.Name == "" {
		return pve.EstimateVotes(ctx, api, m)
	}

	status, settings, cause := readCorosync(ctx, WithTimeout(set.Shell(m.Node), corosyncTimeout))
	if cause != nil {
		v, err := pve.EstimateVotes(ctx, api, m)
		if err == nil && RunsCommands(ctx, set.Shell(m.Node), cause) {
			v.Unsure = fmt.Sprintf("cannot read the votes on %s: %v", m.Node, cause)
		}
		return v, err
	}

	ring, err := pve.ReadRing(ctx, api)
	v := status.Votes(settings, ring)
	v.Server.Host = settings.DeviceHost()
	return v, err
}

func readCorosync(ctx context.Context, shell Shell) (votequorum.Status, votequorum.Settings, error) {
	text, err := ReadQuorumStatus(ctx, shell)
	if err != nil {
		return votequorum.Status{}, nil, err
	}
	status, err := votequorum.ParseStatus(text)
	if err != nil {
		return status, nil, fmt.Errorf("unexpected output of `pvecm status`: %w", err)
	}
	text, err = Run(ctx, shell, QuorumSettings())
	return status, votequorum.ParseSettings(text), err
}
