// Package bootreason says why a node booted, from the end of the journal of its previous boot and from what the firmware has
// kept. It does no I/O, and it does not guess: without a line that shows the reason, the reason is Unknown.
package bootreason

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Code is a reason for a boot.
type Code string

// The reasons.
const (
	Orderly       Code = "orderly"
	Watchdog      Code = "ha_watchdog"
	Panic         Code = "panic"
	HardwareError Code = "hardware_error"
	Unknown       Code = "unknown"
)

// Sentence returns the reason for people.
func (c Code) Sentence() string {
	switch c {
	case Orderly:
		return "orderly shutdown or reboot"
	case Watchdog:
		return "reset by the HA watchdog"
	case Panic:
		return "kernel panic"
	case HardwareError:
		return "hardware error"
	}
	return "unknown: the journal shows no reason (power loss, reset or freeze)"
}

// A Reason is why a boot ended. Its entries are as the journal has them, and can contain secrets.
type Reason struct {
	Code     Code
	Evidence journal.Entry // shows the reason; zero for Unknown
	Before   []Sign        // oldest first; none for Orderly
}

// EndEntries is how many entries of the previous boot Explain should get.
const EndEntries = 3000

// resetWindow is how long a journal can continue after the line that announces a reset. watchdog-mux warns 10 s before it
// stops its updates, and the watchdog resets the node 10 s after that.
const resetWindow = 30 * time.Second

const firmwareRecords = "Error records from previous boot"

var (
	fatalHardware = lazyregexp.New(`(?i)Kernel panic - not syncing: .*(machine check|hardware error|\bMCE\b).*`)
	kernelPanic   = lazyregexp.New(`Kernel panic - not syncing.*`)
	softdogPanic  = lazyregexp.New(`Kernel panic - not syncing: Software Watchdog Timer expired`)
	fatalRecord   = lazyregexp.New(`\[Hardware Error\]: event severity: fatal`)
)

// Explain returns why a boot ended. end has its last entries, and start the entries of journal.StartOfBoot for the boot after it.
// Both are oldest first.
func Explain(end, start []journal.Entry) Reason {
	code, evidence := findReason(end, start)
	if code == Orderly {
		return Reason{Code: code, Evidence: evidence}
	}
	return Reason{Code: code, Evidence: evidence, Before: findSigns(end)}
}

// Matters reports whether Explain needs an entry. Of the others, it needs only the Uptime of the last one before the end.
func Matters(e journal.Entry) bool {
	switch {
	case isFromWatchdog(e, ""): // any message of watchdog-mux
		return true
	case endsShutdown(e), isSysinit(e, "Reached target"):
		return true
	case startsCorosync(e), addsPort(e):
		return true
	case e.Root && e.Program == "systemd-pstore" && kernelPanic.MatchString(e.File):
		return true
	case e.Kernel && kernelPanic.MatchString(e.Message):
		return true
	case e.Kernel && strings.Contains(e.Message, firmwareRecords):
		return true
	}
	return slices.ContainsFunc(knownSigns, func(s knownSign) bool { return s.matches(e) })
}

func findReason(end, start []journal.Entry) (Code, journal.Entry) {
	last := lastEntries(end, resetWindow)
	shutdown, wasShutDown := findShutdown(end)
	if wasShutDown {
		start = nil // some firmware reports the same old error at each boot
	}

	if e, ok := findCrash(fatalHardware, last, start); ok {
		return HardwareError, e
	}
	if e, ok := findCrash(softdogPanic, last, start); ok && slices.ContainsFunc(last, announcesReset) {
		return Watchdog, e
	}
	if e, ok := findCrash(kernelPanic, last, start); ok {
		return Panic, e
	}

	// The watchdog can also end a shutdown that hangs.
	if i := slices.IndexFunc(last, stopsWatchdogUpdates); i >= 0 {
		return Watchdog, last[i]
	}
	if wasShutDown {
		return Orderly, shutdown
	}

	if e, ok := findOpenWarning(last); ok {
		return Watchdog, e
	}
	// This record can be old, so all other evidence comes first.
	if e, ok := findFirmwareError(start); ok {
		return HardwareError, e
	}
	return Unknown, journal.Entry{}
}

