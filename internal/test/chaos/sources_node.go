package chaos

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/source/qemu"
)

func (v viewpoint) qemuView() qemu.View {
	view := qemu.View{
		Halted: map[int]string{}, Stopped: map[int]time.Duration{}, LongestPause: map[int]time.Duration{},
		SourceStopped: map[int]time.Time{}, DestinationRunning: map[int]time.Time{},
	}
	for _, g := range v.guestsOn(v.self) {
		switch {
		case g.halted == pausedByMigration:
			if g.haltedAt >= v.self.exporterStartedAt { // a new exporter sees only a paused VM
				view.Stopped[g.vmid] = v.now - g.haltedAt
			}
			view.Halted[g.vmid] = "paused"
		case g.halted != "":
			if v.hasSampledSince(g.haltedAt) {
				view.Halted[g.vmid] = g.halted
			}
		case g.lock == "migrate" && g.kind == "qemu":
			converges := pve.Bool{V: !v.hasFor(g, migrationStalls), Known: true}
			view.Running = append(view.Running, qemu.Running{VMID: g.vmid, Status: "active", Converging: converges})
		}
	}
	for _, s := range v.self.stamps {
		switch {
		case s.at < v.self.exporterStartedAt: // an exporter has only what it has seen
		case s.arrived:
			view.DestinationRunning[s.guest.vmid] = v.clock(s.at)
		default:
			view.LongestPause[s.guest.vmid] = max(view.LongestPause[s.guest.vmid], s.pause)
			view.SourceStopped[s.guest.vmid] = v.clock(s.at)
		}
	}
	return view
}

// hasSampledSince reports whether the exporter has certainly sampled a resting VM since a time. It samples all VMs at its start.
func (v viewpoint) hasSampledSince(at time.Duration) bool {
	return v.now-at >= qemu.RestInterval || v.self.exporterStartedAt > at
}

func (v viewpoint) localPools(context.Context) (hardware.Pools, error) { return v.pools(), nil }

func (v viewpoint) pools() hardware.Pools {
	zfs := hardware.ZFSPool{Name: "tank", State: "online"}
	if v.hasOn(v.self, zfsSuspended) {
		zfs.State = "suspended"
	}
	thin := hardware.ThinPool{Name: "pve/data", MetadataUsed: 10, MetadataTotal: 100}
	if v.hasOn(v.self, thinPoolFull) {
		thin.MetadataUsed = 98
	}
	thin.Full = v.hasOn(v.self, poolNoSpace)

	all := hardware.Pools{Node: v.self.name, ReadAt: v.clock(v.now), ZFS: []hardware.ZFSPool{zfs}, Thin: []hardware.ThinPool{thin}, Root: hardware.RootOK}
	if v.hasOn(v.self, rootFailed) {
		all.Root = hardware.RootFailed
	}
	if v.hasOn(v.self, arrayFailed) {
		all.Arrays = []hardware.Array{{Name: "md0", State: hardware.ArrayFailed}}
	}
	return all
}

func (v viewpoint) sensors(context.Context) ([]hardware.Sensor, error) {
	values := map[string]float64{"temp_input": 45_000, "temp_crit": 100_000} // in the units of the kernel
	if v.hasOn(v.self, overheated) {
		values["temp_input"] = 101_000
	}
	return []hardware.Sensor{{Chip: "platform_coretemp_0", ChipName: "coretemp", Name: "temp1", Label: "Package id 0", Values: values}}, nil
}
