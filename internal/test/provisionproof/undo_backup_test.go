package provisionproof

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func TestUndoRemovesTheBackupTimer(t *testing.T) {
	const archive = "/var/backups/quorate/small.tar.gz.age"
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	files := []string{nodes.BackupServiceFile, nodes.BackupTimerFile, archive}
	for _, file := range files {
		output(t, w, 2, "install -D -m 0644 /dev/stdin "+file)
	}
	w.Fake.SetFile(2, nodes.BackupServiceFile, "[Service]\nExecStart=/usr/local/bin/quorate backup create\n")
	output(t, w, 2, "systemctl restart quorate-backup.timer")
	expect(t, w, undoSetup, operation.ExitOK, "pve2: remove the backup timer", "its archives stay")
	if _, runs := w.Fake.Runs(2, "quorate-backup.timer"); runs {
		t.Error("the timer is still active")
	}
	for _, file := range files {
		if _, _, exists := w.Fake.FileOf(2, file); exists != (file == archive) {
			t.Errorf("%s exists: %t", file, exists)
		}
	}
}

func TestUndoKeepsABackupTimerWhoseProgramStays(t *testing.T) {
	const program = "/usr/local/bin/quorate"
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	w.Fake.SetFile(2, program, "copied by the user")
	for _, node := range []int{2, 3} {
		w.Fake.SetFile(node, nodes.BackupServiceFile, "[Service]\nExecStart="+program+" backup create\n")
		w.Fake.SetFile(node, nodes.BackupTimerFile, "[Timer]\n")
	}
	expect(t, w, undoSetup, operation.ExitOK, "pve3: remove the backup timer")
	for _, file := range []string{program, nodes.BackupServiceFile, nodes.BackupTimerFile} {
		if _, _, exists := w.Fake.FileOf(2, file); !exists {
			t.Errorf("%s was removed", file)
		}
	}
}

func undoSetup(ctx context.Context, s *provision.Session) (int, error) {
	s.Spec.Spec.Monitoring = provision.Exporters("token", true)
	s.Undo = steps.Undo
	return s.Apply(ctx, nil)
}
