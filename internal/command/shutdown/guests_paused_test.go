package shutdown

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAPausedVMShutsDownOrIsInTheReport(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name, status, lock string
		resumeFails        bool
		readFails          bool
		isCut              bool
	}{
		{name: "paused", status: "paused"},
		{name: "asleep", status: "suspended"},
		{name: "paused with a left-over lock", status: "paused", lock: "snapshot"},
		{name: "one read of its status fails", status: "paused", readFails: true},
		{name: "left by a migration", status: "paused", lock: "migrate", isCut: true},
		{name: "the resume fails", status: "paused", resumeFails: true, isCut: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			l.Fake.Halt(200, tt.status)
			l.Fake.SetLock(200, tt.lock)
			if tt.resumeFails {
				l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/pve2/qemu/200/status/resume", Status: 500, Reason: "broken"})
			}
			if tt.readFails {
				l.Fake.Advance(20 * time.Second) // for pvestatd
				l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve2/qemu/200/status/current", Status: 500, Reason: "broken", Times: 1})
			}

			report := l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})

			isCut := slices.Contains(l.Fake.PowerCuts(), 200)
			if isCut != tt.isCut || slices.Contains(report.Forced, "vm:200 (build)") != isCut {
				t.Errorf("its power was cut: %t, want %t; the report has %q", isCut, tt.isCut, report.Forced)
			}
			l.WantRunning(200, false)
		})
	}
}
