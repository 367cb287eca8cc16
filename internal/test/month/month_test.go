package month

import (
	"encoding/json"
	"fmt"
	"html"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestServe serves the page until it is interrupted, for work on its looks. QUORATE_SERVE is its address.
func TestServe(t *testing.T) {
	address := os.Getenv("QUORATE_SERVE")
	if address == "" {
		t.Skip("set QUORATE_SERVE=127.0.0.1:9921, and add -timeout 0")
	}
	s := Start(t, Shape{Program: Program(t), Nodes: 3, Guests: 30, Days: 90, Address: address, Dir: os.Getenv("QUORATE_DATA")})
	fmt.Printf("page: %s\nPrometheus: %s\nslow night of db1: %v\nits peak: %v\nloss of %s: %v\ncrash of db1: %v\nno data: %v\n",
		s.URL, s.Prometheus, s.SlowNight, s.Peak, LostNode, s.NodeLoss, s.Crash, s.NoData)
	fmt.Printf("SIGUSR1 to %d cuts the power of %s.\n", os.Getpid(), LostNode)

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGUSR1)
	for <-signals == syscall.SIGUSR1 {
		s.must(s.Cluster.SetNodeDown(3, true))
	}
}

// accuracy is how far a time in the history may be from the true one: the exporter's delay, and a step.
const accuracy = 45 * time.Second

func wantTimes(t *testing.T, what string, from, to time.Time, want Interval, limit time.Duration) {
	t.Helper()
	if from.Sub(want.From).Abs() > limit || to.Sub(want.To).Abs() > limit {
		t.Errorf("%s is from %s to %s, want %v", what, from, to, want)
	}
}

func (s *Site) history(result any, args ...string) {
	s.t.Helper()
	out, err := exec.Command(s.shape.Program, append([]string{"history", "--output=json", "--prometheus=" + s.Prometheus}, args...)...).Output()
	if failed, ok := err.(*exec.ExitError); ok {
		s.t.Fatalf("%v: %s", err, failed.Stderr)
	}
	s.must(err, json.Unmarshal(out, result))
}

// wantRecord compares the record of the whole story with the true outages, and the true time in which a person had stopped it.
func (s *Site) wantRecord(t *testing.T, r history.Record, outages []Interval, stopped time.Duration) {
	t.Helper()
	if len(r.Outages) != len(outages) {
		t.Errorf("%s has the outages %+v, want %v", r.ID, r.Outages, outages)
		return
	}

	var down time.Duration
	for i, o := range r.Outages {
		wantTimes(t, "an outage of "+r.ID, o.Start, o.End, outages[i], accuracy)
		down += outages[i].Length()
	}
	ran := max(s.Whole.Length()-s.NoData.Length()-stopped-down, 0)
	if (time.Duration(r.RanSeconds)*time.Second-ran).Abs() > 15*time.Minute || (r.Down()-down).Abs() > accuracy*time.Duration(len(outages)) {
		t.Errorf("%s ran for %d s and was down for %s, want %.0f s and %s", r.ID, r.RanSeconds, r.Down(), ran.Seconds(), down)
	}
	if (r.Ratio == nil) != (ran == 0) || ran > 0 && math.Abs(*r.Ratio-ran.Seconds()/(ran+down).Seconds()) > 5e-5 {
		t.Errorf("%s has an availability of %s, but ran for %s and was down for %s", r.ID, r.Percent(), ran, down)
	}
}

var tags = regexp.MustCompile(`(\s|<[^>]*>)+`)

func (s *Site) wantOnPage(t *testing.T, query string, parts ...string) {
	t.Helper()
	_, body, _ := strings.Cut(s.Page(query), "<main")
	body, _, _ = strings.Cut(body, "</main>")
	text := html.UnescapeString(tags.ReplaceAllString(body, " "))
	for _, part := range parts {
		if !regexp.MustCompile(part).MatchString(text) {
			t.Errorf("the page %q lacks %q:\n%.3000s", query, part, text)
		}
	}
}

