package copies

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A PG is a placement group.
type PG struct {
	ID    string `json:"pgid"` // POOL.NUMBER
	State string `json:"state"`
	// Acting are the OSDs that serve the placement group. An OSD that is still being backfilled is not among them, but an OSD in
	// log-based recovery is.
	Acting []int `json:"acting"`
	// Up are the running OSDs that CRUSH has chosen for the placement group.
	Up []int `json:"up"`
}

// ParsePGs reads the output of `ceph pg dump pgs_brief --format json`.
func ParsePGs(text []byte) ([]PG, error) {
	var dump struct {
		Ready bool `json:"pg_ready"`
		PGs   []PG `json:"pg_stats"`
	}
	if err := ceph.Unmarshal(text, &dump); err != nil {
		return nil, fmt.Errorf("the placement groups of Ceph: %w", err)
	}
	if !dump.Ready {
		return nil, ErrNoReports
	}
	return dump.PGs, nil
}

// ErrNoReports means that the manager has just started, or that OSDs have not reported to it.
var ErrNoReports = errors.New("the manager of Ceph has no reports of all OSDs yet")

// hasState reports whether the state of the placement group, such as "active+clean", contains at least one of states.
func (p PG) hasState(states ...string) bool {
	return slices.ContainsFunc(strings.Split(p.State, "+"), func(s string) bool { return slices.Contains(states, s) })
}

// pool returns the ID of the placement group's pool, or -1 if p.ID is malformed.
func (p PG) pool() int {
	pool, _, _ := strings.Cut(p.ID, ".")
	id, err := strconv.Atoi(pool)
	if err != nil {
		return -1
	}
	return id
}

func (p PG) isDamaged() bool {
	return p.hasState("down", "incomplete", "inconsistent", "failed_repair", "recovery_unfound", "backfill_unfound", "snaptrim_error")
}

// isSettled reports whether the placement group is active, and each OSD in Acting has all its objects.
func (p PG) isSettled() bool {
	return p.hasState("active") && !p.hasState("stale", "repair", "recovering", "recovery_wait", "recovery_toofull", "laggy", "wait")
}

func (p PG) isClean() bool { return p.isSettled() && p.hasState("clean") }

// A Cluster is the OSD map and the placement groups of Ceph at one moment.
type Cluster struct {
	ceph.OSDMap
	PGs []PG
}

// Objections are the reasons against destroying some OSDs. Each field is a sentence, or "" if there is no reason of that kind.
type Objections struct {
	Damaged   string // data is damaged or unavailable
	Lacking   string // data would have too few copies
	Unsettled string // it is not known yet which copies are complete
}

// Reason returns the most important reason against the destruction, or "".
func (v Objections) Reason() string {
	for _, reason := range []string{v.Damaged, v.Lacking} {
		if reason != "" {
			return reason
		}
	}
	return v.Unsettled
}

// Without judges whether the data has enough copies if the OSDs in leaving are destroyed. Only copies on the OSDs in running count.
// running is needed because the states of the placement groups can be some seconds out of date.
//
// A clean placement group that loses no copy never blocks the destruction, even if it has fewer copies than needed. So a pool with a single
// copy does not block the removal of OSDs that hold none of its data.
func (c Cluster) Without(leaving, running []int) Objections {
	var v Objections
	for _, pool := range c.Pools {
		needed, err := c.neededCopies(pool)
		if err != nil {
			return Objections{Damaged: err.Error()}
		}

		listed := false
		for _, p := range c.PGs {
			if int64(p.pool()) == pool.ID {
				listed = true
				v.add(p, pool.Name, needed, p.countCopies(leaving, running))
			}
		}
		if !listed && v.Unsettled == "" {
			v.Unsettled = "Ceph reports no placement group of pool " + pool.Name
		}
	}
	return v
}

// countCopies counts the acting OSDs of a placement group that are in running and not in leaving.
func (p PG) countCopies(leaving, running []int) int {
	n := 0
	for _, id := range p.Acting {
		if slices.Contains(running, id) && !slices.Contains(leaving, id) {
			n++
		}
	}
	return n
}

