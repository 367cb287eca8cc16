package history

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// stepCounter counts the steps of range queries about a metric.
type stepCounter struct {
	metric string
	steps  atomic.Int64
}

func (c *stepCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	copied := r.Clone(r.Context())
	if r.GetBody != nil {
		copied.Body, _ = r.GetBody() // it is in memory
	}
	var start, end, step float64
	if _, err := fmt.Sscan(copied.FormValue("start")+" "+copied.FormValue("end")+" "+copied.FormValue("step"), &start, &end, &step); err == nil {
		if strings.Contains(copied.FormValue("query"), c.metric) {
			c.steps.Add(int64((end-start)/step) + 1)
		}
	}
	return http.DefaultTransport.RoundTrip(r)
}

// Each series changes for one step at a random time of two days. The rules mark the rest as steady.
func TestSteadyPeriodsHideNoEvent(t *testing.T) {
	testkit.Slow(t)
	const length = 48 * time.Hour
	const steps = int(length / scrapeInterval)
	n := night{begin: time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC)}
	random := rand.New(rand.NewPCG(1, 2))
	// A series has the value odd for some steps, or from then on.
	add := func(series string, usual, odd float64, from, oddSteps int) {
		for step := range steps {
			value := usual
			if step >= from && step-from < oddSteps {
				value = odd
			}
			if value == value {
				fmt.Fprintf(&n.text, "%s %g %d\n", series, value, n.begin.Add(time.Duration(step)*scrapeInterval).Unix())
			}
		}
	}
	some := func() int { return 100 + random.IntN(steps-200) }
	add(`up{job="proxmox",cluster="a",instance="pve1:9921"}`, 1, nan, some(), 12) // Prometheus is off for 3 minutes
	add(`quorate:instance_node{cluster="a",instance="pve1:9921",node="pve1"}`, 1, 1, 0, 0)
	add(`quorate:node_up{cluster="a",node="pve1"}`, 1, 1, 0, 0)
	add(`quorate:node_up{cluster="a",node="pve2"}`, 1, 0, some(), 1)
	add(`quorate:link_down:share{cluster="a",node="pve1",link="1"}`, 0, 1, some(), 1)
	add(`ceph_daemon:ceph_osd_up:max{cluster="a",ceph_daemon="osd.1",node="pve1"}`, 1, 0, some(), 1)
	add(`ceph_daemon:ceph_mon_quorum_status:max{cluster="a",ceph_daemon="mon.pve1"}`, 1, 0, some(), 1)
	add(`quorate:cluster_quorate{cluster="a"}`, 1, 0, some(), 1)
	add(`quorate_source_up{job="proxmox",cluster="a",source="ceph"}`, 1, 0, some(), 3)
	add(`pve_task_failed_total{job="proxmox",cluster="a",instance="pve1:9921",type="vzdump"}`, 0, 1, some(), steps)
	add(`pve_vm_migrate_failed_total{job="proxmox",cluster="a",node="pve1"}`, 0, 1, some(), steps)
	add(`pve_up{job="proxmox",cluster="a",id="qemu/100"}`, 1, 0, some(), 1)
	moved := some()
	add(`pve_guest_info{job="proxmox",cluster="a",id="qemu/100",node="pve1"}`, 1, nan, moved, steps)
	add(`pve_guest_info{job="proxmox",cluster="a",id="qemu/100",node="pve2"}`, nan, 1, moved, steps)
	// HA restarts a guest twice within hours. The second value replaces the first one.
	restarted := func(step int) float64 { return float64(n.begin.Add(time.Duration(step) * scrapeInterval).Unix()) }
	const restart = `quorate_guest_restart_timestamp_seconds{job="proxmox",cluster="a",instance="pve1:9921",id="qemu/100"}`
	add(restart, nan, restarted(5000), 5000, 100)
	add(restart, nan, restarted(5100), 5100, steps)
	add(`pve_ha_requested_state{cluster="a",id="qemu/100",state="started"}`, nan, 1, 4990, 200)

	read := func(url string) ([]Event, int64) {
		counter := &stepCounter{metric: "ceph_osd_up"}
		events, err := eventsOf(t.Context(), prom.Client{Prometheus: url, HTTPClient: &http.Client{Transport: counter}}, n.begin, n.begin.Add(length-time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		return events, counter.steps.Load()
	}
	plain := n.serve(t)
	want, allSteps := read(plain)
	n.record(t, plain, "quorate-history", length)
	got, fewerSteps := read(n.serve(t))
	if d := cmp.Diff(want, got, cmp.AllowUnexported(Event{}, lossKey{})); d != "" || len(want) < 13 || fewerSteps > allSteps/3 {
		t.Errorf("%d events in %d instead of %d steps\n%s", len(want), fewerSteps, allSteps, d)
	}
}

// record adds what a group of rules records with the data of a Prometheus.
func (n *night) record(t *testing.T, url, group string, length time.Duration) {
	t.Helper()
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		t.Fatal(err)
	}
	api, err := prom.Direct(url, "").Unlimited()
	if err != nil {
		t.Fatal(err)
	}
	r := newReader(api, n.begin, n.begin.Add(length))
	r.from = r.from.Add(7 * time.Second) // rules do not run at the steps
	for _, g := range groups {
		if g.Name != group {
			continue
		}
		if r.step, err = time.ParseDuration(g.Interval); err != nil {
			t.Fatal(err)
		}
		for _, rule := range g.Rules {
			err := r.eachSeries(t.Context(), rule.Expr, func(series *model.SampleStream) {
				for _, v := range series.Values {
					fmt.Fprintf(&n.text, "%s%s 1 %d\n", rule.Record, series.Metric, v.Timestamp.Unix())
				}
			})
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}
