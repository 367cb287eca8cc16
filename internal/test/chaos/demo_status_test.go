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
	"github.com/quorate/quorate/internal/test/testkit"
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
	testkit.Slow(t)
	playDemoNow(t, func(d playedDemo) {
		d.exporterAfter(0, "lab: healthy", "survives the loss of any one node", "Source     the exporter of pve1")

		_, err := d.Migrate("mail", "2")
		d.must(err)
		d.exporterAfter(30*time.Second, "lab: healthy", "vm:100 (mail) from pve1 to pve2", "1 running, 0 failed")
		d.exporterAfter(40*time.Second, "lab: healthy", "migrated, downtime 48ms (a part of the pause)")

		d.must(d.Inject("node-down", "3"))
		d.exporterAfter(time.Minute, "NOT HEALTHY", "! pve3 is offline", "vm:103 (db1)")
	})
}

func TestStatusNamesARebootAndItsGuests(t *testing.T) {
	testkit.Slow(t)
	playDemoNow(t, func(d playedDemo) {
		n, err := d.findNode("3")
		d.must(err)
		d.week.powerDown(n, func() {})

		d.exporterAfter(2*time.Minute, "! pve3 was shut down or rebooted (for ", "vm:103 (db1)",
			"! 1 guest without HA stopped during or shortly before the shutdown: vm:104 (ci-runner)")
	})
}

func TestEachViewNamesTheLostTargetOfAMigration(t *testing.T) {
	playDemoNow(t, func(d playedDemo) {
		d.startEndlessMigration("gitlab", "3")
		d.exporterAfter(5*time.Second, "lab: healthy")
		d.must(d.Inject("node-down", "3"))

		const effect = "vm:111 (gitlab) is being migrated from pve2 to pve3, which is offline"
		d.exporterAfter(20*time.Second, "    ! "+effect, "the target pve3 is offline")
		d.after(0, "    ! "+effect, "the target pve3 is offline")

		pages, err := d.Exporter("1")
		d.must(err)
		page := httptest.NewRecorder()
		pages.ServeHTTP(page, httptest.NewRequestWithContext(d.t.Context(), http.MethodGet, "/", nil))
		if !strings.Contains(page.Body.String(), effect) {
			d.t.Errorf("the page lacks %q", effect)
		}
	})
}

// startEndlessMigration starts a task that outlives its target, as a real one does for minutes. Those of the model fail at once.
func (d playedDemo) startEndlessMigration(guest, target string) {
	g, err := d.findGuest(guest)
	d.must(err)
	to, err := d.findNode(target)
	d.must(err)

	m := &demoMigration{guest: g, from: g.node, to: to, memory: 1 << 30, task: len(g.node.tasks)}
	d.migrations = append(d.migrations, m)
	g.lock = "migrate"
	g.node.tasks = append(g.node.tasks, task{kind: g.migrateTask(), vmid: g.vmid, start: d.week.now})
	d.log(m, "starting migration of VM %d to node '%s' (%s)", g.vmid, to.name, addressOf(to))
}
