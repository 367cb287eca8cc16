package history

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// slowSteps counts the steps of range queries with timestamp().
type slowSteps struct {
	v1.API
	count int
}

func (s *slowSteps) QueryRange(ctx context.Context, expr string, steps v1.Range, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	if strings.Contains(expr, "timestamp(") {
		s.count += int(steps.End.Sub(steps.Start)/steps.Step) + 1
	}
	return s.API.QueryRange(ctx, expr, steps, options...)
}

func TestAGuestNeedsTimestampsOnlyAfterItsLastSample(t *testing.T) {
	n := newNight(t)
	n.add(`placed{job="proxmox",instance="pve1:9921",node="pve1"}`, at(0, 1), at(30, nan))
	n.add(`placed{job="proxmox",instance="pve1:9921",node="pve2"}`, at(30, 1))
	connection, err := api.NewClient(api.Config{Address: n.serve(t)})
	if err != nil {
		t.Fatal(err)
	}
	slow := &slowSteps{API: v1.NewAPI(connection)}
	r := newReader(slow, n.begin, n.begin.Add(59*time.Minute-scrapeInterval))
	runs, err := guestStates{metric: "placed", atStep: "max by (node) (%s)"}.runs(t.Context(), r, `node!=""`)
	if err != nil {
		t.Fatal(err)
	}
	var got [][2]float64
	for _, s := range r.join(runs) {
		got = append(got, [2]float64{s.from.Sub(n.begin).Minutes(), s.to.Sub(n.begin).Minutes()})
	}
	if d := cmp.Diff([][2]float64{{0, 30}, {30, 59}}, got); d != "" {
		t.Error(d)
	}
	if slow.count > 20 {
		t.Errorf("%d steps with timestamp(), want at most 20", slow.count)
	}
}

func TestAFaultNeedsTimestampsOnlyNearMissingSamples(t *testing.T) {
	n := newNight(t)
	cases := []struct {
		name     string
		changes  [][2]float64
		minutes  [][2]float64
		mostSlow int // 20 steps are 5 minutes
	}{
		{"healthy", [][2]float64{at(0, 1)}, nil, 0},
		{"always", [][2]float64{at(0, 0)}, [][2]float64{{0, 59}}, 0},
		{"flaps", [][2]float64{at(0, 1), at(2, 0), at(3, 1), at(4, 0), at(5, 1), at(50, 0), at(50.25, 1)}, [][2]float64{{2, 3}, {4, 5}, {50, 50.25}}, 0},
		{"ends", [][2]float64{at(0, 0), at(30, nan)}, [][2]float64{{0, 30}}, 20},
		{"pauses", [][2]float64{at(0, 0), at(30, nan), at(30.25, 0)}, [][2]float64{{0, 30}, {30.25, 59}}, 21},
		{"begins", [][2]float64{at(5, 0), at(50, nan)}, [][2]float64{{5, 50}}, 40},
	}
	for _, c := range cases {
		n.add(c.name+`{job="proxmox",instance="pve1:9921"}`, c.changes...)
	}
	connection, err := api.NewClient(api.Config{Address: n.serve(t)})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		slow := &slowSteps{API: v1.NewAPI(connection)}
		r := newReader(slow, n.begin, n.begin.Add(59*time.Minute-scrapeInterval))
		runs, err := r.faultRuns(t.Context(), fault{selector: c.name, value: 0, by: "instance"}, true)
		if err != nil {
			t.Fatal(err)
		}
		var got [][2]float64
		for _, s := range r.join(runs) {
			got = append(got, [2]float64{s.from.Sub(n.begin).Minutes(), s.to.Sub(n.begin).Minutes()})
		}
		if d := cmp.Diff(c.minutes, got); d != "" {
			t.Errorf("%s: %s", c.name, d)
		}
		if slow.count > c.mostSlow {
			t.Errorf("%s: %d steps with timestamp(), want at most %d", c.name, slow.count, c.mostSlow)
		}
	}
}
