package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

func migrationEvent(vmid, second int, phase migration.Phase) Event {
	p := migration.Progress{UPID: fmt.Sprint(vmid), Guest: pve.IDOfVM(vmid), Name: "a\x1bb", Source: "pve1", Target: "pve2", Phase: phase}
	p.Transfer = migration.Transfer{Sent: 1 << 30, Total: 4 << 30}
	return Event{Event: EventProgress, Step: "migrate", Time: time.Unix(int64(second), 0), Seconds: float64(second), Text: string(phase), Migration: &p}
}

func TestEachMigrationHasABarWhileItIsReported(t *testing.T) {
	var b strings.Builder
	p := &Printer{Out: &b, Terminal: true}
	p.Print(Event{Event: EventProgress, Text: "waiting"})
	p.Print(migrationEvent(100, 0, migration.Memory))
	b.Reset()
	p.Print(migrationEvent(101, 0, migration.Changes))
	want := strings.Join([]string{
		"\r\x1b[J",
		`vm:100 (a\x1bb) from pve1 to pve2`,
		"  [####------------] 1.0 GiB of 4.0 GiB of memory sent",
		"  first pass",
		`vm:101 (a\x1bb) from pve1 to pve2`,
		"  [################] first pass done, resending changes",
		"  no recent warning in the task log\x1b[6A\r",
	}, "\n\r")
	if !strings.HasPrefix(b.String(), want) {
		t.Errorf("got\n%q\nwant\n%q", b.String(), want)
	}
	b.Reset()
	p.refresh(p.lastEventAt.Add(time.Hour))
	if want := "\r\x1b[J\r\x1b[Kcluster 1h0m0s: waiting"; b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}

func TestAMigrationIsALineNowAndThenInAFile(t *testing.T) {
	var b strings.Builder
	p := &Printer{Out: &b}
	for second := range 40 {
		p.Print(migrationEvent(100, second, migration.Memory))
	}
	p.Print(migrationEvent(100, 40, migration.Done))
	if want := "migrate 0s: memory\nmigrate 30s: memory\nmigrate 40s: done\n"; b.String() != want {
		t.Errorf("got %q, want %q", b.String(), want)
	}
}
