package nodefacts

import (
	"cmp"
	"errors"
)

// An omission is the reason why a node does not get the request of a fact, even if that is due.
type omission string

const (
	notOmitted       omission = ""
	omittedOffline   omission = "the node is offline"
	omittedUnwanted  omission = "this exporter does not need the fact of that node"
	omittedNoStore   omission = "the exporter has no state directory"
	omittedSilent    omission = "pvestatd reports nothing, so a disk may hang"
	omittedSAN       omission = "all storages of LVM are inactive, so a SAN may hang"
	omittedHang      omission = "an earlier request got no answer, and may still block a worker of pvedaemon"
	omittedDoubt     omission = "an earlier request was cut off, and is sent once more first"
	omittedNoDaemon  omission = "pvedaemon does not answer"
	omittedNotSaved  omission = "the state directory cannot be written"
	omittedNoRequest omission = "this version of Proxmox VE lacks the request"
)

type nodeTask struct {
	node string
	task task
}

// omissionOf returns why a node does not get the request of a task. r.mu must be locked.
func (r *Reader) omissionOf(t task, n Node) omission {
	isRepeated := r.dueDoubt(t, n) != nil
	closing := r.closedBy(nodeLane{n.Name, t.lane()})

	switch {
	case !n.Online:
		return omittedOffline
	case !t.isWanted(n) && !isRepeated:
		return cmp.Or(t.whyUnwanted(), omittedUnwanted)
	case t.lane() == OfDisks && r.store == nil:
		return omittedNoStore
	case t.lane() == OfDisks && n.Silent:
		return omittedSilent
	case t.runsLVM() && r.maySANHang(n):
		return omittedSAN
	case closing == nil, isRepeated:
		return notOmitted
	case r.isRepeatable(closing):
		return omittedDoubt
	}
	return omittedHang
}

// mayRead reports whether a node gets the request of a task now. r.mu must be locked.
//
// If zpool or lvs hangs, pvestatd usually hangs too. So the disks are read only just after a new report.
func (r *Reader) mayRead(t task, n Node, joins bool) bool {
	if r.omissionOf(t, n) != notOmitted || t.lane() == OfDisks && !n.hasNewReport {
		return false
	}
	return r.dueDoubt(t, n) != nil || t.isDue(n, joins)
}

// lastOmission returns why the last attempt of a task has run no program on a node. r.mu must be locked.
func lastOmission(t task, node string) omission {
	switch _, err := t.result(node); {
	case errors.Is(err, errNoDaemon):
		return omittedNoDaemon
	case errors.Is(err, errNotSaved):
		return omittedNotSaved
	case t.isMissing(node):
		return omittedNoRequest
	}
	return notOmitted
}

// logOmissions logs each decision to leave out a read that has changed since the last scrape. r.mu must be locked.
func (r *Reader) logOmissions() {
	omitted := map[nodeTask]omission{}
	for _, n := range r.sortedNodes() {
		for _, t := range r.tasks {
			of := nodeTask{n.Name, t}
			why := r.omissionOf(t, n)
			if why == notOmitted {
				why = lastOmission(t, n.Name)
			}
			if why != notOmitted {
				omitted[of] = why
			}

			switch {
			case why == r.omitted[of]:
			case why == notOmitted:
				r.log.Debug("a read is no longer left out", "node", n.Name, "fact", t.name())
			default:
				r.log.Debug("a read is left out", "node", n.Name, "fact", t.name(), "reason", string(why))
			}
		}
	}
	r.omitted = omitted
}
