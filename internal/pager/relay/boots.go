package relay

import (
	"maps"
	"slices"
)

// A node that was lost has usually rebooted when it is back. The message about the end of the loss includes the reason for that boot, so
// the warning about the boot needs no message of its own.

// maxBootsInEnd limits the boots in the message about an end. This leaves room for the nodes and guests that are not back, even with a
// service that accepts only 1,024 characters.
const maxBootsInEnd = 3

// endIncludesBoot returns whether the message about the end of the alert a should include boot, an alert about a node's boot. That is so if
// a is about an outage or about the loss of that node, and boot fired after the fault began. boot must be a warning. If the user has made
// it critical, it needs a message with high priority, and the message about an end has low priority.
func (a Alert) endIncludesBoot(boot Alert) bool {
	isBoot := boot.Labels["subject"] == EventSubject && boot.Labels["boot"] != "" && boot.Labels["severity"] == "warning"
	isLossOfBootedNode := a.isAboutLostNode() && a.Labels["node"] == boot.Labels["node"]
	affectsBootedNode := a.isAboutOutage() || isLossOfBootedNode
	isSameCluster := a.Labels["cluster"] == boot.Labels["cluster"]
	return isBoot && affectsBootedNode && isSameCluster && boot.StartsAt.After(a.earliestFaultStart())
}

// bootsForEnd returns the warnings about boots that a message about an end should include, at most maxBootsInEnd. Further boots get their
// own message.
//
// A boot is left out if the receiver has already got it. Such a boot can be older than the fault and still look newer, because a restart of
// the pager gives its alert a new StartsAt.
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

// bootWaitsForEnd returns whether a new warning about a boot is held back. That is so while the receiver awaits the end of an outage or of
// the loss of that node, because the message about that end will include the boot. The wait lasts at most allPagersTimeout.
func (r *Relay) bootWaitsForEnd(t receiver, boot Alert) bool {
	if boot.Labels["subject"] != EventSubject || r.Now().Sub(boot.StartsAt) >= allPagersTimeout {
		return false
	}

	return slices.ContainsFunc(r.sentLog.list(), func(record sentRecord) bool {
		return record.To == t.path && record.isOpen() && record.Alert.endIncludesBoot(boot)
	})
}
