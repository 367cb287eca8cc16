package nodefacts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// The reasons for which the state directory keeps the exporter from reading the disks.
const (
	ReasonNoState = "no_state"
	ReasonUnsaved = "unsaved"
)

// A storeError says why no request can be recorded.
type storeError struct{ reason, text string }

func (e storeError) Error() string  { return e.text }
func (e storeError) Reason() string { return e.reason }

var (
	errNoStore  error = storeError{ReasonNoState, "the exporter has no state directory; set --state.dir, or give its container a volume"}
	errNotSaved error = storeError{ReasonUnsaved, "the exporter cannot write to its state directory"}
)

func allLanes() []Lane { return []Lane{InProxy, OfSystemd, OfDisks, OfGuests} }

// A Failure is an online node that keeps the source of a lane down.
type Failure struct {
	Node string
	Lane Lane
	Err  error
	// IsBridged is set while each fact of the lane still has a recent value, and the next attempt may work.
	IsBridged bool
}

// Subject names the facts of the lane.
func (l Lane) Subject() string {
	switch l {
	case OfDisks:
		return "the pools and disks"
	case OfSystemd:
		return "the services"
	case OfGuests:
		return "the file systems of the VMs"
	}
	return "the certificate, the version and the shared memory"
}

// result reports whether a node was asked in a lane, and returns the first error. r.mu must be locked.
func (r *Reader) result(of nodeLane) (wasAsked bool, err error) {
	if h := r.closedBy(of); h != nil {
		return true, r.hangOf(h)
	}

	for _, t := range r.tasks {
		if t.lane() != of.lane {
			continue
		}
		asked, taskErr := t.result(of.node)
		wasAsked = wasAsked || asked
		if taskErr != nil {
			err = cmp.Or(err, fmt.Errorf("%s: %w", t.name(), taskErr))
		}
	}
	return wasAsked, err
}

func (r *Reader) logResult(ctx context.Context, of nodeLane) {
	if ctx.Err() != nil { // the exporter stops, which is no failure
		return
	}

	r.mu.Lock()
	_, err := r.result(of)
	if r.logs[of] == nil {
		log := r.log.With("node", of.node, "source", string(of.lane))
		r.logs[of] = source.NewChangeLog(log, "cannot read facts of a node", "the facts of the node are read again")
	}
	changes := r.logs[of]
	r.mu.Unlock()
	changes.Report(err)
}

// Statuses returns a function for the source of each lane. A source exists if an online node was asked, and is down while it has a Failure.
func (r *Reader) Statuses(hasBadURL func() bool) (all []func() source.Status) {
	for _, lane := range allLanes() {
		all = append(all, func() source.Status {
			wasAsked, failures := r.failuresOf(lane, hasBadURL())
			return source.Status{Name: string(lane), Configured: wasAsked, Up: failures == nil}
		})
	}
	return all
}

// Failures returns the online nodes whose last read has failed, whose lane is closed, or whose disks cannot be read without a Store. They
// are ordered by lane and node.
//
// A node that does not answer at all counts only for the source of the services, and not while hasBadURL is true. So it is reported once.
func (r *Reader) Failures(hasBadURL bool) (all []Failure) {
	for _, lane := range allLanes() {
		_, failures := r.failuresOf(lane, hasBadURL)
		all = append(all, failures...)
	}
	return all
}

func (r *Reader) failuresOf(lane Lane, hasBadURL bool) (wasAsked bool, all []Failure) {
	r.mu.Lock()
	defer r.mu.Unlock()

	skipsSilence := lane != OfSystemd || hasBadURL
	for _, n := range r.sortedNodes() {
		asked, err := r.result(nodeLane{n.Name, lane})
		if lane == OfDisks && r.lacksStore() {
			asked = true
			err = errNoStore
		}

		isSilence := errors.Is(err, errNoDaemon) || pve.IsKind(err, pve.NodeUnreachable) || pve.IsKind(err, pve.Timeout)
		if !n.Online || isSilence && skipsSilence {
			continue
		}

		wasAsked = wasAsked || asked
		if err != nil {
			all = append(all, Failure{Node: n.Name, Lane: lane, Err: err, IsBridged: mayPass(err) && r.isKnown(n, lane)})
		}
	}
	return wasAsked, all
}

// mayPass reports whether an error can end without a person.
func mayPass(err error) bool {
	return !slices.Contains([]string{ReasonHang, ReasonNoState, ReasonUnsaved}, source.Reason(err))
}

// lacksStore reports whether the Reader has facts that need a Store, and none.
func (r *Reader) lacksStore() bool {
	return r.store == nil && slices.ContainsFunc(r.tasks, func(t task) bool { return t.lane() == OfDisks })
}

// isKnown reports whether each fact of a lane that a node can give has a recent value. r.mu must be locked.
func (r *Reader) isKnown(n Node, lane Lane) bool {
	return !slices.ContainsFunc(r.tasks, func(t task) bool { return t.lane() == lane && t.isLacking(n) })
}

// WithUnknownDisks returns the sorted names of the online nodes whose pools or disks have no recent values, as before their first read.
func (r *Reader) WithUnknownDisks() (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.sortedNodes() {
		if n.Online && !r.isKnown(n, OfDisks) {
			names = append(names, n.Name)
		}
	}
	return names
}
