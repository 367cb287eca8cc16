package history

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Prometheus is off from 02:30 to 02:40. vm:100 is off from 02:05 to 02:10, and vm:101 from 02:25 to 02:45.
func TestTimeWithoutDataCountsAsNeitherUpNorDown(t *testing.T) {
	withGap := [][2]float64{at(0, 1), at(30, nan), at(40, 1)}
	n := newCoreNight(t, withGap...)
	n.add(`pve_cluster_quorum{job="quorate"}`, withGap...)
	n.endedGuest(100, 5, 10, 0, 10, 61)
	n.add(`pve_up{job="quorate",id="qemu/100"}`, at(0, 1), at(5, 0), at(10, 1))
	n.endedGuest(101, 25, 45, 0, 45, 61)
	n.add(`pve_up{job="quorate",id="qemu/101"}`, at(0, 1), at(25, 0), at(45, 1))
	n.add(`quorate_node_down{job="quorate",node="pve2",departure="shutdown"}`, at(12, 0), at(15, nan))
	n.add(`quorate_remote_node_up{job="quorate",node="pve1"}`, withGap...)

	a, _, err := ReadAvailability(t.Context(), []Source{{Pager: prom.Direct(n.serve(t), "")}}, Period{n.begin, n.begin.Add(time.Hour)})
	var got strings.Builder
	if err := errors.Join(err, a.Write(&got)); err != nil {
		t.Fatal(err)
	}

	const want = `Availability from 2026-03-04 02:00 to 2026-03-04 03:00
No data from 2026-03-04 02:31 to 2026-03-04 02:40 (9m 0s): Prometheus did not run, or had no targets

NODE OR GUEST  AVAILABLE  RAN     DOWN    OUTAGES
pve2           not run    0s      0s      0
vm:100         90.196 %   46m 0s  5m 0s   1
vm:101         78.431 %   40m 0s  11m 0s  1

pve2
  2026-03-04 02:12 to 2026-03-04 02:16  4m 0s     pve2 was shut down or rebooted (does not count)

vm:100
  2026-03-04 02:05 to 2026-03-04 02:10  5m 0s     vm:100 on pve1 ended without a task, as in a crash; started again on pve1

vm:101
  2026-03-04 02:25 to 2026-03-04 02:45  20m 0s    vm:101 on pve1 ended without a task, as in a crash; started again on pve1 (9m 0s without data do not count)
`
	if d := cmp.Diff(want, got.String()); d != "" {
		t.Error(d)
	}
}

// All nodes are off from 02:20 to 02:40. Only the boot shows that, and it is in the second period.
func TestAnOutageAtTheEndOfAMonthCountsInBothMonths(t *testing.T) {
	n := newCoreNight(t, at(0, 1), at(20, 0), at(41, 1))
	seen := [][2]float64{at(0, 1), at(20, nan), at(41, 1)}
	n.add(`pve_cluster_quorum{job="quorate"}`, seen...)
	n.add(`quorate_remote_node_up{job="quorate",node="pve1"}`, seen...)
	n.add(metricname.UnexpectedBootUptime+`{job="quorate",node="pve1",boot="1"}`, at(41, 60))
	sources := []Source{{Pager: prom.Direct(n.serve(t), "")}}

	middle := n.begin.Add(30 * time.Minute)
	for _, p := range []Period{{n.begin, middle}, {middle, n.begin.Add(time.Hour)}} {
		a, _, err := ReadAvailability(t.Context(), sources, p)
		if err != nil || len(a.Nodes) != 1 || (a.Nodes[0].Down()-10*time.Minute).Abs() > accuracy {
			t.Errorf("from %s, the nodes are %+v: %v", p.From, a.Nodes, err)
		}
	}
}

func TestAGuestHasRunAlsoIfNoEndOfThePeriodHasData(t *testing.T) {
	n := newGuestNight(t)
	n.add(`pve_up{job="quorate",id="qemu/100"}`, at(0, 1))
	sources := []Source{{Pager: prom.Direct(n.serve(t), "")}}

	past, err := readPast(t.Context(), sources, Subject{Guest: pve.IDOfVM(100)}, n.begin.Add(2*time.Hour))
	if err != nil || past.Periods[0].RanSeconds < 55*60 {
		t.Errorf("%+v: %v", past.Periods, err)
	}
	if (pastPeriod - time.Hour - past.NoData).Abs() > 2*time.Minute {
		t.Errorf("%s have no data", past.NoData)
	}
}

func TestAnOutageOfASecondIsNot100Percent(t *testing.T) {
	if got := Total([]Record{{RanSeconds: 500 * 30 * 86400}, {DownSeconds: 1}}).Percent(); got != "99.999 %" {
		t.Error(got)
	}
}

func TestAMonthWithLittleDataBeginsWithItsWholeGap(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.coreAlert("NodeDown", `subject="quorum",node="pve3"`, 4, 5, 10)
	from := n.begin.AddDate(0, 0, -30)
	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), from, n.begin.Add(time.Hour))
	if err != nil || events[0].Kind != "data" || !events[0].Start.Equal(from) || !events[0].End.Equal(n.begin) {
		t.Errorf("%v: %+v", err, events)
	}
}

func TestWithTheCoreALossOfQuorumLastsUntilQuorumIsSeen(t *testing.T) {
	n := newCoreNight(t, at(0, 1))
	n.add(`pve_cluster_quorum{job="quorate"}`, at(0, 1), at(10, 0), at(11, nan), at(15, 0), at(16, 1))
	n.coreAlert("ClusterQuorumLost", `subject="quorum"`, 11, 11, 18)
	n.expect(t, `
02:10  6m 0s        no node that answered had quorum
02:11  8m 0s        alert ClusterQuorumLost fired
`)
}

func TestAGuestThatMayJustHaveStartedIsNotCalledUnneeded(t *testing.T) {
	n := newGuestNight(t)
	n.endedGuest(100, 50, 58, 0, 61, 61)
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100"`, 52, 53, 57)
	n.expect(t, `
02:50  8m 0s        vm:100 on pve1 ended without a task, as in a crash
02:53  5m 0s        alert GuestDown fired for vm:100
`)
}

func TestVisitorsStartOnlyAFewReadsAndWaitForNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all refreshers[int]
		started := make(chan int, 100)
		get := func(key int) (int, error) {
			return all.get(t.Context(), fmt.Sprint(key), time.Second, func(int) time.Duration { return time.Hour }, func(context.Context, time.Time) (int, error) {
				started <- key
				time.Sleep(time.Minute)
				return key, nil
			})
		}

		for key := range 50 {
			if _, err := get(key); !errors.Is(err, ErrLoading) {
				t.Fatalf("key %d: %v", key, err)
			}
		}
		time.Sleep(time.Minute)
		if got, err := get(2); got != 2 || err != nil || len(started) != maxRunningReads || len(all.byKey) > maxKeptResults {
			t.Errorf("got %d, %v, after %d reads, with %d results", got, err, len(started), len(all.byKey))
		}
	})
}
