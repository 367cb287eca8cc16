package faults

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAnOSDFlapsFromItsThirdFailureUntilItStaysUp(t *testing.T) {
	up := func(minutes int) string { return strings.Repeat("u", 4*minutes) }
	flapping := func(failures int) []Flap { return []Flap{{OSD: "osd.1", Host: "pve1", Failures: failures}} }

	for name, tt := range map[string]struct {
		readings string // 15 s apart: u is up, d is down, a is down while the node is away, and r is removed
		want     []Flap
	}{
		"two restarts":              {"ududu", nil},
		"two restarts and a reboot": {"udududdaaaau", nil},
		"a new OSD":                 {"dududu", nil},
		"three short failures":      {"udududu", flapping(3)},
		"the third failure lasts":   {"udududdddd", flapping(3)},
		"distant failures":          {strings.Repeat("ud"+up(16), 3), nil},
		"a pause":                   {"ududud" + up(14), flapping(3)},
		"it stays down":             {"ududu" + strings.Repeat("d", 200), flapping(3)},
		"a repair":                  {"ududud" + up(16), flapping(0)},
		"a removal":                 {"udududur", flapping(0)},
		"long after a repair":       {"ududud" + up(26), nil},
	} {
		var w FlapWatch
		var got []Flap
		for i, state := range tt.readings {
			osds := []OSDReading{{Name: "osd.0", Host: "pve1", Up: true}}
			if state != 'r' {
				osds = append(osds, OSDReading{Name: "osd.1", Host: "pve1", Up: state == 'u', NodeIsAway: state == 'a'})
			}
			got = w.Observe(time.Unix(15*int64(i), 0), osds)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