// lastEntries returns the entries of the last time of a boot.
func lastEntries(end []journal.Entry, d time.Duration) []journal.Entry {
	i := len(end)
	for i > 0 && end[len(end)-1].Uptime-end[i-1].Uptime <= d {
		i--
	}
	return end[i:]
}

// findCrash finds a line of the kernel. A panic seldom reaches the journal, but pstore keeps it until the next boot.
func findCrash(line *lazyregexp.Regexp, last, start []journal.Entry) (journal.Entry, bool) {
	for _, e := range last {
		if e.Kernel && strings.HasPrefix(e.Message, "Kernel panic") && line.MatchString(e.Message) { // other lines quote names of files
			return e, true
		}
	}
	for _, e := range start {
		if found := line.FindString(e.File); found != "" && e.Root && e.Program == "systemd-pstore" {
			e.Message += ": " + found
			return e, true
		}
	}
	return journal.Entry{}, false
}

// findFirmwareError finds a fatal error in the Boot Error Record Table of ACPI, which the kernel prints when it starts.
func findFirmwareError(start []journal.Entry) (journal.Entry, bool) {
	inRecords := false // the heading of the saved records has been seen
	for _, e := range start {
		if !e.Kernel {
			continue
		}
		inRecords = inRecords || strings.Contains(e.Message, firmwareRecords)
		if inRecords && fatalRecord.MatchString(e.Message) {
			return e, true
		}
	}
	return journal.Entry{}, false
}

func isFromWatchdog(e journal.Entry, texts ...string) bool {
	return e.Root && e.Program == "watchdog-mux" && slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(e.Message, t) })
}

func stopsWatchdogUpdates(e journal.Entry) bool {
	return isFromWatchdog(e, "watchdog expired", "did not stop watchdog")
}

func announcesReset(e journal.Entry) bool {
	return stopsWatchdogUpdates(e) || isFromWatchdog(e, "about to expire")
}

// isFromSystemd reports whether an entry is from the first process. The systemd of a user has targets too.
func isFromSystemd(e journal.Entry) bool { return e.Root && e.PID == 1 }

// findShutdown finds the end of a shutdown. After a soft reboot, the same boot goes on.
func findShutdown(end []journal.Entry) (shutdown journal.Entry, found bool) {
	for _, e := range end {
		switch {
		case isSysinit(e, "Reached target"):
			shutdown, found = journal.Entry{}, false
		case endsShutdown(e) && !found:
			shutdown, found = e, true
		}
	}
	return shutdown, found
}

func isSysinit(e journal.Entry, change string) bool {
	return isFromSystemd(e) && e.Unit == "sysinit.target" && strings.HasPrefix(e.Message, change)
}

// endsShutdown reports whether systemd has stopped all services. If /var/log is a file system of its own, the journal ends before
// the shutdown target. sysinit.target stops after all normal services.
func endsShutdown(e journal.Entry) bool {
	if !isFromSystemd(e) {
		return false
	}
	targets := []string{"shutdown.target", "final.target", "reboot.target", "poweroff.target", "halt.target", "kexec.target"}
	reachedShutdownTarget := slices.Contains(targets, e.Unit) && strings.HasPrefix(e.Message, "Reached target")
	return e.Message == "Shutting down." || isSysinit(e, "Stopped target") || reachedShutdownTarget
}

// findOpenWarning finds an announcement of a reset that was not withdrawn. watchdog-mux writes the journal to disk after it,
// because later lines are often lost. Each HA daemon has its own warning.
func findOpenWarning(last []journal.Entry) (journal.Entry, bool) {
	var open []journal.Entry
	for _, e := range last {
		switch {
		case isFromWatchdog(e, "about to expire", "with active connections"):
			open = append(open, e)
		case isFromWatchdog(e, "updated before expiring"):
			client, _, _ := strings.Cut(e.Message, "watchdog")
			if i := slices.IndexFunc(open, func(w journal.Entry) bool { return strings.HasPrefix(w.Message, client) }); i >= 0 {
				open = slices.Delete(open, i, i+1)
			}
		case isFromWatchdog(e, "clean exit"):
			open = nil
		}
	}

	if len(open) == 0 {
		return journal.Entry{}, false
	}
	return open[0], true
}
