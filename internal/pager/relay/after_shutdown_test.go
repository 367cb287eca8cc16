package relay

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// writeShutdownState writes the file with the state of the last shutdown, as `quorate shutdown` does.
func (l *resetLab) writeShutdownState(state string) {
	metric := `quorate_shutdown_timestamp_seconds{state="` + state + `",missing=""} 1` + "\n"
	if err := os.WriteFile(l.relay.Shutdown, []byte(metric), 0o600); err != nil {
		l.t.Fatal(err)
	}
}

// bootAfterShutdown returns a relay that has found this state of the last shutdown at its start.
func bootAfterShutdown(t *testing.T, state string) *resetLab {
	l := newResetLab(t)
	l.relay.Shutdown = filepath.Join(t.TempDir(), "shutdown.prom")
	l.writeShutdownState(state)
	l.step = l.relay.Stepper()
	return l
}

// Alertmanager applies the inhibitions before it waits for its peers. So its webhook can come after the start has ended.
func TestALateWebhookFromTheBootAfterAShutdownIsNotSent(t *testing.T) {
	l := bootAfterShutdown(t, "off")
	a := l.fire(pager.QuorumAlert, "suppressed")
	a.Labels["subject"] = "quorum"
	l.pass(150 * time.Second) // the start of Prometheus, its second attempt to send ClusterOff, and the wait for two peers

	l.writeShutdownState("back")
	l.webhook(a, "firing")
	l.want("after the start")
}

// After an upgrade of the pager, ClusterOff can still fire for the last start, and reach the new Alertmanager only a minute later.
func TestAShutdownJustAfterARestartOfThePagerIsNoLossOfQuorum(t *testing.T) {
	l := bootAfterShutdown(t, "back")
	l.pass(25 * time.Second)
	l.writeShutdownState("off")
	l.pass(35 * time.Second)

	a := l.fire(pager.QuorumAlert, "active")
	a.Labels["subject"] = "quorum"
	l.pass(5 * time.Second)
	l.alerts[0].Status = "suppressed"
	l.pass(10 * time.Minute)
	l.want("in the shutdown")
}

func TestAFailingDiskDoesNotWaitInTheBootAfterAShutdown(t *testing.T) {
	l := bootAfterShutdown(t, "off")
	a := l.fire("DiskFailing", "active")
	a.Labels["subject"] = "hardware"

	l.webhook(a, "firing")
	l.want("at once", toBoth("CRITICAL home: DiskFailing")...)
}

// In the boot after a shutdown, the alert about quorum can reach Alertmanager before ClusterOff.
func TestTheBootAfterAShutdownIsNoLossOfQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		state       string
		after       func(*resetLab)
		first, then []string
	}{
		"the inhibition comes":      {"off", func(l *resetLab) { l.alerts[0].Status = "suppressed" }, nil, nil},
		"the alert ends before it":  {"off", func(l *resetLab) { l.alerts = nil }, nil, nil},
		"no inhibition comes":       {"off", func(*resetLab) {}, nil, toBoth(quorumStart)},
		"the last shutdown is over": {"back", func(*resetLab) {}, toBoth(quorumStart), nil},
	} {
		l := bootAfterShutdown(t, c.state)
		a := l.fire(pager.QuorumAlert, "active")
		a.Labels["subject"] = "quorum"
		l.webhook(a, "firing")
		l.pass(15 * time.Second)
		l.want(name+", at first", c.first...)

		c.after(l)
		l.pass(10 * time.Minute)
		l.want(name+", later", c.then...)
	}
}

func TestEachShutdownIsAnnouncedOnce(t *testing.T) {
	l := newResetLab(t)
	announce := func(began string) {
		a := l.fire(pager.ShutdownAlert, "active")
		a.Labels["severity"] = "warning"
		a.Labels[pager.NoticeTimeLabel] = began
		l.webhook(a, "firing")
		l.pass(50 * time.Second)
	}

	announce("100")
	l.want("at the shutdown", toBoth("home: "+pager.ShutdownAlert)...)
	l.reset()
	announce("100")
	l.want("after a quick boot")
	announce("200")
	l.want("at the next shutdown", toBoth("home: "+pager.ShutdownAlert)...)
}

// Alertmanager prepares a webhook before it waits for its peers, so the state of the cluster can have changed when the relay gets it.
func TestANoticeIsNotSentAfterTheOppositeHasHappened(t *testing.T) {
	for _, c := range []struct {
		alert, state string
		want         []string
	}{
		{pager.StartedAlert, "off", nil},
		{pager.StartedAlert, "back", toBoth("home: " + pager.StartedAlert)},
		{pager.ShutdownAlert, "back", nil},
		{pager.ShutdownAlert, "off", toBoth("home: " + pager.ShutdownAlert)},
	} {
		l := bootAfterShutdown(t, c.state)
		a := l.fire(c.alert, "active")
		a.Labels["severity"] = "warning"
		a.Labels[pager.NoticeTimeLabel] = "100"

		l.webhook(a, "firing")
		l.want(c.alert+" in the state "+c.state, c.want...)
	}
}

// resetWithShutdownFile resets the node, which keeps the file with the state of the last shutdown.
func (l *resetLab) resetWithShutdownFile() {
	file := l.relay.Shutdown
	l.reset()
	l.relay.Shutdown = file
	l.step = l.relay.Stepper()
}

func TestAStaleShutdownFileOnlyDelaysALossOfQuorum(t *testing.T) {
	for name, firesAgain := range map[string]bool{"the alert is gone": false, "it fires in the boot": true} {
		l := bootAfterShutdown(t, "off")
		l.pass(time.Minute)
		l.fire(pager.QuorumAlert, "active").Labels["subject"] = "quorum"
		l.pass(time.Minute)
		l.want("before the reset")

		l.resetWithShutdownFile()
		if firesAgain {
			l.fire(pager.QuorumAlert, "active").Labels["subject"] = "quorum"
		}
		l.pass(time.Minute)
		l.alerts = nil
		l.results[quorumNow] = samples("", 1)
		l.pass(10 * time.Minute)
		l.want(name, toBoth(quorumLate)...)
	}
}

func TestAPowerOffBeforeTheInhibitionCausesNoLateMessage(t *testing.T) {
	l := bootAfterShutdown(t, "back")
	l.writeShutdownState("off")
	l.fire(pager.QuorumAlert, "active").Labels["subject"] = "quorum"
	l.pass(5 * time.Second)

	l.resetWithShutdownFile()
	l.pass(10 * time.Minute)
	l.want("after the boot")
}
