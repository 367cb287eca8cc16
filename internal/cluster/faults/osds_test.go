package faults

import (
	"testing"
	"time"
)

func TestAnOSDIsExcusedOnlyWhileARebootCanExplainIt(t *testing.T) {
	const never = time.Hour
	origin := time.Unix(1e9, 0)
	for _, tt := range []struct {
		name            string
		started         time.Duration // of the exporter; the OSD is down from 0 on
		leaves, returns time.Duration
		leftUnknown     bool
		want            time.Duration // first reading without an excuse
	}{
		{name: "its node stays", started: -time.Hour, leaves: never, want: time.Minute},
		{name: "its node stays away", started: -time.Hour, leaves: 30 * time.Second, returns: never, want: 11 * time.Minute},
		{name: "its node is back", started: -time.Hour, returns: 5 * time.Minute, want: 7 * time.Minute},
		{name: "its node is back late", started: -time.Hour, returns: 10 * time.Minute, want: 630 * time.Second},
		{name: "a restart does not begin the excuse again", started: 8 * time.Minute, returns: never, want: 630 * time.Second},
		{name: "a restart does not excuse a dead OSD", started: 8 * time.Minute, leaves: never, want: 8 * time.Minute},
		{name: "without a time, the excuse is not endless", started: time.Minute, returns: never, leftUnknown: true, want: 690 * time.Second},
	} {
		w := NewOSDWatch(origin.Add(tt.started))
		for at := max(tt.started, -time.Minute); ; at += 15 * time.Second {
			now := origin.Add(at)
			isAway := at >= tt.leaves && at < tt.returns
			left := map[string]time.Time{}
			if isAway && tt.leftUnknown {
				left["pve3"] = time.Time{}
			} else if isAway {
				left["pve3"] = origin.Add(tt.leaves)
			}

			w.ObserveNodes(now, map[string]bool{"pve3": isAway}, left)
			w.ObserveOSDs(now, map[string]bool{"osd.2": at < 0})
			if at == never || at >= 0 && !w.MayReboot(now, "osd.2", "pve3") {
				if at != tt.want {
					t.Errorf("%s: the excuse ends at %s, want %s", tt.name, at, tt.want)
				}
				break
			}
		}
	}
}

func TestANewExporterThatReadsCephFirstWaitsForTheNodes(t *testing.T) {
	started := time.Unix(1e9, 0)
	w := NewOSDWatch(started)
	w.ObserveOSDs(started, map[string]bool{"osd.2": false})
	if !w.MayReboot(started, "osd.2", "pve3") {
		t.Error("the OSD counts before the nodes were read")
	}
	if w.MayReboot(started.Add(osdStartTime), "osd.2", "pve3") {
		t.Error("the OSD never counts if the nodes cannot be read")
	}
}
