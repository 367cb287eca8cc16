package acceptance

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Limits on every scrape under every fault.
const (
	scrapeLimit = 2 * scrapeTimeout     // far less than what hangs, and more than a busy machine adds
	nextLimit   = scrapeTimeout * 2 / 3 // of a scrape after one that saw the fault: it does not wait in vain again
)

// sharedFor is the time within which an exporter gives two scrapes the same result.
const sharedFor = 100 * time.Millisecond

// patience is when a test gives up waiting for what must come. It promises nothing: a busy machine takes its time.
const patience = 5 * time.Minute

// proveMetrics checks the claims of the faults that CI makes. It needs no Prometheus.
func proveMetrics(t *testing.T, l *lab.Lab, exporters []*exporter, healthy []string, faults []labFault) {
	for _, f := range faults {
		if !f.inCI {
			continue
		}

		t.Run(f.name, func(t *testing.T) {
			metrics := watchMetrics(t, exporters, healthy)
			healAtTheEnd(t, l)

			for _, fault := range f.faults {
				injectLine(t, l, fault)
			}
			metrics.wantFault(t, f)

			healFaults(t, l)
			metrics.wantHealthy(t)
		})
	}
}

// A metricsWatch follows the exporters through one fault.
type metricsWatch struct {
	exporters []*exporter
	healthy   []claim
	before    map[string]answer
	scrapes   int
	slowest   time.Duration
}

// watchMetrics returns when the claims of healthy hold.
func watchMetrics(t *testing.T, exporters []*exporter, healthy []string) *metricsWatch {
	t.Helper()
	w := &metricsWatch{exporters: exporters, healthy: claims(t, healthy)}
	w.before = settle(t, exporters, w.healthy, nil)
	return w
}

func (w *metricsWatch) note(now map[string]answer) {
	w.scrapes++
	for _, a := range now {
		w.slowest = max(w.slowest, a.took)
	}
}

// wantFault waits for the claims of a fault. After that, the fault may cost a scrape no time.
func (w *metricsWatch) wantFault(t *testing.T, f labFault) {
	t.Helper()
	if f.claims == nil {
		return
	}

	time.Sleep(2 * sharedFor) // the first scrape must not get a result that Prometheus has fetched before the fault
	now, took := await(t, w.exporters, claims(t, f.claims), w.before, w.note)
	if took == nil {
		for _, x := range w.exporters {
			t.Logf("log of %s:\n%s", x.name(), x.logTail())
		}
		t.Fatalf("after %s: %v", patience, firstFalse(claims(t, f.claims), w.before, now))
	}
	t.Logf("the metrics show the fault after %.1f s", took.Seconds())
	if f.atOnce && w.scrapes > 1 {
		t.Errorf("scrape %d shows the fault, not the first", w.scrapes)
	}

	for node, a := range scrapeAll(t, w.exporters) {
		if a.took > nextLimit {
			t.Errorf("%s: a scrape after the one that showed the fault took %s", node, a.took)
		}
	}
}

// wantHealthy waits for the old values after the repair, and checks the time of all scrapes.
func (w *metricsWatch) wantHealthy(t *testing.T) {
	t.Helper()
	settle(t, w.exporters, w.healthy, w.note)
	if w.slowest > scrapeLimit {
		t.Errorf("a scrape took %s", w.slowest)
	}
}

// settle waits until all claims hold and returns the answers in which they do.
func settle(t *testing.T, exporters []*exporter, cs []claim, watch func(map[string]answer)) map[string]answer {
	t.Helper()
	now, took := await(t, exporters, cs, nil, watch)
	if took == nil {
		t.Fatalf("not so after %s: %v", patience, firstFalse(cs, nil, now))
	}
	return now
}

// await scrapes until all claims hold. It returns the last answers, and how long it took or nil.
func await(t *testing.T, exporters []*exporter, cs []claim, before map[string]answer, watch func(map[string]answer)) (map[string]answer, *time.Duration) {
	t.Helper()
	begun := time.Now()
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: patience}
	var now map[string]answer
	allHold := poll.Wait(func() bool {
		now = scrapeAll(t, exporters)
		if watch != nil {
			watch(now)
		}
		return firstFalse(cs, before, now) == nil
	})
	if !allHold {
		return now, nil
	}
	took := time.Since(begun)
	return now, &took
}

func firstFalse(cs []claim, before, now map[string]answer) error {
	for _, c := range cs {
		if err := c.check(before, now); err != nil {
			return err
		}
	}
	return nil
}

// scrapeAll scrapes all exporters at once. One that does not answer, as on a node that is down, is
// left out; one that answers late or not completely fails the test.
func scrapeAll(t *testing.T, exporters []*exporter) map[string]answer {
	t.Helper()
	type reply struct {
		node string
		answer
		err error
	}
	replies := make(chan reply)
	for _, x := range exporters {
		go func() {
			a, err := x.scrape(t.Context(), "/metrics")
			replies <- reply{x.name(), a, err}
		}()
	}
	out := map[string]answer{}
	for range exporters {
		r := <-replies
		if r.err == nil {
			out[r.node] = r.answer
			continue
		}
		if t.Context().Err() != nil {
			t.Fatal(context.Cause(t.Context()))
		}
		if x := byName(exporters, r.node); x.lab == nil || x.lab.Running(x.node, "exporter") {
			t.Errorf("%s runs and does not answer: %v", r.node, r.err)
		}
	}
	return out
}

func byName(exporters []*exporter, name string) *exporter {
	for _, x := range exporters {
		if x.name() == name {
			return x
		}
	}
	panic(fmt.Sprintf("no exporter %s", name))
}

func claims(t *testing.T, texts []string) []claim {
	t.Helper()
	var cs []claim
	for _, text := range texts {
		c, err := parseClaim(text)
		if err != nil {
			t.Fatal(err)
		}
		cs = append(cs, c)
	}
	return cs
}
