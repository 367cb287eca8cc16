package op

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// haConfig is the configuration of HA, by name. Proxmox VE 8 has groups, and 9 has rules.
type haConfig struct {
	resources map[string]pve.HAResource
	groups    map[string]pve.HAGroup
	rules     map[string]pve.HARule
}

func (g *gate) readHA() (h haConfig, err error) {
	h = haConfig{groups: map[string]pve.HAGroup{}, rules: map[string]pve.HARule{}}
	if h.resources, err = From(g.Op, "", pve.HAResources().ByName); err != nil {
		return h, err
	}
	major, _, err := g.PVERelease(g.Member)
	switch {
	case err != nil:
	case major < 9:
		h.groups, err = From(g.Op, "", pve.HAGroups().ByName)
	default:
		h.rules, err = From(g.Op, "", pve.HARules().ByName)
	}
	return h, err
}

// writeTo gives the configuration to the forecast, which knows only rules.
func (h haConfig) writeTo(f *pve.Failover) {
	f.Resources = maps.Clone(h.resources)
	for sid, r := range f.Resources {
		if h.groups[r.Group].NoFailback.V {
			r.Failback = pve.Bool{Known: true}
			f.Resources[sid] = r
		}
	}

	f.Rules = pve.RulesOfGroups(slices.Collect(maps.Values(h.groups)), f.Resources)
	for _, name := range slices.Sorted(maps.Keys(h.rules)) {
		f.Rules = append(f.Rules, h.rules[name])
	}
}

// manages returns whether a guest has a resource that HA does not ignore.
func (h haConfig) manages(guest pve.Guest) bool {
	r, exists := h.resources[guest.SID()]
	return exists && r.Request() != pve.HARequestIgnored
}

// keepsStarted returns whether the requested state of a guest is started.
func (h haConfig) keepsStarted(guest pve.Guest) bool {
	r, isManaged := h.resources[guest.SID()]
	return isManaged && r.Request() == pve.HARequestStarted
}

// changeHA makes a change of HA in the planned configuration.
func (c *comparison) changeHA(i int) {
	h := c.planned.ha
	c.noteCause(i, anyHAChange, "")
	switch e := c.changes[i].Effect; {
	case e.HAResource != nil:
		h.resources[e.HAResource.SID] = *e.HAResource
		c.noteCause(i, guestResource, e.HAResource.SID)
	case e.HAGroup != nil:
		h.groups[e.HAGroup.Name] = *e.HAGroup
		for sid, r := range h.resources {
			if r.Group == e.HAGroup.Name {
				c.noteCause(i, guestPlacement, sid)
			}
		}
	default:
		for _, sid := range slices.Concat(h.rules[e.HARule.Name].Resources, e.HARule.Resources) {
			c.noteCause(i, guestPlacement, sid)
		}
		h.rules[e.HARule.Name] = *e.HARule
	}
}

// causesOfMove returns what can move a guest. The rule of another guest can, if the two are kept together.
func causesOfMove(guest pve.Guest) []cause {
	return []cause{{guestPlacement, guest.SID()}, {guestResource, guest.SID()}, {kind: anyHAChange}}
}
