package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A pastRow is a row of the table of past alerts. Its times are from the epoch.
type pastRow struct {
	what          string // the alert, its guest and its place
	began, lasted time.Duration
	state         string
}

func (r pastRow) String() string {
	return fmt.Sprintf("%s from %s for %s, %s;", r.what, r.began, r.lasted, r.state)
}

const (
	stateEnded = "ended"
	noEndSeen  = "no end seen"
)

// pastRows merges the columns of the table as Grafana does, and returns the oldest row first.
func (r panelReader) pastRows(t *testing.T) (rows []pastRow) {
	t.Helper()
	table := where(dashboards.All()[0].Panels(), func(p dashboards.Panel) bool { return strings.HasPrefix(p.Title, "Alerts of this time range") })[0]
	began, err := r.engine.instant(t.Context(), r.fill(table.Columns[0].Expr), r.now)
	if err != nil {
		t.Fatal(err)
	}
	lasted, err := r.engine.instant(t.Context(), r.fill(table.Columns[1].Expr), r.now)
	if err != nil || len(lasted) != len(began) {
		t.Fatalf("%d starts and %d durations (%v)", len(began), len(lasted), err)
	}

	seconds := map[string]float64{}
	for _, s := range lasted {
		seconds[s.Metric.String()] = s.F
	}
	for _, s := range began {
		words := strings.Fields(s.Metric.Get("alertname") + " " + s.Metric.Get("id") + " " + strings.TrimPrefix(s.Metric.Get("where"), "-"))
		rows = append(rows, pastRow{
			what:   strings.Join(words, " "),
			began:  time.UnixMilli(int64(s.F)).Sub(epoch()),
			lasted: time.Duration(seconds[labels.NewBuilder(s.Metric).Del("state").Labels().String()]) * time.Second,
			state:  s.Metric.Get("state"),
		})
	}

	slices.SortFunc(rows, func(a, b pastRow) int { return cmp.Or(cmp.Compare(a.began, b.began), cmp.Compare(a.what, b.what)) })
	return rows
}

// minutes are a part of a test's time.
type minutes struct{ from, to int }

// An alertPast writes what a Prometheus records about its alerts. It runs in some periods, and writes no stale marker when it stops.
type alertPast struct {
	store *store
	runs  []minutes
}

func newAlertPast(runs ...minutes) alertPast {
	p := alertPast{newStore(false), runs}
	for _, run := range runs {
		p.write(labels.FromStrings("__name__", "up", "job", metricname.DefaultNames().NodeJob), run, 1)
	}
	return p
}

// write puts the samples off the whole minutes, as Prometheus does.
func (p alertPast) write(l labels.Labels, in minutes, value float64) {
	at := func(minute int) int64 {
		return epoch().Add(time.Duration(minute)*time.Minute + time.Second).UnixMilli()
	}
	one := p.store.get(l, usualInterval.Milliseconds())
	p.store.write(one, at(in.from), value)

	if slices.ContainsFunc(p.runs, func(run minutes) bool { return run.to == in.to }) {
		p.store.interrupt(one, at(in.to), at(in.to)+lookback)
		return
	}
	p.store.markStale(one, at(in.to))
}

// alert adds an alert that is active in some periods, and pending for the first minutes of each.
func (p alertPast) alert(name string, wait int, active ...minutes) {
	series := func(metric, state string) labels.Labels {
		return labels.NewBuilder(labels.FromStrings("__name__", metric, "alertname", name, "subject", "quorum")).Set("alertstate", state).Labels()
	}
	for _, s := range active {
		fires := min(s.from+wait, s.to)
		p.write(series("ALERTS_FOR_STATE", ""), s, float64(epoch().Unix()+60*int64(s.from)))
		p.write(series("ALERTS", "pending"), minutes{s.from, fires}, 1)
		if fires < s.to {
			p.write(series("ALERTS", "firing"), minutes{fires, s.to}, 1)
		}
	}
}

func (p alertPast) wantRows(t *testing.T, now int, timeRange time.Duration, want ...pastRow) {
	t.Helper()
	reader := panelReader{engine: newEngine(p.store, usualInterval), now: epoch().Add(time.Duration(now) * time.Minute), span: timeRange}
	if got := reader.pastRows(t); !slices.Equal(got, want) {
		t.Errorf("the table has\n%v, want\n%v", got, want)
	}
}

func rowOf(alert string, s minutes, state string) pastRow {
	return pastRow{alert, time.Duration(s.from) * time.Minute, time.Duration(s.to-s.from) * time.Minute, state}
}

func TestEachEpisodeOfAnAlertHasItsOwnRow(t *testing.T) {
	p := newAlertPast(minutes{0, 600})
	p.alert("Twice", 5, minutes{100, 130}, minutes{133, 150})
	p.alert("Short", 1, minutes{200, 202})
	p.alert("NeverFired", 15, minutes{300, 310})
	p.alert("Again", 1, minutes{400, 410}, minutes{590, 600})

	p.wantRows(t, 600, time.Hour,
		rowOf("Twice", minutes{100, 130}, stateEnded), rowOf("Twice", minutes{133, 150}, stateEnded), rowOf("Short", minutes{200, 202}, stateEnded),
		rowOf("Again", minutes{400, 410}, stateEnded), rowOf("Again", minutes{590, 600}, noEndSeen))
}

