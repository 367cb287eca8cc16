package migration

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

const sizePattern = `(\d{1,4}(?:\.\d+)? (?:[KMGT]i)?B)`

// The log lines of PVE::QemuMigrate, PVE::QemuServer::BlockJob and PVE::LXC::Migrate. diskLine comes each second and has no timestamp.
// memoryLine comes in each second in which something was sent. Its rate is computed from the number of pages, so it counts empty and
// compressed pages at their full size.
var (
	diskLine      = lazyregexp.New(`^(?:drive|mirror)-(\S+): transferred ` + sizePattern + ` of ` + sizePattern + ` \([\d.]+%\) in ([^,]*)`)
	memoryLine    = lazyregexp.New(`^migration (?:active|device), transferred ` + sizePattern + ` of ` + sizePattern + ` VM-state, ` + sizePattern + `/s`)
	dirtySuffix   = lazyregexp.New(`, VM dirties lots of memory: ` + sizePattern + `/s`)
	limitLine     = lazyregexp.New(`^migration downtime limit: (\d{1,9})(?:\.\d+)? ms`)
	raisedLine    = lazyregexp.New(`^auto-increased downtime to continue migration: (\d{1,9})(?:\.\d+)? ms`)
	completedLine = lazyregexp.New(`^migration completed, transferred ` + sizePattern + ` VM-state`)
)

// A migration counts as not converging if a dirty rate in the last recentReports lines exceeds dirtyShare of the current transfer rate. The
// exporter uses the same margin. One line is not enough to decide: the log has the dirty rate only while it is above the transfer rate, and
// in a migration that never ends, the two differ by only a few percent. So some lines of such a migration have no dirty rate.
const (
	recentReports = 10
	dirtyShare    = 0.9
)

// A memoryReport has the rates of one memoryLine, in bytes per second.
type memoryReport struct {
	rate      float64
	dirtyRate float64 // 0 if the line has none; Proxmox VE logs it only if it is above rate
}

// A parser turns the lines of one log into a Progress.
type parser struct {
	progress     Progress
	recent       []memoryReport
	allowedPause float64 // in seconds
	cancellation watch.Cancellation

	started    time.Time     // the start of the task
	zone       time.Duration // the offset of the node's time zone; the log has local times without a zone
	stampedAt  time.Time     // the time of the last line that has a timestamp
	reportedAt time.Time     // the time of the last line with the progress of a disk or the memory
	reports    int           // the number of lines with such progress
}

func newParser(started time.Time) parser {
	return parser{progress: Progress{Phase: Preparing}, started: started}
}

// Parse returns the progress at the end of a log. Guest and Source are not set in the result.
func Parse(log []string) Progress {
	p := newParser(time.Time{})
	for _, line := range log {
		p.add(line)
	}
	return p.progress
}

// add parses the next line of the log.
func (p *parser) add(line string) {
	p.readTime(line)
	text := pve.LogText(line)
	if !p.addTransferLine(text) && !p.addValueLine(text) {
		p.addStep(text)
	}

	p.cancellation.Add(line)
	p.progress.Cancelled = p.cancellation.Found() && p.progress.Phase != Done
}

// addTransferLine reads a line with the progress of the memory or of a disk. It returns false for any other line.
func (p *parser) addTransferLine(text string) bool {
	if found := memoryLine.FindStringSubmatch(text); found != nil {
		sent, total, rate := found[1], found[2], found[3]
		report := memoryReport{rate: float64(parseSize(rate))}
		if dirty := dirtySuffix.FindStringSubmatch(text); dirty != nil {
			report.dirtyRate = float64(parseSize(dirty[1]))
		}
		p.addMemory(parseSize(sent), parseSize(total), report)
		return true
	}

	if found := diskLine.FindStringSubmatch(text); found != nil {
		disk, sent, total := found[1], found[2], found[3]
		elapsed, _ := human.ParseDuration(found[4]) // if the duration cannot be parsed, the rate stays unknown
		p.addDisk(disk, parseSize(sent), parseSize(total), elapsed)
		return true
	}
	return false
}

// addValueLine reads a line with a single value: the target, the allowed downtime, the memory sent in total, or the downtime. It
// returns false for any other line.
func (p *parser) addValueLine(text string) bool {
	if target, ok := watch.ParseTaskTarget(text); ok {
		p.progress.Target = target
		return true
	}
	if found := limitLine.FindStringSubmatch(text); found != nil {
		p.allowedPause = secondsOf(found[1])
		return true
	}
	if found := raisedLine.FindStringSubmatch(text); found != nil && p.progress.sendsMemory() {
		p.allowedPause = secondsOf(found[1])
		p.progress.AllowedPause = p.allowedPause
		p.progress.PauseRaised = true
		p.enterChanges()
		return true
	}

	if found := completedLine.FindStringSubmatch(text); found != nil {
		p.finish(Finishing)
		p.progress.Sent = parseSize(found[1])
		return true
	}
	if downtime, ok := watch.ParseTaskDowntime(text); ok {
		p.finish(Finishing)
		p.progress.Downtime = new(downtime.Seconds())
		return true
	}
	return false
}

