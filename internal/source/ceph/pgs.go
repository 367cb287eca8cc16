package ceph

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

type pg struct {
	ID         string `json:"pgid"` // POOL.NUMBER
	State      string // such as "active+clean"
	Acting     []int  // the IDs of the OSDs; for a missing copy, Ceph lists an ID that no OSD has
	LastActive string `json:"last_active"` // only from `pg ls`
}

func (p pg) pool() int64 {
	pool, _, _ := strings.Cut(p.ID, ".")
	id, _ := strconv.ParseInt(pool, 10, 64)
	return id
}

type pgList struct {
	pgReady
	PGs []pg `json:"pg_stats"`
}

// hasBit returns whether a state such as "active+clean" contains a bit such as "clean".
func hasBit(state, bit string) bool { return slices.Contains(strings.Split(state, "+"), bit) }

// pgStates is what is known about the PGs of all pools. The zero value means that they could not be read.
type pgStates struct {
	states map[int64]map[string]int // number of PGs by pool and state
	listed []pg                     // the PGs that Ceph was asked to list one by one
	// complete has each pool that has at least one PG outside of listed. A PG that is not listed is active and clean, so it has all its
	// copies, each in a different failure domain.
	complete map[int64]bool
}

func (s *pgStates) count(pool int64, state string, n int) {
	if s.states[pool] == nil {
		s.states[pool] = map[string]int{}
	}
	s.states[pool][state] += n
}

func newPGStates(listed []pg) pgStates {
	s := pgStates{states: map[int64]map[string]int{}, listed: listed, complete: map[int64]bool{}}
	for _, p := range listed {
		s.count(p.pool(), p.State, 1)
	}
	return s
}

// readPGs reads the state of each PG. In a healthy cluster, it lists only the few PGs in an unusual state, such as those in a scrub, and
// infers the others from the totals. So the cost of a scrape does not grow with the number of PGs. In all other cases, it lists all PGs.
func readPGs(r *reading, totals PGSummary, m *OSDMap) pgStates {
	if usual, bits, ok := selectUnusualPGs(totals, m); ok {
		var listed []pg
		if len(bits) > 0 {
			list := get[pgList](r, Command{Prefix: "pg ls", States: bits})
			if list == nil {
				return pgStates{}
			}
			listed = list.PGs
		}
		if s := newPGStates(listed); s.addUsual(usual, m) {
			return s
		}
	}

	list := get[pgList](r, Command{Prefix: "pg dump", Dump: []string{"pgs_brief"}})
	if list == nil {
		return pgStates{}
	}
	return newPGStates(list.PGs)
}

// pgRowSizeRatio is how many times larger one PG is in the answer to `pg ls` (2.2 kB) than in `pg dump pgs_brief` (95 bytes).
const pgRowSizeRatio = 23

// selectUnusualPGs returns the state that most PGs have, and the state bits with which `pg ls` lists all other PGs. ok is false if all
// PGs must be listed instead: because that is cheaper, or because the OSDs of each PG are needed to judge the redundancy.
func selectUnusualPGs(totals PGSummary, m *OSDMap) (usual string, bits []string, ok bool) {
	if m == nil {
		return "", nil, false
	}

	total, inUsual := 0, 0
	for _, s := range totals.States {
		total += s.Num
		if s.Num > inUsual {
			usual, inUsual = s.Name, s.Num
		}
	}

	inOSDMap := 0
	for _, p := range m.Pools {
		inOSDMap += p.PGNum
		// In this pool, a host may have several copies of a PG. Only the list of all PGs with their OSDs shows whether it has.
		if m.domain(p) == osdDomain {
			return "", nil, false
		}
	}

	usualHasAllCopies := hasBit(usual, "active") && hasBit(usual, "clean") && !hasBit(usual, "remapped")
	// The short rows of all PGs can be fewer bytes than the long rows of only the unusual ones.
	isFullListSmaller := (total-inUsual)*pgRowSizeRatio > total
	if !usualHasAllCopies || total != inOSDMap || isFullListSmaller {
		return "", nil, false
	}

	var others []string
	for _, s := range totals.States {
		if s.Name != usual {
			others = append(others, s.Name)
		}
	}
	bits, ok = distinguishingBits(others, []string{usual})
	return usual, bits, ok
}

// distinguishingBits returns a filter for `pg ls` that lists the PGs in states, but no PG in others. The filter consists of the state bits
// that occur in states and not in others. For example, it is "scrubbing" for the state active+clean+scrubbing if others has active+clean.
// ok is false if one of the states has no such bit.
func distinguishingBits(states, others []string) (bits []string, ok bool) {
	common := strings.Split(strings.Join(others, "+"), "+")
	common = append(common, "unknown") // `pg ls` cannot select this state
	for _, s := range states {
		own := slices.DeleteFunc(strings.Split(s, "+"), func(bit string) bool { return slices.Contains(common, bit) })
		if len(own) == 0 {
			return nil, false
		}
		bits = append(bits, own...)
	}
	slices.Sort(bits)
	return slices.Compact(bits), true
}

// addUsual counts all PGs that are not listed as being in the state usual. It returns false if the listed PGs do not fit the pools of m,
// which happens when the OSD map has just changed.
func (s *pgStates) addUsual(usual string, m *OSDMap) bool {
	for _, p := range m.Pools {
		rest := p.PGNum
		for _, n := range s.states[p.ID] {
			rest -= n
		}
		if rest < 0 {
			return false
		}
		if rest > 0 {
			s.count(p.ID, usual, rest)
			s.complete[p.ID] = true
		}
	}
	return len(s.states) == len(m.Pools)
}

