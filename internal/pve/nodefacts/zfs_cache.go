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

// A historyRow is a row of rrddata. A minute without a report has only its time.
type historyRow struct {
	Time       pve.Int      `json:"time"`
	MemoryUsed pve.Measured `json:"memused"`
	Cache      pve.Measured `json:"arcsize"`
}

// zfsCaches returns the fact of the caches of all nodes. Only the history of a node has that size, since Proxmox VE 9.
//
// Such a request is not forwarded: the pvedaemon of the node that gets it reads the history from its own files, and waits for its rrdcached
// without a limit. So this is a fact of that node.
func zfsCaches(r *Reader) Fact[map[string]ZFSCache] {
	histories := &historyNodes{reader: r, failedAt: map[string]time.Time{}}
	return Fact[map[string]ZFSCache]{
		Key:   keyOfZFSCaches,
		Name:  "the cache of ZFS",
		Lane:  OfSystemd,
		Every: 5 * time.Minute,
		Read:  histories.read,

		IsAlike:     func(_, _ map[string]ZFSCache) bool { return true }, // only a recent size is used
		IsOfCluster: true,
		Wanted:      func(n Node) bool { return n.Name == histories.chosen() },
		Unwanted:    "another node gives it for all nodes",
		EveryAfter: func(_ Node, caches map[string]ZFSCache) time.Duration {
			every := time.Hour
			for _, c := range caches {
				switch {
				case c.IsNotRecorded:
				case c.Known && c.Bytes == 0: // the cache of a new pool is seen before NodeMemoryLow has waited
					every = 10 * time.Minute
				default:
					return 0
				}
			}
			return every
		},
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

// read asks one node for the caches of all online nodes.
func (h *historyNodes) read(ctx context.Context, api pve.API, asked string, _ map[string]ZFSCache) (_ map[string]ZFSCache, err error) {
	caches := map[string]ZFSCache{}
	hasHistory := false
	for _, node := range h.reader.onlineNodes() {
		if caches[node], err = readZFSCache(ctx, api, node); err != nil {
			break
		}
		hasHistory = hasHistory || caches[node] != ZFSCache{}
	}

	if err != nil || !hasHistory {
		h.reader.mu.Lock()
		h.failedAt[asked] = h.reader.now()
		h.reader.mu.Unlock()
	}
	return caches, err
}

func readZFSCache(ctx context.Context, api pve.API, node string) (ZFSCache, error) {
	rows, err := pve.Read[[]historyRow](ctx, api, pve.NodePath(node, "rrddata?timeframe=hour"))
	if pve.IsKind(err, pve.Server) && !errors.Is(err, pve.ErrMayStillRun) { // "RRD error": a new node has no file yet
		return ZFSCache{}, nil
	}

	var cache ZFSCache
	for _, row := range rows {
		if row.MemoryUsed.Known && rows[len(rows)-1].Time.V-row.Time.V <= maxHistoryAge {
			cache = ZFSCache{Known: row.Cache.Known, Bytes: int64(row.Cache.V), IsNotRecorded: !row.Cache.Known}
		}
	}
	return cache, err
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

	for _, caches := range c.zfsCaches.Recent() {
		for node, cache := range caches {
			if cache.Known {
				sizes[node] = cache.Bytes
			}
		}
	}
	return sizes
}
