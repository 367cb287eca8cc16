package chaos

import (
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/inbox"
	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A playedDemo is a demo whose time the test moves.
type playedDemo struct {
	*Demo
	t *testing.T
}

func playDemo(t *testing.T) playedDemo {
	t.Helper()
	d, err := NewDemo(t.Context(), MinDemoNodes, epoch())
	if err != nil {
		t.Fatal(err)
	}
	return playedDemo{d, t}
}

func (d playedDemo) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// after lets time pass, and checks the text of `quorate status`.
func (d playedDemo) after(wait time.Duration, want ...string) {
	d.t.Helper()
	d.must(d.Advance(d.t.Context(), d.clock.now.Add(wait)))
	report, err := d.Status(d.t.Context(), "1")
	d.must(err)
	text := report.Text()
	for _, part := range want {
		if !strings.Contains(text, part) {
			d.t.Errorf("the status lacks %q:\n%s", part, text)
		}
	}
	if strings.Contains(text, "not in the model") || report.OK() && report.NotRead != nil {
		d.t.Errorf("the demo does not answer a request of the status:\n%s", text)
	}
}

func TestDemoMigratesAndRecoversFromALostNode(t *testing.T) {
	testkit.Slow(t)
	d := playDemo(t)
	d.after(0, "lab: healthy", "survives the loss of any one node")
	_, err := d.Migrate("mail", "2")
	d.must(err)
	d.after(30*time.Second, "lab: healthy", "vm:100 (mail) from pve1 to pve2", "6.7 GiB of 8.0 GiB", "left in the first pass")
	d.after(20*time.Second, "lab: healthy", "converging, about 10 s left, allowed downtime 100ms")
	d.after(20*time.Second, "lab: healthy", "5 running guests", "migrated, downtime 48ms (a part of the pause)")
	if sent := d.Messages(); len(sent) > 0 {
		t.Errorf("a healthy cluster has sent %v", sent)
	}
	d.must(d.Inject("node-down", "3"))
	d.after(time.Minute, "pve3 is offline", "vm:103 (db1)")
	d.must(d.Heal())
	d.after(5*time.Minute, "lab: healthy")
	for _, subject := range []string{"CRITICAL Node pve3 is down", "Solved"} {
		if !slices.ContainsFunc(d.Messages(), func(m inbox.Message) bool { return strings.HasPrefix(m.Subject, subject) }) {
			t.Errorf("no message %q in %v", subject, d.Messages())
		}
	}
}

func TestEachPageOfTheDemoShowsThatAMigrationConverges(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	d := playDemo(t)
	_, err := d.Migrate("mail", "2")
	d.must(err)
	d.after(55 * time.Second)
	for _, node := range []string{"1", "2", "3"} {
		pages, err := d.Exporter(node)
		d.must(err)
		page := httptest.NewRecorder()
		pages.ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
		_, shown, _ := strings.Cut(page.Body.String(), "<h2>Migrations")
		if !strings.Contains(shown, "converging, about 5 s left") {
			t.Errorf("node %s shows %.400s", node, shown)
		}
	}
}

func TestThePageHasTheBackupsOfALostNodeAfterTheFailover(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	d := playDemo(t)
	d.must(d.Inject("node-down", "3"))
	d.after(20 * time.Minute)
	pages, err := d.Exporter("1")
	d.must(err)
	page := httptest.NewRecorder()
	pages.ServeHTTP(page, httptest.NewRequest("GET", "/", nil))

	_, lost, _ := strings.Cut(page.Body.String(), `<div class="lost"`)
	lost, _, _ = strings.Cut(textOf(lost), "|Ceph|")
	lost = regexp.MustCompile(`\w+ \w+ ago`).ReplaceAllString(lost, "AGE") // the page has the real clock, and the demo its own
	for _, want := range []string{"|vm:104 (ci-runner)|starts at boot|task OK, AGE|", "|vm:103 (db1)|now on pve2|task OK, AGE|"} {
		if !strings.Contains(lost, want) {
			t.Errorf("the box of pve3 lacks %q: %s", want, lost)
		}
	}
}

func TestEachFaultOfTheDemoIsShownAndRepaired(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	examples := strings.NewReplacer("NODE", "2", "LINK", "1", "OSD", "0", "VMID", "110")
	for _, f := range DemoFaults() {
		if f.Name == incidents.MigrationStuck {
			continue // the cluster is still healthy after a minute
		}
		t.Run(f.Name, func(t *testing.T) {
			d := playDemo(t)
			d.must(d.Inject(f.Name, strings.Fields(examples.Replace(f.Args))...))
			d.after(time.Minute, "NOT HEALTHY")
			d.must(d.Heal(f.Name))
			d.after(5*time.Minute, "lab: healthy")
		})
	}
}
