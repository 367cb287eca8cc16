package bootreason

import (
	"slices"
	"strings"
	"time"
)

// Codes returns all reasons.
func Codes() []Code { return []Code{Orderly, Watchdog, Panic, HardwareError, Unknown} }

// A JournalState says whether the journal of the previous boot could be read.
type JournalState string

// The values of JournalState.
const (
	JournalRead       JournalState = "read"
	JournalMissing    JournalState = "missing" // the journal is not persistent, or this is the first boot
	JournalUnreadable JournalState = "unreadable"
	OnlyTasks         JournalState = "tasks" // the exporter is not on the node; the task list shows whether the node was shut down
)

// A Summary says why a node booted. It contains no text from the journal, only values from fixed sets, so metrics and pages can show it
// without leaking secrets.
type Summary struct {
	Reason  Code         `json:"reason"`
	Before  Fault        `json:"before,omitempty"` // the main fault before the previous boot ended; "" if the journal shows none
	Journal JournalState `json:"journal"`
}

// Summary returns the reason without its log lines. If the journal shows several faults, Summary reports the first one in the order of
// Faults, which lists causes before their effects.
func (r Reason) Summary() Summary {
	s := Summary{Reason: r.Code, Journal: JournalRead}
	for _, f := range Faults() {
		if sign, found := r.findSign(f); found && !r.isRuledOutAsCause(sign) {
			s.Before = f
			break
		}
	}
	return s
}

func (r Reason) findSign(f Fault) (Sign, bool) {
	for _, s := range r.Before {
		if s.Fault == f {
			return s, true
		}
	}
	return Sign{}, false
}

const (
	// maxQuorumLossToFence is the longest time from a loss of quorum until watchdog-mux logs the resulting fence: the 60 s of the
	// watchdog, plus two rounds of an HA daemon.
	maxQuorumLossToFence = 80 * time.Second
	// maxLinkLossToQuorumLoss is the longest time from the loss of a network link until the resulting loss of quorum. With 20 nodes, the
	// timeouts of corosync add up to 33 s.
	maxLinkLossToQuorumLoss = 40 * time.Second
)

// isRuledOutAsCause reports whether the fault s cannot be the cause of the reboot, because the journal shows another cause. It judges only
// resets by the HA watchdog, and returns false for any other reason.
func (r Reason) isRuledOutAsCause(s Sign) bool {
	if r.Code != Watchdog {
		return false
	}

	quorum, lostQuorum := r.findSign("quorum_lost")
	lostAt := quorum.Entry.Uptime
	// A loss of quorum explains the reset only if the reset followed within maxQuorumLossToFence.
	if !lostQuorum || r.Evidence.Uptime-lostAt > maxQuorumLossToFence {
		// No loss of quorum led to the reset. If an HA daemon died, its death explains the reset, and a network fault does not.
		_, haDaemonDied := r.findSign("ha_daemon_died")
		isNetworkFault := s.Fault == "port_down" || s.Fault == "network_driver"
		return haDaemonDied && isNetworkFault
	}

	// The loss of quorum led to the reset. A fault that began after the loss cannot have caused it.
	beganAfterLoss := s.First > lostAt
	switch s.Fault {
	case "port_down":
		return beganAfterLoss
	case "out_of_memory", "disk_errors", "hung_task":
		// If a port lost its link shortly before the loss of quorum, the port is the cause. These faults can then be side effects:
		// without a network, tasks hang and LUNs have I/O errors.
		port, portWentDown := r.findSign("port_down")
		portCausedLoss := portWentDown && port.First <= lostAt && lostAt-port.Entry.Uptime <= maxLinkLossToQuorumLoss
		return portCausedLoss || beganAfterLoss
	}
	return false
}

// Valid reports whether this version of Quorate knows all values of s, and whether they fit together.
func (s Summary) Valid() bool {
	switch s.Journal {
	case JournalRead:
		isValidFault := s.Before == "" || slices.Contains(Faults(), s.Before)
		return slices.Contains(Codes(), s.Reason) && isValidFault
	case OnlyTasks:
		return (s.Reason == Orderly || s.Reason == Unknown) && s.Before == ""
	case JournalMissing, JournalUnreadable:
		return s.Reason == Unknown && s.Before == ""
	}
	return false
}

// Unexpected reports whether the journal or the task list was read, and shows no orderly shutdown.
func (s Summary) Unexpected() bool {
	wasRead := s.Journal == JournalRead || s.Journal == OnlyTasks
	return wasRead && s.Reason != Orderly
}

// Sentence returns the reason, and the fault before it, as a text for messages.
func (s Summary) Sentence() string {
	switch {
	case s.Journal == JournalMissing:
		return "reason unknown (the earlier journal is missing)"
	case s.Journal == OnlyTasks && s.Reason != Orderly:
		return "without a shutdown (power loss, reset or freeze)"
	case s.Journal == OnlyTasks:
	case s.Journal != JournalRead:
		return "reason unknown (the journal cannot be read)"
	case s.Before.Sentence() != "":
		return s.Reason.Sentence() + "; before that, " + s.Before.Sentence()
	}
	return s.Reason.Sentence()
}

// BootOf returns the sentence that a node has booted, with the reason.
func (s Summary) BootOf(node string) string {
	return node + " booted: " + strings.TrimPrefix(s.Sentence(), "unknown: ")
}

// SummaryOf builds a Summary from the labels reason, before and journal of a metric.
func SummaryOf(reason, before, journal string) Summary {
	return Summary{Reason: Code(reason), Before: Fault(before), Journal: JournalState(journal)}
}
