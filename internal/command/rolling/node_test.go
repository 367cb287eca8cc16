package rolling

import (
	"strings"
	"testing"
)

func TestCephIsToBeRestartedOnOneNodeAtATime(t *testing.T) {
	v := nodeRun{NodeUpdate: &NodeUpdate{}}
	v.Updates = []Package{{Name: "ceph-osd"}}
	v.noteOldVersions(Host{})

	const want = "`systemctl restart ceph.target` on one node at a time, and wait for HEALTH_OK before the next one"
	if notes := strings.Join(v.Notes, "\n"); !strings.Contains(notes, want) {
		t.Errorf("got %q, want %q", notes, want)
	}
}
