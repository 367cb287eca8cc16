package collector

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source/corosync"
)

// A ring is the corosync membership as this node sees it. It decides which nodes export the cluster-wide metrics.
type ring struct {
	self    string
	quorate bool
	nodes   []corosync.Member // ordered by ID
}

func newRing(s corosync.Snapshot) *ring {
	r := &ring{quorate: s.Quorate, nodes: slices.Clone(s.Members)}
	slices.SortFunc(r.nodes, func(a, b corosync.Member) int { return cmp.Compare(a.ID, b.ID) })
	for _, n := range r.nodes {
		if n.ID == s.SelfID {
			r.self = n.Name
		}
	}
	return r
}

// noteRing stores the membership for later scrapes that do not include corosync. now is nil if corosync did not answer. Then the last nodes
// are kept, and count as without quorum.
func (e *Exporter) noteRing(now *ring) {
	if last := e.ring.Load(); now == nil && last != nil {
		now = &ring{self: last.self, nodes: last.nodes}
	}
	e.ring.Store(now)
}

// candidates returns the nodes in the order in which they are chosen to export the cluster-wide metrics. With quorum, only the online nodes
// are candidates, so that the next one replaces a lost node. Without quorum, all nodes are. Otherwise each isolated node would see itself
// as the first, and all would export these metrics.
func (r *ring) candidates() (names []string) {
	for _, n := range r.nodes {
		if n.Up || !r.quorate {
			names = append(names, n.Name)
		}
	}
	return names
}

// monitorHosts returns the nodes with a Ceph monitor in quorum, ordered by rank. They are preferred for Ceph's metrics, because other nodes
// may not have Ceph installed.
func (r *ring) monitorHosts(facts Facts) []string {
	inQuorum := facts.By(cephMonQuorum.Name, "ceph_daemon")
	ranks := map[string]int{}
	var names []string
	for mon := range facts.Each(cephMonMetadata.Name) {
		host, _, _ := strings.Cut(mon.Label("hostname"), ".")
		isNode := slices.ContainsFunc(r.nodes, func(n corosync.Member) bool { return n.Name == host })
		if isNode && inQuorum[mon.Label("ceph_daemon")] == 1 {
			ranks[host], _ = strconv.Atoi(mon.Label("rank")) // cannot fail: the collector ceph sets this label to a number
			names = append(names, host)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return ranks[a] - ranks[b] })
	return names
}

// isAmongFirst reports whether this node is one of the first n different names.
func (r *ring) isAmongFirst(n int, names []string) bool {
	var first []string
	for _, name := range names {
		if len(first) < n && !slices.Contains(first, name) {
			first = append(first, name)
		}
	}
	return slices.Contains(first, r.self)
}

// readRing returns the corosync membership, or nil if it is unknown.
func (s *Scrape) readRing(ctx context.Context) *ring {
	if r := s.exporter.ring.Load(); r != nil {
		return r
	}

	// No scrape has read corosync yet. If this one has not tried either, as in Prometheus's separate job for Ceph, read it now.
	read := s.exporter.sources.Corosync
	if read == nil || s.filter.selects("corosync") {
		return nil
	}
	snapshot, err := read(ctx)
	if err != nil {
		return nil
	}
	return newRing(snapshot)
}

// mayOmitCopies reports whether any node can omit the cluster-wide metrics: the membership is known, the cluster has more than n nodes, and
// the exporter's settings do not already restrict these metrics.
func (s *Scrape) mayOmitCopies(r *ring, n int) bool {
	return r != nil && r.self != "" && len(r.nodes) > n && s.exporter.opts.Clusters == ScopeAll
}

// omitsPVE predicts, before the metrics are gathered, that omitCopies will remove those of the collector pve. It is false for a scrape that
// includes Ceph, because the choice of nodes then depends on Ceph's metrics.
func (s *Scrape) omitsPVE(r *ring, n int) bool {
	return s.hasCollector("pve") && !s.hasCollector("ceph") && s.mayOmitCopies(r, n) && !r.isAmongFirst(n, r.candidates())
}

func (s *Scrape) hasCollector(name string) bool {
	return slices.Contains(s.exporter.Names(), name) && s.filter.selects(name)
}

// isChosen reports whether this node is one of the n that export the cluster-wide metrics. For Ceph's metrics, nodes with a monitor are
// preferred. If a scrape includes both Ceph and other cluster-wide collectors, a node that is chosen for either exports both, because the
// one series quorate_scrape_copies_omitted describes the whole scrape.
func (s *Scrape) isChosen(r *ring, facts Facts, n int) bool {
	for _, c := range s.exporter.runners {
		if c.Scope != Cluster || !s.filter.selects(c.Name) {
			continue
		}
		order := r.candidates()
		if c.Name == "ceph" {
			order = append(r.monitorHosts(facts), order...)
		}
		if r.isAmongFirst(n, order) {
			return true
		}
	}
	return false
}

// omitCopies removes the metrics of the whole cluster, unless this node is one of the n that export them. It removes nothing
// if the other nodes are unknown.
func (s *Scrape) omitCopies(r *ring, facts Facts, n int) (omitted bool) {
	if !s.mayOmitCopies(r, n) || s.isChosen(r, facts, n) {
		return false
	}

	ownGuests := r.guestsToKeep(facts)
	for _, c := range s.exporter.runners {
		if c.Scope != Cluster || !s.filter.selects(c.Name) {
			continue
		}

		omitted = true
		for _, f := range c.Families {
			switch f {
			case pveClusterInfo, pveVersionInfo, pveQDeviceUp, pveQDeviceInfo, pveFactsRead, pveTokenExpiry:
				// These are kept, because they differ between nodes.
			case guestFailover, guestFailoverIssue, guestFailoverBlocked, guestFailoverNeeded:
				omitCommonForecasts(facts, f)
			case pveUp:
				facts.omit(f, func(s Series) bool {
					isOwnQuorum := strings.HasPrefix(s.Label("id"), "cluster/")
					return !isOwnQuorum && !ownGuests[s.Label("id")]
				})
			default:
				facts.omitAll(f)
			}
		}

		if c.Name == "pve" {
			facts.omitAll(nodeLossTolerated)
			r.omitFaultsOfOthers(facts)
		}
	}
	return omitted
}

// omitCommonForecasts removes the forecast series that each exporter has. It keeps those of guests that need something local, such as a
// device or a path, because only this exporter can check that on this node.
func omitCommonForecasts(facts Facts, f *Family) {
	checked := facts.By(guestFailoverBlocked.Name, "id")
	facts.omit(f, func(s Series) bool {
		_, isChecked := checked[s.Label("id")]
		return !isChecked
	})
}

// omitFaultsOfOthers removes the fault series about guests of other nodes. It keeps the guests of a lost node if this node saw whether that
// node failed or was shut down, because the exporting nodes may have missed that.
func (r *ring) omitFaultsOfOthers(facts Facts) {
	seen := facts.By(nodeFailed.Name, "node")
	facts.omit(guestLost, func(s Series) bool {
		_, isSeen := seen[s.Label("node")]
		return !isSeen
	})
	facts.omit(guestOffAt, func(s Series) bool { return s.Label("node") != r.self })
}

// guestsToKeep returns the IDs of the guests whose pve_up this node must export although it is not chosen. Without quorum these are its own
// guests, because no other node can see whether they run.
func (r *ring) guestsToKeep(facts Facts) map[string]bool {
	if r.quorate {
		return nil
	}
	own := map[string]bool{}
	for g := range facts.Each(pveGuestInfo.Name) {
		if g.Label("node") == r.self {
			own[g.Label("id")] = true
		}
	}
	return own
}
