package acceptance

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
)

// storedData is what a release has stored before its upgrade, besides the data of the pagers.
type storedData struct {
	archivedFiles string   // the checksums of the files in a backup, as the release extracts them
	faultsSince   []string // for each node, the sample that says since when its exporter remembers faults
}

// storeData makes a backup with the installed release, and notes what its exporters remember.
func (c bootedCluster) storeData(t *testing.T) storedData {
	t.Helper()
	first := c.machines[0]
	first.sh(t, `quorate backup create --to /root/archives --for "$(quorate backup key /root/cluster.key | grep -om1 'age1\w*')"`)

	stored := storedData{archivedFiles: first.extractBackup(t, "/root/before")}
	if !strings.Contains(stored.archivedFiles, "corosync.conf") {
		t.Fatalf("the backup lacks corosync.conf:\n%s", stored.archivedFiles)
	}

	for _, b := range c.machines {
		stored.faultsSince = append(stored.faultsSince, b.faultsKnownSince(t))
	}
	t.Logf("the backup has %d files; the exporters report %q", strings.Count(stored.archivedFiles, "\n"), stored.faultsSince)
	return stored
}

// checkStoredData checks that the backup opens whole, and that no exporter has begun a new memory of faults.
func (c bootedCluster) checkStoredData(t *testing.T, stored storedData) {
	t.Helper()
	if got := c.machines[0].extractBackup(t, "/root/after"); got != stored.archivedFiles {
		t.Errorf("the backup has the files\n%s\nwant\n%s", got, stored.archivedFiles)
	}

	for i, b := range c.machines {
		got, want := b.faultsKnownSince(t), stored.faultsSince[i]
		if got == "" || got != want {
			t.Errorf("%s reports %q, want %q", lab.NodeName(i+1), got, want)
		}
	}
}

// extractBackup extracts the only archive into a new directory, and returns the checksums of its files.
func (b booted) extractBackup(t *testing.T, dir string) string {
	t.Helper()
	b.sh(t, "quorate backup extract -i /root/cluster.key --to "+dir+" /root/archives/*.age")
	return b.sh(t, "cd "+dir+"; find . -type f -exec sha256sum {} + | sort")
}

func (b booted) faultsKnownSince(t *testing.T) string {
	t.Helper()
	return b.sh(t, `curl -sf -o /tmp/metrics http://127.0.0.1:9921/metrics; sed -n '/^quorate_faults_known_since_timestamp_seconds/p' /tmp/metrics`)
}
