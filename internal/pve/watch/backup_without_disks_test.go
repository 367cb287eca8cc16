package watch

import (
	"slices"
	"testing"
	"testing/fstest"
	"time"
)

// logWithoutDisks is that of a backup that has saved the disks of 102, and only the configuration of 100.
const logWithoutDisks = `INFO: starting new backup job: vzdump --all 1 --storage pbs
INFO: Starting Backup of VM 100 (qemu)
INFO: exclude disk 'scsi0' 'vms:vm-100-disk-0' (backup=no)
INFO: backup contains no disks
INFO: Finished Backup of VM 100 (00:00:01)
INFO: Starting Backup of VM 102 (qemu)
INFO: Finished Backup of VM 102 (00:00:41)
`

func TestABackupWithoutDisksIsNoBackup(t *testing.T) {
	index := taskAt(100, "vzdump", "", "OK")
	c := readCounts(t, newTaskWatch(fstest.MapFS{
		taskFolder + "/index":          {Data: []byte(index)},
		ParseTasks(index)[0].logFile(): {Data: []byte(logWithoutDisks)},
	}, 1000))

	if got := c.GuestsWithoutDisks(); !slices.Equal(got, []string{"qemu/100"}) {
		t.Errorf("the guests without disks are %q", got)
	}
	if len(c.Backups) != 1 || c.Backups["qemu/102"].Last.IsZero() {
		t.Errorf("the backups are %v", c.Backups)
	}
}

func TestWithATokenABackupWithoutDisksIsNoBackup(t *testing.T) {
	s := newAPISite(t)
	whole, _ := s.addBackup("pve1", "pbs", 3, 100)
	s.addTask("pve1", "vzdump", "", "OK", 24*time.Hour, logWithoutDisks)
	s.pass(5 * time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": whole})
	if got := s.view.GuestsWithoutDisks(); !slices.Equal(got, []string{"qemu/100"}) {
		t.Errorf("the guests without disks are %q", got)
	}

	s.addBackup("pve1", "pbs", 0, 100)
	s.pass(5 * time.Minute)
	if got := s.view.GuestsWithoutDisks(); got != nil {
		t.Errorf("after a whole backup, the guests without disks are %q", got)
	}
}
