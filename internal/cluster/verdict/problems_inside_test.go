package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestAFileSystemInAVMIsARiskOrAProblem(t *testing.T) {
	s := roomyState()
	s.Inside = map[int]pve.VMInside{100: {FileSystems: []pve.FileSystem{
		{MountPoint: "/", Used: 89, Size: 100},
		{MountPoint: "/home", Used: 95, Size: 100},
		{MountPoint: "/var", Used: 99, Size: 100},
	}}}

	risks, _ := cluster.Sentences(headroomRisks(s))
	if want := []string{"the file system /home in vm:100 (db) is 95 % full"}; !slices.Equal(risks, want) {
		t.Errorf("risks: %q, want %q", risks, want)
	}

	full := slices.DeleteFunc(Problems(s), func(p cluster.Problem) bool { return p.Code != cluster.VMDiskFull })
	if len(full) != 1 || full[0].Severity != cluster.Critical || full[0].Text != "the file system /var in vm:100 (db) is 99 % full" {
		t.Errorf("problems: %+v", full)
	}
}

func TestAStuckGuestIsAProblemWithItsNextStep(t *testing.T) {
	for reason, step := range map[pve.StuckReason]string{
		pve.StuckHanging: "its console",
		pve.StuckFrozen:  "`qm guest cmd 100 fsfreeze-thaw` on pve1",
		pve.StuckLocked:  "the log of its task",
		pve.StuckAsleep:  "resume",
	} {
		s := roomyState()
		s.Stuck = []pve.StuckGuest{{VMID: 100, Reason: reason}}

		stuck := slices.DeleteFunc(Problems(s), func(p cluster.Problem) bool { return p.Code != cluster.GuestStuck })
		if len(stuck) != 1 || stuck[0].Severity != cluster.Critical || !strings.Contains(stuck[0].Next, step) {
			t.Errorf("%s: %+v", reason, stuck)
		}
	}
}
