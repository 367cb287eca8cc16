package cluster

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
)

// SetNormal gives the state the settings of the user's alerts file. Name must be set already.
func (s *State) SetNormal(settings normal.Settings) {
	s.Normal = settings
	if s.Name != "" {
		s.Normal.Cluster = s.Name
	}
}

// GuestObject returns a guest as the alerts file names it.
func GuestObject(g pve.Guest) normal.Object {
	return normal.Object{VMID: g.VMID, Tags: g.Tags, ResourcePool: g.Pool, Node: g.Node}
}

// Excuses reports whether the user has declared a fault of an object normal.
func (s State) Excuses(code Code, o normal.Object) bool { return s.Normal.Excuses(string(code), o) }

// IsAboveLimit reports whether the used share of an object, from 0 to 1, has passed the limit of an alert.
func (s State) IsAboveLimit(code Code, o normal.Object, share float64) bool {
	return s.Normal.IsPassed(string(code), o, share)
}

// IsOffAsSpare reports whether a node is a spare that is shut down. It is false after a crash, and while a guest should run there.
//
// Proxmox VE forgets the shutdown of a node, so it also counts if no exporter saw the node leave, or saw a guest run there.
func (s State) IsOffAsSpare(node string) bool {
	return s.Normal.IsSpare(node) && s.IsOffOnPurpose(node)
}

// IsOffAsUsual reports whether a node is shut down, and the user wants no alert for that.
func (s State) IsOffAsUsual(node string) bool {
	return s.IsOffAsSpare(node) || s.Excuses(NodeNotBack, normal.Object{Node: node}) && s.IsKnownOffline(node) && s.WasShutDown(node)
}

// IsOffOnPurpose reports whether a node is off in the way that spareNodes excuses.
func (s State) IsOffOnPurpose(node string) bool {
	if !s.IsKnownOffline(node) || s.IsOnlyInCorosync(node) || s.LifeOf(node) == Alive {
		return false
	}
	isWaiting := func(v pve.HAService) bool { return v.Node == node && v.Requested == pve.HARequestStarted }
	if s.HA != nil && slices.ContainsFunc(s.HA.Services, isWaiting) || s.GuestsOffWithNode(node) != nil {
		return false
	}

	a := s.AbsenceOf(node)
	if a.How != "" || !a.Since.IsZero() {
		return a.How == ShutDown
	}
	hasRunThere := func(seen LastSeen) bool {
		g, _ := s.Guest(seen.VMID)
		return seen.Ran && g.Node == node
	}
	return len(s.Running(node)) == 0 && !slices.ContainsFunc(s.LastSeen, hasRunThere)
}

// An Excuse is a statement of the user's alerts file.
type Excuse struct {
	Line           int    `json:"line"`
	Text           string `json:"text"`
	MatchesNothing bool   `json:"matchesNothing,omitempty"` // the cluster is known to lack its object
}

// Sentence returns the excuse with its line.
func (e Excuse) Sentence() string { return e.Place() + ": " + e.Statement() }

// Place returns the line of the excuse, for people.
func (e Excuse) Place() string { return "line " + strconv.Itoa(e.Line) }

// Statement returns the excuse without its line.
func (e Excuse) Statement() string {
	if e.MatchesNothing {
		return e.Text + "; this matches nothing in the cluster"
	}
	return e.Text
}

// ListExcuses returns the statements of the alerts file that are in effect, in its order.
func (s State) ListExcuses() (all []Excuse) {
	entries := s.Normal.Entries()
	if entries == nil {
		return nil
	}

	known := s.namesByKind()
	for _, e := range entries {
		all = append(all, Excuse{Line: e.Line, Text: e.Text, MatchesNothing: s.matchesNothing(e, known)})
	}
	return all
}

// matchesNothing reports whether the cluster is known to lack the object of an entry. known is the result of namesByKind.
func (s State) matchesNothing(e normal.Entry, known map[normal.Kind]map[string]bool) bool {
	one := e.Object
	if names, areKnown := known[one.Kind]; areKnown && !names[one.Key()] {
		return true
	}
	if one.Node == "" {
		return false
	}

	nodes, areKnown := known[normal.Nodes]
	_, isAboutSpace := normal.LimitOf(e.Alert) // the space of a shared storage has no node
	isShared := func(v Storage) bool { return one.Kind == normal.Storages && v.Name == one.Name && v.Shared }
	return areKnown && !nodes[one.Node] || isAboutSpace && slices.ContainsFunc(s.Storages, isShared)
}

// namesByKind returns the names of the objects, for each kind of which the state has all. An exporter on a node has only the pools and
// disks of that node, and no exporter has those of a node that is off.
func (s State) namesByKind() map[normal.Kind]map[string]bool {
	if !s.HasQuorum() || len(s.Nodes) == 0 || len(s.Guests) == 0 {
		return nil
	}

	var objects []normal.Object
	kinds := []normal.Kind{normal.Nodes, normal.Guests, normal.Tags, normal.ResourcePools}
	for _, n := range s.Nodes {
		objects = append(objects, normal.Object{Node: n.Name, Storage: RootStorage})
	}
	for _, g := range s.Guests {
		objects = append(objects, GuestObject(g))
	}

	for _, v := range s.Storages {
		objects = append(objects, normal.Object{Storage: v.Name, Node: v.Node})
	}
	if s.Storages != nil {
		kinds = append(kinds, normal.Storages)
	}

	for _, d := range s.Disks {
		objects = append(objects, normal.Object{Serial: d.Serial, Node: d.Node})
	}
	for _, p := range s.LocalPools {
		objects = append(objects, normal.Object{Pool: p.Name, Node: p.Node})
	}
	if s.Ceph.Runs() {
		for _, p := range s.Ceph.Pools {
			objects = append(objects, normal.Object{Pool: p.Name})
		}
	}

	isUnread := func(n Node) bool { return !n.Online && !s.IsOffAsSpare(n.Name) }
	if s.Remote && s.Disks != nil && s.UnknownDisks == nil && !slices.ContainsFunc(s.Nodes, isUnread) {
		kinds = append(kinds, normal.Disks)
		if s.Ceph != nil && (s.Ceph.Absent || s.Ceph.Pools != nil) {
			kinds = append(kinds, normal.Pools)
		}
	}

	names := map[normal.Kind]map[string]bool{}
	for _, kind := range kinds {
		names[kind] = normal.KeysOf(kind, objects)
	}
	return names
}

// UnexcusedGuestsNotBackedUp is GuestsNotBackedUp without the guests that the alerts file excuses, and those of a spare that is off.
func (s State) UnexcusedGuestsNotBackedUp() (guests []pve.Guest, isComplete bool) {
	s.Headroom.WithoutBackupJob = maps.Clone(s.Headroom.WithoutBackupJob)
	maps.DeleteFunc(s.Headroom.WithoutBackupJob, func(vmid int, _ bool) bool {
		g, _ := s.Guest(vmid)
		return s.Excuses(GuestNotBackedUp, GuestObject(g)) || s.IsOffAsSpare(g.Node)
	})
	return s.GuestsNotBackedUp()
}
