package collector

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

var (
	zfsCache = NewGauge("quorate_node_zfs_cache_bytes",
		"Size of the cache of ZFS (ARC), which is a part of pve_memory_usage_bytes. 0 without ZFS. "+
			"With only a token, it is absent for a node with ZFS and Proxmox VE 8.", "node")
	certificateExpiry = NewGauge("quorate_node_certificate_expiry_timestamp_seconds",
		"Time when the certificate of the node's web interface expires, or the cluster's CA if that has issued it and ends earlier. "+
			"With only a token, also the CA of --pve.ca-file in its last 90 days. Absent while a renewal is near, and not overdue.", "node")
	trustedCAExpires = NewGauge("quorate_trusted_ca_expires",
		"1 if quorate_node_certificate_expiry_timestamp_seconds is the end of the CA in --pve.ca-file, else absent. "+
			"Only from an exporter that is not on a node.", "node")
)

func (m *Metrics) addCertificateEnd(node string, end time.Time) {
	if !end.IsZero() {
		m.Add(certificateExpiry, float64(end.Unix()), node)
	}
}

// addRemoteHeadroom adds the caches and certificates of all nodes. An old date counts too: a node whose certificate has expired cannot
// be asked.
func (m *Metrics) addRemoteHeadroom(facts *nodefacts.Cluster) {
	m.remote.sharedMemory = facts.SharedMemory.Recent()
	for node, bytes := range facts.ZFSCacheSizes() {
		m.Add(zfsCache, float64(bytes), node)
	}
	for node, end := range facts.TrustEnds() {
		m.addCertificateEnd(node, end.At)
		if end.IsOfCA {
			m.Add(trustedCAExpires, 1, node)
		}
	}
}

// limitUnknownCaches gives a node whose cache of ZFS is unknown the largest one that it can have: all used memory that is not that of its
// guests. So such a node is short of memory if its guests alone fill it. shared has the bytes that KSM saves, by node.
func limitUnknownCaches(state *cluster.State, shared map[string]int64) {
	for _, n := range state.Nodes {
		saved, isRead := shared[n.Name]
		if _, isKnown := state.Headroom.ZFSCache[n.Name]; isKnown || !isRead || state.Guests == nil {
			continue
		}

		ofGuests := -saved
		for _, g := range state.Guests {
			if g.Node == n.Name && g.IsOn() {
				ofGuests += g.MemoryUsed
			}
		}
		state.Headroom.ZFSCache[n.Name] = max(n.MemoryUsed-ofGuests, 0)
	}
}
