package relay

import (
	"maps"
	"slices"
)

// A node that was lost has usually booted when it is back. The message about the end has the reason of that boot, so the warning
// about the boot needs no message of its own.

// endsWithBoot returns whether an alert is about an outage or a lost node, and the other alert about a boot of that node since then.
func (a Alert) endsWithBoot(boot Alert) bool {
	isBoot := boot.Labels["subject"] == EventSubject && boot.Labels["boot"] != ""
	hitsNode := a.isAboutOutage() || (a.isAboutLostNode() && a.Labels["node"] == boot.Labels["node"])
	return isBoot && hitsNode && a.Labels["cluster"] == boot.Labels["cluster"] && boot.StartsAt.After(a.firstBegan())
}

// bootsOf returns the boots that belong into a message whose title is an end. Those that do not fit get their own message.
func (r *Relay) bootsOf(m Message) (boots []Alert) {
	ended := m.titleEnds()
	firing, _ := r.firing.current(r.Now())

	for _, key := range slices.Sorted(maps.Keys(firing)) {
		boot := firing[key]
		belongs := slices.ContainsFunc(ended, func(a Alert) bool { return a.endsWithBoot(boot) })
		if belongs && !boot.suppressed && len(boots) < maxListed {
			boots = append(boots, boot)
		}
	}
	return boots
}

// waitsForEnd returns whether a new warning about a boot waits for one interval of its group, in which the end can come.
func (r *Relay) waitsForEnd(t receiver, boot Alert) bool {
	if boot.Labels["subject"] != EventSubject || r.Now().Sub(boot.StartsAt) >= turnOfAllPagers {
		return false
	}

	return slices.ContainsFunc(r.sentLog.list(), func(record sentRecord) bool {
		return record.To == t.path && record.isOpen() && record.Alert.endsWithBoot(boot)
	})
}
