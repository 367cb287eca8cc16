package nodes

import (
	"context"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// ReadNeedsOfAll sets s.Failover, so that the forecast can judge the next start of each guest, and its failover. It also reads whether
// the nodes have what guests will need after a change: planned has that, by VMID.
func (r StateReader) ReadNeedsOfAll(ctx context.Context, s *cluster.State, planned map[int]pve.GuestNeeds) error {
	guests := slices.Clone(s.Guests)
	for i := range guests {
		guests[i].Status = pve.StatusStopped // the next start applies the pending changes
	}

	config, err := readFailoverFiles(ctx, r.Nodes.Shell(s.SourceNode), s.NodeNames(), guests...)
	if err != nil {
		reachable := slices.DeleteFunc(guests, func(g pve.Guest) bool { return s.IsOffline(g.Node) })
		if config, err = pve.ReadStartConfig(ctx, r.Nodes.API(s.SourceNode), reachable); err != nil {
			return err
		}
	}
	s.Failover = &pve.Failover{FailoverConfig: config}

	needs := slices.AppendSeq(slices.Collect(maps.Values(config.Guests)), maps.Values(planned))
	r.readOffers(ctx, s, config.QuestionsAbout(onlineOf(*s, s.NodeNames()), needs))
	return ctx.Err()
}
