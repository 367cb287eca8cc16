package pve

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// OtherStartError is the class of a start error that matches no known text.
const OtherStartError = "other"

// startErrors has the classes of start errors, with the texts that qemu-server, pve-container, pve-storage and QEMU write for them. The
// first class that matches a line counts.
var startErrors = []struct {
	class string
	text  *lazyregexp.Regexp
}{
	{"hookscript", lazyregexp.New(`hookscript error`)},
	{"quorum", lazyregexp.New(`no quorum`)},
	{"lock", lazyregexp.New(`is locked \(|can't lock file`)},
	{"network", lazyregexp.New(`bridge '.*' does not exist|network script .* failed|Failed to create network device`)},
	{"memory", lazyregexp.New(`(?i)cannot allocate memory|hugepage allocation failed`)},
	{"device", lazyregexp.New(`(?i)PCI device|(PCI|USB).* mapping|IOMMU|vfio`)},
	{"cpu", lazyregexp.New(`vcpus allowed|KVM virtualisation configured|[Hh]ost doesn't support requested features`)},
	{"storage", lazyregexp.New(`(?i)\bstorage\b|\bvolume\b|activate LV|\b(rbd|zfs|zvol|iscsi)\b|could not open '`)},
	{"timeout", lazyregexp.New(`got timeout|timeout waiting`)},
}

// qemuCommand matches the command line of QEMU in the error of a failed start. It must be removed before a search for the cause, because
// its arguments name each disk and device of the guest.
var qemuCommand = lazyregexp.New(`command '(/usr/bin/taskset .*)?/usr/bin/(kvm|qemu-system-\w+) .*' failed`)

// ClassOfStartError returns the class of a failed start of a guest, such as storage or memory. text is the error or the log of the task.
func ClassOfStartError(text string) string {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "WARN") || strings.Contains(line, "warning:") || strings.Contains(line, "trying to continue") {
			continue
		}
		line = qemuCommand.ReplaceAllString(line, "")
		for _, e := range startErrors {
			if e.text.MatchString(line) {
				return e.class
			}
		}
	}
	return OtherStartError
}

// IsFailedStart reports whether the task is a start that has failed. The error that the guest was already running does not count as a
// failure.
func (t GuestTask) IsFailedStart() bool {
	return t.Type.Effect() == Starts && !t.Result.Succeeded() && t.Result != TaskRuns && t.Result != TaskFoundRunning
}

// ReadFailedStart returns the last task that started or stopped a guest on its node, and whether that is a start that has failed.
func ReadFailedStart(ctx context.Context, api API, g Guest) (task Task, failed bool, err error) {
	rows, err := Read[[]Task](ctx, api, NodePath(g.Node, fmt.Sprintf("tasks?vmid=%d", g.VMID)))
	for _, t := range rows { // the API lists the newest first
		if t.Runs() {
			continue
		}
		if ended := t.OfGuest(); ended.Starts() || ended.Stops() {
			return t, ended.IsFailedStart(), err
		}
	}
	return Task{}, false, err
}
