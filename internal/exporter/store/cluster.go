package store

import (
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// An identity says of which cluster a state is.
type identity struct {
	Name  string   `json:"name"`  // "" for a standalone node
	Nodes []string `json:"nodes"` // sorted; also former members
}

// matches reports whether the members can be of the same cluster. Many clusters have the same name, so they must also share a node. A
// standalone node stays the same when it creates a cluster.
func (id identity) matches(members pve.Members) bool {
	namesDiffer := id.Name != "" && members.Name != "" && id.Name != members.Name
	sharesNode := slices.ContainsFunc(members.Nodes, func(n pve.Member) bool { return slices.Contains(id.Nodes, n.Name) })
	return sharesNode && !namesDiffer
}

// identity returns the saved identity. It has no nodes if none is saved, as by releases up to 0.14.0. s.mu must be locked.
func (s *Store) identity() (id identity) {
	if json.Unmarshal(s.section(ofCluster).data, &id) != nil {
		return identity{}
	}
	return id
}

// HasCluster reports whether the state says of which cluster it is.
func (s *Store) HasCluster() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity().Nodes != nil
}

// SetCluster notes that the state is of the cluster with these members. If it is of another one, SetCluster changes nothing, and returns
// false.
func (s *Store) SetCluster(members pve.Members) (matches bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	id := s.identity()
	if id.Nodes != nil && !id.matches(members) {
		return false
	}

	if members.Name != "" {
		id.Name = members.Name
	}
	for _, n := range members.Nodes {
		id.Nodes = append(id.Nodes, n.Name)
	}
	slices.Sort(id.Nodes)
	id.Nodes = slices.Compact(id.Nodes)

	kept := s.section(ofCluster)
	data, _ := json.Marshal(id) // never fails
	s.isSaved = s.isSaved && slices.Equal(data, kept.data)
	kept.data = data
	s.wake()
	return true
}

// Drop makes each later save write an empty state. The parts keep theirs, so the exporter must end.
func (s *Store) Drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isDropped = true
	s.isSaved = false
}
