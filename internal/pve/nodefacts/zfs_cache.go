package nodefacts

import (
	"context"
	"errors"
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
// without a limit. So this is a fact of that node. online returns the names of the online nodes.
func zfsCaches(online func() []string) Fact[map[string]ZFSCache] {
	return Fact[map[string]ZFSCache]{
		Key:    keyOfZFSCaches,
		Name:   "the cache of ZFS",
		Lane:   OfSystemd,
		Every:  5 * time.Minute,
		Wanted: func(n Node) bool { return n.IsEndpoint },
		Read: func(ctx context.Context, api pve.API, _ string, _ map[string]ZFSCache) (_ map[string]ZFSCache, err error) {
			caches := map[string]ZFSCache{}
			for _, node := range online() {
				if caches[node], err = readZFSCache(ctx, api, node); err != nil {
					return nil, err
				}
			}
			return caches, nil
		},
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
