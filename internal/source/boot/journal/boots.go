package journal

import "strconv"

// In returns a command that reads only the journal files of one directory.
func In(directory string, command []string) []string {
	return append([]string{command[0], "--directory=" + directory}, command[1:]...)
}

// WatchdogOfBoot returns the command for the last entries of watchdog-mux in a boot, oldest first.
func WatchdogOfBoot(id string) []string {
	return command("--lines=20", "_BOOT_ID="+id, "_UID=0", "SYSLOG_IDENTIFIER=watchdog-mux")
}

// InfoOfBoot returns the command for one entry of a boot with the priority info.
func InfoOfBoot(id string) []string { return command("--lines=1", "_BOOT_ID="+id, "PRIORITY=6") }

// Incidents returns the command for the entries of a boot that can show a near reset or a kill for lack of memory, oldest first:
// those of the kernel, of watchdog-mux, and the message of systemd about such a kill. It also reads which units have started, failed or were
// stopped. It continues after a cursor. Without one, it reads the last entries.
func Incidents(id, cursor string, entries int) []string {
	from := "--after-cursor=" + cursor
	if cursor == "" {
		from = "--lines=" + strconv.Itoa(entries)
	}
	boot := "_BOOT_ID=" + id
	return command(from,
		boot, "_TRANSPORT=kernel", "+",
		boot, "_UID=0", "SYSLOG_IDENTIFIER=watchdog-mux", "+",
		boot, "_PID=1", "MESSAGE_ID="+unitOutOfMemory, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitFailureResult, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitStarted, "+",
		boot, "_PID=1", "MESSAGE_ID="+unitStopping)
}

// The IDs SD_MESSAGE_UNIT_* of systemd.
const (
	unitOutOfMemory   = "fe6faa94e7774663a0da52717891d8ef"
	unitFailureResult = "d9b373ed55a64feb8242e02dbe79a49c"
	unitStarted       = "39f53479d3a045ac8e11786248231fbf"
	unitStopping      = "de5b426a63be47a7b6ac3eaac82e2f6f"
)
