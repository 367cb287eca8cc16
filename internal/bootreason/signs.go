package bootreason

import (
	"regexp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/journal"
)

// A Sign is a fault that was logged shortly before a boot ended. It need not be the cause.
type Sign struct {
	What  string        // a fixed text, such as "a corosync link went down"
	Entry journal.Entry // the last line that shows it
}

// signsWithin covers the 60 s of the HA watchdog, and the timeouts of corosync and pmxcfs before them.
const signsWithin = 3 * time.Minute

var knownSigns = []struct {
	what    string
	program string
	line    *regexp.Regexp
	except  *regexp.Regexp
}{
	{"a network port lost its link", "kernel", regexp.MustCompile(`(?i)link is down|link down|link status definitely down`), regexp.MustCompile(`^ata\d`)},
	{"a network driver hung", "kernel", regexp.MustCompile(`Detected Hardware Unit Hang|NETDEV WATCHDOG`), nil},
	{"a corosync link went down", "corosync", regexp.MustCompile(`link: \d+ is down`), nil},
	{"corosync had no link to a node", "corosync", regexp.MustCompile(`has no active links`), nil},
	{"the node lost quorum", "pmxcfs", regexp.MustCompile(`node lost quorum`), nil},
	{"corosync got no CPU time", "corosync", regexp.MustCompile(`not scheduled`), nil},
	{"the kernel killed a process for lack of memory", "kernel", regexp.MustCompile(`(?i)out of memory: Kill`), nil},
	{"a disk had I/O errors", "kernel", regexp.MustCompile(`I/O error`), nil},
	{"a CPU or a task hung", "kernel", regexp.MustCompile(`soft lockup|hard LOCKUP|blocked for more than|detected stall`), nil},
	{"the kernel logged a hardware error", "kernel", regexp.MustCompile(`\[Hardware Error\]`), nil},
	{"an HA daemon ended without closing its watchdog", "watchdog-mux", regexp.MustCompile(`did not stop watchdog`), nil},
}

// signs returns each kind of fault once.
func signs(end []journal.Entry) []Sign {
	var found []Sign
	for _, e := range within(end, signsWithin) {
		for _, s := range knownSigns {
			if sender(e) != s.program || !s.line.MatchString(e.Message) || s.except != nil && s.except.MatchString(e.Message) {
				continue
			}
			found = slices.DeleteFunc(found, func(old Sign) bool { return old.What == s.what })
			found = append(found, Sign{What: s.what, Entry: e})
		}
	}
	return found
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
