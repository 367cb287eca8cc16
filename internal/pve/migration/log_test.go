package migration

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

const (
	starting  = "starting migration of VM 100 to node 'pve2' (10.0.0.2)\n"
	firstPass = "migration active, transferred 1.0 GiB of 4.0 GiB VM-state, 128.0 MiB/s\n"
	beyond    = "migration active, transferred 5.0 GiB of 4.0 GiB VM-state, 128.0 MiB/s\n"
	dirty     = "migration active, transferred 2.0 GiB of 4.0 GiB VM-state, 128.0 MiB/s (+ 1.0 MiB VFIO-state), VM dirties lots of memory: 200.0 MiB/s\n"
	raised    = "auto-increased downtime to continue migration: 400 ms\n"
	completed = "average migration speed: 40.3 MiB/s - downtime 33 ms\nmigration completed, transferred 1.5 GiB VM-state\nmigration status: completed\n"
	mirror    = "drive-scsi0: transferred 2.0 GiB of 3.0 GiB (66.67%) in 1m 4s\n"
	aborted   = "migration status error: failed\naborting phase 2 - cleanup resources\n"
)

func parseText(log string) Progress {
	p := Parse(strings.Split(starting+log, "\n"))
	p.Guest = pve.IDOfVM(100)
	p.Source = "pve1"
	return p
}

func TestSentenceOfEachLog(t *testing.T) {
	const resending = "first pass done, resending changes, 128.0 MiB/s, "
	for _, tt := range []struct{ log, want string }{
		{"", "preparing"},
		{"copying local disk images", "copying local disks"},
		{mirror, "2.0 GiB of 3.0 GiB of disk scsi0 sent, 32.0 MiB/s, about 32 s left for this disk"},
		{"mirror-sata1: transferred 1.0 MiB of 3.0 GiB (0.03%) in 0s", "1.0 MiB of 3.0 GiB of disk sata1 sent, time left unknown"},
		{mirror + firstPass, "1.0 GiB of 4.0 GiB of memory sent, 128.0 MiB/s, up to 24 s left in the first pass"},
		{firstPass + "migration active, transferred 1.0 GiB of 4.0 GiB VM-state, 3.0 GiB/s", // empty pages
			"1.0 GiB of 4.0 GiB of memory sent, 3.0 GiB/s, up to 24 s left in the first pass"},
		{strings.Repeat(beyond, 20), resending + "no recent warning in the task log"},
		{firstPass + "xbzrle: send updates to 9 pages in 1.0 KiB encoded memory\n" + firstPass,
			resending + "no recent warning in the task log"},
		{dirty + strings.Replace(beyond, "128", "500", 1), "first pass done, resending changes, 500.0 MiB/s, recent dirty rate 200.0 MiB/s"},
		{dirty + strings.Repeat(beyond, 10), resending + "no recent warning in the task log"},
		{"migration downtime limit: 100 ms\n" + beyond, resending + "no recent warning in the task log, allowed downtime 100ms"},
		{firstPass + "migration in status 'cancelling' - waiting for transition", "cleaning up after an error"},
		{dirty + beyond, resending + "dirty rate near or above the transfer rate"},
		{beyond + raised + beyond, resending + "allowed downtime raised to 400ms"},
		{beyond + raised, resending + "allowed downtime raised to 400ms"},
		{dirty + raised, resending + "dirty rate near or above the transfer rate, allowed downtime raised to 400ms"},
		{firstPass + completed + mirror, "finishing"},
		{firstPass + completed + "TASK WARNINGS: 1", "migrated, downtime 33ms (a part of the pause)"},
		{"start final cleanup\nTASK OK", "migrated"},
		{firstPass + aborted + "start final cleanup", "cleaning up after an error"},
		{firstPass + "ERROR: online migrate failure - interrupted by signal", "cancelled, cleaning up"},
		{firstPass + "ERROR: online migrate failure - interrupted by signal\nTASK ERROR: migration problems", "cancelled"},
		{firstPass + completed + "TASK ERROR: migration problems", "the task failed: migration problems"},
	} {
		if got := parseText(tt.log).String(); got != "vm:100 from pve1 to pve2: "+tt.want {
			t.Errorf("%s\ngot  %s\nwant %s", tt.log, got, tt.want)
		}
	}
}

func TestOnlyMemoryCountsAsSentAtTheEnd(t *testing.T) {
	for log, want := range map[string]int64{mirror: 0, mirror + firstPass: 1 << 30, firstPass + completed + mirror: 3 << 29} {
		if got := parseText(log + "TASK OK").Sent; got != want {
			t.Errorf("%s: %d bytes, want %d", log, got, want)
		}
	}
}

func TestNoLogGivesImpossibleNumbers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{firstPass, beyond, dirty, raised, completed, mirror, aborted, "TASK OK\n"}
	damage := []string{"", "0", "9999999999999999999", "-", ".", "\n", "T", "\xff"}
	for range 2000 {
		log := ""
		for range 1 + random.IntN(6) {
			log += parts[random.IntN(len(parts))]
		}
		i := random.IntN(len(log))
		log = log[:i] + damage[random.IntN(len(damage))] + log[i+1:]
		p := parseText(log)
		fraction := p.Fraction()
		_, err := json.Marshal(p)
		for fault, found := range map[string]bool{
			"no JSON":                   err != nil,
			"a number out of range":     fraction > 1 || min(fraction, p.Rate, p.Left, float64(p.Sent)) < 0,
			"a rate without a transfer": !p.Sending() && p.Rate+p.Left > 0,
			"a time for changed memory": p.Phase == Changes && p.Left > 0,
			"converges without proof":   p.Converges != nil && *p.Converges,
		} {
			if found {
				t.Fatalf("%s: %q\n%s", fault, p.Lines(), log)
			}
		}
	}
}
