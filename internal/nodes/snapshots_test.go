package nodes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestOnlySectionsWithATimeAreSnapshots(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	otherLines := []string{"[PENDING]", "[pve:pending]", "[special:cloudinit]", "[untimed]", "snaptime: soon", "snaptime: 0", "["}

	var out strings.Builder
	var want []GuestSnapshot
	for vmid := 100; vmid < 300; vmid++ {
		guest := pve.GuestID{Kind: pve.KindVM, VMID: vmid}
		file := fmt.Sprintf("/etc/pve/nodes/pve1/qemu-server/%d.conf", vmid)
		if random.IntN(2) == 0 {
			guest.Kind = pve.KindContainer
			file = strings.Replace(file, "qemu-server", "lxc", 1)
		}

		fmt.Fprintf(&out, "%s:snaptime: 5\n", file) // before the first section
		for i := range random.IntN(4) {
			s := GuestSnapshot{Guest: guest, Name: fmt.Sprint("before-", i), Taken: time.Unix(1+random.Int64N(1<<32), 0).UTC()}
			want = append(want, s)
			fmt.Fprintf(&out, "%s:[%s]\n%[1]s:snaptime: %[3]d\n", file, s.Name, s.Taken.Unix())
			fmt.Fprintf(&out, "%s:%s\n", file, otherLines[random.IntN(len(otherLines))])
		}
		fmt.Fprintf(&out, "%s.old.conf:[copy]\n%[1]s.old.conf:snaptime: 5\n", file)
	}

	if got := parseGuestSnapshots(out.String()); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
