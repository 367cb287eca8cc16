package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// serveJournal starts an exporter on pve2 whose collector boot has these metrics.
func serveJournal(t *testing.T, l *lab, metrics string) {
	t.Helper()
	name, _, _ := strings.Cut(metrics, "{")
	serveExporter(t, l, "# TYPE "+name+" gauge\n"+metrics)
}

func TestStatusShowsTheReasonForABoot(t *testing.T) {
	l := newLab(t, pvesim.V92)
	const metric = `quorate_boot_timestamp_seconds{node="pve2",reason="ha_watchdog",before="network_driver",journal="read"} %d` + "\n"
	serveJournal(t, l, fmt.Sprintf(metric, l.Cluster.Clock.Now().Add(-time.Hour).Unix()))
	const want = "running guests; last boot: reset by the HA watchdog; before that, a network driver hung"
	if r, text := statusOf(t, l); !r.OK() || strings.Count(text, want) != 1 {
		t.Errorf("OK is %t; want %q:\n%s", r.OK(), want, text)
	}
}

func TestStatusShowsWhyAGuestIsOff(t *testing.T) {
	const off = "vm:200 (build) does not run, although no task has stopped it"
	for _, tt := range []struct {
		name, lastStart string
		killedAgo       time.Duration // the last start is 30 minutes ago
		want            string
	}{
		{"the kernel has killed it", "OK", 10 * time.Minute, off + " (the kernel of pve2 killed it for lack of memory);"},
		{"it was started after the kill", "OK", 40 * time.Minute, off + ";"},
		{"its storage is unknown", "storage 'nas' does not exist", 40 * time.Minute, off + " (its start on pve2 failed: storage 'nas' does not exist);"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t, pvesim.V92)
			l.Fake.SetConfig(200, "onboot", "1")
			l.Fake.KillGuest(200)
			l.Fake.Advance(time.Hour)
			l.Fake.AddTask(2, "qmstart", "200", "root@pam", tt.lastStart, 30*time.Minute, time.Second)
			serveJournal(t, l, fmt.Sprintf("quorate_guest_oom_kill_timestamp_seconds{node=\"pve2\",id=\"qemu/200\"} %d\n", l.Cluster.Clock.Now().Add(-tt.killedAgo).Unix()))
			if _, text := statusOf(t, l); !strings.Contains(text, tt.want) {
				t.Errorf("want %q:\n%s", tt.want, text)
			}
		})
	}
}

func TestStatusShowsTheErrorOfAnHAGuest(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.Fake.FailStart("vm:101", true)
	l.Fake.KillGuest(101)
	l.Fake.Advance(5 * time.Minute)
	if _, text := statusOf(t, l); !strings.Contains(text, "failed: start failed: QEMU exited with code 1); HA has given up") {
		t.Error(text)
	}
}
