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

	withoutFailback := map[string]bool{}
	for _, s := range i.inventory.HAResources.Or(nil) {
		withoutFailback[s.SID] = s.Failback.Known && !s.Failback.V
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
		noFailback := len(r.Resources) > 0 && !slices.ContainsFunc(r.Resources, func(sid string) bool { return !withoutFailback[sid] })
		h.Groups = append(h.Groups, HAGroup{Name: r.Name, Nodes: onlyMembers(i, r.Nodes), Restricted: r.Strict.V, NoFailback: noFailback})
	}

	h.Groups = keepValid(i, "spec.ha.groups", h.Groups,
		func(g HAGroup) string { return "HA group " + g.Name },
		func(s *Spec, list []HAGroup) { s.HA.Groups = list })
}

// guestsHA returns the settings of each HA resource, by its ID, such as vm:100.
func (i *importer) guestsHA() map[string]*GuestHA {
	all := map[string]*GuestHA{}
	for _, s := range i.inventory.HAResources.Or(nil) {
		h := &GuestHA{State: string(cmp.Or(pve.ParseHARequest(s.State), pve.HARequestStarted)), Group: s.Group, MaxRestart: 1, MaxRelocate: 1}
		if s.MaxRestart.Known {
			h.MaxRestart = int(s.MaxRestart.V)
		}
		if s.MaxRelocate.Known {
			h.MaxRelocate = int(s.MaxRelocate.V)
		}
		all[s.SID] = h
	}

	for _, r := range i.inventory.HARules.Or(nil) {
		_, isInFile := i.c.Group(r.Name)
		for _, sid := range r.Resources {
			if isInFile && all[sid] != nil {
				all[sid].Group = r.Name
			}
		}
	}
	return all
}
