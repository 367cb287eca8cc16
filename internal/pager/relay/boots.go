package relay

import (
	"maps"
	"slices"
)

// A node that was lost has usually booted when it is back. The message about the end has the reason of that boot, so the warning
// about the boot needs no message of its own.

// maxBootsInEnd leaves room for what is not back, also with a service that takes only 1,024 characters.
const maxBootsInEnd = 3

// endIncludesBoot returns whether an alert is about an outage or a lost node, and the other a warning about a boot of that node since
// then. A boot that the user has made critical must ring, which an end does not.
func (a Alert) endIncludesBoot(boot Alert) bool {
	isBoot := boot.Labels["subject"] == EventSubject && boot.Labels["boot"] != "" && boot.Labels["severity"] == "warning"
	isLossOfBootedNode := a.isAboutLostNode() && a.Labels["node"] == boot.Labels["node"]
	affectsBootedNode := a.isAboutOutage() || isLossOfBootedNode
	isSameCluster := a.Labels["cluster"] == boot.Labels["cluster"]
	return isBoot && affectsBootedNode && isSameCluster && boot.StartsAt.After(a.earliestFaultStart())
}

// bootsForEnd returns the boots that belong into a message whose title is an end. Those that do not fit get their own message.
// A boot that the receiver has got can be from before the fault: a restart of the pager gives its alert a new start.
func (r *Relay) bootsForEnd(t receiver, m Message) (boots []Alert) {
	ended := m.titleEnds()
	firing, _ := r.firing.current(r.Now())

	for _, key := range slices.Sorted(maps.Keys(firing)) {
		boot := firing[key]
		belongs := slices.ContainsFunc(ended, func(a Alert) bool { return a.endIncludesBoot(boot) })
		isNew := r.sentLog.last(t, boot).At.IsZero() && r.sharedLog.state(t, boot).start.IsZero()
		if belongs && isNew && !boot.suppressed && len(boots) < maxBootsInEnd {
			boots = append(boots, boot)
		}
	}
	return boots
}

// bootWaitsForEnd returns whether a new warning about a boot waits, because the end can still come.
func (r *Relay) bootWaitsForEnd(t receiver, boot Alert) bool {
	if boot.Labels["subject"] != EventSubject || r.Now().Sub(boot.StartsAt) >= allPagersTimeout {
		return false
	}

	return slices.ContainsFunc(r.sentLog.list(), func(record sentRecord) bool {
		return record.To == t.path && record.isOpen() && record.Alert.endIncludesBoot(boot)
	})
}
