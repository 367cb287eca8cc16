package spec

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// ha describes the settings of HA, and its groups or rules.
func (i *importer) ha() {
	h := &i.c.Spec.HA
	h.ShutdownPolicy = i.inventory.Options.Or(pve.Options{}).HA["shutdown_policy"]

	var watchdogs []string
	for _, n := range i.inventory.Nodes {
		watchdogs = append(watchdogs, n.Host.Watchdog.Or(""))
	}
	watchdogs = slices.Compact(watchdogs)
	if len(watchdogs) == 1 && slices.Contains([]string{"softdog", "ipmi_watchdog", "iTCO_wdt"}, watchdogs[0]) {
		h.Watchdog = watchdogs[0]
	}

	for _, g := range i.inventory.HAGroups.Or(nil) {
		h.Groups = append(h.Groups, HAGroup{Name: g.Name, Nodes: onlyMembers(i, g.Nodes), Restricted: g.Restricted.V, NoFailback: g.NoFailback.V})
	}
	for _, r := range i.inventory.HARules.Or(nil) {
		if r.Avoids() {
			i.omit("HA rule %s: it keeps guests away from %s", r.Name, r.Nodes)
			continue
		}
		if r.Type != "node-affinity" || r.Disabled.V {
			i.omit("HA rule %s of type %s", r.Name, r.Type)
			continue
		}

		// Proxmox VE 9 has failback as a setting of each HA resource, but the file has it only for a whole group. So the group gets
		// nofailback only if all resources of the rule have failback turned off.
		withoutFailback := 0
		for _, s := range i.inventory.HAResources.Or(nil) {
			if slices.Contains(r.Resources, s.SID) && s.Failback.Known && !s.Failback.V {
				withoutFailback++
			}
		}
		noFailback := withoutFailback > 0 && withoutFailback == len(r.Resources)
		h.Groups = append(h.Groups, HAGroup{Name: r.Name, Nodes: onlyMembers(i, r.Nodes), Restricted: r.Strict.V, NoFailback: noFailback})
	}

	h.Groups = keepValid(i, "spec.ha.groups", h.Groups,
		func(g HAGroup) string { return "HA group " + g.Name },
		func(s *Spec, one []HAGroup) { s.HA.Groups = one })
}

// guestHA returns the HA settings of a VM, or nil if it is no HA resource.
func (i *importer) guestHA(vmid int) *GuestHA {
	sid := pve.IDOfVM(vmid).String()
	s, ok := find(i.inventory.HAResources.Or(nil), func(s pve.HAResource) bool { return s.SID == sid })
	if !ok {
		return nil
	}
	h := &GuestHA{State: string(cmp.Or(pve.ParseHARequest(s.State), pve.HARequestStarted)), Group: s.Group, MaxRestart: 1, MaxRelocate: 1}
	if s.MaxRestart.Known {
		h.MaxRestart = int(s.MaxRestart.V)
	}
	if s.MaxRelocate.Known {
		h.MaxRelocate = int(s.MaxRelocate.V)
	}
	for _, r := range i.inventory.HARules.Or(nil) {
		if _, ok := i.c.Group(r.Name); ok && slices.Contains(r.Resources, sid) {
			h.Group = r.Name
		}
	}
	return h
}
