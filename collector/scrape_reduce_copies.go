package collector

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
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

// noteRing stores the membership for later scrapes that do not include corosync. now is the membership that this scrape has read, or nil if
// corosync did not answer. In that case the nodes of the last membership are stored again, but without quorum.
func (e *Exporter) noteRing(now *ring) {
	if last := e.ring.Load(); now == nil && last != nil {
		now = &ring{self: last.self, nodes: last.nodes}
	}
	e.ring.Store(now)
}

// candidates returns the nodes in the order in which they are chosen to export the cluster-wide metrics. With quorum, it returns only the
// online nodes, so that the next one replaces a lost node. Without quorum, it includes the offline nodes: if it did not, each isolated node
// would be first in its own list, and all of them would export these metrics.
func (r *ring) candidates() (names []string) {
	for _, n := range r.nodes {
		if n.Up || !r.quorate {
			names = append(names, n.Name)
		}
	}
	return names
}

// standsIn reports whether this node exports the cluster-wide metrics for a partition without quorum that has none of the first n nodes,
// which may all be off. It is the first node of that partition. An isolated node does not, for the reason in candidates.
func (r *ring) standsIn(n int) bool {
	var partition []string
	for i, member := range r.nodes {
		if member.Up && i < n {
			return false
		}
		if member.Up {
			partition = append(partition, member.Name)
		}
	}
	return !r.quorate && len(partition) > 1 && partition[0] == r.self
}

// monitorHosts returns the nodes with a Ceph monitor in quorum, ordered by rank. They are preferred for Ceph's metrics, because other nodes
// may not have Ceph installed.
func (r *ring) monitorHosts(facts MetricSet) []string {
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

// isAmongFirst reports whether this node is among the first n entries of names. A name that occurs twice counts once.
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

	// No scrape has stored a membership yet. If this scrape includes the collector corosync, that collector has just failed, so do not try
	// again. Otherwise, as in Prometheus's separate job for Ceph, read corosync here.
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

// mayOmitCopies reports whether this node may omit the cluster-wide metrics. That needs a known membership with more than n nodes. It also
// needs ScopeAll, because the other scopes already decide which nodes export these metrics.
func (s *Scrape) mayOmitCopies(r *ring, n int) bool {
	return r != nil && r.self != "" && len(r.nodes) > n && s.exporter.opts.Clusters == ScopeAll && !r.standsIn(n)
}

// omitsPVE reports whether omitCopies will remove the metrics of the collector pve. It is called before the metrics are gathered, so that
// they need not be built. It is false for a scrape that includes Ceph: the choice of nodes then depends on Ceph's metrics, which are not
// gathered yet.
func (s *Scrape) omitsPVE(r *ring, n int) bool {
	return s.hasCollector("pve") && !s.hasCollector("ceph") && s.mayOmitCopies(r, n) && !r.isAmongFirst(n, r.candidates())
}

func (s *Scrape) hasCollector(name string) bool {
	return slices.Contains(s.exporter.Names(), name) && s.filter.selects(name)
}

// isChosen reports whether this node is one of the n that export the cluster-wide metrics. For Ceph's metrics, nodes with a monitor are
// preferred. So a node can be chosen for Ceph but not for the other collectors of the same scrape, or the reverse. It then exports the
// metrics of all of them, because quorate_scrape_copies_omitted has only one value for the whole scrape.
func (s *Scrape) isChosen(r *ring, facts MetricSet, n int) bool {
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
func (s *Scrape) omitCopies(r *ring, facts MetricSet, n int) (omitted bool) {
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
			case guestFailover, guestFailoverIssue, guestFailoverNote, guestFailoverBlocked, guestFailoverNeeded:
				omitCommonForecasts(facts, f)
			case pveUp:
				facts.omit(f, func(s Series) bool {
					isOwnQuorum := strings.HasPrefix(s.Label("id"), "cluster/")
					return !isOwnQuorum && !ownGuests[s.Label("id")]
				})
			case pveGuestInfo: // without the tag, GuestDown of the full set would fire
				facts.omit(f, func(s Series) bool {
					return !ownGuests[s.Label("id")] || !cluster.HasNoAlertTag(pve.Guest{Tags: s.Label("tags")})
				})
			default:
				facts.omitAll(f)
			}
		}

		// quorate_osd_down stays, because this node may be the only one that has seen how the node of an OSD has left.
		switch c.Name {
		case "pve":
			facts.omitAll(nodeLossTolerated)
			facts.omitAll(guestsNotBackedUp)
			facts.omitAll(guestNotBackedUp)
			facts.omit(storageUsed, func(s Series) bool { // only this node measures its root file system as df does
				return s.Label("storage") != cluster.RootStorage || s.Label("storage_node") != r.self
			})
			r.omitFaultsOfOthers(facts)
		case "ha":
			facts.omitAll(failoverFailed)
		case "ceph":
			facts.omitAll(cephCheckRaised)
			facts.omitAll(osdsKnown)
		}
	}
	return omitted
}

// omitCommonForecasts removes the series of f that are the same on all exporters. It keeps the series of a guest that needs something
// local, such as a device or a path, because no other exporter can check that on this node.
func omitCommonForecasts(facts MetricSet, f *Family) {
	checked := facts.By(guestFailoverBlocked.Name, "id")
	facts.omit(f, func(s Series) bool {
		_, isChecked := checked[s.Label("id")]
		return !isChecked
	})
}

// omitFaultsOfOthers removes the fault series about guests of other nodes. It keeps the guests of a lost node if this node saw how that
// node left, by a failure or a shutdown. The nodes that export the cluster-wide metrics may have missed that event.
func (r *ring) omitFaultsOfOthers(facts MetricSet) {
	seen := facts.By(nodeFailed.Name, "node")
	facts.omit(guestLost, func(s Series) bool {
		_, isSeen := seen[s.Label("node")]
		return !isSeen
	})
	facts.omit(guestOutage, func(s Series) bool {
		_, isSeen := seen[s.Label("node")]
		return !isSeen && s.Label("node") != r.self
	})
	for _, f := range []*Family{guestOffAt, guestDown} {
		facts.omit(f, func(s Series) bool { return s.Label("node") != r.self })
	}
}

// guestsToKeep returns the IDs of the guests whose pve_up this node exports even if it omits the cluster-wide metrics. With quorum there
// are none. Without quorum they are its own guests, because no other node can see whether they run.
func (r *ring) guestsToKeep(facts MetricSet) map[string]bool {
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
