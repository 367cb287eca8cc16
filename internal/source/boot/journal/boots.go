package journal

import "strconv"

// In returns a copy of a journalctl command that reads only the journal files in one directory.
func In(directory string, command []string) []string {
	return append([]string{command[0], "--directory=" + directory}, command[1:]...)
}

// WatchdogOfBoot returns the command for the last entries of watchdog-mux in a boot, oldest first.
func WatchdogOfBoot(id string) []string {
	return command("--lines=20", "_BOOT_ID="+id, "_UID=0", "SYSLOG_IDENTIFIER=watchdog-mux")
}

// InfoOfBoot returns the command for one entry of a boot with the priority info. An empty result shows that journald does not store this
// priority.
func InfoOfBoot(id string) []string { return command("--lines=1", "_BOOT_ID="+id, "PRIORITY=6") }

// Incidents returns the command for these entries of a boot, oldest first: all of the kernel, all of watchdog-mux, and the messages of
// systemd that a unit has started, is stopping, has failed, or was hit by the OOM killer.
//
// The command continues after cursor. If cursor is "", it reads the last entries, and entries is their number.
func Incidents(id, cursor string, entries int) []string {
	from := "--after-cursor=" + cursor
	if cursor == "" {
		from = "--lines=" + strconv.Itoa(entries)
	}
	// journalctl combines adjacent matches with AND, and the argument "+" means OR.
	boot := "_BOOT_ID=" + id
	return command(from,
		boot, "_TRANSPORT=kernel", "+",
		boot, "_UID=0", "SYSLOG_IDENTIFIER=watchdog-mux", "+",
		boot, "_PID=1", "MESSAGE_ID="+unitOutOfMemory, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitFailureResult, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitStartFailed, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitStarted, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitStopping)
}

// The values of MESSAGE_ID for messages about units (SD_MESSAGE_UNIT_* in systemd).
const (
	unitOutOfMemory   = "fe6faa94e7774663a0da52717891d8ef"
	unitFailureResult = "d9b373ed55a64feb8242e02dbe79a49c"
	unitStartFailed   = "be02cf6855d2428ba40df7e9d022f03d"
	unitStarted       = "39f53479d3a045ac8e11786248231fbf"
	unitStopping      = "de5b426a63be47a7b6ac3eaac82e2f6f"
)
