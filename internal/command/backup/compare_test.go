package backup

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAComparisonListsTheFileOfANewGuest(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	b, ids := newBackup(t, t.TempDir(), 2)
	older, err := Create(t.Context(), l.Cluster, b)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Fake.AddVM(pvesim.Guest{VMID: 500, Node: 3}); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Hour)
	newer, err := Create(t.Context(), l.Cluster, b)
	if err != nil {
		t.Fatal(err)
	}

	changes, err := CompareArchives(older.Archive, newer.Archive, ids)
	if err != nil || !slices.Equal(changes.Added, []string{"etc/pve/nodes/pve3/qemu-server/500.conf"}) {
		t.Errorf("the changes are %+v (error %v)", changes, err)
	}
}
