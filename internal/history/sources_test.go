package history

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// pve1 is cut off from 02:10 to 02:15, pve2 is off from 02:25 to 02:35, and no pager runs from 02:45 to 02:55.
func TestPagersFillTheGapsOfEachOther(t *testing.T) {
	testkit.Slow(t)
	from := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	to := from.Add(time.Hour)
	serve := func(node string, series map[string][][2]float64) Source {
		n := night{begin: from}
		for name, changes := range series {
			n.add(name, append(append([][2]float64{at(0, 1)}, changes...), at(45, nan), at(55, 1))...)
		}
		return Source{Node: node, Pager: prom.Direct(n.serve(t), "")}
	}
	first := serve("pve1", map[string][][2]float64{
		`quorate:instance_node{instance="b",node="pve2"}`: nil,
		`up{job="proxmox",instance="a"}`:                  nil,
		`up{job="proxmox",instance="b"}`:                  {at(10, 0), at(15, 1), at(25, 0), at(35, 1)},
		`quorate:cluster_quorate`:                         {at(10, 0), at(15, 1)},
		`quorate:node_up{node="pve1"}`:                    {at(10, nan), at(15, 1)},
		`quorate:node_up{node="pve2"}`:                    {at(10, nan), at(15, 1), at(25, 0), at(35, 1)},
	})
	off := [][2]float64{at(25, nan), at(35, 1)}
	cutOff := append([][2]float64{at(10, 0), at(15, 1)}, off...)
	second := serve("pve2", map[string][][2]float64{
		`quorate:instance_node{instance="b",node="pve2"}`: off,
		`up{job="proxmox",instance="a"}`:                  cutOff,
		`up{job="proxmox",instance="b"}`:                  off,
		`quorate:cluster_quorate`:                         off,
		`quorate:node_up{node="pve1"}`:                    cutOff,
		`quorate:node_up{node="pve2"}`:                    off,
	})
	dead := Source{Node: "pve3", Pager: prom.Direct(testkit.Address(t), "")}
	const want = `Wednesday, 2026-03-04
02:10  5m 0s        pve1 lost contact with the cluster
02:25  10m 0s       pve2 lost contact with the cluster
02:45  9m 30s       no data: none of 2 pagers has data of this time
No pager could be read on pve3, so events can be missing.`
	for _, sources := range [][]Source{{first, second, dead}, {dead, second, first}} {
		report, err := ReadAll(t.Context(), sources, from, to)
		if err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		if err := Write(&got, report.Events, from, to); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, got.String()+report.Note()); d != "" {
			t.Error(d)
		}
	}
}

func TestStartsAreThoseThatTheExportersRecorded(t *testing.T) {
	n := newNight(t)
	minute := func(m float64) float64 { return float64(n.begin.Unix()) + 60*m }
	n.add(`quorate:cluster_quorate`, at(0, 1), at(5, 0), at(9, 1))
	n.add(`quorate:quorum_lost:since`, at(5, minute(4)), at(5.25, minute(4.5)), at(9, nan))
	// The second loss still has the time of the first one.
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(20, 0), at(22, 1), at(30, 0), at(32, 1))
	n.add(`quorate:node_offline:since{node="pve2"}`, at(20, minute(19.5)))
	n.add(`quorate_node_absent_timestamp_seconds{node="pve2"}`, at(20, minute(19.5)))
	n.add(`quorate:node_up{node="pve3"}`, at(0, 1), at(40, nan), at(50, 0), at(52, 1))
	n.expect(t, `
02:04  4m 30s       no node had quorum
02:19  2m 30s       pve2 lost contact with the cluster
02:30  2m 0s        pve2 lost contact with the cluster
02:50  2m 0s        pve3 was not in the cluster (it may have left earlier)
`)
}

func TestGuestsWereOffOnlyIfTheirNodeBooted(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1), at(30, 0), at(35, 1), at(50, 0))
	n.add(`quorate_boot_id{instance="pve2:9921",node="pve2"}`, at(0, 1000), at(35, 7), at(50, nan))
	n.add(`up{instance="pve2:9921"}`, at(0, 1), at(30, 0), at(35, 1))
	n.guest(104, "db", "pve2", "", 0, at(0, 1))
	n.expect(t, `
02:10  5m 0s        pve2 lost contact with the cluster
02:10  5m 0s          guests on the node, which kept running: vm:104 (db) (not under HA)
02:30  5m 0s        pve2 lost contact with the cluster
02:30  5m 0s          guests off: vm:104 (db) (not under HA)
02:50  10m 0s …     pve2 lost contact with the cluster
02:50  10m 0s …       guests off or unreachable: vm:104 (db) (not under HA)
`)
}

