package bootreason

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Sign is a fault that was logged shortly before a boot ended. It need not be the cause.
type Sign struct {
	Fault Fault
	What  string        // a fixed text, such as "a corosync link went down"
	Entry journal.Entry // the last line that shows the fault
	First time.Duration // the uptime at the first line that shows the fault
}

// signWindow is the time at the end of a boot that is searched for faults. It covers the 60 s of the HA watchdog, and the timeouts of
// corosync and pmxcfs that run before those 60 s begin.
const signWindow = 3 * time.Minute

// A Fault is the kind of a Sign, such as "port_down". It is used as a label value in metrics.
type Fault string

// A knownSign says how to recognize one kind of fault in the journal.
type knownSign struct {
	fault   Fault
	what    string
	program string // the sender of the line
	line    *lazyregexp.Regexp
	except  *lazyregexp.Regexp // lines that do not count although they match line; may be nil
}

// knownSigns lists causes before their effects. The order matters: Reason.Summary reports the first fault that the journal shows.
var knownSigns = []knownSign{
	{"hardware_error", "the kernel logged a hardware error", "kernel", uncorrectedError, nil},
	{"network_driver", "a network driver hung", "kernel", driverHang, otherLink},
	{"out_of_memory", "the kernel killed a process for lack of memory", "kernel", lazyregexp.New(`(?i)out of memory: Kill`), lazyregexp.New(`^Memory cgroup`)},
	{"disk_errors", "a disk had I/O errors", "kernel", diskError, optionalCommand},
	{"hung_task", "a CPU or a task hung", "kernel", lazyregexp.New(`soft lockup|hard LOCKUP|blocked for more than|detected stall`), nil},
	{"shutdown_begun", "a shutdown had begun", "systemd", lazyregexp.New(`^Stopped target (multi-user\.target|Multi-User System)`), nil},
	{"corosync_stalled", "corosync got no CPU time", "corosync", lazyregexp.New(`not scheduled`), nil},
	{"port_down", "a network port lost its link", "kernel", linkLoss, otherLink},
	{"ha_daemon_died", "an HA daemon ended without closing its watchdog", "watchdog-mux", lazyregexp.New(`did not stop watchdog`), nil},
	{"corosync_no_link", "corosync had no link to a node", "corosync", noLink, nil},
	{"corosync_link_down", "a corosync link went down", "corosync", lazyregexp.New(`link: \d+ is down`), nil},
	{"corosync_token_lost", "corosync lost its token", "corosync", lazyregexp.New(`Token has not been received|A processor failed`), nil},
	{"quorum_lost", "the node lost quorum", "pmxcfs", lazyregexp.New(`node lost quorum`), nil},
}

// Faults returns all kinds of signs, causes before their effects.
func Faults() (all []Fault) {
	for _, s := range knownSigns {
		all = append(all, s.fault)
	}
	return all
}

// Sentence returns the fault as a text for messages, or "" if f is not one of Faults.
func (f Fault) Sentence() string {
	for _, s := range knownSigns {
		if s.fault == f {
			return s.what
		}
	}
	return ""
}

func (s knownSign) matches(e journal.Entry) bool {
	if sender(e) != s.program || !s.line.MatchString(e.Message) {
		return false
	}
	return s.except == nil || !s.except.MatchString(e.Message)
}

// findSigns returns the faults in the last minutes of a boot, with one Sign for each kind of fault, ordered by their last lines.
func findSigns(end []journal.Entry) []Sign {
	var found []Sign
	for _, e := range lastEntries(end, signWindow) {
		for _, s := range knownSigns {
			if !s.matches(e) || isLinkSetup(e, end) || isPortSetup(e, end) {
				continue
			}
			sign := Sign{Fault: s.fault, What: s.what, Entry: e, First: e.Uptime}
			if i := slices.IndexFunc(found, func(old Sign) bool { return old.Fault == s.fault }); i >= 0 {
				sign.First = found[i].First
				found = slices.Delete(found, i, i+1)
			}
			found = append(found, sign)
		}
	}
	return found
}

// linkSetupTime is the time that corosync may need after its start to configure its links.
const linkSetupTime = 5 * time.Second

var (
	corosyncStart = lazyregexp.New(`Corosync Cluster Engine .*starting up`)
	noLink        = lazyregexp.New(`has no active links`)
)

func startsCorosync(e journal.Entry) bool {
	return sender(e) == "corosync" && corosyncStart.MatchString(e.Message)
}

// isLinkSetup reports whether e is a line "has no active links" right after a start of corosync. That is no fault: corosync logs the line
// for each node while it sets up its links.
func isLinkSetup(e journal.Entry, all []journal.Entry) bool {
	return noLink.MatchString(e.Message) && slices.ContainsFunc(all, func(start journal.Entry) bool {
		return start.Uptime <= e.Uptime && e.Uptime-start.Uptime <= linkSetupTime && startsCorosync(start)
	})
}

// addsPort reports whether e is the message of a bridge that has just got a network port.
func addsPort(e journal.Entry) bool { return e.Kernel && portAdded.MatchString(e.Message) }

// isPortSetup reports whether e is a line "entered disabled state" right after the port was added to its bridge. That is no fault: the
// bridge logs the line for a new port.
func isPortSetup(e journal.Entry, all []journal.Entry) bool {
	port, disabled := strings.CutSuffix(e.Message, portDisabled)
	return disabled && slices.ContainsFunc(all, func(added journal.Entry) bool {
		return added.Uptime <= e.Uptime && e.Uptime-added.Uptime < time.Second && added.Message == port+portBlocking && addsPort(added)
	})
}

// sender returns "kernel" or the name of the program that wrote an entry. It returns "" for programs that do not run as root, because any
// user can write to the journal under any name.
func sender(e journal.Entry) string {
	switch {
	case e.Kernel:
		return "kernel"
	case e.Root && e.Program != "kernel":
		return e.Program
	}
	return ""
}