// readTime sets p.stampedAt from the timestamp at the start of a line, if it has one.
func (p *parser) readTime(line string) {
	timestamp := line[:min(len(line), len(time.DateTime))]
	local, err := time.Parse(time.DateTime, timestamp)
	if err != nil {
		return
	}

	// The log has local times without a zone. Its first line is written right after the task starts, so the difference between the two
	// times is the offset of the node's time zone.
	if p.stampedAt.IsZero() {
		p.zone = local.Sub(p.started).Round(15 * time.Minute)
	}

	// While memory is sent, a line comes each second. So if the timestamp jumps by about an hour from the previous line, daylight saving
	// time has begun or ended, and the offset must be corrected.
	jump := local.Sub(p.stampedAt) - p.zone
	if p.progress.sendsMemory() && jump.Abs().Round(MaxAge) == time.Hour {
		p.zone += jump.Round(time.Hour)
	}
	p.stampedAt = local.Add(-p.zone)
}

// addStep reads a line without numbers, which can start a new phase.
func (p *parser) addStep(text string) {
	begins := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
	}
	switch {
	case begins("TASK OK", "TASK WARNINGS:", "TASK ERROR: "):
		p.end(strings.TrimPrefix(strings.TrimPrefix(text, "TASK "), "ERROR: "))
	case p.progress.Phase == Aborting: // the cleanup after an error logs the usual steps, which must not change the phase
	case begins("aborting phase", "migration status error", "migration in status 'cancelling'", "ERROR: online migrate failure"):
		p.progress = p.progress.withoutNumbers(Aborting, "")
	case begins("migration status: completed", "start final cleanup", "migration finished successfully"):
		p.finish(Finishing)
	case begins("xbzrle: ") && p.progress.sendsMemory(): // QEMU uses XBZRLE compression only from the second pass on
		p.enterChanges()
	case begins("copying local disk images", "replicating disk images", "found local volume"):
		p.progress = p.progress.withoutNumbers(Volumes, "")
	case begins("starting VM ", "starting online/live migration"):
		p.progress = p.progress.withoutNumbers(Preparing, "")
	}
}

// addDisk records the progress of a disk mirror that has run for the time elapsed.
func (p *parser) addDisk(name string, sent, total int64, elapsed time.Duration) {
	if p.progress.Phase == Finishing || p.progress.Phase == Aborting { // disk mirrors still log progress after the memory is sent
		return
	}
	t := Transfer{Disk: name, Sent: sent, Total: total}
	if elapsed > 0 {
		t.Rate = float64(sent) / elapsed.Seconds()
		t.Left = secondsFor(total-sent, t.Rate)
	}
	p.progress.Phase = Disk
	p.progress.Transfer = t
	p.reportedAt = p.stampedAt.Add(elapsed)
	p.reports++
}

// addMemory records the progress of the memory, and decides whether the migration is still in its first pass.
func (p *parser) addMemory(sent, total int64, report memoryReport) {
	p.recent = append(p.recent, report)
	if len(p.recent) > recentReports {
		p.recent = p.recent[1:]
	}
	p.reportedAt = p.stampedAt
	p.reports++

	// Estimate the time left with the slowest recent rate, because empty pages make single rates far too high.
	slowest := report.rate
	dirtyRate := 0.0
	for _, r := range p.recent {
		slowest = min(slowest, r.rate)
		dirtyRate = max(dirtyRate, r.dirtyRate)
	}

	p.progress.Transfer = Transfer{
		Sent:         sent,
		Total:        total,
		Rate:         report.rate,
		DirtyRate:    dirtyRate,
		AllowedPause: p.allowedPause,
		PauseRaised:  p.progress.PauseRaised,
	}
	if dirtyRate > dirtyShare*report.rate {
		p.progress.Converges = new(false)
	}

	// The first pass is over if more than the total was sent, or if there is a dirty rate: QEMU reports none in the first pass.
	if p.progress.Phase == Changes || sent > total || dirtyRate > 0 {
		p.enterChanges()
		return
	}
	p.progress.Phase = Memory
	p.progress.Left = secondsFor(total-sent, slowest)
}

func (p *parser) enterChanges() {
	p.progress.Phase = Changes
	p.progress.Left = 0
}

// finish enters a phase after the transfer. Of the numbers, it keeps only the amount of memory that was sent.
func (p *parser) finish(phase Phase) {
	before := p.progress
	p.progress = before.withoutNumbers(phase, "")
	if before.Phase != Disk {
		p.progress.Sent = before.Sent
	}
}

// end sets the phase Done or Failed from the final status of the task.
func (p *parser) end(status string) {
	if pve.ResultOf(status).Succeeded() {
		p.finish(Done)
	} else {
		p.progress = p.progress.withoutNumbers(Failed, status)
	}
}

// parseSize returns the bytes of a size that matches sizePattern, such as "1.5 GiB".
func parseSize(text string) int64 {
	number, unit, _ := strings.Cut(text, " ")
	n, _ := strconv.ParseFloat(number, 64)
	power := strings.IndexByte("BKMGT", unit[0]) // of 1024
	return int64(math.Ldexp(n, 10*power))
}

// secondsOf converts a number of milliseconds to seconds. The callers pass only digits, so parsing cannot fail.
func secondsOf(milliseconds string) float64 {
	n, _ := strconv.ParseFloat(milliseconds, 64)
	return n / 1000
}
