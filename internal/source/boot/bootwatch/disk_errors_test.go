package bootwatch

import (
	"maps"
	"os"
	"strings"
	"testing"
)

func countDiskErrors(t *testing.T, w *Watch) map[string]int {
	w.Update(t.Context())
	counts := map[string]int{}
	for device, uptimes := range w.DiskErrors().Uptimes {
		counts[device] = len(uptimes)
	}
	return counts
}

// withKernelLog returns a node whose journal has a recorded log of Linux 6.12.
func withKernelLog(t *testing.T, name string) *node {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	n := newNode(t)
	for line := range strings.Lines(string(text)) {
		n.log("kernel " + strings.TrimSpace(line))
	}
	return n
}

func TestAnAbortedReadAheadIsNoError(t *testing.T) {
	if got := countDiskErrors(t, New(withKernelLog(t, "aborted-read-ahead.txt").config)); len(got) != 0 {
		t.Errorf("got %v", got)
	}
}

func TestEachFailedRequestCountsOnce(t *testing.T) {
	w := New(withKernelLog(t, "bad-sector-and-pulled-disk.txt").config)
	for range 2 {
		if got, want := countDiskErrors(t, w), (map[string]int{"sde": 1, "sdg": 3}); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		w.cursor = "" // as after a failure of journalctl
	}
}

func TestOnlyFailedReadsAndWritesOfDisksCount(t *testing.T) {
	n := newNode(t)
	n.log(
		"kernel critical medium error, dev nvme0c0n1, sector 8 op 0x0:(READ) flags 0x80700",
		"kernel blk_update_request: I/O error, dev sdab, sector 8 op 0x1:(WRITE) flags 0x0",
		"kernel I/O error, dev sr0, sector 0 op 0x0:(READ) flags 0x0",
		"kernel I/O error, dev rbd0, sector 0 op 0x0:(READ) flags 0x0",
		"kernel critical target error, dev sda, sector 8 op 0x3:(DISCARD) flags 0x0",
		"kernel reservation conflict error, dev sda, sector 8 op 0x1:(WRITE) flags 0x0",
		"watchdog-mux I/O error, dev sda, sector 8 op 0x0:(READ) flags 0x0",
	)
	if got, want := countDiskErrors(t, New(n.config)), (map[string]int{"nvme0c0n1": 1, "sdab": 1}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
