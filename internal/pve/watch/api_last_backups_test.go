package watch

import (
	"fmt"
	"strings"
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
	s.pass(logRetry)
	s.wantBackupsOf100(BackupTimes{"pbs": last})

	clear(s.failures)
	s.pass(2 * roundInterval)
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
	s.logs[lost] = "unable to open file - No such file or directory"

	s.pass(time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": last})
}

func TestAnOldBackupIsAbsentWhileAnotherNodeHasUnreadLogs(t *testing.T) {
	s := newAPISite(t)
	s.addBackup("pve1", "pbs", 90, 100)
	last, _ := s.addBackup("pve2", "pbs", 10, 100)
	for daysAgo := range 10 {
		s.addBackup("pve2", "pbs", daysAgo, 101)
	}

	s.pass(30 * time.Second)
	s.wantBackupsOf100(nil)
	s.pass(time.Minute)
	s.wantBackupsOf100(BackupTimes{"pbs": last})
}

func TestAnUnreadableLogLeavesNoOldBackupAndIsReported(t *testing.T) {
	for _, kind := range []pve.Kind{pve.NodeUnreachable, pve.Server, pve.Timeout} {
		s := newAPISite(t)
		s.addBackup("pve1", "pbs", 4, 100)
		s.pass(time.Minute)

		s.failures["/log"] = &pve.Error{Kind: kind}
		last, _ := s.addBackup("pve1", "pbs", 0, 100)
		s.pass(10 * time.Minute)
		s.wantBackupsOf100(nil)
		if s.watch.LogStatus().Up {
			t.Errorf("%s: the source is up", kind)
		}

		clear(s.failures)
		s.pass(time.Minute)
		s.wantBackupsOf100(BackupTimes{"pbs": last})
		if !s.watch.LogStatus().Up {
			t.Errorf("%s: the source stays down", kind)
		}
	}
}

func TestALongLogIsReadInSeveralRounds(t *testing.T) {
	s := newAPISite(t)
	last, upid := s.addBackup("pve1", "pbs", 1, 100)
	s.logs[upid] = strings.Replace(s.logs[upid], "(qemu)\n", "(qemu)\n"+strings.Repeat("INFO: a file\n", 6000), 1)

	s.failures["start=5000"] = &pve.Error{Kind: pve.Timeout}
	s.pass(2 * roundInterval)
	clear(s.failures)
	s.pass(roundInterval)

	s.wantBackupsOf100(BackupTimes{"pbs": last})
	if n := s.count("start=0"); n != 1 {
		t.Errorf("the first page is read %d times", n)
	}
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
