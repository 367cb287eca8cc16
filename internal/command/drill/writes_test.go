package drill

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
)

func wantTexts(t *testing.T, have string, want ...string) {
	t.Helper()
	words := strings.Join(strings.Fields(have), " ")
	for _, text := range want {
		if !strings.Contains(words, text) {
			t.Errorf("%q is missing in\n%s", text, have)
		}
	}
}

// formats returns a report as JSON, HTML and JUnit.
func formats(t *testing.T, r *DrillReport) (json, html, junit string) {
	t.Helper()
	var j, h, u bytes.Buffer
	if err := errors.Join(ui.WriteJSON(&j, r), r.WriteHTML(&h), r.WriteJUnit(&u)); err != nil {
		t.Fatal(err)
	}
	return j.String(), h.String(), u.String()
}

func (w *guestLab) wantImages(t *testing.T, want int) {
	t.Helper()
	if n := w.Fake.DrillImages(); n != want {
		t.Errorf("%d test images exist, want %d", n, want)
	}
}

func TestPauseIsInAllFormatsAndHasABudget(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 7*time.Minute) // longer than the writer waits for an order
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Budget: operation.Budget{BudgetPause: 10 * time.Second}}))
	if err != nil {
		t.Fatal(err)
	}
	if r.OK() || len(r.Failed) > 0 || r.Writes.Node != "pve1" {
		t.Errorf("%+v", *r)
	}
	wantTexts(t, r.Text(), "FAIL pause 22s", "median 1.2ms", "112 of them on the tested OSDs", "read back unchanged", "OVER BUDGET: pause: 22s, budget 10s")
	json, html, junit := formats(t, r)
	wantTexts(t, json, `"pauseSeconds": 22`, `"medianSeconds": 0.0012`, `"lost": 0`)
	wantTexts(t, html, `<tr class="bad"><td class="n">22s</td><td>pause:`, "median 1.2ms")
	wantTexts(t, junit, `name="pause" time="22.000"> <failure`, `name="read-back" time="0.000"></testcase>`)
	w.wantImages(t, 0)
}

func TestWriterDoesNotRunOnTheNodeThatFails(t *testing.T) {
	testkit.Slow(t)
	w := newGuestLab(t, pvesim.V93)
	r, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: "pve1", LoseGuests: true, Way: WayPowerOff})
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() || r.Writes.Node != "pve2" {
		t.Errorf("\n%s", r.Text())
	}
}

func TestDrillFailsUnlessAllWritesAreKnownToBeGood(t *testing.T) {
	testkit.Slow(t)
	answer := func(rule pvesim.Rule) func(*guestLab) {
		return func(w *guestLab) { w.Fake.Inject(rule) }
	}
	for _, tt := range []struct {
		name, at string
		fault    func(*guestLab)
		want     []string
		images   int
	}{
		{"a lost write", "(down)", func(w *guestLab) { w.Fake.LoseWrites(2) }, []string{"FAIL read-back", "2 were LOST", "FAILED: Ceph has lost data"}, 0},
		{"writes hang at the end", "(clean)", func(w *guestLab) {
			w.SetOSDFlags("pause")
			w.OnEvent("reading the acknowledged", func() { w.Fake.Advance(2 * time.Minute) })
		}, []string{"FAIL pause", "at least; writes that still hang", "could not be read back", "NEXT STEP: the test image"}, 1},
		{"the writer is killed", "(down)", func(w *guestLab) { w.Fake.KillWriters() },
			[]string{"FAIL writes no result: the writer has died", "pause: not measured", "NEXT STEP: the test image (vm-storage/quorate-drill/"}, 1},
		{"its node boots", "(down)", func(w *guestLab) { w.Fake.RunCommand(1, "systemctl reboot", "") }, []string{"FAIL writes", "its node has booted"}, 1},
		{"its result cannot be read", "(down)", answer(pvesim.Rule{Command: "quorate-drill-writer tell", Status: 1, Reason: "No space left"}),
			[]string{"FAIL writes", "No space left"}, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newGuestLab(t, pvesim.V93)
			if tt.at == "(clean)" { // the drill would wait for HEALTH_OK
				if err := w.Fake.SetCephHealth("HEALTH_OK", nil); err != nil {
					t.Fatal(err)
				}
			}
			w.OnEvent(tt.at, func() { tt.fault(w) })
			r, err := OSDDown(t.Context(), w.Cluster, 4, operation.Budget{BudgetPause: time.Hour})
			if err != nil {
				t.Fatal(err)
			}
			if len(r.Failed) == 0 {
				t.Error("the drill has passed")
			}
			wantTexts(t, r.Text(), tt.want...)
			w.wantImages(t, tt.images)
		})
	}
}

