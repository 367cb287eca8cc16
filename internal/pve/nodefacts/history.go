package nodefacts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// maxHistoryAge is how far the last row with values can be behind the end of the history, which has a row for each minute.
const maxHistoryAge = 5 * 60 // in seconds

// A ZFSCache is the size of the cache of ZFS (ARC) on a node.
type ZFSCache struct {
	Known bool  `json:"known"`
	Bytes int64 `json:"bytes"` // 0 without ZFS
	// IsNotRecorded is set if the history has the memory of the node, but not its cache, as in Proxmox VE 8.
	IsNotRecorded bool `json:"notRecorded,omitempty"`
}

// A history is what the last minutes in the history of a node show.
type history struct {
	ZFSCache
	Load *Load `json:"load,omitempty"`
}

// A historyRow is a row of rrddata. A minute without a report has only its time.
type historyRow struct {
	Time       pve.Int      `json:"time"`
	MemoryUsed pve.Measured `json:"memused"`
	Cache      pve.Measured `json:"arcsize"`
	IOWait     pve.Measured `json:"iowait"`
	Load1      pve.Measured `json:"loadavg"`
	SwapUsed   pve.Measured `json:"swapused"`
	SwapSize   pve.Measured `json:"swaptotal"`
	Received   pve.Measured `json:"netin"`
	Sent       pve.Measured `json:"netout"`
	pve.Pressure
}

// nodeHistories returns the fact of the caches and loads of all nodes. Only the history of a node has the cache, since Proxmox VE 9.
//
// Such a request is not forwarded: the pvedaemon of the node that gets it reads the history from its own files, and waits for its rrdcached
// without a limit. So this is a fact of that node.
func nodeHistories(r *Reader) Fact[map[string]history] {
	histories := &historyNodes{reader: r, failedAt: map[string]time.Time{}}
	return Fact[map[string]history]{
		Key:   keyOfZFSCaches,
		Name:  "the cache of ZFS",
		Lane:  OfSystemd,
		Every: historyInterval,
		Read:  histories.read,

		IsAlike:     func(_, _ map[string]history) bool { return true }, // only a recent value is used
		IsOfCluster: true,
		Wanted:      func(n Node) bool { return n.Name == histories.chosen() },
		Unwanted:    "another node gives it for all nodes",
	}
}

// failurePause is how long other nodes are preferred to one that has given no history.
const failurePause = time.Hour

// historyNodes chooses the node that is asked for the histories of all nodes.
type historyNodes struct {
	reader   *Reader
	failedAt map[string]time.Time // reader.mu guards it
}

// chosen returns the online node with a URL that is most likely to answer, or "". reader.mu must be locked.
func (h *historyNodes) chosen() string {
	var candidates []Node
	for _, n := range h.reader.nodes {
		if n.Online && n.hasURL() && !h.mayReachBlockedNode(n) {
			candidates = append(candidates, n)
		}
	}
	if candidates == nil {
		return ""
	}

	byRank := func(a, b Node) int { return cmp.Or(h.rank(a)-h.rank(b), cmp.Compare(a.Name, b.Name)) }
	return slices.MinFunc(candidates, byRank).Name
}

// mayReachBlockedNode reports whether the request for n can reach a node that has not answered an earlier one. Behind a load balancer, any
// node can get it, so the holds of n do not limit it.
func (h *historyNodes) mayReachBlockedNode(n Node) bool {
	isOfOtherNode := func(held *hold) bool { return held.Key == keyOfZFSCaches && held.Node != n.Name }
	return n.client == nil && slices.ContainsFunc(h.reader.holds, isOfOtherNode)
}

// rank is lowest for the best node. That of the scrapes is preferred, because its URL has just worked.
func (h *historyNodes) rank(n Node) int {
	rank := 0
	if h.reader.closedBy(nodeLane{n.Name, OfSystemd}) != nil {
		rank += 4
	}
	if n.listedAt.Sub(h.failedAt[n.Name]).Abs() < failurePause {
		rank += 2
	}
	if !n.IsEndpoint {
		rank++
	}
	return rank
}

// read asks one node for the histories of all online nodes.
func (h *historyNodes) read(ctx context.Context, api pve.API, asked string, _ map[string]history) (_ map[string]history, err error) {
	all := map[string]history{}
	hasHistory := false
	for _, node := range h.reader.onlineNodes() {
		if all[node], err = readHistory(ctx, api, node); err != nil {
			break
		}
		hasHistory = hasHistory || all[node].ZFSCache != ZFSCache{}
	}

	if err != nil || !hasHistory {
		h.reader.mu.Lock()
		h.failedAt[asked] = h.reader.now()
		h.reader.mu.Unlock()
	}
	return all, err
}

func readHistory(ctx context.Context, api pve.API, node string) (history, error) {
	rows, err := pve.Read[[]historyRow](ctx, api, pve.NodePath(node, "rrddata?timeframe=hour"))
	if pve.IsKind(err, pve.Server) && !errors.Is(err, pve.ErrMayStillRun) { // "RRD error": a new node has no file yet
		return history{}, nil
	}

	var cache ZFSCache
	var recent []historyRow
	for _, row := range rows {
		if row.MemoryUsed.Known && rows[len(rows)-1].Time.V-row.Time.V <= maxHistoryAge {
			cache = ZFSCache{Known: row.Cache.Known, Bytes: int64(row.Cache.V), IsNotRecorded: !row.Cache.Known}
			recent = append(recent, row)
		}
	}
	return history{ZFSCache: cache, Load: loadOf(recent)}, err
}

// ZFSCacheSizes returns the bytes in the cache of each node for which they are known. Without that size in its history, a node without
// pools has none.
func (c *Cluster) ZFSCacheSizes() map[string]int64 {
	sizes := map[string]int64{}
	for node, pools := range c.ZFSPools.Recent() {
		if len(pools) == 0 {
			sizes[node] = 0
		}
	}

	for _, caches := range c.histories.Recent() {
		for node, cache := range caches {
			if cache.Known {
				sizes[node] = cache.Bytes
			}
		}
	}
	return sizes
}
