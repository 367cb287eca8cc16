package relay

import (
	"maps"
	"strings"
	"testing"
	"time"
)

const resetOfPve1 = "Node pve1 was reset by the HA watchdog"

// newLabWithBoot returns the loss of pve1, which was sent, and the warning about a boot 3 minutes later.
func newLabWithBoot(t *testing.T, bootLabels map[string]string, state string) (l *resetLab, loss, boot Alert) {
	l = newResetLab(t)
	loss = l.loseNodeWithGuests("active")
	l.webhook(loss, "firing")
	l.want("the loss", toBoth(nodeStart)...)
	l.now = l.now.Add(3 * time.Minute)

	boot = l.fireWarning("NodeRebootedUnexpectedly")
	maps.Copy(boot.Labels, map[string]string{"subject": EventSubject, "node": "pve1", "boot": "7"})
	maps.Copy(boot.Labels, bootLabels)
	boot.Annotations["summary"] = resetOfPve1
	l.alerts[1].Status = state
	l.results["quorate:node_up"] = samples(`"node":"pve1"`, 1)
	l.pass(30 * time.Second)
	return l, loss, boot
}

func TestTheEndOfALossHasTheReasonOfTheBootInPlaceOfAWarning(t *testing.T) {
	l, loss, boot := newLabWithBoot(t, nil, "active")
	l.webhook(boot, "firing")
	l.want("before the end")

	l.webhook(loss, "resolved")
	if len(l.messages) != 2 || !strings.Contains(l.messages[0], "\n"+resetOfPve1) {
		t.Errorf("the end lacks the boot: %q", l.messages)
	}
	l.want("the end", toBoth("Solved: node pve1 is back (home)")...)

	l.now = l.now.Add(5 * time.Minute)
	l.webhook(boot, "firing")
	l.want("at the next interval")
}

func TestABootIsSentIfNoEndComes(t *testing.T) {
	l, _, boot := newLabWithBoot(t, nil, "active")
	l.webhook(boot, "firing")

	l.now = l.now.Add(5 * time.Minute)
	l.webhook(boot, "firing")
	l.want("at the next interval", toBoth("home: "+resetOfPve1)...)
}

func TestAnEndHasOnlyTheBootsOfItsFault(t *testing.T) {
	for name, c := range map[string]struct {
		labels map[string]string
		state  string
	}{
		"another node":    {map[string]string{"node": "pve2"}, "active"},
		"another cluster": {map[string]string{"cluster": "office"}, "active"},
		"a near miss":     {map[string]string{"boot": ""}, "active"},
		"it is silenced":  {nil, "suppressed"},
	} {
		l, loss, _ := newLabWithBoot(t, c.labels, c.state)
		l.webhook(loss, "resolved")
		if len(l.messages) != 2 || strings.Contains(l.messages[0], resetOfPve1) {
			t.Errorf("%s: %q", name, l.messages)
		}
	}
}

func TestAnEndHasTheFaultBeforeTheBoot(t *testing.T) {
	const hint = "In the last 3 minutes of its journal, a network driver hung."
	l, loss, boot := newLabWithBoot(t, map[string]string{"before": "network_driver"}, "active")
	boot.Annotations["description"] = hint
	l.pass(30 * time.Second)

	l.webhook(loss, "resolved")
	if len(l.messages) != 2 || !strings.Contains(l.messages[0], resetOfPve1+"\n"+hint) {
		t.Errorf("the end lacks the fault: %q", l.messages)
	}
}

// After a restart of the pager, the alert about an earlier boot has a new start.
func TestAnEndLacksABootThatWasSentBeforeItsFault(t *testing.T) {
	l := newResetLab(t)
	boot := l.fireWarning("NodeRebootedUnexpectedly")
	maps.Copy(boot.Labels, map[string]string{"subject": EventSubject, "node": "pve1", "boot": "6"})
	boot.Annotations["summary"] = resetOfPve1
	l.webhook(boot, "firing")
	l.want("the boot", toBoth("home: "+resetOfPve1)...)

	l.now = l.now.Add(30 * time.Minute)
	loss := l.loseNodeWithGuests("active")
	l.webhook(loss, "firing")
	l.want("the loss", toBoth(nodeStart)...)

	l.now = l.now.Add(3 * time.Minute)
	l.alerts[0].StartsAt = l.now
	l.results["quorate:node_up"] = samples(`"node":"pve1"`, 1)
	l.pass(30 * time.Second)
	l.webhook(loss, "resolved")
	if len(l.messages) != 2 || strings.Contains(l.messages[0], resetOfPve1) {
		t.Errorf("the end has the earlier boot: %q", l.messages)
	}
}

func TestABootThatTheUserHasMadeCriticalDoesNotWaitForAnEnd(t *testing.T) {
	l, _, boot := newLabWithBoot(t, map[string]string{"severity": "critical"}, "active")
	l.webhook(boot, "firing")
	l.want("at once", toBoth("CRITICAL home: "+resetOfPve1)...)
}
