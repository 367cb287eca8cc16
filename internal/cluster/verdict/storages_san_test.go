package verdict

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestASANThatHangsNamesOnlyItsOwnGuests(t *testing.T) {
	s := withDisks()
	s.Failover.DisksOn[pve.GuestID{Kind: "qemu", VMID: 104}] = []string{"san"}
	for _, node := range s.NodeNames() {
		s.Storages = append(s.Storages, cluster.Storage{Name: "san", Node: node, Type: "lvm", Content: "images", Shared: true, Available: true})
	}

	loseStorage(&s, "thin", "pve1")
	if got := badRows(s); !strings.Contains(got, "GuestStorageLost: storage thin on pve1") {
		t.Errorf("the loss of only a local pool is not reported:%s", got)
	}

	loseStorage(&s, "thin", s.NodeNames()...)
	loseStorage(&s, "san", s.NodeNames()...)
	const want = `
critical GuestStorageLost: storage san is not available, and 1 running guest has disks there: vm:104 (db); such guests hang or get I/O errors, and HA does not move them
- critical storage san: not available
- unknown storage thin on pve1: unknown
- unknown storage thin on pve2: unknown
- unknown storage thin on pve3: unknown
- critical vm:104: storage san: not available
`
	if got := badRows(s); got != want {
		t.Errorf("got:%s\nwant:%s", got, want)
	}
}
