package collector

import (
	"context"
	"maps"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/qemu"
)

// withPausedArrivals returns a view of QEMU that also has the VMs which a migration has left paused while no exporter ran.
func withPausedArrivals(ctx context.Context, s Sources, v qemu.View) qemu.View {
	if s.PausedArrivals == nil || len(v.ArrivedPaused) == 0 {
		return v
	}

	paused := s.PausedArrivals(ctx, v.ArrivedPaused)
	maps.Copy(paused, v.Stopped)
	v.Stopped = paused
	return v
}

// withOpenVMFaults returns a view of QEMU in which the pauses and the silences that an earlier exporter has reported continue. Each ends
// with its process. open may be nil.
func withOpenVMFaults(open *faults.Open, v qemu.View) qemu.View {
	if open == nil || v.IsUnlisted {
		return v
	}

	paused := followVMs(open, faults.PausedInQEMU, v, v.Stopped, func(vmid int) pve.Bool {
		_, isSilent := v.Silent[vmid]
		_, isStopped := v.Stopped[vmid]
		return pve.Bool{V: isStopped || v.Halted[vmid] == string(pve.StatusPaused), Known: !isSilent}
	})

	unanswered := maps.Clone(v.Silent)
	maps.DeleteFunc(unanswered, func(_ int, d time.Duration) bool { return d == 0 })
	silent := followVMs(open, faults.SilentQEMU, v, unanswered, func(vmid int) pve.Bool {
		// After an answer, this exporter knows when a silence has begun.
		if _, isSilent := v.Silent[vmid]; !isSilent || v.HasAnswered[vmid] {
			return pve.Bool{Known: true}
		}
		return pve.Bool{V: true, Known: unanswered[vmid] > 0}
	})
	for vmid, d := range v.Silent {
		silent[vmid] = max(silent[vmid], d)
	}

	v.Stopped = paused
	v.Silent = silent
	return v
}

// followVMs returns for how long each VM has had a fault of QEMU. seen has the faults whose start this exporter has seen.
func followVMs(open *faults.Open, kind faults.Kind, v qemu.View, seen map[int]time.Duration, symptom func(vmid int) pve.Bool) map[int]time.Duration {
	process := func(vmid int) string {
		if started := v.Started[vmid]; !started.IsZero() {
			return strconv.FormatInt(started.UnixNano(), 10)
		}
		return ""
	}

	var begun []faults.Fault
	for vmid, d := range seen {
		begun = append(begun, faults.Fault{Object: strconv.Itoa(vmid), Instance: process(vmid), Lasted: d})
	}

	counted := open.Follow(kind, begun, func(f *faults.Fault) pve.Bool {
		vmid, _ := strconv.Atoi(f.Object) // 0 is no VM
		if current := process(vmid); current != "" && current != f.Instance {
			return pve.Bool{Known: true}
		}
		return symptom(vmid)
	})

	all := map[int]time.Duration{}
	for _, f := range counted {
		vmid, _ := strconv.Atoi(f.Object)
		all[vmid] = f.Lasted
	}
	return all
}

// openPauses returns the VMs that a migration has left paused, as the API shows them. A pause that was reported continues until its VM
// runs, is off or is gone. open may be nil.
func openPauses(open *faults.Open, v watch.ClusterView) []watch.PausedVM {
	if open == nil {
		return v.Paused
	}

	var begun []faults.Fault
	for _, vm := range v.Paused {
		begun = append(begun, faults.Fault{Object: vm.ID.Label(), Node: vm.Node, Instance: vm.LastRequest, Lasted: vm.For})
	}

	counted := open.Follow(faults.PausedInAPI, begun, func(f *faults.Fault) pve.Bool {
		id, _ := pve.ParseGuestID(f.Object) // the zero ID is no VM
		vm, isPaused := v.StillPaused(watch.PausedVM{ID: id, Node: f.Node, LastRequest: f.Instance})
		f.Node = vm.Node
		f.Instance = vm.LastRequest
		return isPaused
	})

	var all []watch.PausedVM
	for _, f := range counted {
		id, _ := pve.ParseGuestID(f.Object)
		all = append(all, watch.PausedVM{ID: id, Node: f.Node, For: f.Lasted, LastRequest: f.Instance})
	}
	return all
}
