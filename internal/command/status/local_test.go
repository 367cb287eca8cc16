package status

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/operatelab"
)

// A localExporter is the shell of pve1, whose exporter has an answer.
type localExporter struct {
	now         time.Time
	process     string // "" if none runs
	answer      nodestatus.Answer
	body        string // instead of answer
	curlCode    int
	undelivered string
	shutdown    string // text of shutdown.MetricsFile; "" if it is missing
	config      string // of vm:105 on pve3; "" if it cannot be read
	request     []string
}

func newLocalExporter() *localExporter {
	now := time.Date(2026, 1, 1, 0, 1, 0, 0, time.UTC)
	return &localExporter{
		now:     now,
		process: "/usr/bin/quorate serve",
		answer:  nodestatus.Answer{Format: nodestatus.Format, At: now, Node: "pve1", Cluster: "lab"},
	}
}

func (e *localExporter) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	switch {
	case c.String() == nodes.ExporterProcess().String() && e.process != "":
		return nodes.Output{Stdout: e.process}, nil
	case c.Argv[0] == "curl" && e.curlCode != 0:
		return nodes.Output{}, &nodes.CommandError{Code: e.curlCode}
	case c.Argv[0] == "curl" && e.body != "":
		return nodes.Output{Stdout: e.body}, nil
	case c.Argv[0] == "curl":
		e.request = c.Argv
		text, err := json.Marshal(e.answer)
		return nodes.Output{Stdout: string(text)}, err
	case strings.Contains(c.String(), "/etc/pve/nodes/pve3/qemu-server/105.conf") && e.config != "":
		return nodes.Output{Stdout: e.config}, nil
	case strings.Contains(c.String(), pager.UndeliveredFile):
		return nodes.Output{Stdout: e.undelivered}, nil
	case strings.Contains(c.String(), shutdown.MetricsFile) && e.shutdown != "":
		return nodes.Output{Stdout: e.shutdown}, nil
	case strings.Contains(c.String(), shutdown.MetricsFile):
		return nodes.Output{}, &nodes.CommandError{Code: 1, Stderr: "cat: " + shutdown.MetricsFile + ": No such file or directory\n"}
	}
	return nodes.Output{}, &nodes.CommandError{Code: 1}
}

func (e *localExporter) read(t *testing.T, accept ...string) (*Report, error) {
	members := pve.Members{Node: "pve1", Nodes: []pve.Member{{Name: "pve1", IP: "192.0.2.1"}}}
	return ReadLocal(t.Context(), LocalNode{Members: members, Shell: e, Now: func() time.Time { return e.now }}, accept...)
}

func TestTheExporterGivesNoAllClearInDoubt(t *testing.T) {
	unknown := nodestatus.Problem{Problem: cluster.Problem{Code: cluster.NotRead, Severity: cluster.Unknown, Text: "Ceph"}}
	for _, tt := range []struct {
		name  string
		fault func(*localExporter)
		want  string
	}{
		{"none runs", func(e *localExporter) { e.process = "" }, "the exporter does not run"},
		{"an older release has no such path", func(e *localExporter) { e.curlCode = 22 }, "the exporter has no verdict"},
		{"it sends HTML", func(e *localExporter) { e.body = "<html>" }, "is not valid"},
		{"it sends other JSON", func(e *localExporter) { e.body = "{}" }, "of another release"},
		{"it is of another node", func(e *localExporter) { e.answer.Node = "pve2" }, `that of node "pve2"`},
		{"its answer is old", func(e *localExporter) { e.now = e.now.Add(time.Minute) }, "outdated"},
		{"it has a gap", func(e *localExporter) { e.answer.Gaps = []string{"it has just started"} }, "can miss a problem: it has just started"},
		{"a value is unknown", func(e *localExporter) { e.answer.Problems = []nodestatus.Problem{unknown} }, "unknown to the exporter: Ceph"},
		{"its forecast is unknown", func(e *localExporter) { e.answer.Risks = []cluster.Problem{{Code: cluster.FailoverUnknown}} }, "cannot confirm"},
		{"it misses a shutdown", func(e *localExporter) { e.shutdown = `quorate_shutdown_timestamp_seconds{state="off",missing=""} 1` }, "is not complete"},
	} {
		e := newLocalExporter()
		tt.fault(e)
		if r, err := e.read(t); r != nil || err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got a report: %t, and the error %v; want %q", tt.name, r != nil, err, tt.want)
		}
	}
}

func TestAProblemOfTheExporterIsShownWithItsGaps(t *testing.T) {
	e := newLocalExporter()
	down := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Critical, Text: "pve3 is offline", Alerts: []cluster.Code{cluster.NodeDown}}
	down.Runbook = down.Code.Runbook()
	e.answer.Problems = []nodestatus.Problem{{Problem: down, NoteText: "alert NodeDown fires"}}
	e.answer.Gaps = []string{"the pager has just started"}
	e.answer.Guests = []nodestatus.Guest{{ID: pve.IDOfVM(100), Name: "mail", Lock: "backup"}}
	e.answer.Tasks = &nodestatus.Tasks{Running: []Task{{Node: "pve2", Type: "qmstart", ID: "100", Start: e.now.Add(-time.Minute)}}}
	e.undelivered = "ntfy\n"

	r, err := e.read(t)
	if err != nil {
		t.Fatal(err)
	}
	if r.OK() {
		t.Error("the report is OK")
	}
	operatelab.WantWords(t, r.Text(),
		"Cluster lab: NOT HEALTHY (2026-01-01 00:01:00 UTC)\n  ! pve3 is offline (alert NodeDown fires)\n    http://192.0.2.1:9921/runbooks/NodeDown\n",
		"qmstart vm:100 (mail) on pve2",
		"vm:100 (mail): backup",
		"Warnings   pve1 cannot send alerts to ntfy",
		"Source     the exporter of pve1; `quorate status --direct` asks each node\n           not read  the pager has just started\n")
}

func TestTheExporterIsAskedWithItsLoginAndTheAcceptedChecks(t *testing.T) {
	e := newLocalExporter()
	e.process += " " + secure.Flag
	e.shutdown = `quorate_shutdown_timestamp_seconds{state="back",missing=""} 1`

	r, err := e.read(t, "OSDMAP_FLAGS", "a&b")
	if err != nil || !r.OK() {
		t.Fatalf("a healthy cluster: %v", err)
	}
	for _, want := range []string{secure.CurlConfig, "https://quorate-exporter/-/status?accept=OSDMAP_FLAGS&accept=a%26b"} {
		if !slices.Contains(e.request, want) {
			t.Errorf("%q lacks %s", e.request, want)
		}
	}
}
