package acceptance

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A truth says what exporters must tell about a fault: which series change, and to what; that healing brings
// the old values back; and that every scrape answers in time.
type truth struct {
	name   string
	faults []string // as on the command line of quorate-lab, in order; "until CLAIM" waits in between
	claims []string
	soak   bool // by make soak alone
	// atOnce requires the fault to appear in the first scrape. No other client may scrape the exporters.
	atOnce bool
}

// Limits on every scrape under every fault.
const (
	scrapeLimit = 2 * scrapeTimeout     // far less than what hangs, and more than a busy machine adds
	nextLimit   = scrapeTimeout * 2 / 3 // of a scrape after one that saw the fault: it does not wait in vain again
)

// patience is when a test gives up waiting for what must come. It promises nothing: a busy machine takes its time.
const patience = 5 * time.Minute

// prove makes the fault of tr in l, checks its claims and heals it.
func (tr truth) prove(t *testing.T, l *lab.Lab, exporters []*exporter, healthy []string) {
	before := settle(t, exporters, claims(t, healthy), nil)
	slowest, scrapes := time.Duration(0), 0
	watch := func(now map[string]answer) {
		scrapes++
		for _, a := range now {
			slowest = max(slowest, a.took)
		}
	}

	t.Cleanup(func() { // also when a claim was false: the next truth needs a sound lab
		if err := l.Heal(context.Background()); err != nil {
			t.Error(err)
		}
	})
	begun := time.Now()
	for _, f := range tr.faults {
		if text, is := strings.CutPrefix(f, "until "); is {
			settle(t, exporters, claims(t, []string{text}), watch)
			continue
		}
		words := strings.Fields(f)
		if err := l.Inject(t.Context(), words[0], words[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	injected := time.Since(begun)
	scrapes = 0
	now, told := await(t, exporters, claims(t, tr.claims), before, watch)
	if told == nil {
		for _, x := range exporters {
			t.Logf("log of %s:\n%s", x.name(), x.logTail())
		}
		t.Fatalf("after %s: %v", patience, firstFalse(claims(t, tr.claims), before, now))
	}
	if tr.atOnce && scrapes > 1 {
		t.Errorf("told by scrape %d, not by the first", scrapes)
	}
	tr.checkNextScrape(t, exporters, watch)

	begun = time.Now()
	if err := l.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	healed := time.Since(begun)
	settle(t, exporters, claims(t, healthy), watch)
	t.Logf("%-22s injected in %5.1f s, told after %5.1f s; healed in %5.1f s, told after %5.1f s; slowest scrape %.2f s",
		tr.name, injected.Seconds(), told.Seconds(), healed.Seconds(), time.Since(begun).Seconds(), slowest.Seconds())
	if slowest > scrapeLimit {
		t.Errorf("a scrape took %s", slowest)
	}
}

// checkNextScrape demands that a fault, once seen, costs the following scrapes no time.
func (tr truth) checkNextScrape(t *testing.T, exporters []*exporter, watch func(map[string]answer)) {
	now := scrapeAll(t, exporters)
	watch(now)
	for node, a := range now {
		if a.took > nextLimit {
			t.Errorf("%s: a scrape after the one that told of the fault took %s", node, a.took)
		}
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

func proveAll(t *testing.T, l *lab.Lab, exporters []*exporter, healthy []string, truths []truth) {
	for _, tr := range truths {
		t.Run(tr.name, func(t *testing.T) {
			if tr.soak {
				lab.Soak(t)
			}
			tr.prove(t, l, exporters, healthy)
		})
	}
}

var healthyProxmoxLab = []string{
	`pve1,pve2,pve3: quorate_source_up == 1`,
	`pve1,pve2,pve3: quorate_scrape_collector_success == 1`,
	`pve1,pve2,pve3: pve_cluster_quorum == 1`,
	`pve1,pve2,pve3: sum pve_node_info == 3`,
	`pve1,pve2,pve3: pve_up{id="node/pve3"} == 1`,
	`pve1,pve2,pve3: pve_ha_quorate == 1`,
	`pve1,pve2,pve3: pve_ha_armed == 1`,
	`pve1,pve2,pve3: pve_ha_state{id="node/pve3",state="online"} == 1`,
	`pve1,pve2,pve3: pve_ha_fence_total >= 0`,
	`pve1,pve2,pve3: pve_ha_failover_failed_total == 0`,
	`pve1: pve_vm_migrate_total{node="pve1"} >= 0`,
	`pve1: pve_vm_migrate_failed_total{node="pve1"} == 0`,
	`pve2: pve_vm_migrate_failed_total{node="pve2"} == 0`,
}

func TestLabProxmoxTruth(t *testing.T) {
	t.Parallel()
	l := newLab(t, lab.Options{Nodes: 3, PVE: true, Token: time.Second, HAPace: rulePace})
	exporters := startExporters(t, l, l.ExporterArgs()...)
	proveAll(t, l, exporters, healthyProxmoxLab, []truth{
		{
			name: "quorum lost", faults: []string{"partition 1 2,3"},
			claims: []string{
				`pve1: pve_cluster_quorum == 0`,
				`pve1: pve_ha_quorate == 0`,
				`pve2,pve3: pve_ha_quorate == 1`,
			},
		},
		{
			name: "node down, failover", faults: []string{"node-down 3"},
			claims: []string{
				`pve1,pve2: pve_up{id="node/pve3"} == 0`,
				`pve1,pve2: pve_ha_fence_total{node="pve3"} grows`,
				`pve1,pve2: pve_ha_failover_total{node="pve3"} grows`,
				`pve1,pve2: pve_ha_failover_duration_seconds_count grows`,
				`pve1,pve2: pve_ha_failover_failed_total == 0`,
				// The HA manager fences a node 60 s after it was last online, takes its lock 120 s after, and starts the
				// services elsewhere: 140 s measured on a real cluster, here ten times as fast.
				`pve1,pve2: mean pve_ha_failover_duration_seconds > 6`,
				`pve1,pve2: mean pve_ha_failover_duration_seconds < 60`,
			},
		},
	})
}