func TestDrillWithoutAWriter(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	w.Fake.Inject(pvesim.Rule{Command: "python3", Status: 127, Reason: "env: '/usr/bin/python3': No such file or directory"})
	_, err := OSDDown(t.Context(), w.Cluster, 4, operation.Budget{BudgetPause: time.Second})
	if operation.ExitCode(err, nil) != operation.ExitPreflight || !strings.Contains(err.Error(), "remove pause from --budget") || w.Reported("stop osd.4") {
		t.Errorf("with a budget: %v", err)
	}
	r, err := OSDDown(t.Context(), w.Cluster, 4, nil)
	if err != nil || !r.Passed() || r.OK() {
		t.Fatalf("want a drill that passes, and is not OK: %v, %+v", err, r)
	}
	const why = "not measured: python3 on pve1 ended with exit code 127"
	json, html, junit := formats(t, r)
	wantTexts(t, r.Text(), "- writes "+why, "NOT CHECKED: whether writes pause or get lost: python3 on pve1")
	wantTexts(t, json, `"notChecked": [ "whether writes pause or get lost`)
	wantTexts(t, html, why, "<title>Passed, writes not measured:", `<header class="partial"> <h1>Passed, writes not measured:`)
	wantTexts(t, junit, `<skipped message="`+why)
	if !strings.Contains(json, `"notMeasured"`) || strings.Contains(json, "pauseSeconds") {
		t.Error(json)
	}
}

func TestDrillsOfAClusterWithoutCeph(t *testing.T) {
	testkit.Slow(t)
	w := newLabWithoutCeph(t)
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Any: true}))
	if err != nil || !r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	wantTexts(t, r.Text(), "- writes not measured: the cluster has no Ceph")
	_, err = RunStorage(t.Context(), w.Cluster, shortLoad())
	if operation.ExitCode(err, nil) != operation.ExitPreflight || !strings.Contains(err.Error(), "no Ceph, so nothing can be measured") {
		t.Error(err)
	}
}

func TestNoFailureIsCausedIfTheClusterChangesWhileTheWriterStarts(t *testing.T) {
	for want, fault := range map[string]func(*guestLab){
		"the first writes": func(w *guestLab) { w.SetOSDFlags("pause") },
		"OSD_DOWN":         func(w *guestLab) { w.Fake.RunCommand(1, "systemctl stop ceph-osd@0", "") },
	} {
		w := newGuestLab(t, pvesim.V93)
		w.OnEvent("creating a test image", func() { fault(w) })
		_, err := OSDDown(t.Context(), w.Cluster, 4, nil)
		if err == nil || !strings.Contains(err.Error(), want) || w.Reported("stop osd.4") {
			t.Errorf("%v; want %q", err, want)
		}
	}
}

func TestInterruptedDrillRemovesItsImage(t *testing.T) {
	for _, at := range []string{"to the test image", "(down)", "reading the acknowledged"} {
		w := newGuestLab(t, pvesim.V93)
		ctx, cancel := context.WithCancel(t.Context())
		w.OnEvent(at, cancel)
		if _, err := OSDDown(ctx, w.Cluster, 4, nil); operation.ExitCode(err, nil) != operation.ExitInterrupted {
			t.Errorf("at %q: %v", at, err)
		}
		cancel()
		w.wantImages(t, 0)
	}
}

func TestLatencyText(t *testing.T) {
	for l, want := range map[Latency]string{0.000456: "0.46ms", 0.001234: "1.23ms", 0.04567: "45.7ms", 0.4567: "457ms", 1.2345: "1.23s", 22.34: "22.3s", 125.4: "2m5s"} {
		if got := l.String(); got != want {
			t.Errorf("%v s are %s, want %s", float64(l), got, want)
		}
	}
}
