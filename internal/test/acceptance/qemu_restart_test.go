package acceptance

import (
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// QEMU shows a new exporter only that the VM is paused, and not that its migration has left it so.
func TestLabAGuestLeftPausedIsStillReportedAfterARestart(t *testing.T) {
	l := vmLab(t, lab.VMOptions{ID: 151})
	args := append(l.ExporterArgs(), "--state.dir="+t.TempDir())
	start := func() []*exporter {
		address := testkit.Address(t)
		if err := l.StartExporter(t.Context(), 2, program(t), address, args...); err != nil {
			t.Fatal(err)
		}
		x := &exporter{lab: l, node: 2, url: "http://" + address, pid: func() int { return l.Pid(2, "exporter") }}
		x.waitReady(t)
		return []*exporter{x}
	}
	stop := func() {
		if err := l.StopDaemon(t.Context(), 2, "exporter", syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
	}
	paused := claims(t, []string{`pve2: qemu_paused_after_migration_seconds{vmid="151"} > 3`})

	first := start()
	injectFault(t, l, "vm-paused", "151")
	settle(t, first, paused, nil)

	stop()
	settle(t, start(), paused, nil)

	stop()
	healFaults(t, l)
	settle(t, start(), claims(t, []string{
		`pve2: sum quorate_qmp_sample_duration_seconds_count >= 1`,
		`pve2: qemu_paused_after_migration_seconds{vmid="151"} absent`,
	}), nil)
}
