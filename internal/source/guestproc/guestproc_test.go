package guestproc

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/pve"
)

const (
	listening = "0000000000000000: 00000002 00000000 00010000 0001 01  4711 "
	connected = "0000000000000000: 00000003 00000000 00000000 0001 03 24712 "
	emptyNode = "Num       RefCount Protocol Flags    Type St Inode Path\n" + listening + "@pve2@@@@@@\n"
	oneVM     = listening + "/var/run/qemu-server/100.qmp\n"
)

// tables is a file system that returns the next table for each read.
type tables []string

func (t *tables) Open(name string) (fs.File, error) {
	next := (*t)[0]
	*t = (*t)[1:]
	return fstest.MapFS{socketTable: {Data: []byte(next)}}.Open(name)
}

func TestOnlyListeningSocketsOfGuestsCount(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	lines := []struct{ format, kind string }{
		{listening + "/var/run/qemu-server/%d.qmp", pve.KindVM},
		{listening + "/run/qemu-server/%d.qmp", pve.KindVM},
		{listening + "@/var/lib/lxc/%d/command", pve.KindContainer},
		{connected + "/var/run/qemu-server/%d.qmp", ""},
		{listening + "/var/run/qemu-server/%d.swtpm", ""},
		{listening + "/tmp/run/qemu-server/%d.qmp", ""},
		{listening + "/tmp/a /run/qemu-server/%d.qmp", ""},
		{"%d", ""},
	}

	for range 200 {
		table := emptyNode
		want := map[pve.GuestID]bool{}
		for range random.IntN(10) {
			line := lines[random.IntN(len(lines))]
			vmid := 100 + random.IntN(999_999_900)
			table += fmt.Sprintf(line.format+"\n", vmid)
			if line.kind != "" {
				want[pve.GuestID{Kind: line.kind, VMID: vmid}] = true
			}
		}

		if got, err := Read(&tables{table, table}); err != nil || got == nil || !maps.Equal(got, want) {
			t.Fatalf("got %v and %v, want %v from:\n%s", got, err, want, table)
		}
	}
}

func TestASkippedLineIsNoCrash(t *testing.T) {
	for _, root := range []*tables{{emptyNode, emptyNode + oneVM}, {emptyNode + oneVM, emptyNode}} {
		if got, err := Read(root); !got[pve.IDOfVM(100)] {
			t.Errorf("got %v and %v", got, err)
		}
	}
}

func TestTheProcessesAreUnknownOutsideOfANode(t *testing.T) {
	for name, root := range map[string]fs.FS{"no pmxcfs": &tables{oneVM, oneVM}, "no table": fstest.MapFS{}} {
		if got, err := Read(root); got != nil || err != nil {
			t.Errorf("%s: got %v and %v", name, got, err)
		}
	}
}