func TestABatchOfMigrationsIsOneEventWithTheirNumber(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.add(`up`, at(0, 1))
	n.guest(104, "db", "pve2", "pve1", 10, at(0, 1))
	n.guest(105, "mail", "pve2", "pve1", 11, at(0, 1))

	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), n.begin, n.begin.Add(time.Hour))
	if err != nil || len(events) != 1 || events[0].Migrations != 2 {
		t.Errorf("the events are %+v (%v), want one with 2 migrations", events, err)
	}
}

func TestGuestThatLeftRightBeforeAnOutageWasNotOff(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1))
	n.add(`up`, at(0, 1)) // shows that the series of the old node has ended
	n.guest(104, "db", "pve2", "pve1", 10, at(0, 1))
	n.guest(105, "mail", "pve2", "", 0, at(0, 1))
	n.expect(t, `
02:10               vm:104 (db) moved from pve2 to pve1
02:10  5m 0s        pve2 lost contact with the cluster
02:10  5m 0s          guests off or unreachable: vm:105 (mail) (not under HA)
`)
}

// The period begins just after the migration, when an exporter still lists the guest on its old node.
func TestAMigrationAtTheStartOfThePeriodHasItsDirection(t *testing.T) {
	n := newNight(t)
	n.add(`up`, at(0, 1)) // shows that the series of the old node has ended
	n.add(`pve_up{id="qemu/104"}`, at(0, 1))
	n.add(`pve_guest_info{id="qemu/104",name="db",node="pve3"}`, at(0, 1), at(0.25, nan))
	n.add(`pve_guest_info{id="qemu/104",name="db",node="pve2"}`, at(0, 1))
	n.expect(t, `
02:00               vm:104 (db) moved from pve3 to pve2
`)
}

func TestPageSaysWhichPagersItLacks(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Now().Add(-55 * time.Minute).Truncate(time.Minute)}
	n.add(`up{job="proxmox"}`, at(0, 1))
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(12, 1))
	working, dead := prom.Direct(n.serve(t), ""), prom.Direct(testkit.Address(t), "")
	for want, r := range map[string]*Recent{
		"Only the pager of this node was read: no login.": {Pager: working, Cluster: func(context.Context) ([]Source, error) {
			return nil, errors.New("no login")
		}},
		"No pager could be read on pve1,": {Pager: dead, Cluster: func(context.Context) ([]Source, error) {
			return []Source{{Node: "pve1", Pager: dead}, {Node: "pve2", Pager: working}}, nil
		}},
	} {
		day, err := r.Read(t.Context())
		if err != nil || !strings.HasPrefix(day.Note, want) || !strings.Contains(fmt.Sprint(day.Events), "pve2 lost contact") {
			t.Errorf("%v, %q, %v; want %q", err, day.Note, day.Events, want)
		}
	}
}

func TestAMoveThatIsFirstSeenAfterAnOutageHasNoExactTime(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:cluster_quorate`, at(0, 1), at(5, 0), at(15, 1))
	n.guest(104, "db", "pve2", "pve1", 15, at(0, 1))
	n.expect(t, `
02:05  10m 0s       no node had quorum
02:15               vm:104 (db) moved from pve2 to pve1 (it may have happened earlier)
`)
}

func TestAShortSplitIsReadFromThePagerWithQuorum(t *testing.T) {
	got := choosePagers([][]int{{1006, 3, 3, 1006}, {1006, 1004, 1004, 1006}})
	if d := cmp.Diff([]int{0, 1, 1, 0}, got); d != "" {
		t.Error(d)
	}
}

// The pager of pve1 misses one evaluation. Before and after it, its rules have only values from before the reboot.
func TestAShortRebootIsNotReadFromThePagerOfThatNode(t *testing.T) {
	testkit.Slow(t)
	from := time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)
	to := from.Add(30 * time.Minute)
	other := night{begin: from}
	own := night{begin: from.Add(-5 * time.Second)} // rules are not evaluated exactly at the steps
	for _, series := range []string{`quorate:instance_node{instance="a",node="pve1"}`, `quorate:cluster_quorate`} {
		own.add(series, at(0, 1), at(10, nan), at(10.25, 1))
		other.add(series, at(0, 1))
	}
	for _, series := range []string{`up{job="proxmox",instance="a"}`, `quorate:node_up{node="pve1"}`} {
		own.add(series, at(0, 1), at(10, nan), at(10.25, 1))
		other.add(series, at(0, 1), at(10, 0), at(10.75, 1))
	}
	sources := []Source{
		{Node: "pve1", Pager: prom.Direct(own.serve(t), "")},
		{Node: "pve2", Pager: prom.Direct(other.serve(t), "")},
	}
	report, err := ReadAll(t.Context(), sources, from, to)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	if err := Write(&got, report.Events, from, to); err != nil {
		t.Fatal(err)
	}
	const want = "02:10  45s          pve1 lost contact with the cluster\n"
	if !strings.HasSuffix(got.String(), want) {
		t.Errorf("got:\n%swant:\n%s", &got, want)
	}
}
