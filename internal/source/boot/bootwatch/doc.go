// Package bootwatch reads from the journal why this node has booted, whether its watchdog nearly expired since then, which daemons have
// failed, and which guests the kernel has killed for lack of memory. It runs in the exporter's privileged process.
//
// The input is the output of journalctl, and the ID and time of the boot in /proc. The output is a View. A View contains no text from the
// journal: only times, IDs of guests and daemons, and values from fixed sets.
//
// A near miss is an update of the HA watchdog in the last 10 s before it would have expired. An incident is a near miss, a guest that was
// killed for lack of memory, an I/O error of a disk, or the start, stop or failure of a daemon.
//
// The caller owns the goroutine of Watch.Run. Each run of journalctl has one more goroutine, which stays while journalctl hangs.
package bootwatch