// maxInactive is the highest number of inactive PGs that are listed with `pg ls`. With more, the answer would be too large.
const maxInactive = 50

// readOldestInactive returns the longest time for which any PG has been inactive. It returns 0 if all PGs are active, and nil if the time
// cannot be read.
func readOldestInactive(r *reading, totals PGSummary, now time.Time) *time.Duration {
	var active, inactive []string
	inactivePGs := 0
	for _, s := range totals.States {
		if hasBit(s.Name, "active") {
			active = append(active, s.Name)
		} else {
			inactive = append(inactive, s.Name)
			inactivePGs += s.Num
		}
	}
	var oldest time.Duration
	if inactivePGs == 0 {
		return &oldest
	}

	bits, ok := distinguishingBits(inactive, active)
	if !ok || inactivePGs > maxInactive {
		return nil
	}
	list := get[pgList](r, Command{Prefix: "pg ls", States: bits})
	if list == nil {
		return nil
	}

	known := false
	for _, p := range list.PGs {
		lastActive, err := time.Parse("2006-01-02T15:04:05.999999-0700", p.LastActive)
		wasEverActive := err == nil && lastActive.Year() > 2000
		if wasEverActive && !hasBit(p.State, "active") { // the PG can have become active since the totals were read
			known = true
			oldest = max(oldest, now.Sub(lastActive))
		}
	}
	if !known {
		return nil
	}
	return &oldest
}

// domain returns the failure domain of a pool. If its rule is unknown, it assumes the weakest one, which is the OSD.
func (m *OSDMap) domain(p Pool) string {
	if domain, known := m.Domains[p.Rule]; known {
		return domain
	}
	return osdDomain
}

// redundancy calculates how many failures the PGs survive, and which hosts they cannot do without. See MgrPart.Survivable and
// MgrPart.HostsNeeded. Both results are nil if the CRUSH map or the state of a PG is unknown.
func (s pgStates) redundancy(m *OSDMap) (survivable map[string]int, needed map[string]bool) {
	if m == nil || m.Tree == nil || m.Domains == nil || s.states == nil {
		return nil, nil
	}

	survivable = map[string]int{}
	lowerSurvivable := func(domain string, n int) {
		if least, known := survivable[domain]; !known || n < least {
			survivable[domain] = n
		}
	}
	domainsOf := func(p Pool) []string { return slices.Compact([]string{osdDomain, m.domain(p), hostDomain}) }

	// The PGs that are not listed have all their copies, so the settings of their pool are enough to judge them.
	pools := map[int64]Pool{}
	everyHostIsNeeded := false
	for _, p := range m.Pools {
		pools[p.ID] = p
		if s.complete[p.ID] {
			for _, domain := range domainsOf(p) {
				lowerSurvivable(domain, p.Size-p.MinSize)
			}
			everyHostIsNeeded = everyHostIsNeeded || p.Size <= p.MinSize
		}
	}

	// Each host with an OSD that is up gets an entry in needed.
	needed = map[string]bool{}
	up := map[int]bool{}
	for _, o := range m.OSDs {
		up[o.ID] = bool(o.Up)
		if host := m.Tree.bucketOf(o.ID, hostDomain); host != nil && up[o.ID] {
			needed[host.Name] = everyHostIsNeeded
		}
	}

	// The listed PGs are judged by their copies on OSDs that are up.
	for _, p := range s.listed {
		if p.State == "unknown" {
			return nil, nil
		}
		pool, exists := pools[p.pool()]
		if !exists {
			continue // the pool is being removed
		}

		for _, domain := range domainsOf(pool) {
			live, byBucket := m.liveCopies(p, domain, up)
			lowerSurvivable(domain, survivableBuckets(live, slices.Collect(maps.Values(byBucket)), pool.MinSize))
			if domain != hostDomain {
				continue
			}
			for host := range needed {
				if byBucket[host] > 0 && live-byBucket[host] < pool.MinSize {
					needed[host] = true
				}
			}
		}
	}
	return survivable, needed
}

// liveCopies counts the copies of a PG on OSDs that are up: in total, and by the name of each bucket of the type domain.
func (m *OSDMap) liveCopies(p pg, domain string, up map[int]bool) (total int, byBucket map[string]int) {
	byBucket = map[string]int{}
	for _, osd := range p.Acting {
		if up[osd] {
			total++
			byBucket[m.bucketName(osd, domain)]++
		}
	}
	return total, byBucket
}

// bucketName returns the name of the bucket that contains an OSD, or of the OSD if there is none.
func (m *OSDMap) bucketName(osd int, domain string) string {
	if b := m.Tree.bucketOf(osd, domain); b != nil {
		return b.Name
	}
	return pve.OSDID(osd).String()
}

// survivableBuckets returns how many buckets can fail while a PG keeps at least minSize copies. live is the number of copies of the PG,
// and copies has their number in each bucket. It assumes the worst case: the buckets with the most copies fail first. The result is
// negative if the PG already has too few copies.
func survivableBuckets(live int, copies []int, minSize int) int {
	if live < minSize {
		return live - minSize
	}
	slices.Sort(copies)
	n := 0
	for _, c := range slices.Backward(copies) {
		if live -= c; live < minSize {
			break
		}
		n++
	}
	return n
}
