package pve

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// logTime matches the timestamp at the start of each line in the log of a migration.
var logTime = lazyregexp.New(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d `)

// LogText returns a line of a task log without its timestamp, and without the command line of QEMU, which would fill a screen.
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

// abortPrefix matches the words before the error in the closing line of an aborted migration. That line often repeats an earlier error, and
// is recognized as a duplicate once these words are removed. The line cannot simply be skipped, because it is the only one that has an
// error of the initial checks.
var abortPrefix = lazyregexp.New(`migration aborted \(duration [\d:]+\): `)

const (
	maxCauseLines    = 10 // the most lines that CauseInLog returns
	linesBeforeError = 3  // this many lines before the first error always count as a part of the cause
)

// CauseInLog returns the lines of a failed task's log that may name the cause of the failure. They keep the order of the log.
//
// The cause is often the unmarked output of another program, and the line with "ERROR:" only says that this program has failed. So each
// line is a candidate, unless routineLine matches it.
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
	// Choose the most likely lines, and return them in their original order.
	likely := likeliestFirst(lines)
	likely = likely[:min(len(likely), maxCauseLines)]
	return slices.DeleteFunc(lines, func(line string) bool { return !slices.Contains(likely, line) })
}

// likeliestFirst sorts the lines of a log by how likely they name the cause. First come the first "ERROR:" line and the lines just before
// it. Then come the other lines that look like errors, earliest first, because later errors are mostly those of the cleanup. The remaining
// lines follow, latest first.
func likeliestFirst(lines []string) []string {
	first := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "ERROR: ") })
	if first < 0 {
		first = len(lines) // no line has the error: it is in the status of the task, which follows the log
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
