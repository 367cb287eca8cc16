package nodefacts

import (
	"context"
	"encoding/json"
	"reflect"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Lane is a group of requests that can hang for the same reason. Its value is the name of its source in quorate_source_up.
type Lane string

// The lanes.
const (
	// InProxy is for requests that pveproxy answers itself. They continue while pvedaemon hangs.
	InProxy Lane = "node_status"
	// OfSystemd is for requests in which pvedaemon waits for systemd, rrdcached or apt. They continue while a disk hangs.
	OfSystemd Lane = "node_services"
	// OfDisks is for requests that run zpool, lvs or smartctl in pvedaemon. They need a Store, and a node whose pvestatd works.
	OfDisks Lane = "node_disks"
	// OfGuests is for requests about VMs. Proxmox VE ends each after some seconds.
	OfGuests Lane = "guest_agents"
)

// A Fact is something that each online node is asked for in the background.
type Fact[T any] struct {
	Key   string // in the Store, so it never changes; a fact of the lane InProxy needs none
	Name  string // in errors and on the page
	Lane  Lane
	Every time.Duration
	// Read gets the last value of the node, or the zero value. Outside of the lane InProxy, T is stored as JSON.
	Read func(ctx context.Context, api pve.API, node string, last T) (T, error)

	// Wanted reports whether a node is asked. nil means each node.
	Wanted func(Node) bool
	// Unwanted says why a node is not asked, for the log.
	Unwanted string
	// IsOfCluster is set if one node gives the fact for all, and its request is not forwarded. Wanted chooses that node.
	IsOfCluster bool
	// IsOutdated reports whether another fact shows that a value has changed since it was read. It can be nil.
	IsOutdated func(n Node, last T, readAt time.Time) bool
	// HasWork replaces all intervals, for a fact that has its own schedule. It can be nil.
	HasWork func(Node) bool
	// EveryAfter returns the interval after a certain value of a node, or 0 for Every. It can be nil.
	EveryAfter func(Node, T) time.Duration
	// IsAlike reports whether two values differ only in a measurement, which need not be saved at once. nil means that they must be equal.
	IsAlike func(a, b T) bool
	// RunByPVEStatd reports whether the node's report shows that pvestatd has completed the program of this fact. It can be nil.
	RunByPVEStatd func(Node) bool
	// RunsLVM is set if the request runs a command of LVM, which hangs with a SAN.
	RunsLVM bool
}

const (
	// readSlack is the time that a read can need after it is due: until the next scrape, and for the answer.
	readSlack = time.Minute
	// faultInterval is the interval of a cheap fact while it shows a fault.
	faultInterval = time.Minute
	// faultMemory is how long that interval outlasts a fault. So one that comes and goes is seen again before its alert has ended.
	faultMemory = 10 * time.Minute
	// dueSlack keeps a read from slipping to the next scrape.
	dueSlack = 2 * time.Second
	// joinShare is the part of its interval by which a fact is read early if its node is asked anyway. So the facts share one probe.
	joinShare = 10
	// rareInterval is the interval above which a kill must not cause a second read. So the time of such a read is saved at once.
	rareInterval = time.Hour
)

// A Reading is the last value that a node has given.
type Reading[T any] struct {
	Value T
	At    time.Time
	// IsRecent is false for an offline node, after two intervals, and after a boot. Such a value shows at most that a fault was there.
	IsRecent bool
}

// Values has the readings of one fact. It is safe for concurrent use.
type Values[T any] struct {
	fact   Fact[T]
	reader *Reader
	byNode map[string]*reading[T] // reader.mu guards it
}

type reading[T any] struct {
	Value T      `json:"value"`
	Read  moment `json:"read"` // zero until a read has worked

	faultAt time.Time // of the last read whose value has shortened the interval
	triedAt time.Time // of the last read, if that has failed
	err     error
}

// A task is a Values without its type. Except for read, its methods need the lock of the Reader.
type task interface {
	key() string
	name() string
	lane() Lane
	isOfCluster() bool
	runsLVM() bool
	canRead(Node) bool
	isWanted(Node) bool
	whyUnwanted() omission
	isDue(n Node, joins bool) bool
	isMissing(node string) bool
	isLacking(Node) bool
	read(ctx context.Context, api pve.API, n Node, now time.Time)
	fail(node string, now time.Time, err error)
	result(node string) (wasAsked bool, err error)
	isRunByPVEStatd(Node) bool
	follow(nodes map[string]Node)
	save() (json.RawMessage, error)
	load(json.RawMessage) error
}

// Add registers a fact. Call it before Keep and Run.
func Add[T any](r *Reader, f Fact[T]) *Values[T] {
	v := &Values[T]{fact: f, reader: r, byNode: map[string]*reading[T]{}}
	r.tasks = append(r.tasks, v)
	return v
}

// Last returns the last reading of each node, however old it is. v can be nil.
func (v *Values[T]) Last() map[string]Reading[T] {
	if v == nil {
		return nil
	}
	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()

	all := make(map[string]Reading[T], len(v.byNode))
	for name, last := range v.byNode {
		if !last.Read.At.IsZero() {
			all[name] = Reading[T]{Value: last.Value, At: last.Read.At, IsRecent: v.isRecent(v.reader.nodes[name], last)}
		}
	}
	return all
}

func (v *Values[T]) isRecent(n Node, last *reading[T]) bool {
	isYoung := v.reader.now().Sub(last.Read.At).Abs() < 2*v.interval(n, last.Value)+readSlack
	isOffline := n.Name != "" && !n.Online
	return isYoung && !isOffline && !n.hasBootedSince(last.Read)
}

// Recent returns the value of each node that has a recent one. v can be nil.
func (v *Values[T]) Recent() map[string]T {
	all := map[string]T{}
	for node, last := range v.Last() {
		if last.IsRecent {
			all[node] = last.Value
		}
	}
	return all
}

func (v *Values[T]) key() string  { return v.fact.Key }
func (v *Values[T]) name() string { return v.fact.Name }
func (v *Values[T]) lane() Lane   { return v.fact.Lane }

func (v *Values[T]) interval(n Node, last T) time.Duration {
	if v.fact.EveryAfter != nil {
		if every := v.fact.EveryAfter(n, last); every > 0 {
			return every
		}
	}
	return v.fact.Every
}

func (v *Values[T]) isWanted(n Node) bool  { return v.fact.Wanted == nil || v.fact.Wanted(n) }
func (v *Values[T]) whyUnwanted() omission { return omission(v.fact.Unwanted) }
func (v *Values[T]) isOfCluster() bool     { return v.fact.IsOfCluster }
func (v *Values[T]) runsLVM() bool         { return v.fact.RunsLVM }
func (v *Values[T]) canRead(n Node) bool   { return !v.fact.IsOfCluster || n.hasURL() }

// isMissing reports whether a node has answered that it lacks the request.
func (v *Values[T]) isMissing(node string) bool {
	last := v.byNode[node]
	return last != nil && !last.triedAt.IsZero() && last.err == nil
}

// isLacking reports whether a node could give the fact, and has no recent value.
func (v *Values[T]) isLacking(n Node) bool {
	last := v.byNode[n.Name]
	hasValue := last != nil && v.isRecent(n, last)
	return v.isWanted(n) && !v.isMissing(n.Name) && !hasValue
}

// isDue reports whether the fact is read in the round of n. joins says whether that round has a request for the node anyway.
func (v *Values[T]) isDue(n Node, joins bool) bool {
	now := n.listedAt
	last := v.byNode[n.Name]
	switch {
	case v.fact.HasWork != nil:
		return v.fact.HasWork(n)
	case last == nil:
		return true
	case !last.triedAt.IsZero():
		return now.Sub(last.triedAt) >= v.retryAfter(last.err)-dueSlack
	case v.fact.IsOutdated != nil && v.fact.IsOutdated(n, last.Value, last.Read.At):
		return true
	}

	every := v.interval(n, last.Value)
	if now.Sub(last.faultAt).Abs() < faultMemory {
		every = min(every, faultInterval)
	}
	if joins {
		every -= min(every/joinShare, readSlack)
	}
	// The age is negative if our clock was set back.
	return now.Sub(last.Read.At).Abs() >= every-dueSlack || n.hasBootedSince(last.Read)
}

// retryAfter returns the pause after a failed read. If the node has run the program, a rare fact is not repeated often either.
func (v *Values[T]) retryAfter(err error) time.Duration {
	switch {
	case err == nil: // the node lacks this request
		return v.fact.Every
	case pve.IsKind(err, pve.Server), pve.IsKind(err, pve.Type):
		return max(time.Minute, v.fact.Every/12)
	}
	return time.Minute
}

func (v *Values[T]) read(ctx context.Context, api pve.API, n Node, now time.Time) {
	last := v.Last()[n.Name].Value
	value, err := v.fact.Read(ctx, api, n.Name, last)

	v.reader.mu.Lock()
	defer v.reader.mu.Unlock()
	switch {
	case err == nil:
		v.keep(n, value, now)
	case pve.IsKind(err, pve.NotImplemented):
		v.fail(n.Name, now, nil)
	default:
		v.fail(n.Name, now, err)
	}
}

func (v *Values[T]) keep(n Node, value T, now time.Time) {
	next := &reading[T]{Value: value, Read: moment{At: now, Uptime: n.Uptime}}
	last := v.byNode[n.Name]
	if last != nil {
		next.faultAt = last.faultAt
	}
	if v.interval(n, value) < v.fact.Every {
		next.faultAt = now
	}

	v.byNode[n.Name] = next
	if !v.isRepetition(last, value) {
		v.noteChange()
	}
}

// isRepetition reports whether a new value tells the next exporter nothing that the last reading does not, which can be nil.
func (v *Values[T]) isRepetition(last *reading[T], value T) bool {
	switch {
	case last == nil, last.Read.At.IsZero(), last.Read.HasEnded, v.fact.Every > rareInterval:
		return false
	case v.fact.IsAlike != nil:
		return v.fact.IsAlike(last.Value, value)
	}
	return reflect.DeepEqual(last.Value, value)
}

// noteChange lets the next save write the state.
func (v *Values[T]) noteChange() {
	if v.fact.Lane != InProxy {
		v.reader.changes++
	}
}

func (v *Values[T]) fail(node string, now time.Time, err error) {
	if v.byNode[node] == nil {
		v.byNode[node] = &reading[T]{}
	}
	v.byNode[node].triedAt = now
	v.byNode[node].err = err
}

func (v *Values[T]) result(node string) (wasAsked bool, err error) {
	last := v.byNode[node]
	if last == nil {
		return false, nil
	}
	return last.err != nil || !last.Read.At.IsZero(), last.err
}

func (v *Values[T]) isRunByPVEStatd(n Node) bool {
	return v.fact.RunByPVEStatd != nil && v.fact.RunByPVEStatd(n)
}

// follow drops the readings of nodes that have left the cluster, or for which the fact is no longer wanted. A fact of the cluster keeps
// its value until the next node has given one.
func (v *Values[T]) follow(nodes map[string]Node) {
	awaitsSuccessor := v.fact.IsOfCluster
	for name, last := range v.byNode {
		if n, isMember := nodes[name]; isMember && v.isWanted(n) && !last.Read.At.IsZero() {
			awaitsSuccessor = false
		}
	}

	for name, last := range v.byNode {
		n, isMember := nodes[name]
		isUnwanted := n.Online && !v.isWanted(n)
		switch {
		case isUnwanted && awaitsSuccessor && !last.Read.At.IsZero():
			v.byNode[name] = &reading[T]{Value: last.Value, Read: last.Read}
		case !isMember, isUnwanted:
			delete(v.byNode, name)
			v.noteChange()
		case !last.Read.HasEnded && n.hasBootedSince(last.Read):
			last.Read.HasEnded = true
			v.noteChange()
		}
	}
}

func (v *Values[T]) save() (json.RawMessage, error) {
	read := map[string]*reading[T]{}
	for node, last := range v.byNode {
		if !last.Read.At.IsZero() {
			read[node] = last
		}
	}
	return json.Marshal(read)
}

func (v *Values[T]) load(text json.RawMessage) error {
	var stored map[string]reading[T]
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	for node, last := range stored {
		v.byNode[node] = &last
	}
	return nil
}
