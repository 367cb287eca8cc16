package acceptance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The root process reads the logs and /etc/pve, and the other one reads the tasks of the other nodes.
func TestLabAFailedBackupLastsUntilItsGuestIsSaved(t *testing.T) {
	t.Parallel()
	l := newLab(t, lab.Options{Nodes: 3, PVE: true})
	state, address := t.TempDir(), testkit.Address(t)
	if err := l.StartExporter(t.Context(), 2, program(t), address, append(l.ExporterArgs(), "--state.dir="+state)...); err != nil {
		t.Fatal(err)
	}
	x := &exporter{lab: l, node: 2, url: "http://" + address, pid: func() int { return l.Pid(2, "exporter") }}
	x.waitReady(t)
	expect := func(all ...string) { settle(t, []*exporter{x}, claims(t, all), nil) }

	expect(`pve2: quorate_node_backup_failed{node="pve2"} == 0`)
	injectFault(t, l, "backup-fail", "2")
	expect(`pve2: quorate_node_backup_failed{node="pve2"} == 1`, `pve2: sum quorate_guest_backup_failed{storage="backup"} == 1`)
	healFaults(t, l)
	expect(`pve2: quorate_node_backup_failed{node="pve2"} == 0`, `pve2: quorate_guest_backup_failed absent`)

	var saved []byte
	for _, name := range []string{"faults.0", "faults.1"} {
		text, err := os.ReadFile(filepath.Join(state, name))
		if err != nil {
			t.Fatal(err)
		}
		saved = append(saved, text...)
	}
	if !strings.Contains(string(saved), ":vzdump:") {
		t.Errorf("the failed task is not saved: %s", saved)
	}
	if log := x.logTail(); strings.Contains(log, "failed backups") {
		t.Errorf("the exporter has logged an error:\n%s", log)
	}
}
