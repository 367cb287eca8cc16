package bootreason

import (
	"slices"
	"time"
)

// Codes returns all reasons.
func Codes() []Code { return []Code{Orderly, Watchdog, Panic, HardwareError, Unknown} }

// A JournalState says whether the journal of the previous boot was read.
type JournalState string

// The states.
const (
	JournalRead       JournalState = "read"
	JournalMissing    JournalState = "missing" // it is not persistent, or this is the first boot
	JournalUnreadable JournalState = "unreadable"
)

// A Summary is why a node booted. It has only values of fixed sets, so metrics and pages may show it.
type Summary struct {
	Reason  Code         `json:"reason"`
	Before  Fault        `json:"before,omitempty"` // "" if the journal shows none
	Journal JournalState `json:"journal"`
}

// Summary returns the reason without its log lines. Of the faults before it, it has the one that can cause most others.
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
	// maxQuorumLossToFence is the time from a loss of quorum to the line of the watchdog: its 60 s, and two rounds of an HA daemon.
	maxQuorumLossToFence = 80 * time.Second
	// maxLinkLossToQuorumLoss is the time from the loss of a link to that of quorum. The timeouts of corosync have 33 s with 20 nodes.
	maxLinkLossToQuorumLoss = 40 * time.Second
)

// isRuledOutAsCause reports whether the HA watchdog reset the node for a reason that a fault has not caused.
func (r Reason) isRuledOutAsCause(s Sign) bool {
	if r.Code != Watchdog {
		return false
	}

	quorum, lostQuorum := r.findSign("quorum_lost")
	lostAt := quorum.Entry.Uptime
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

// Valid reports whether all values are known to this version.
func (s Summary) Valid() bool {
	switch s.Journal {
	case JournalRead:
		isValidFault := s.Before == "" || slices.Contains(Faults(), s.Before)
		return slices.Contains(Codes(), s.Reason) && isValidFault
	case JournalMissing, JournalUnreadable:
		return s.Reason == Unknown && s.Before == ""
	}
	return false
}

// Unexpected reports whether the journal shows that the node was not shut down.
func (s Summary) Unexpected() bool { return s.Journal == JournalRead && s.Reason != Orderly }

// Sentence returns the reason for people.
func (s Summary) Sentence() string {
	switch {
	case s.Journal == JournalMissing:
		return "reason unknown (the earlier journal is missing)"
	case s.Journal != JournalRead:
		return "reason unknown (the journal cannot be read)"
	case s.Before.Sentence() != "":
		return s.Reason.Sentence() + "; before that, " + s.Before.Sentence()
	}
	return s.Reason.Sentence()
}

// SummaryOf returns the Summary with the labels of a metric.
func SummaryOf(reason, before, journal string) Summary {
	return Summary{Reason: Code(reason), Before: Fault(before), Journal: JournalState(journal)}
}
