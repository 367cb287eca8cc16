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

// Sentence returns the reason as a text for messages.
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

// A Reason says why a boot ended. Its journal entries are not scrubbed, so they can contain secrets.
type Reason struct {
	Code     Code
	Evidence journal.Entry // the entry that shows the reason; zero if Code is Unknown
	Before   []Sign        // the faults shortly before the end, oldest first; empty if Code is Orderly
}

// EndEntries is how many of the last entries of the previous boot a caller should read for Explain.
const EndEntries = 3000

// resetWindow is the time at the end of a journal that is searched for a panic or for a warning of watchdog-mux. The journal can continue
// for about 20 s after the warning: watchdog-mux warns 10 s before it stops updating the watchdog, and the watchdog resets the node 10 s
// after that.
const resetWindow = 30 * time.Second

// The firmware can save hardware errors across a reboot. At the next boot, the kernel prints them below a heading that contains
// firmwareRecords.
const firmwareRecords = "Error records from previous boot"

var (
	fatalHardware = lazyregexp.New(`(?i)Kernel panic - not syncing: .*(machine check|hardware error|\bMCE\b).*`)
	kernelPanic   = lazyregexp.New(`Kernel panic - not syncing.*`)
	softdogPanic  = lazyregexp.New(`Kernel panic - not syncing: Software Watchdog Timer expired`)
	fatalRecord   = lazyregexp.New(`\[Hardware Error\]: event severity: fatal`)
)

// Explain returns why a boot ended. end has the last entries of that boot. start has the entries that journal.StartOfBoot selects from
// the next boot. Both lists are oldest first.
func Explain(end, start []journal.Entry) Reason {
	code, evidence := findReason(end, start)
	if code == Orderly {
		return Reason{Code: code, Evidence: evidence}
	}
	return Reason{Code: code, Evidence: evidence, Before: findSigns(end)}
}

// Matters reports whether an entry can influence the result of Explain. A caller may drop all other entries, but must keep the Uptime of
// the boot's very last entry: Explain takes it as the time at which the boot ended.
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

// findReason returns why a boot ended, and the entry that shows it. It tries the strongest evidence first. end and start are the
// arguments of Explain.
func findReason(end, start []journal.Entry) (Code, journal.Entry) {
	last := lastEntries(end, resetWindow)
	shutdown, wasShutDown := findShutdown(end)
	if wasShutDown {
		// After an orderly shutdown, ignore the saved errors of the next boot: some firmware reports the same old error at each boot.
		start = nil
	}

	if e, ok := findCrash(fatalHardware, last, start); ok {
		return HardwareError, e
	}
	// The software watchdog can be set to cause a panic instead of a reset. If watchdog-mux has announced a reset, that panic counts as a
	// reset by the HA watchdog.
	if e, ok := findCrash(softdogPanic, last, start); ok && slices.ContainsFunc(last, announcesReset) {
		return Watchdog, e
	}
	if e, ok := findCrash(kernelPanic, last, start); ok {
		return Panic, e
	}

	// Check the watchdog before the shutdown, because the watchdog also resets a node whose shutdown hangs.
	if i := slices.IndexFunc(last, stopsWatchdogUpdates); i >= 0 {
		return Watchdog, last[i]
	}
	if wasShutDown {
		return Orderly, shutdown
	}

	if e, ok := findOpenWarning(last); ok {
		return Watchdog, e
	}
	// An error that the firmware has saved can be from an earlier boot, so it counts only if there is no other evidence.
	if e, ok := findFirmwareError(start); ok {
		return HardwareError, e
	}
	return Unknown, journal.Entry{}
}

// lastEntries returns the entries that were logged at most d before the last entry of end.
func lastEntries(end []journal.Entry, d time.Duration) []journal.Entry {
	i := len(end)
	for i > 0 && end[len(end)-1].Uptime-end[i-1].Uptime <= d {
		i--
	}
	return end[i:]
}

// findCrash finds a kernel panic that matches line. It searches the last entries of the ended boot, and then the start of the next boot:
// a panic seldom reaches the journal, but pstore keeps it, and systemd-pstore logs it after the reboot.
func findCrash(line *lazyregexp.Regexp, last, start []journal.Entry) (journal.Entry, bool) {
	for _, e := range last {
		// The line must begin with "Kernel panic", because other kernel lines quote file names, and a file name can contain any text.
		if e.Kernel && strings.HasPrefix(e.Message, "Kernel panic") && line.MatchString(e.Message) {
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

// isFromWatchdog reports whether e is a message of watchdog-mux that contains one of the texts.
func isFromWatchdog(e journal.Entry, texts ...string) bool {
	return e.Root && e.Program == "watchdog-mux" && slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(e.Message, t) })
}

func stopsWatchdogUpdates(e journal.Entry) bool {
	return isFromWatchdog(e, "watchdog expired", "did not stop watchdog")
}

func announcesReset(e journal.Entry) bool {
	return stopsWatchdogUpdates(e) || isFromWatchdog(e, "about to expire")
}

// isFromSystemd reports whether an entry is from the system's systemd, which is process 1. The systemd instance of a user logs similar
// messages about its own targets, and must not count.
func isFromSystemd(e journal.Entry) bool { return e.Root && e.PID == 1 }

// findShutdown finds the entry that shows that a shutdown has stopped all services. If systemd reaches sysinit.target again afterwards,
// the shutdown does not count: that was a soft reboot, which continues the same boot.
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

// isSysinit reports whether e is a message of systemd about sysinit.target that begins with change, such as "Stopped target".
func isSysinit(e journal.Entry, change string) bool {
	return isFromSystemd(e) && e.Unit == "sysinit.target" && strings.HasPrefix(e.Message, change)
}

// endsShutdown reports whether an entry shows that systemd has stopped all services.
//
// If /var/log is a separate file system, the journal ends before systemd reaches a shutdown target. So the stop of sysinit.target counts
// too: systemd stops it after all normal services.
func endsShutdown(e journal.Entry) bool {
	if !isFromSystemd(e) {
		return false
	}
	targets := []string{"shutdown.target", "final.target", "reboot.target", "poweroff.target", "halt.target", "kexec.target"}
	reachedShutdownTarget := slices.Contains(targets, e.Unit) && strings.HasPrefix(e.Message, "Reached target")
	return e.Message == "Shutting down." || isSysinit(e, "Stopped target") || reachedShutdownTarget
}

// findOpenWarning finds a warning in which watchdog-mux announces a reset. It skips a warning if a later line withdraws it. Such a warning
// is often the only evidence of a fence: watchdog-mux syncs the journal to disk after the warning, but later lines are often lost in the
// reset. Each HA daemon has its own warning, which is withdrawn separately.
func findOpenWarning(last []journal.Entry) (journal.Entry, bool) {
	var open []journal.Entry
	for _, e := range last {
		switch {
		case isFromWatchdog(e, "about to expire", "with active connections"):
			open = append(open, e)
		case isFromWatchdog(e, "updated before expiring"):
			client, _, _ := strings.Cut(e.Message, "watchdog") // the start of the message identifies the HA daemon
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
