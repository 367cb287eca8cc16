package status

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/measured"
)

// A riskReader adds data that the risks need to the state. It returns a sentence for each part that it could not read.
type riskReader func(context.Context, *operation.Cluster, *cluster.State) []string

// readRisks reads what the risks and the forecast need: Ceph's pools, growth and CRUSH layout, the location of the quorum device, and the
// needs of the guests. It returns a sentence for each part that could not be read.
func readRisks(ctx context.Context, c *operation.Cluster, s *cluster.State) (unread []string) {
	for _, read := range []riskReader{readPools, readGrowth} {
		_ = operation.Within(ctx, nodeTimeout, func(ctx context.Context) error {
			unread = append(unread, read(ctx, c, s)...)
			return nil
		})
	}
	c.LocateQDevice(ctx, s)
	c.ReadFailover(ctx, s)
	c.ReadHAManagers(ctx, s)
	if err := c.ReadLayout(ctx, s.Ceph); err != nil {
		unread = append(unread, err.Error())
	}
	return unread
}

func readPools(ctx context.Context, c *operation.Cluster, s *cluster.State) []string {
	if !s.Ceph.Runs() {
		return nil
	}
	pools, err := pve.Read[[]pve.Pool](ctx, c.Nodes.API(s.Ceph.Node), "/nodes/"+s.Ceph.Node+"/ceph/pool")
	if err != nil {
		return []string{fmt.Sprintf("cannot read the Ceph pools: %v", err)}
	}
	s.Ceph.Pools = pools
	return nil
}

// readGrowth reads how a storage on Ceph has grown in the last month.
func readGrowth(ctx context.Context, c *operation.Cluster, s *cluster.State) []string {
	if !s.Ceph.Runs() {
		return nil
	}
	unread := func(what string, err error) []string {
		text := fmt.Sprintf("%s: %v", what, err)
		s.Unchecked = append(s.Unchecked, text)
		return []string{"cannot read " + text}
	}

	storage, _, err := c.RBDStorage(ctx, s.SourceNode)
	if err != nil {
		return unread("the storages on Ceph", err)
	}
	if storage == "" {
		return nil // Proxmox VE stores nothing on Ceph
	}

	points, err := pve.Read[[]struct {
		Time  pve.Int         `json:"time"`
		Used  measured.Number `json:"used"`
		Total measured.Number `json:"total"`
	}](ctx, c.Nodes.API(s.SourceNode), "/nodes/"+s.SourceNode+"/storage/"+storage+"/rrddata?timeframe=month&cf=AVERAGE")
	if err != nil {
		return unread("the usage history of storage "+storage, err)
	}

	g := cluster.Growth{Storage: storage}
	for _, p := range points {
		if p.Total > 0 && p.Used.Known() { // the total is 0 for a time without data
			g.Times = append(g.Times, float64(p.Time.V))
			g.Used = append(g.Used, float64(p.Used))
			g.Sizes = append(g.Sizes, float64(p.Total))
		}
	}
	s.Growth = g
	return nil
}
