package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Load says why a node is slow. Its values are the means of the last minutes of the node's history.
type Load struct {
	IOWait    float64            `json:"ioWait"` // from 0 to 1
	Load1     float64            `json:"load1"`
	SwapUsed  float64            `json:"swapUsed"` // in bytes
	SwapSize  float64            `json:"swapSize"`
	Received  float64            `json:"received"` // in bytes per second
	Sent      float64            `json:"sent"`
	Pressures map[string]float64 `json:"pressures,omitempty"` // as pve.Pressure.Shares returns them
}

// loadOf returns the mean of the rows that have all values, or nil.
func loadOf(rows []historyRow) *Load {
	var whole []historyRow
	for _, row := range rows {
		if row.IOWait.Known && row.Load1.Known && row.SwapUsed.Known && row.SwapSize.Known && row.Received.Known && row.Sent.Known {
			whole = append(whole, row)
		}
	}
	if whole == nil {
		return nil
	}

	count := float64(len(whole))
	load := &Load{Pressures: map[string]float64{}}
	for _, row := range whole {
		load.IOWait += row.IOWait.V / count
		load.Load1 += row.Load1.V / count
		load.Received += row.Received.V / count
		load.Sent += row.Sent.V / count
		for resource, share := range row.Shares() {
			load.Pressures[resource] += share / count
		}
	}
	last := whole[len(whole)-1]
	load.SwapUsed = last.SwapUsed.V
	load.SwapSize = last.SwapSize.V
	return load
}

// Loads returns the load of each node for which it is known.
func (c *Cluster) Loads() map[string]Load {
	loads := map[string]Load{}
	for _, histories := range c.histories.Recent() {
		for node, h := range histories {
			if h.Load != nil {
				loads[node] = *h.Load
			}
		}
	}
	return loads
}

// ownLoad returns the fact of the load of the node self.
func ownLoad(self string) Fact[*Load] {
	return Fact[*Load]{
		Key:      keyOfLoad,
		Name:     "the load",
		Lane:     OfSystemd,
		Every:    historyInterval,
		Wanted:   func(n Node) bool { return n.Name == self },
		Unwanted: "it is of another node",
		IsAlike:  func(_, _ *Load) bool { return true }, // only a recent one is used
		Read: func(ctx context.Context, api pve.API, node string, _ *Load) (*Load, error) {
			h, err := readHistory(ctx, api, node)
			return h.Load, err
		},
	}
}

// historyInterval is the time between two reads of a history. The load is the mean of that time, so no minute is left out.
const historyInterval = 5 * time.Minute
