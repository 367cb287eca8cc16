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
	Acting     []int  // IDs of the OSDs. The ID of a missing copy does not exist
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

type pgStates struct {
	states map[int64]map[string]int // number of PGs by pool and state
	listed []pg
	// complete has the pools with PGs that are not listed. These PGs have all copies, each in another failure domain.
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

// readPGs reads the state of each PG. In a healthy cluster, it lists only the PGs in an unusual state, for example
// during a scrub. So the cost of a scrape does not grow with the number of PGs.
func readPGs(r *reading, totals PGSummary, m *OSDMap) pgStates {
	if usual, bits, ok := unusual(totals, m); ok {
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

// rowRatio is the size of a PG in `pg ls` (2.2 kB) divided by its size in `pg dump pgs_brief` (95 bytes).
const rowRatio = 23

// unusual returns the state of most PGs, and the bits that select all others in `pg ls`. ok is false if it is better to
// list all PGs, or if their placement is needed.
func unusual(totals PGSummary, m *OSDMap) (usual string, bits []string, ok bool) {
	if m == nil {
		return "", nil, false
	}

	all, most := 0, 0
	for _, s := range totals.States {
		all += s.Num
		if s.Num > most {
			usual, most = s.Name, s.Num
		}
	}

	expected := 0
	for _, p := range m.Pools {
		expected += p.PGNum
		if m.domain(p) == osdDomain { // a host may have several copies
			return "", nil, false
		}
	}
	complete := hasBit(usual, "active") && hasBit(usual, "clean") && !hasBit(usual, "remapped")
	if !complete || all != expected || (all-most)*rowRatio > all {
		return "", nil, false
	}

	var others []string
	for _, s := range totals.States {
		if s.Name != usual {
			others = append(others, s.Name)
		}
	}
	bits, ok = distinct(others, []string{usual})
	return usual, bits, ok
}

// distinct returns the bits of states that others do not have. ok is false if a state has none.
func distinct(states, others []string) (bits []string, ok bool) {
	common := strings.Split(strings.Join(others, "+")+"+unknown", "+") // `pg ls` cannot select "unknown"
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

// addUsual adds the PGs that are not listed. It returns false if the OSD map has just changed.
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

// maxInactive limits the answer to `pg ls`.
const maxInactive = 50

// oldestInactive returns MgrPart.OldestInactive.
func oldestInactive(r *reading, totals PGSummary, now time.Time) *time.Duration {
	var active, inactive []string
	n, oldest := 0, time.Duration(0)
	for _, s := range totals.States {
		if hasBit(s.Name, "active") {
			active = append(active, s.Name)
		} else {
			inactive = append(inactive, s.Name)
			n += s.Num
		}
	}
	if n == 0 {
		return &oldest
	}

	bits, ok := distinct(inactive, active)
	if !ok || n > maxInactive {
		return nil
	}
	list := get[pgList](r, Command{Prefix: "pg ls", States: bits})
	if list == nil {
		return nil
	}

	known := false
	for _, p := range list.PGs {
		at, err := time.Parse("2006-01-02T15:04:05.999999-0700", p.LastActive)
		if err == nil && at.Year() > 2000 && !hasBit(p.State, "active") { // it was active once, and is not active again
			known, oldest = true, max(oldest, now.Sub(at))
		}
	}
	if !known {
		return nil
	}
	return &oldest
}

func (m *OSDMap) domain(p Pool) string {
	if domain, known := m.Domains[p.Rule]; known {
		return domain
	}
	return osdDomain
}

// redundancy returns MgrPart.Survivable and MgrPart.HostsNeeded, or nil if something is not known.
func (s pgStates) redundancy(m *OSDMap) (survivable map[string]int, needed map[string]bool) {
	if m == nil || m.Tree == nil || m.Domains == nil || s.states == nil {
		return nil, nil
	}

	survivable, needed = map[string]int{}, map[string]bool{}
	limit := func(domain string, n int) {
		if least, known := survivable[domain]; !known || n < least {
			survivable[domain] = n
		}
	}

	pools, up, anyHost := map[int64]Pool{}, map[int]bool{}, false
	domains := func(p Pool) []string { return slices.Compact([]string{osdDomain, m.domain(p), hostDomain}) }
	for _, p := range m.Pools {
		pools[p.ID] = p
		if s.complete[p.ID] {
			for _, d := range domains(p) {
				limit(d, p.Size-p.MinSize)
			}
			anyHost = anyHost || p.Size <= p.MinSize
		}
	}

	for _, o := range m.OSDs {
		up[o.ID] = bool(o.Up)
		if host := m.Tree.above(o.ID, hostDomain); host != nil && up[o.ID] {
			needed[host.Name] = anyHost
		}
	}

	for _, p := range s.listed {
		pool, exists := pools[p.pool()]
		if p.State == "unknown" {
			return nil, nil
		}
		if !exists {
			continue // the pool is being removed
		}

		for _, d := range domains(pool) {
			live, copies := 0, map[string]int{} // by bucket
			for _, osd := range p.Acting {
				if up[osd] {
					live++
					copies[m.bucketName(osd, d)]++
				}
			}
			limit(d, spare(live, slices.Collect(maps.Values(copies)), pool.MinSize))
			if d == hostDomain {
				for host := range needed {
					needed[host] = needed[host] || copies[host] > 0 && live-copies[host] < pool.MinSize
				}
			}
		}
	}
	return survivable, needed
}

// bucketName returns the name of the bucket that contains an OSD, or of the OSD if there is none.
func (m *OSDMap) bucketName(osd int, domain string) string {
	if b := m.Tree.above(osd, domain); b != nil {
		return b.Name
	}
	return pve.OSDID(osd).String()
}

// spare returns how many buckets can fail, those with the most copies first, before a PG has fewer copies than minSize.
func spare(live int, copies []int, minSize int) int {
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
