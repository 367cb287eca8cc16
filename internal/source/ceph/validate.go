package ceph

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// A validator is an answer that Unmarshal checks for impossible values, such as a negative ID. One such value makes the whole answer an
// error, because the other values cannot be interpreted without correct IDs.
type validator interface{ validate() error }

func (s *Status) validate() error {
	if slices.ContainsFunc(s.Quorum, isNegative) {
		return errors.New("a monitor in quorum has a negative rank")
	}
	return nil
}

func (m *MonMap) validate() error {
	for _, mon := range m.Mons {
		if mon.Rank < 0 {
			return fmt.Errorf("monitor %s has a negative rank", mon.Name)
		}
	}
	return nil
}

func (m *OSDMap) validate() error {
	for _, o := range m.OSDs {
		if o.ID < 0 {
			return errors.New("an OSD has a negative ID")
		}
	}
	for _, p := range m.Pools {
		if min(int(p.ID), p.Type, p.Size, p.MinSize, p.Rule, p.PGNum) < 0 {
			return fmt.Errorf("pool %s has a negative ID or setting", p.Name)
		}
	}
	return nil
}

func (l *pgList) validate() error {
	for _, p := range l.PGs {
		if slices.ContainsFunc(p.Acting, isNegative) {
			return fmt.Errorf("an OSD of PG %s has a negative ID", p.ID)
		}
	}
	return nil
}

func (u *Usage) validate() error {
	for _, p := range u.Pools {
		if p.ID < 0 {
			return errors.New("a pool has a negative ID")
		}
	}
	return nil
}

func (l *bucketList) validate() error {
	exists := map[int]bool{}
	for _, b := range l.Nodes {
		exists[b.ID] = true
	}
	for _, b := range l.Nodes {
		for _, id := range b.Children {
			if !exists[id] {
				return fmt.Errorf("item %d of bucket %s is not listed", id, b.Name)
			}
		}
	}

	if l.hasCycle() {
		return errors.New("the CRUSH hierarchy has a cycle")
	}
	return nil
}

// hasCycle reports whether a bucket is below itself. It repeatedly removes the items that have no children left. The items of a cycle
// always keep a child, so there is a cycle if a round removes nothing.
func (l *bucketList) hasCycle() bool {
	left := map[int][]int{} // the children of each item that is left
	for _, b := range l.Nodes {
		left[b.ID] = append(left[b.ID], b.Children...) // a bucket with several parents is listed several times
	}
	isLeft := func(id int) bool {
		_, found := left[id]
		return found
	}

	for len(left) > 0 {
		before := len(left)
		maps.DeleteFunc(left, func(_ int, children []int) bool { return !slices.ContainsFunc(children, isLeft) })
		if len(left) == before {
			return true
		}
	}
	return false
}

func (l *ruleList) validate() error {
	const mostCopies = 255 // Num may be negative, and then means the size of the pool minus that many copies
	for _, r := range *l {
		for _, s := range r.Steps {
			if r.ID < 0 || s.Num < -mostCopies {
				return fmt.Errorf("rule %d has an impossible number", r.ID)
			}
		}
	}
	return nil
}

func isNegative(n int) bool { return n < 0 }
