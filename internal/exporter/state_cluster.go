package exporter

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/quorate/quorate/internal/exporter/store"
	remoteapi "github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// identifyTimeout is how long the start of an exporter waits for the name of its cluster.
	identifyTimeout = 2 * time.Second
	// firstMembersInterval is short, so that a state names its cluster before it has a fault.
	firstMembersInterval = 100 * time.Millisecond
	membersInterval      = time.Minute
)

var errOtherCluster = errors.New("the saved state was of another cluster, and is dropped; start the exporter again")

// stateOfCluster returns the saved state if it can be of the cluster that the API has, and otherwise an empty one. So the faults of
// another cluster are not reported.
func (s *Sources) stateOfCluster(ctx context.Context, kept *store.Store, cluster *remoteapi.Cluster, log *slog.Logger) *store.Store {
	isChecked := !kept.HasCluster()
	if !isChecked {
		ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
		defer cancel()

		choice, err := cluster.Choose(ctx)
		isChecked = err == nil && choice.Quorate
		if isChecked && !kept.SetCluster(choice.Members) {
			log.Warn("the saved state is of another cluster, and is dropped", "cluster", choice.Members.Name, "node", choice.Members.Node)
			kept, _ = kept.Empty() // if the note cannot be written, the next request to a node reports that
		}
	}

	s.Loop(func(ctx context.Context) error { return followCluster(ctx, kept, cluster, isChecked) })
	return kept
}

// followCluster saves the members of the cluster until ctx ends. Unless isChecked is set, the first answer with quorum can show that the
// sources have got the state of another cluster. Only a new start frees them of it.
//
// A later answer of another cluster comes from a wrong URL, which the collector pve reports.
func followCluster(ctx context.Context, kept *store.Store, cluster *remoteapi.Cluster, isChecked bool) error {
	for pause := firstMembersInterval; ctx.Err() == nil; _ = wait.Sleep(ctx, pause) {
		members := cluster.LastMembers()
		if members.Nodes == nil {
			continue
		}

		if !kept.SetCluster(members) && !isChecked {
			kept.Drop()
			return errOtherCluster
		}
		isChecked = true
		pause = membersInterval
	}
	return nil
}
