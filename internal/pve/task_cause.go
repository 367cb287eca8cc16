package pve

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// logTime begins each line in the log of a migration.
var logTime = lazyregexp.New(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d `)

// LogText returns a line of a task log without its time, and without the arguments of QEMU, which fill a screen.
func LogText(line string) string {
	return strings.TrimSpace(qemuCommand.ReplaceAllString(logTime.ReplaceAllString(line, ""), "QEMU failed"))
}

// routineLine matches what a task logs whatever the cause of its failure: its steps, its progress, and its closing lines. See
// PVE::AbstractMigrate, PVE::QemuMigrate, PVE::LXC::Migrate and ceph-volume.
var routineLine = lazyregexp.New(`^(` + strings.Join([]string{
	`$`,
	`TASK ERROR: `,
	`ERROR: migration finished with problems`,
	`task started by HA resource agent`,
	`conntrack state migration not supported`,
	`use dedicated network address`,
	`starting (migration of|VM \d+ on remote|online/live migration|storage migration)`,
	`start (remote tunnel|migrate command|final cleanup)`,
	`ssh tunnel ver`,
	`set migration `,
	`migration (active,|completed,|status: completed|speed limit|downtime limit|cachesize)`,
	`average migration speed`,
	`xbzrle: `,
	`\S+: transferred `,
	`found (local|generated) `,
	`volume '.*' is (on shared storage|'.*' on the target)`,
	`aborting phase \d`,
	`migrate_cancel$`,
	`Running command: |.*added entity .* auth`, // these can have the key of an OSD
}, "|") + `)`)

// errorWords are in most lines that describe an error.
var errorWords = lazyregexp.New(
	`(?i)error|fail|can't|cannot|could not|unable|denied|refused|timeout|timed out|no such|no space|not (found|exist|support)|insufficient|^E: `)

// abortPrefix repeats an error at the end of a migration. An error of the first checks is logged only there.
var abortPrefix = lazyregexp.New(`migration aborted \(duration [\d:]+\): `)

const (
	maxCauseLines    = 10 // at most
	linesBeforeError = 3  // the first error, which always belong to the cause
)

// CauseInLog returns the lines from the log of a failed task that can have the cause, in their order.
//
// The cause is often the output of another program, without a mark, and the line with "ERROR:" only says that this program has failed.
// So a line counts unless it is known as routine.
func CauseInLog(log []string) []string {
	var lines []string
	seen := map[string]bool{}
	for _, line := range log {
		line = abortPrefix.ReplaceAllString(LogText(line), "")
		if !seen[line] && !routineLine.MatchString(line) {
			lines = append(lines, line)
		}
		seen[line] = true
	}
	likely := likeliestFirst(lines)
	likely = likely[:min(len(likely), maxCauseLines)]
	return slices.DeleteFunc(lines, func(line string) bool { return !slices.Contains(likely, line) })
}

// likeliestFirst orders lines: the first error with the lines before it, other errors from the first, and the rest from the last.
// Later errors are mostly those of the cleanup.
func likeliestFirst(lines []string) []string {
	first := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "ERROR: ") })
	if first < 0 {
		first = len(lines) // the error is the status of the task
	}
	var near, errs, rest []string
	for i, line := range lines {
		switch {
		case first-linesBeforeError <= i && i <= first:
			near = append(near, line)
		case errorWords.MatchString(line) && !strings.Contains(strings.ToLower(line), "warn"):
			errs = append(errs, line)
		default:
			rest = append(rest, line)
		}
	}
	slices.Reverse(rest)
	return slices.Concat(near, errs, rest)
}
