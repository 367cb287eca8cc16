package connect

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestOnlyTheFirstRunAsksWhetherHardDisksMaySleep(t *testing.T) {
	for name, tt := range map[string]struct {
		disk    pvesim.Disk
		answers []string // nil without a terminal
		skips   bool
	}{
		"sleep":       {pvesim.Disk{Type: "hdd"}, []string{"yes", "Sleep"}, true},
		"read":        {pvesim.Disk{Type: "usb"}, []string{""}, false},
		"no terminal": {pvesim.Disk{Type: "hdd"}, nil, false},
		"system disk": {pvesim.Disk{Type: "hdd", Used: "BIOS boot"}, []string{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			tt.disk.Dev = "/dev/sdx"
			w.clusters[0].AddDisk(2, tt.disk)
			w.clusters[0].Advance(time.Minute)
			r := w.newRun(w.host(1))
			left := tt.answers
			if tt.answers != nil {
				r.Ask = func(question string) (answer string, _ error) {
					if len(left) == 0 {
						t.Fatal("a further question: ", question)
					}
					answer, left = left[0], left[1:]
					return answer, nil
				}
			}

			must(t, w.attempt(r, (*Run).Connect)())
			out, err := w.try(r, (*Run).Connect)
			must(t, err)
			wantText(t, out, "Nothing to change.")
			skips := w.flagsOf(w.read("/etc/quorate/pve/flags")).values(flagSkipSMART) != nil
			isNamed := strings.Count(w.output, "wakes sleeping hard disks on pve2.") == 1
			if skips != tt.skips || len(left) > 0 || isNamed != (name != "system disk") {
				t.Errorf("skips: %v; the answers %q are left, after:\n%s", skips, left, w.output)
			}
		})
	}
}
