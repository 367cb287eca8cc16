package chaos

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// An exporterShell is a shell whose curl reaches the pages of an exporter.
type exporterShell struct {
	nodes.Shell
	pages http.Handler
}

func (s exporterShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if c.Argv[0] != "curl" {
		return s.Shell.Run(ctx, c)
	}

	request := httptest.NewRequestWithContext(ctx, http.MethodGet, c.Argv[len(c.Argv)-1], nil)
	request.RemoteAddr = "127.0.0.1:1"
	answer := httptest.NewRecorder()
	s.pages.ServeHTTP(answer, request)
	if answer.Code != http.StatusOK {
		return nodes.Output{}, &nodes.CommandError{Code: 22, Stderr: answer.Body.String()}
	}
	return nodes.Output{Stdout: answer.Body.String()}, nil
}

// playDemoNow runs a test with a demo whose time is that of time.Now, which the pages read.
func playDemoNow(t *testing.T, test func(playedDemo)) {
	synctest.Test(t, func(t *testing.T) {
		d, err := NewDemo(t.Context(), MinDemoNodes, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		test(playedDemo{d, t})
	})
}

// exporterAfter lets time pass, and checks the text that `quorate status` gets from the exporter of pve1.
func (d playedDemo) exporterAfter(wait time.Duration, want ...string) {
	d.t.Helper()
	time.Sleep(wait) // of the bubble
	d.must(d.Advance(d.t.Context(), time.Now()))
	pages, err := d.Exporter("1")
	d.must(err)
	c, err := d.clusterFrom("1")
	d.must(err)

	node := status.LocalNode{Members: pve.Members{Node: "pve1"}, Shell: exporterShell{c.Nodes.Shell("pve1"), pages}, Now: time.Now}
	report, err := status.ReadLocal(d.t.Context(), node)
	d.must(err)

	text := report.Text()
	for _, part := range want {
		if !strings.Contains(text, part) {
			d.t.Errorf("the status lacks %q:\n%s", part, text)
		}
	}
}

func TestStatusPrintsTheVerdictOfTheExporter(t *testing.T) {
	playDemoNow(t, func(d playedDemo) {
		d.exporterAfter(0, "lab: healthy", "survives the loss of any one node", "Source     the exporter of pve1")

		_, err := d.Migrate("mail", "2")
		d.must(err)
		d.exporterAfter(30*time.Second, "lab: healthy", "vm:100 (mail) from pve1 to pve2", "1 running, 0 failed")
		d.exporterAfter(40*time.Second, "lab: healthy", "migrated, paused for at least 48ms")

		d.must(d.Inject("node-down", "3"))
		d.exporterAfter(time.Minute, "NOT HEALTHY", "! pve3 is offline", "vm:103 (db1)")
	})
}