// After a restart, Prometheus can let an alert wait again, with a new start.
func TestARestartOfPrometheusSplitsNoRowOfAnAlert(t *testing.T) {
	p := newAlertPast(minutes{0, 100}, minutes{101, 200}, minutes{230, 300}, minutes{420, 600})
	p.alert("QuickRestart", 5, minutes{80, 100}, minutes{102, 120})
	p.alert("EndedMeanwhile", 5, minutes{170, 200}, minutes{240, 260})
	p.alert("Reboot", 5, minutes{180, 200}, minutes{233, 250})
	p.alert("LongOutage", 5, minutes{280, 300}, minutes{421, 440})

	p.wantRows(t, 600, time.Hour,
		rowOf("QuickRestart", minutes{80, 120}, stateEnded),
		rowOf("EndedMeanwhile", minutes{170, 200}, stateEnded),
		rowOf("Reboot", minutes{180, 250}, stateEnded),
		rowOf("EndedMeanwhile", minutes{240, 260}, stateEnded),
		rowOf("LongOutage", minutes{280, 300}, noEndSeen),
		rowOf("LongOutage", minutes{421, 440}, stateEnded))
}

func TestAWeekHasTheSameRowsOfAlertsAsAnHour(t *testing.T) {
	const aDay = 24 * 60
	first, second := minutes{3 * aDay, 3*aDay + 2}, minutes{3*aDay + 6, 3*aDay + 9}
	p := newAlertPast(minutes{0, 5 * aDay}, minutes{5*aDay + 2, 9 * aDay})
	p.alert("TooOld", 1, minutes{100, 200})
	p.alert("Short", 1, first, second)
	p.wantRows(t, 3*aDay+600, time.Hour, rowOf("Short", first, stateEnded), rowOf("Short", second, stateEnded))

	p.alert("Long", 15, minutes{10, 5 * aDay}, minutes{5*aDay + 3, 9 * aDay})
	p.wantRows(t, 9*aDay, 7*day, rowOf("Long", minutes{10, 9 * aDay}, noEndSeen), rowOf("Short", first, stateEnded), rowOf("Short", second, stateEnded))
}

// nightLasts ends more than the default time range after the first faults.
const nightLasts = 130 * time.Minute

// playNight plays seven faults with a token and the core. A person repairs each of them.
func playNight(t *testing.T) (r *tokenRow) {
	vm := rowGuest{}
	faults := []struct {
		begin func(*world)
		lasts time.Duration
	}{
		{vm.crashes().begin, 8 * time.Minute},
		{rowCluster{}.breaks(unitOSD, unitDead).begin, 10 * time.Minute},
		{vm.isHalted().begin, 5 * time.Minute},
		{vm.isNotSaved().begin, 5 * time.Minute},
		{rowCluster{}.breaks(unitPvestatd, unitDead).begin, 10 * time.Minute},
		{vm.crashes().begin, 6 * time.Minute},
		{func(w *world) { w.cutPower(w.faultyNode(), 3*time.Minute) }, 8 * time.Minute},
	}
	night := singleFault{cluster: rowCluster{ceph: true}, begin: func(w *world) {
		var at time.Duration
		for _, f := range faults {
			w.after(at+tick, func() { f.begin(w) })
			w.after(at+f.lasts, w.repairRow)
			at += f.lasts + 6*time.Minute
		}
	}}

	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		w := newWorld(night.cluster.shape(outsidePlain), 2)
		night.cluster.populate(w)
		w.after(warmUp, func() { night.begin(w) })

		r = &tokenRow{tokenRun: startTokenRun(t, b, w, nil)}
		r.job.Name = metricname.DefaultNames().NodeJob // a panelReader has no menu Job
		r.play(nightLasts, r.stepWorld, r.writeAlerts)
		r.engine.store.stop(r.origin.Add(r.now + tick).UnixMilli())
	})
	return r
}

func TestInTheMorningClusterListsTheFaultsOfTheNightInOrder(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	r := playNight(t)
	rows := panelReader{engine: r.engine, now: epoch().Add(nightLasts + rulesTime), span: time.Hour}.pastRows(t)

	var got []string
	for _, row := range rows {
		got = append(got, fmt.Sprint(row.what, ": ", row.state))
	}
	want := []string{
		"GuestDown qemu/101 srv-ab: ended",
		"CephOSDDown osd.2: ended",
		"VMStoppedByError qemu/101 srv-ab: ended",
		"BackupFailed qemu/101 srv-ab pve2: ended",
		"NodeStatusUnknown pve2: ended",
		"GuestDown qemu/101 srv-ab: ended",
		"NodeDown pve2: ended",
		"NodeRebootedUnexpectedly pve2: no end seen",
	}
	if !slices.Equal(got, want) || len(r.fired) != len(want) {
		t.Fatalf("the table has\n%q, want\n%q\n%s", got, want, r.story())
	}

	for i, a := range r.fired {
		lasted := cmp.Or(a.endedAt, nightLasts) - a.pendingAt
		if rows[i].began != a.pendingAt || (rows[i].lasted-lasted).Abs() > time.Minute {
			t.Errorf("the row %v is about an alert that began at %s and lasted %s", rows[i], a.pendingAt, lasted)
		}
	}
}
