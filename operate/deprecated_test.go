package operate

//lint:file-ignore SA1019 This file tests deprecated names.

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/engine"
)

func TestWriteTextWritesTheText(t *testing.T) {
	for _, r := range []interface {
		Report
		WriteText(io.Writer) error
	}{
		&Status{Cluster: "lab"},
		&MaintenanceReport{Node: "pve1"},
		&RollingReport{Cluster: "lab", Planned: true},
		&BackupReport{Archive: "a"},
		&ArchiveReport{Archive: "a"},
		&DrillReport{Cluster: "lab"},
		&MoveReport{Guest: "vm:100"},
		&BenchReport{Guest: "vm:100", Runs: []MigrationRun{{MoveReport: &MoveReport{}}}},
	} {
		var out bytes.Buffer
		if err := r.WriteText(&out); err != nil || out.String() != r.Text() || out.Len() == 0 {
			t.Errorf("%T: %q, %v", r, &out, err)
		}
	}
}

func TestWriteJSONWritesAReport(t *testing.T) {
	var out bytes.Buffer
	if err := WriteJSON(&out, &Status{Votes: &StatusVotes{Present: 2}}); err != nil || !strings.Contains(out.String(), "\n    \"present\": 2,") {
		t.Errorf("%v: %s", err, &out)
	}
}

func TestOldNamesOfRisksAndBudgets(t *testing.T) {
	for _, name := range []string{AcceptNodes, AcceptMemory, AcceptRecovery, AcceptHA} {
		if !slices.Contains(Acceptable(), name) {
			t.Errorf("%s cannot be accepted", name)
		}
	}
	if got := NetworkBudgets(); !slices.Equal(got, []string{"down", "up"}) {
		t.Errorf("budgets %q", got)
	}
}

func TestOldFieldsOfACluster(t *testing.T) {
	var got string
	c := &Cluster{Tell: func(e engine.Event) { got = e.Text }, Limit: time.Hour}
	c.core().OnEvent(engine.Event{Text: "progress"})
	if limit := c.core().Tasks(operation.TaskLimit).Limit; got != "progress" || limit != time.Hour {
		t.Errorf("event %q, limit %s", got, limit)
	}
	_, err := c.NodeDown(t.Context(), NodeDown{Node: "pve1", Understood: "pve2"})
	if _, ok := errors.AsType[*operation.UsageError](err); !ok {
		t.Errorf("a drill of another node than the confirmed one: %v", err)
	}
}

func TestAnUnfinishedErrorHasItsParts(t *testing.T) {
	e, _ := errors.AsType[*UnfinishedError](operation.Unfinished(io.EOF, "pve2 is in maintenance", "run it again"))
	if e.Err != io.EOF || e.Left != "pve2 is in maintenance" || e.Do != "run it again" {
		t.Errorf("%#v", e)
	}
	if own := (&UnfinishedError{Err: e.Err, Left: e.Left, Do: e.Do}); own.Error() != e.Error() {
		t.Errorf("got %q, want %q", own, e)
	}
}

func TestAskProbes(t *testing.T) {
	p := TCPProbe{Dial: func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF }}
	if err := p.Ask(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("got %v", err)
	}
}

func TestAPhaseIsWrongIfItIsMissingOrBad(t *testing.T) {
	after := new(Seconds(1))
	for i, p := range []Phase{{Needed: true}, {Bad: true, After: after}, {Needed: true, After: after}, {Bad: true}, {}} {
		if want := i < 2; p.Wrong() != want {
			t.Errorf("%+v: not %t", p, want)
		}
	}
}
