package op

import (
	"cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// judgeVM refuses settings with which a VM starts on no node. It names a running VM whose cards change, which Proxmox VE does at once.
func (g *gate) judgeVM(c engine.Change, v *engine.Decision) error {
	vm := c.Effect.Guest
	if vm == nil {
		return nil
	}
	guest, _ := g.state.Guest(vm.VMID)
	guest = cmp.Or(guest, pve.Guest{VMID: vm.VMID, Kind: pve.KindVM, Name: vm.To.Name})
	for _, fault := range vm.To.NewStartFaults(vm.Now) {
		issue := forecast.Issue{Code: cluster.CPUMissing, Text: fault.Text, Fix: "correct the file, or first change the other setting by hand"}
		if fault.OfMemory {
			issue.Code = cluster.NotEnoughMemory
		}
		g.refuseStart(v, guest, issue)
		if g.state.HA != nil && g.state.UnderHA(guest) {
			v.Impacts = append(v.Impacts, impact(engine.NoFailover, guest, "gets no failover: %s", issue.Text))
		}
	}

	for _, card := range vm.ChangedCards() {
		if guest.IsOn() && vm.Now.Rest[card] != "" {
			v.Impacts = append(v.Impacts, impact(engine.LosesNetwork, guest, "can lose its connections, because %s changes at once", card))
		}
	}
	return nil
}

// judgeDiskSize refuses to make a disk larger than its whole storage. Thin storages allow that, and a disk cannot shrink again.
func (g *gate) judgeDiskSize(c engine.Change, v *engine.Decision) error {
	disk := c.Effect.Disk
	if disk == nil || !g.inUse {
		return nil
	}
	for _, s := range g.state.Storages {
		if s.Name == disk.Storage && s.Node == c.Node && s.Size > 0 && disk.Size > s.Size {
			v.Refusal.Add(cluster.StorageFull, "storage %s has only %s in all, and a disk cannot shrink again; correct the size in the file",
				s.Name, human.Size(s.Size))
		}
	}
	return nil
}