// add judges one placement group, and records in v what speaks against the destruction. needed is the number of copies that the group
// needs, and copies is the number that it would keep. v keeps only the first reason of each kind.
func (v *Objections) add(p PG, pool string, needed, copies int) {
	name := "placement group " + p.ID + " of pool " + pool
	switch {
	case p.isDamaged():
		if v.Damaged == "" {
			v.Damaged = name + " is " + p.State
		}
	case p.isClean() && copies == len(p.Acting) && copies > 0: // the placement group is clean and loses no copy
	case p.hasState("active", "peered") && copies < needed:
		if v.Lacking == "" {
			v.Lacking = fmt.Sprintf("%s has %d of the %d complete copies that it needs on other OSDs", name, copies, needed)
		}
	case !p.isSettled() && v.Unsettled == "":
		v.Unsettled = name + " is " + p.State
	}
}

// Serves reports whether an OSD has a complete copy of at least one placement group.
func (c Cluster) Serves(id int) bool {
	return slices.ContainsFunc(c.PGs, func(p PG) bool { return p.isSettled() && slices.Contains(p.Acting, id) })
}

// A Progress counts placement groups while data moves.
type Progress struct {
	All     int
	Unclean int
	Moving  int // placement groups in backfill or recovery, or waiting for it
	TooFull int // placement groups that wait because their new OSD is too full
}

// Progress returns how far Ceph is from clean placement groups.
func (c Cluster) Progress() Progress {
	out := Progress{All: len(c.PGs)}
	for _, p := range c.PGs {
		if p.isClean() {
			continue
		}
		out.Unclean++
		if p.hasState("backfill_toofull", "recovery_toofull") {
			out.TooFull++
		} else if p.hasState("backfilling", "backfill_wait", "recovering", "recovery_wait") {
			out.Moving++
		}
	}
	return out
}

func (p Progress) String() string {
	text := fmt.Sprintf("%d of %d placement groups are not active and clean", p.Unclean, p.All)
	if p.TooFull > 0 {
		text += fmt.Sprintf(", and %d of them wait for room on an OSD", p.TooFull)
	}
	return text
}

// Homeless returns the names of the pools that would have too few failure domains for their copies without the OSDs in leaving. Pools
// whose rule cannot use any of these OSDs are ignored. The result is also right if the OSDs in leaving are already out.
func Homeless(l *crush.Layout, leaving []int) []string {
	lacksPlaces := func(p crush.Part) bool { return canUseAny(l, p, leaving) && countPlaces(l, p, leaving) < p.Copies }
	var names []string
	for _, pool := range l.Pools {
		if slices.ContainsFunc(pool.Parts, lacksPlaces) {
			names = append(names, pool.Name)
		}
	}
	return names
}

// canUseAny reports whether a part of a rule can put copies on one of the OSDs with these IDs, or could before they were marked out.
func canUseAny(l *crush.Layout, p crush.Part, ids []int) bool {
	return slices.ContainsFunc(l.OSDs, func(o crush.OSD) bool {
		o.Weight = 1 // an OSD that is out has the weight 0, which Takes would reject
		return slices.Contains(ids, o.ID) && p.Takes(o)
	})
}

// countPlaces returns how many copies a part of a rule can put on the OSDs that are up and not in leaving.
func countPlaces(l *crush.Layout, p crush.Part, leaving []int) int {
	bucket := func(o crush.OSD, kind string) string {
		if kind == crush.OSDDomain {
			return strconv.Itoa(o.ID)
		}
		return o.In(kind)
	}

	leaves := map[string][]string{} // by failure domain: the buckets in it that can each take one copy
	for _, o := range l.OSDs {
		domain, leaf := bucket(o, p.Domain), bucket(o, p.Leaf)
		if o.Up && p.Takes(o) && !slices.Contains(leaving, o.ID) && domain != "" && !slices.Contains(leaves[domain], leaf) {
			leaves[domain] = append(leaves[domain], leaf)
		}
	}

	n := 0
	for _, all := range leaves {
		n += min(len(all), p.PerDomain)
	}
	return n
}
