package operatelab

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// NewWithHAGuests returns a lab with Ceph, whose nodes have 64 GiB and need 6 GiB themselves. gibs has the memory of the HA VMs of each
// node, which use all of it. The VMs of pve1 are 101, 102 and so on, and those of pve2 begin with 201.
func NewWithHAGuests(t *testing.T, v pvesim.Version, gibs [][]int64) *Lab {
	t.Helper()
	l := &Lab{T: t, World: newWorld(t, v, func(o *pvesim.Options) {
		for i := range o.Machines {
			o.Machines[i].OwnMemoryBytes = 6 << 30
		}
	})}
	err := l.Fake.SpreadCeph(1)
	for i, sizes := range gibs {
		for k, size := range sizes {
			g := pvesim.Guest{VMID: 100*(i+1) + k + 1, Node: i + 1, MemoryBytes: size << 30, UsedBytes: size << 30}
			err = errors.Join(err, l.Fake.AddVM(g), l.Fake.AddHAResource(pvesim.HAResource{SID: fmt.Sprint("vm:", g.VMID)}))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(2 * time.Minute)
	l.Restart()
	return l
}

// ProposedLeave returns the list for --leave that a refusal proposes. It must propose exactly one.
func ProposedLeave(t *testing.T, refusal string) (vmids []int) {
	t.Helper()
	found := regexp.MustCompile(`--leave ([\d,]+)`).FindAllStringSubmatch(refusal, -1)
	if len(found) != 1 {
		t.Fatalf("%d lists for --leave are proposed in\n%s", len(found), refusal)
	}
	for id := range strings.SplitSeq(found[0][1], ",") {
		vmid, _ := strconv.Atoi(id)
		vmids = append(vmids, vmid)
	}
	return vmids
}
