package nodefacts

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// maxHistoryAge is how far the last row with values can be behind the end of the history, which has a row for each minute.
	maxHistoryAge = 5 * 60 // in seconds
	// historyTimeout is far longer than the read of a history takes.
	historyTimeout = 10 * time.Second
)

// A ZFSCache is the size of the cache of ZFS (ARC) on a node.
type ZFSCache struct {
	Known bool
	Bytes int64 // 0 without ZFS
	// IsNotRecorded is set if the history has the memory of the node, but not its cache, as in Proxmox VE 8.
	IsNotRecorded bool
}

// A historyRow is a row of rrddata. A minute without a report has only its time.
type historyRow struct {
	Time       pve.Int      `json:"time"`
	MemoryUsed pve.Measured `json:"memused"`
	Cache      pve.Measured `json:"arcsize"`
}

// ZFSCaches returns the fact of the cache's size. Only the history of a node has it, since Proxmox VE 9.
//
// The pvedaemon of the node that gets the request reads the history of any node from its own files, and runs no program. All these
// requests go to one node, so they are sent one after the other.
func ZFSCaches() Fact[ZFSCache] {
	var asking sync.Mutex
	return Fact[ZFSCache]{
		Name:  "the cache of ZFS",
		Lane:  InProxy,
		Every: 5 * time.Minute,
		Read: func(ctx context.Context, api pve.API, node string, _ ZFSCache) (ZFSCache, error) {
			asking.Lock()
			defer asking.Unlock()
			return readZFSCache(ctx, api, node)
		},
		EveryAfter: func(_ Node, c ZFSCache) time.Duration {
			switch {
			case c.IsNotRecorded:
				return time.Hour
			case c.Known && c.Bytes == 0: // the cache of a new pool is seen before NodeMemoryLow has waited
				return 10 * time.Minute
			}
			return 0
		},
	}
}

func readZFSCache(ctx context.Context, api pve.API, node string) (ZFSCache, error) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()

	rows, err := pve.Read[[]historyRow](ctx, api, pve.NodePath(node, "rrddata?timeframe=hour"))
	if pve.IsKind(err, pve.Server) { // "RRD error": a new node has no file yet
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

	for node, cache := range c.ZFSCaches.Recent() {
		if cache.Known {
			sizes[node] = cache.Bytes
		}
	}
	return sizes
}
