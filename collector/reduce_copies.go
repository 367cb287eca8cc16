package collector

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source/corosync"
)

// A ring is what corosync on this node knows about the nodes of the cluster.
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

// noteRing keeps the nodes for scrapes without corosync. now is nil if corosync did not answer.
func (e *Exporter) noteRing(now *ring) {
	if last := e.ring.Load(); now == nil && last != nil {
		now = &ring{self: last.self, nodes: last.nodes}
	}
	e.ring.Store(now)
}

// candidates returns the nodes in the order in which they export the copies. With quorum these are the members, so that another
// node replaces one that is lost. Without quorum they are all nodes: else each node of a broken network would be the first one.
func (r *ring) candidates() (names []string) {
	for _, n := range r.nodes {
		if n.Up || !r.quorate {
			names = append(names, n.Name)
		}
	}
	return names
}

// monitorHosts returns the nodes with a Ceph monitor in quorum, by rank. Other nodes need not have Ceph.
func (r *ring) monitorHosts(facts Facts) []string {
	inQuorum := facts.By(cephMonQuorum.Name, "ceph_daemon")
	ranks := map[string]int{}
	var names []string
	for mon := range facts.Each(cephMonMetadata.Name) {
		host, _, _ := strings.Cut(mon.Label("hostname"), ".")
		isNode := slices.ContainsFunc(r.nodes, func(n corosync.Member) bool { return n.Name == host })
		if isNode && inQuorum[mon.Label("ceph_daemon")] == 1 {
			ranks[host], _ = strconv.Atoi(mon.Label("rank")) // the collector has written a number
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

// readRing returns nil if the nodes are unknown.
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

func (s *Scrape) mayOmitCopies(r *ring, n int) bool {
	return r != nil && r.self != "" && len(r.nodes) > n && s.exporter.opts.Clusters == ScopeAll
}

// omitsPVE reports whether omitCopies is known to remove the metrics of the collector pve, before Ceph was read.
func (s *Scrape) omitsPVE(r *ring, n int) bool {
	return s.hasCollector("pve") && !s.hasCollector("ceph") && s.mayOmitCopies(r, n) && !r.isAmongFirst(n, r.candidates())
}

func (s *Scrape) hasCollector(name string) bool {
	return slices.Contains(s.exporter.Names(), name) && s.filter.selects(name)
}

// isChosen reports whether this node exports the metrics of the whole cluster. Those of Ceph come from nodes with a monitor, if
// possible. A scrape has only one mark for omitted copies, so one with both kinds has both or none.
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
			case pveClusterInfo, pveVersionInfo, pveQDeviceUp, pveQDeviceInfo, pveFactsRead, pveTokenExpiry: // of this node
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

// omitCommonForecasts keeps only the guests that need something which other exporters cannot see on this node.
func omitCommonForecasts(facts Facts, f *Family) {
	checked := facts.By(guestFailoverBlocked.Name, "id")
	facts.omit(f, func(s Series) bool {
		_, isChecked := checked[s.Label("id")]
		return !isChecked
	})
}

// omitFaultsOfOthers removes the guests of other nodes, unless this node has seen how theirs has left. Other nodes may have missed that.
func (r *ring) omitFaultsOfOthers(facts Facts) {
	seen := facts.By(nodeFailed.Name, "node")
	facts.omit(guestLost, func(s Series) bool {
		_, isSeen := seen[s.Label("node")]
		return !isSeen
	})
	facts.omit(guestOffAt, func(s Series) bool { return s.Label("node") != r.self })
}

// guestsToKeep returns the guests of this node if it has no quorum. No other node knows then whether they run.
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
