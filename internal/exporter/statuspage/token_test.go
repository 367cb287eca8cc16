package statuspage_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func smallCluster() shape { return shape{nodes: 3, guests: 6} }

func TestIfNoNodeAnswersThePageKeepsWhatItKnew(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		s.loseQuorum() // nobody has opened the page
		want := []string{
			"lab: NOT HEALTHY",
			"no node answers",
			"10.0.0.3:8006: connection refused",
			"6 guests that ran before may be off: vm:100 (mail), vm:101 (web), vm:102 (db), ct:103 (dns), vm:104 (wiki), vm:105 (erp)",
			"Last known state, at 02:04:00, ",
			"no node that answers has quorum",
		}
		s.wantHeader(want...)
		wantParts(t, s.get("/"), `"/runbooks/ClusterUnreachable"`, `"/runbooks/ClusterQuorumLost"`)

		s.stop()
		s.startExporter()
		s.wantHeader(want...)

		s.StayDown(1, false)
		s.must(s.SetNodeDown(1, false))
		s.run(30 * time.Second)
		s.wantHeader("2 guests that ran on pve1 before the loss of quorum are off: vm:100 (mail), ct:103 (dns)")
		if header := s.header(); strings.Contains(header, "Last known") {
			t.Errorf("a node answers, but the page shows the past:\n%s", header)
		}
	})
}

func TestAnExporterThatFailsWithItsClusterShowsNoOldHealth(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		s.stop()
		for i := range s.Size() {
			s.must(s.SetNodeDown(i+1, true))
		}
		time.Sleep(5 * time.Minute)
		s.startExporter()

		s.wantHeader("lab: NOT HEALTHY", "6 guests that ran before may be off", "Last known state, at 02:0", "No fault was known at that time.")
		withoutLegend := strings.Replace(s.get("/"), `<a class="ok">running</a>`, "", 1)
		if green := regexp.MustCompile(`class="(\w+ )?ok\b.{0,80}`).FindString(withoutLegend); green != "" {
			t.Errorf("something is green: %s", green)
		}
	})
}

func TestOnlyAURLThatHasNeverWorkedIsDoubted(t *testing.T) {
	const doubt = "check that this is the address"
	smallCluster().play(t, func(s *site) {
		accept := s.Inject(pvesim.Rule{Path: "/cluster/*", Status: http.StatusUnauthorized, Reason: "invalid token value!"})
		s.run(time.Minute)
		s.wantHeader("lab: NOT MONITORED", "correct the token of the exporter", "Last known state")
		accept()

		s.loseQuorum()
		if header := s.header(); strings.Contains(header, doubt) {
			t.Errorf("the page doubts an address that has worked:\n%s", header)
		}

		s.stop()
		s.saved.Store(nil)
		s.startExporter()
		s.wantHeader(doubt)
	})
}

func TestTheLastAnswerCostsOneWriteInAnHourAndOneInAnOutage(t *testing.T) {
	testkit.Slow(t)
	smallCluster().play(t, func(s *site) {
		lastAnswers := func(d time.Duration) (count int) {
			section := func() string {
				_, text, _ := strings.Cut(string(*s.saved.Load()), `"lastAnswer":`)
				at, _, _ := strings.Cut(text, `"quorumAt"`)
				return at
			}
			for range d / time.Minute {
				last := section()
				s.run(time.Minute)
				time.Sleep(2 * time.Second)
				if section() != last {
					count++
				}
			}
			return count
		}

		if n := lastAnswers(70 * time.Minute); n != 1 {
			t.Errorf("%d writes in 70 quiet minutes", n)
		}

		s.loseQuorum()
		before := s.writes.Load()
		s.run(70 * time.Minute)
		if n := s.writes.Load() - before; n != 0 {
			t.Errorf("%d writes while no node answers", n)
		}
	})
}

func TestAnOpenPageSendsNoRequest(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		requestsOfPage := func() int {
			synctest.Wait()
			before := s.Requests()
			s.get("/")
			synctest.Wait()
			return s.Requests() - before
		}

		_, err := s.BeginMigration(104, 1, "root@pam")
		s.must(err)
		s.run(time.Minute)
		time.Sleep(14 * time.Second)
		if n := requestsOfPage(); n != 0 {
			t.Errorf("%d requests, 14 s after a scrape", n)
		}
		wantParts(t, s.get("/"), "02:04:00 UTC", "<strong>vm:104 (wiki) from pve2")

		time.Sleep(7 * time.Second)
		if requestsOfPage() == 0 {
			t.Error("the page shows a scrape that is 21 s old")
		}
		time.Sleep(10 * time.Second)
		if n := requestsOfPage(); n != 0 {
			t.Errorf("%d requests, 10 s after the page's own read", n)
		}
	})
}

func TestAGuestThatStaysOffAfterItsNodeIsBackIsNeverGreen(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		s.must(s.SetNodeDown(3, true))
		s.run(4 * time.Minute)
		s.must(s.SetNodeDown(3, false))

		for range 16 {
			s.run(scrapeInterval)
			s.wantHeader("lab: NOT HEALTHY", "vm:105 (erp)")
		}
	})
}

func TestGuestsThatAreOffKeepTheirOrder(t *testing.T) {
	shape{nodes: 3, guests: 24}.play(t, func(s *site) {
		s.must(s.SetNodeDown(3, true))
		s.run(4 * time.Minute)
		s.must(s.SetNodeDown(3, false))
		s.run(4 * time.Minute)

		for range 5 {
			s.run(scrapeInterval)
			var order []string
			for _, before := range strings.Split(s.header(), " does not run")[:4] {
				words := strings.Fields(before)
				order = append(order, words[len(words)-2])
			}
			if got := strings.Join(order, " "); got != "vm:105 vm:111 ct:117 vm:123" {
				t.Fatalf("the order is %s", got)
			}
		}
	})
}

func TestTheNameOfAGuestStaysTextInTheForecastAndTheLastAnswer(t *testing.T) {
	c := smallCluster()
	c.prepare = func(s *site) {
		s.must(s.AddVM(pvesim.Guest{VMID: 200, Node: 2, Name: `"><img src=x>%s`, MemoryBytes: gib}))
	}
	c.play(t, func(s *site) {
		const name = "vm:200 (&#34;&gt;&lt;img src=x&gt;%s)"
		check := func(part string) {
			t.Helper()
			page := s.get("/")
			wantParts(t, page, part)
			if strings.Contains(page, "<img") || strings.Contains(page, "%!") {
				t.Error("the name has not stayed text")
			}
		}

		check("<div>" + name + " stays off")
		s.loseQuorum()
		check(name + "</a>")
	})
}
