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

// The lines of PVE::QemuMigrate, PVE::QemuServer::BlockJob and PVE::LXC::Migrate. That of a disk comes each second, without a time.
// That of the memory comes each second in which something was sent. Its rate counts pages, also empty and compressed ones.
var (
	targetLine    = lazyregexp.New(`^starting migration of (?:VM|CT) \d+ to node '([^']+)'`)
	diskLine      = lazyregexp.New(`^(?:drive|mirror)-(\S+): transferred ` + sizePattern + ` of ` + sizePattern + ` \([\d.]+%\) in ([^,]*)`)
	memoryLine    = lazyregexp.New(`^migration (?:active|device), transferred ` + sizePattern + ` of ` + sizePattern + ` VM-state, ` + sizePattern + `/s`)
	dirtySuffix   = lazyregexp.New(`, VM dirties lots of memory: ` + sizePattern + `/s`)
	limitLine     = lazyregexp.New(`^migration downtime limit: (\d{1,9})(?:\.\d+)? ms`)
	raisedLine    = lazyregexp.New(`^auto-increased downtime to continue migration: (\d{1,9})(?:\.\d+)? ms`)
	completedLine = lazyregexp.New(`^migration completed, transferred ` + sizePattern + ` VM-state`)
)

// A migration does not converge if a dirty rate in the last recentReports reaches dirtyShare of the present rate. The exporter has
// the same margin. Lines without a dirty rate prove nothing: in a migration that never ends, both rates are equal to a few percent.
const (
	recentReports = 10
	dirtyShare    = 0.9
)

// A memoryReport is one line about the memory.
type memoryReport struct {
	rate      float64
	dirtyRate float64 // the line has it only if it is above rate
}

// A parser turns the lines of one log into a Progress.
type parser struct {
	progress     Progress
	recent       []memoryReport
	allowedPause float64 // in seconds

	started    time.Time     // the task
	zone       time.Duration // of the node; the log has local times
	stampedAt  time.Time     // of the last line with a time
	reportedAt time.Time     // of the last line with numbers
	reports    int           // lines with numbers
}

func newParser(started time.Time) parser {
	return parser{progress: Progress{Phase: Preparing}, started: started}
}

// Parse returns what a log says at its end. That has neither the guest nor the source.
func Parse(log []string) Progress {
	p := newParser(time.Time{})
	for _, line := range log {
		p.add(line)
	}
	return p.progress
}

func (p *parser) add(line string) {
	p.readTime(line)
	text := pve.LogText(line)
	if !p.addTransferLine(text) && !p.addValueLine(text) {
		p.addStep(text)
	}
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

// addValueLine reads a line with a single value: the target, the allowed pause, the memory sent in total, or the downtime. It
// returns false for any other line.
func (p *parser) addValueLine(text string) bool {
	if found := targetLine.FindStringSubmatch(text); found != nil {
		p.progress.Target = found[1]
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

// readTime takes the zone from the first line with a time, which follows the start of the task closely.
func (p *parser) readTime(line string) {
	timestamp := line[:min(len(line), len(time.DateTime))]
	local, err := time.Parse(time.DateTime, timestamp)
	if err != nil {
		return
	}

	// The first timestamp follows the start of the task closely, so their difference is the offset of the node's time zone.
	if p.stampedAt.IsZero() {
		p.zone = local.Sub(p.started).Round(15 * time.Minute)
	}

	// While memory is sent, lines come each second. A jump of one hour is then a change to or from daylight saving time.
	jump := local.Sub(p.stampedAt) - p.zone
	if p.progress.sendsMemory() && jump.Abs().Round(MaxAge) == time.Hour {
		p.zone += jump.Round(time.Hour)
	}
	p.stampedAt = local.Add(-p.zone)
}

// addStep reads a line without numbers.
func (p *parser) addStep(text string) {
	begins := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
	}
	switch {
	case begins("TASK OK", "TASK WARNINGS:", "TASK ERROR: "):
		p.end(strings.TrimPrefix(strings.TrimPrefix(text, "TASK "), "ERROR: "))
	case p.progress.Phase == Aborting: // its cleanup has the usual steps
	case begins("aborting phase", "migration status error", "migration in status 'cancelling'", "ERROR: online migrate failure"):
		p.progress = p.progress.withoutNumbers(Aborting, "")
	case begins("migration status: completed", "start final cleanup", "migration finished successfully"):
		p.finish(Finishing)
	case begins("xbzrle: ") && p.progress.sendsMemory(): // QEMU uses it from the second pass on
		p.enterChanges()
	case begins("copying local disk images", "replicating disk images", "found local volume"):
		p.progress = p.progress.withoutNumbers(Volumes, "")
	case begins("starting VM ", "starting online/live migration"):
		p.progress = p.progress.withoutNumbers(Preparing, "")
	}
}

func (p *parser) addDisk(name string, sent, total int64, elapsed time.Duration) {
	if p.progress.Phase == Finishing || p.progress.Phase == Aborting { // the mirrors end after the memory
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

func (p *parser) addMemory(sent, total int64, report memoryReport) {
	p.recent = append(p.recent, report)
	if len(p.recent) > recentReports {
		p.recent = p.recent[1:]
	}
	p.reportedAt = p.stampedAt
	p.reports++

	slowest := report.rate // empty pages make single rates far too high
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

	if p.progress.Phase == Changes || sent > total || dirtyRate > 0 { // QEMU has no dirty rate in the first pass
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

// finish keeps only the amount of memory that was sent.
func (p *parser) finish(phase Phase) {
	before := p.progress
	p.progress = before.withoutNumbers(phase, "")
	if before.Phase != Disk {
		p.progress.Sent = before.Sent
	}
}

// end takes the final status of the task.
func (p *parser) end(status string) {
	if pve.ResultOf(status).Succeeded() {
		p.finish(Done)
	} else {
		p.progress = p.progress.withoutNumbers(Failed, status)
	}
}

// parseSize reads a match of sizePattern.
func parseSize(text string) int64 {
	number, unit, _ := strings.Cut(text, " ")
	n, _ := strconv.ParseFloat(number, 64)
	power := strings.IndexByte("BKMGT", unit[0]) // of 1024
	return int64(math.Ldexp(n, 10*power))
}

// secondsOf converts a match that has only digits.
func secondsOf(milliseconds string) float64 {
	n, _ := strconv.ParseFloat(milliseconds, 64)
	return n / 1000
}
