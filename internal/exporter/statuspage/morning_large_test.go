package statuspage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// neglectedMorning is the page of 5 nodes and 120 guests. A third of the guests have no backup job, half of the
// containers are nearly full, and 4 nodes need a reboot.
func neglectedMorning(t *testing.T, now time.Time) view {
	t.Helper()
	metrics, known := sample{nodes: 5, guests: 120}.morning(now)
	for vmid := 172; vmid < 220; vmid++ {
		id := fmt.Sprint("qemu/", vmid)
		known.latest.NoBackupJob[id] = 1
		delete(known.latest.Backup, id)
	}
	for vmid := 104; vmid < 220; vmid += 10 {
		metrics += fmt.Sprintf("pve_disk_usage_bytes{id=\"lxc/%d\"} %d\n", vmid, (106+vmid/10)*gib)
	}
	for _, node := range []string{"pve3", "pve4", "pve5"} {
		known.latest.Reboot[node] = 1
	}
	return viewOf(told(t, metrics), now, known)
}

func TestGuestsWithoutAJobDoNotHideAFailedBackup(t *testing.T) {
	const want = `[warning] 42 guests
[warning] vm:103 (mail1): failed; last backup: task OK, 1d 9h ago
[warning] vm:101 (web1): too old; last backup: task OK, 3d 9h ago
[warning] vm:136 (web6): too old; last backup: task OK, 3d 9h ago
[warning] vm:171 (web11): too old; last backup: task OK, 3d 9h ago
and 38 more
No backup job: 35 running guests. Recent backups: 71 task OK; the oldest 9h 0m ago, of vm:100 (gateway1).`
	if d := cmp.Diff(want, textOfCard(neglectedMorning(t, sevenOClock()).Cards[ofBackups])); d != "" {
		t.Error(d)
	}
}

func TestTheTableOfGuestsMarksEachContainerThatTheCardCounts(t *testing.T) {
	v := neglectedMorning(t, sevenOClock())
	if got, want := v.Cards[ofSpace].Answer, "11 containers low on space"; got != want {
		t.Errorf("the card says %q, want %q", got, want)
	}

	guests := v.Lists[slices.IndexFunc(v.Lists, func(l table) bool { return l.Title == "Guests" })]
	var marked []string
	for _, row := range guests.Rows {
		if disk := row[slices.Index(guests.Columns, "Disk")]; isFault(disk.Severity) {
			marked = append(marked, row[0].Text+": "+disk.Note)
		}
	}
	if len(marked) != 11 || marked[0] != "ct:204 (ci-runner15): 98 % used" || marked[2] != "ct:104 (dns1): 91 % used" {
		t.Errorf("the marked disks are %q", marked)
	}
}
