package watch

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
)

// addBackup adds a task that has saved some VMs. It returns its end and its UPID.
func (s *apiSite) addBackup(node, storage string, daysAgo int, vmids ...int) (time.Time, string) {
	log := "INFO: starting new backup job: vzdump --all 1 --storage " + storage + "\n"
	for _, vmid := range vmids {
		log += fmt.Sprintf("INFO: Starting Backup of VM %d (qemu)\nINFO: Finished Backup of VM %[1]d (00:00:01)\n", vmid)
	}

	ago := time.Duration(daysAgo) * 24 * time.Hour
	return s.now.Add(-ago), s.addTask(node, "vzdump", "", "OK", ago, log)
}

func (s *apiSite) wantBackupsOf100(want BackupTimes) {
	s.t.Helper()
	if got := s.view.LastBackups("qemu/100", s.guestsOn[100]); len(got)+len(want) > 0 && !cmp.Equal(got, want) {
		s.t.Fatalf("the last backups are %v, want %v", got, want)
	}
}

func TestTheNewestLogOfABackupIsReadFirstAndEachOnlyOnce(t *testing.T) {
	s := newAPISite(t)
	onNAS, _ := s.addBackup("pve1", "nas", 31, 100)
	var onPBS time.Time
	for daysAgo := 30; daysAgo > 0; daysAgo-- {
		onPBS, _ = s.addBackup("pve1", "pbs", daysAgo, 100)
	}

	s.pass(2 * roundInterval)
	s.wantBackupsOf100(BackupTimes{"pbs": onPBS})
	if n := s.count("/log"); n != 1 {
		t.Errorf("%d logs are read in the first round", n)
	}

	s.pass(10 * time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": onPBS, "nas": onNAS})
	if n := s.count("/log"); n != 31 {
		t.Errorf("31 logs need %d requests", n)
	}
}

func TestAnOldBackupIsAbsentWhileALaterOneMayBeUnread(t *testing.T) {
	s := newAPISite(t)
	s.addBackup("pve2", "pbs", 20, 100)
	last, _ := s.addBackup("pve1", "pbs", 3, 100)
	s.addBackup("pve1", "pbs", 2, 102)
	s.addBackup("pve1", "pbs", 1, 102)

	s.pass(3 * roundInterval)
	s.wantBackupsOf100(nil)
	s.pass(roundInterval)
	s.wantBackupsOf100(BackupTimes{"pbs": last})
}

func TestTheLastBackupOutlastsItsNodeAndTheReadOfTheNext(t *testing.T) {
	s := newAPISite(t)
	last, _ := s.addBackup("pve1", "pbs", 1, 100)
	s.pass(time.Minute)

	s.failures["/log"] = &pve.Error{Kind: pve.NodeUnreachable}
	next, _ := s.addBackup("pve1", "pbs", 0, 100)
	s.pass(10 * time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": last})

	clear(s.failures)
	s.pass(factRetry + roundInterval)
	s.offline = "pve1"
	s.pass(time.Hour)
	s.wantBackupsOf100(BackupTimes{"pbs": next})

	s.guestsOn[100] = "pve2"
	s.wantBackupsOf100(BackupTimes{"pbs": next})
}

func TestALostLogHidesNoOlderBackup(t *testing.T) {
	s := newAPISite(t)
	last, _ := s.addBackup("pve1", "pbs", 2, 100)
	_, lost := s.addBackup("pve1", "pbs", 1, 102)
	s.failures[lost] = &pve.Error{Kind: pve.Server}

	s.pass(3 * time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": last})
}

func TestAGuestHasNoBackupOfAnEarlierOneWithItsID(t *testing.T) {
	for _, readBefore := range []time.Duration{0, time.Minute} {
		s := newAPISite(t)
		s.addBackup("pve2", "pbs", 3, 100)
		s.addBackup("pve2", "pbs", 2, 101)
		s.pass(readBefore)

		s.addTask("pve1", "qmcreate", "100", "OK", 0, "")
		s.pass(time.Minute)
		s.wantBackupsOf100(nil)
	}
}
