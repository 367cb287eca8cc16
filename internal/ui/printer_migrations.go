package ui

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// maxBars is the number of migrations that fit on a terminal of 24 lines.
const maxBars = 6

// A shownMigration is a migration that has not ended.
type shownMigration struct {
	migration.Progress
	warned   bool // Troubled was true before; only the first time gets a line, as it can change each second
	received time.Time
	written  time.Time // of the last event that became a permanent line
}

// printMigration shows the progress of a migration. On a terminal, it draws a bar below the last line. Otherwise it writes a line when the
// phase changes, when the migration is first Troubled, and after maxSilence. The end of a migration always gets a permanent line.
func (p *Printer) printMigration(e Event) {
	latest := *e.Migration
	i := slices.IndexFunc(p.migrations, func(m shownMigration) bool { return m.UPID == latest.UPID })
	if i < 0 {
		i = len(p.migrations)
		p.migrations = append(p.migrations, shownMigration{})
	}

	m := &p.migrations[i]
	firstTrouble := latest.Troubled() && !m.warned
	changed := m.Phase != latest.Phase || firstTrouble
	m.warned = m.warned || latest.Troubled()
	isWorthALine := changed || p.Verbose || e.Time.Sub(m.written) >= maxSilence
	due := !p.Terminal && isWorthALine
	m.Progress = latest
	m.received = time.Now()

	if due || latest.Ended() {
		text, _ := p.line(e)
		p.clear()
		p.write(text + "\n")
		p.lastLineAt = time.Now()
		m.written = e.Time
	}

	if latest.Ended() {
		p.migrations = slices.Delete(p.migrations, i, i+1)
	}
	if p.Terminal {
		p.overwrite(p.statusLine(time.Now()))
	}
}

// dropOldMigrations removes the migrations whose progress is no longer reported, for example because the node that runs the operation is
// lost.
func (p *Printer) dropOldMigrations(now time.Time) {
	p.migrations = slices.DeleteFunc(p.migrations, func(m shownMigration) bool { return now.Sub(m.received) > migration.MaxAge })
}

// drawMigrations writes the bars below the cursor, and then moves the cursor back up. Nothing else is below the cursor, so erasing the
// bars never erases other output.
func (p *Printer) drawMigrations() {
	if len(p.migrations) == 0 {
		p.eraseMigrations()
		return
	}
	var lines []string
	for _, m := range p.migrations[:min(len(p.migrations), maxBars)] {
		lines = append(lines, m.Lines()...)
	}
	if more := len(p.migrations) - maxBars; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}

	text := eraseBelow
	for _, line := range lines {
		text += "\n\r" + plaintext.Line(line) // the \r makes Fold cut a long line instead of wrapping it
	}
	p.write(text)
	p.write(fmt.Sprintf("\x1b[%dA", len(lines))) // moves the cursor up
	p.hasBars = true
}

const eraseBelow = "\r\x1b[J"

func (p *Printer) eraseMigrations() {
	if p.hasBars {
		p.write(eraseBelow)
		p.hasBars = false
	}
}
