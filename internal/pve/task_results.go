package pve

import "strings"

// A TaskResult is what the status of a task means.
type TaskResult int

const (
	// TaskFailed is any error for which there is no more specific TaskResult.
	TaskFailed TaskResult = iota
	// TaskRuns means that there is no result yet.
	TaskRuns
	// TaskOK is a success.
	TaskOK
	// TaskWarned is a success with warnings in the log.
	TaskWarned
	// TaskKilled means that the log ends without a result, for example because of a power cut. Proxmox VE sets the end time of such a task
	// only when it notices that the task is gone, which can be weeks later.
	TaskKilled
	// TaskGaveUpWaiting is a shutdown that timed out while its guest still ran. The guest has received the request, and can power off
	// later.
	TaskGaveUpWaiting
	// TaskFoundRunning is a start whose guest already ran.
	TaskFoundRunning
	// TaskFoundMigrationLock means that the guest had the lock of a migration, so that the task has done nothing.
	TaskFoundMigrationLock
)

// taskResults has a row for each form of the status in pve-common, src/PVE/UPID.pm (read_status), and for each error that has its own
// TaskResult. Any other status is the text of an error, and means TaskFailed.
var taskResults = []struct {
	matches func(status, text string) bool
	text    string
	result  TaskResult
}{
	{isEqual, "", TaskRuns},
	{strings.EqualFold, "running", TaskRuns}, // the task list of a single node has this status
	{isEqual, "OK", TaskOK},
	{strings.HasPrefix, "WARNINGS:", TaskWarned},
	{isEqual, "unexpected status", TaskKilled},
	{strings.HasPrefix, "unable to get last line from task log", TaskKilled},

	// qemu-server, src/PVE/QemuServer.pm (_do_vm_stop). Only the prefix is compared, because "- got timeout" follows it only if the
	// shutdown was not requested through the guest agent.
	{strings.HasPrefix, "VM quit/powerdown failed", TaskGaveUpWaiting},
	// pve-container, src/PVE/LXC.pm (vm_stop)
	{strings.HasPrefix, "container did not stop", TaskGaveUpWaiting},
	// qemu-server (vm_start), and pve-container, src/PVE/API2/LXC/Status.pm
	{strings.Contains, "already running", TaskFoundRunning},
	// pve-guest-common, src/PVE/AbstractConfig.pm (check_lock)
	{strings.HasSuffix, "is locked (migrate)", TaskFoundMigrationLock},
}

func isEqual(a, b string) bool { return a == b }

// ResultOf returns what the status of a task means.
func ResultOf(status string) TaskResult {
	for _, row := range taskResults {
		if row.matches(status, row.text) {
			return row.result
		}
	}

	return TaskFailed
}

// Succeeded reports whether the task has done its work. Warnings are a success.
func (r TaskResult) Succeeded() bool { return r == TaskOK || r == TaskWarned }

// Outcome shortens the status of a task, which can contain the long command line of QEMU.
func Outcome(status string) string {
	const head, tail = 120, 80 // the characters that stay
	text := []rune(status)
	if len(text) <= head+tail {
		return status
	}
	return string(text[:head]) + " … " + string(text[len(text)-tail:])
}
