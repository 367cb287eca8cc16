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
	Entry journal.Entry // the last line that shows it
	First time.Duration // the uptime at the first one
}

// signWindow covers the 60 s of the HA watchdog, and the timeouts of corosync and pmxcfs before them.
const signWindow = 3 * time.Minute

// A Fault is a kind of Sign, as a label of a metric.
type Fault string

type knownSign struct {
	fault   Fault
	what    string
	program string
	line    *lazyregexp.Regexp
	except  *lazyregexp.Regexp
}

// knownSigns has causes before their effects.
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

// Sentence returns the fault for people, or "" if it is not one of Faults.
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

// findSigns returns each kind of fault once.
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

// linkSetupTime is the time after its start in which corosync has configured its links.
const linkSetupTime = 5 * time.Second

var (
	corosyncStart = lazyregexp.New(`Corosync Cluster Engine .*starting up`)
	noLink        = lazyregexp.New(`has no active links`)
)

func startsCorosync(e journal.Entry) bool {
	return sender(e) == "corosync" && corosyncStart.MatchString(e.Message)
}

// isLinkSetup reports whether an entry is part of a normal start: corosync logs for each node that it has no link yet.
func isLinkSetup(e journal.Entry, all []journal.Entry) bool {
	return noLink.MatchString(e.Message) && slices.ContainsFunc(all, func(start journal.Entry) bool {
		return start.Uptime <= e.Uptime && e.Uptime-start.Uptime <= linkSetupTime && startsCorosync(start)
	})
}

func addsPort(e journal.Entry) bool { return e.Kernel && portAdded.MatchString(e.Message) }

// isPortSetup reports whether a bridge logs a port as disabled because the port has just been added.
func isPortSetup(e journal.Entry, all []journal.Entry) bool {
	port, disabled := strings.CutSuffix(e.Message, portDisabled)
	return disabled && slices.ContainsFunc(all, func(added journal.Entry) bool {
		return added.Uptime <= e.Uptime && e.Uptime-added.Uptime < time.Second && added.Message == port+portBlocking && addsPort(added)
	})
}

// sender returns the name of the program, or "" if any user could have written the entry.
func sender(e journal.Entry) string {
	switch {
	case e.Kernel:
		return "kernel"
	case e.Root && e.Program != "kernel":
		return e.Program
	}
	return ""
}