func TestAMonthAgreesWithItsModel(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := Start(t, Shape{Program: Program(t), Nodes: 3, Guests: 30, Days: 28, HasLostAll: true})

	t.Run("availability", func(t *testing.T) {
		var a history.Availability
		s.history(&a, "--availability", "--since=40d")
		if len(a.Guests) != len(s.Guests) || len(a.Nodes) != 3 || len(a.Gaps) < 3 {
			t.Fatalf("%d guests, %d nodes, and the gaps %+v", len(a.Guests), len(a.Nodes), a.Gaps)
		}

		for i, want := range []Interval{{a.From, s.Whole.From}, s.NoData, s.Dark} {
			wantTimes(t, "a gap", a.Gaps[i].Start, a.Gaps[i].End, want, 75*time.Second)
		}
		for i, g := range s.Guests {
			s.wantRecord(t, a.Guests[i], g.Outages, g.Stopped.Length())
		}
		s.wantRecord(t, a.Nodes[0], []Interval{s.Dark}, 0)
		s.wantRecord(t, a.Nodes[2], []Interval{s.NodeLoss, s.Dark}, 0)
	})

	t.Run("events", func(t *testing.T) {
		var report struct {
			From   time.Time
			Events []history.Event
		}
		s.history(&report, "--since=90d")
		first := report.Events[0]
		wantTimes(t, first.Text, first.Start, *first.End, Interval{report.From, s.Whole.From}, 5*time.Minute)

		found := 0
		for _, e := range report.Events {
			if strings.Contains(e.Text, "vm:102 (db1)") && e.End != nil {
				wantTimes(t, e.Text, e.Start, *e.End, s.Guests[2].Outages[min(found, 2)], accuracy)
				found++
			}
		}
		if found != 3 {
			t.Errorf("db1 has %d outages in %+v", found, report.Events)
		}
	})

	t.Run("pages", func(t *testing.T) {
		s.wantOnPage(t, "", `What fills up next`, `Ceph pool vm-storage 70 % used, full in 60 days`, `Busiest guests`)
		s.wantOnPage(t, "?pool=vm-storage", "Full on "+time.Now().Add(60*day).Format("2 January 2006"))
		s.wantOnPage(t, "?guest=db1", `I/O wait guest its node 6\d % peak, `+s.SlowNight.From.Format("Mon 2 Jan"), `Last 30 days 99\.81\d % 3 outages, 1h 1\dm`,
			s.Crash.From.Format("Mon 2 Jan 15:04")+`–15:39 \dm \d+s vm:102 on pve3 ended without a task`)
		s.wantOnPage(t, "?guest=102&range=30d", "outage migration backup", "no data")
		s.wantOnPage(t, "?availability=30d", `vm:102 \(db1\) VM 99\.81\d %`, `vm:109 \(test1\) VM not run`, s.NoData.From.Format("Mon 2 Jan"))
	})
}

func TestAPeakOfThreeMinutesIsInTheChartOf90Days(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := Start(t, Shape{Program: Program(t), Nodes: 3, Guests: 10, Days: 90})
	when := s.Peak.From.Format("Mon 2 Jan")
	s.wantOnPage(t, "?guest=102&range=90d", "highest value of 6 hours", "CPU 98 % peak, "+when, `Network received sent 10\d\.\d MiB/s peak, `+when)
	s.wantOnPage(t, "?guest=102&range=90d", "no data outage migration backup")
	s.wantOnPage(t, "?node=pve3&range=90d", "no data outage migration")
}

func TestANewPrometheusSoonHasALine(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := Start(t, Shape{Program: Program(t), Nodes: 3, Guests: 10})
	wideLine := regexp.MustCompile(`<polyline points="[1-4]?\d?\d,\S+( \S+)+ 9\d\d,`)
	for _, query := range []string{"", "?guest=102", "?node=pve1&range=90d"} {
		s.eventually(func() error {
			if !wideLine.MatchString(s.Page(query)) {
				return fmt.Errorf("no line crosses a chart of the page %q", query)
			}
			return nil
		})
	}
}
