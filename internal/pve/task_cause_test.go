package pve

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestCauseInLog(t *testing.T) {
	// The lines with > are the cause.
	for name, text := range map[string]string{
		"the target cannot start the VM": `task started by HA resource agent
			starting migration of VM 120 to node 'pve2' (10.0.0.2)
			starting VM 120 on remote node 'pve2'
			>[pve2] can't activate LV '/dev/san/vm-120-disk-0': device is busy
			>ERROR: online migrate failure - remote command failed with exit code 255
			aborting phase 2 - cleanup resources
			migrate_cancel
			ERROR: migration finished with problems (duration 00:00:52)
			TASK ERROR: migration problems`,
		"the transfer breaks": `start migrate command to tcp:10.0.0.2:60000
			migration active, transferred 7.8 MiB of 80.6 MiB VM-state, 7.5 MiB/s
			>migration status error: failed - Unable to write to socket: Broken pipe
			>ERROR: online migrate failure - aborting
			TASK ERROR: migration problems`,
		"a disk is refused": `found local disk 'local:113/vm-113-disk-0.raw' (attached)
			>can't migrate local disk 'local:iso/debian.iso': local cdrom image
			>ERROR: Problem found while scanning volumes - can't migrate VM - check log
			aborting phase 1 - cleanup resources
			ERROR: migration aborted (duration 00:00:02): Problem found while scanning volumes - can't migrate VM - check log
			TASK ERROR: migration aborted`,
		"a VM does not start": `>bridge 'vmbr7' does not exist
			TASK ERROR: start failed: QEMU exited with code 1`,
		"the status has the cause": "TASK ERROR: VM is locked (backup)",
	} {
		var log, want []string
		for line := range strings.Lines(text) {
			line, isCause := strings.CutPrefix(strings.TrimSpace(line), ">")
			log = append(log, "2026-11-21 01:19:06 "+line)
			if isCause {
				want = append(want, line)
			}
		}
		if got := CauseInLog(log); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestCauseIsFoundInALongLog(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noise := func(text string) (lines []string) {
		for range random.IntN(40) {
			lines = append(lines, fmt.Sprint(text, random.Int()))
		}
		return lines
	}
	for range 50 {
		far, near := "[pve2] kvm: cannot set up guest memory", "[pve2] the pool is frozen"
		log := slices.Concat(noise("WARNING: cannot read "), []string{far}, noise("step "), []string{near, "ERROR: exit code 1"}, noise("ERROR: cleanup "))
		if got := CauseInLog(log); len(got) > maxCauseLines || !slices.Contains(got, far) || !slices.Contains(got, near) {
			t.Fatalf("got %q from %q", got, log)
		}
	}
}
