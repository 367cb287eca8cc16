package collector

import (
	"maps"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

func vmID(vmid int) pve.GuestID { return pve.GuestID{Kind: pve.KindVM, VMID: vmid} }

// wantOutages compares the node, the name and the state of each guest.
func wantOutages(t *testing.T, scraped *Metrics, tracked faults.TrackerResult, want map[string]string) {
	t.Helper()
	var judged Metrics
	judged.addOutages(time.Now(), factsOf(scraped), &tracked, nil)

	got := map[string]string{}
	for s := range factsOf(&judged).Each(guestOutage.Name) {
		got[s.Label("id")] = s.Label("node") + "," + s.Label("name") + "," + s.Label("state")
	}
	if !maps.Equal(got, want) {
		t.Errorf("the outages are\n%v, want\n%v", got, want)
	}
}

func TestTheGuestsOfALostNodeHaveTheStateOfTheirOutlook(t *testing.T) {
	var m Metrics
	m.Add(nodeFailed, 1, "pve3")
	m.Add(nodeFailed, 0, "pve4")
	m.Add(guestStatus, 1, "qemu/100", "pve3", "io-error") // from before the loss

	tracked := faults.TrackerResult{Guests: []cluster.LastSeen{{VMID: 100, Name: "mail"}}}
	for i, outcome := range []forecast.Outcome{
		forecast.Starts, forecast.MayNotStart, forecast.StaysOff, forecast.Disarmed, forecast.WithoutHA, forecast.OutcomeUnknown,
	} {
		tracked.Lost = append(tracked.Lost, faults.LostGuest{ID: vmID(100 + i), Node: "pve3", Outlook: forecast.Outlook{Outcome: outcome}})
	}
	tracked.Lost = append(tracked.Lost, faults.LostGuest{ID: vmID(400), Node: "pve4"}, faults.LostGuest{ID: vmID(500), Node: "pve5"})

	wantOutages(t, &m, tracked, map[string]string{
		"qemu/100": "pve3,mail,restarting", "qemu/101": "pve3,,may_not_restart", "qemu/102": "pve3,,stays_off", "qemu/103": "pve3,,stays_off",
		"qemu/104": "pve3,,stays_off", "qemu/105": "pve3,,restart_unknown", "qemu/500": "pve5,,restart_unknown",
	})
}

func TestOnlyAVMThatNobodyHasPausedIsHalted(t *testing.T) {
	var m Metrics
	m.Add(ownNode, 1, "pve1")
	m.Add(guestStatus, 1, "qemu/100", "pve2", "io-error")
	m.Add(guestStatus, 1, "qemu/101", "pve2", "paused")
	m.Add(vmHalted, 1, "102", "guest-panicked")
	m.Add(vmHalted, 1, "103", "suspended")
	m.Add(vmSilent, 601, "104")
	m.Add(vmSilent, 60, "105")
	m.Add(migrationStopped, 31, "106")
	m.Add(migrationStopped, 5, "107")
	m.Add(migrationPaused, 31, "pve2", "qemu/108", "108")

	wantOutages(t, &m, faults.TrackerResult{}, map[string]string{
		"qemu/100": "pve2,,halted", "qemu/102": "pve1,,halted", "qemu/104": "pve1,,halted",
		"qemu/106": "pve1,,paused_after_migration", "qemu/108": "pve2,,paused_after_migration",
	})
}

func TestAGuestThatHasNotRunSinceTheLossOfItsNodeIsOff(t *testing.T) {
	var m Metrics
	m.Add(clusterQuorum, 1)
	m.Add(haCondition, 400, "lost", "qemu/103", "pve3")

	since := time.Now().Add(-time.Hour)
	wantOutages(t, &m, faults.TrackerResult{Off: []faults.OffGuest{
		{ID: vmID(100), Node: "pve3", Cause: faults.NodeLost, Since: since},
		{ID: vmID(101), Node: "pve3", Cause: faults.NodeLost, Since: since, NoAlert: true},
		{ID: vmID(102), Node: "pve3", Cause: faults.NodeLost}, // it runs again
		{ID: vmID(103), Node: "pve1", Cause: faults.UnderHA, Since: since, NoAlert: true},
		{ID: vmID(104), Node: "pve1", Cause: faults.Ended, Since: since},
	}}, map[string]string{"qemu/100": "pve3,,off", "qemu/103": "pve1,,off"})
}

func TestAGuestThatHasMissedItsStartIsOffBeforeItsConfirmation(t *testing.T) {
	now := time.Now()
	var m Metrics
	m.Add(tasksRunning, 0, "pve1", "other")
	m.Add(tasksRunning, 1, "pve2", "other")
	m.Add(bootTime, float64(now.Add(-2*time.Minute).Unix()), "pve2", "orderly", "", "read")
	for _, g := range []struct {
		id, node string
		offFor   time.Duration
	}{
		{"qemu/100", "pve1", 75 * time.Second},
		{"qemu/101", "pve1", 0},                // it can look off for one scrape
		{"qemu/102", "pve1", 75 * time.Second}, // it has the tag no-alert
		{"qemu/200", "pve2", 75 * time.Second}, // it may wait in Start all
		{"qemu/300", "pve3", 75 * time.Second}, // only its own node knows that
	} {
		m.Add(guestOffAt, float64(now.Add(-g.offFor).Unix()), g.node, g.id, "", string(faults.UnderHA))
	}
	tracked := faults.TrackerResult{Off: []faults.OffGuest{{ID: vmID(102), NoAlert: true}}}

	j := NewCoreMetrics(now.Add(-time.Hour))
	var first, confirmed Metrics
	j.Observe(&first, now, factsOf(&m), &tracked)
	wantJudged(t, factsOf(&first), guestOutage, "id", map[string]float64{"qemu/100": 1})

	j.Observe(&confirmed, now.Add(faults.GuestDoubtDelay), factsOf(&m), &tracked)
	wantJudged(t, factsOf(&confirmed), guestOutage, "id", map[string]float64{})
	wantJudged(t, factsOf(&confirmed), guestDown, "id", map[string]float64{"qemu/100": 1, "qemu/101": 1, "qemu/102": 0, "qemu/200": 0, "qemu/300": 1})
}

func TestWithoutQuorumAnHAGuestIsOffOnlyWithAWitness(t *testing.T) {
	var m Metrics
	m.Add(clusterQuorum, 0)
	m.Add(nodeNotJoined, 1, "pve1")
	for _, g := range []struct{ id, node, requested, state, tags string }{
		{"qemu/100", "pve1", "started", "started", ""},
		{"qemu/101", "pve1", "stopped", "stopped", ""},
		{"qemu/102", "pve1", "started", "started", "no-alert"},
		{"qemu/103", "pve2", "started", "error", ""},
		{"qemu/104", "pve2", "started", "started", ""},
	} {
		m.Add(pveGuestInfo, 1, g.id, g.node, "", "qemu", "0", g.tags)
		m.Add(haServiceNode, 1, g.id, g.node)
		m.Add(haRequestedState, 1, g.id, g.requested)
		m.Add(haState, 1, g.id, g.state)
	}

	wantOutages(t, &m, faults.TrackerResult{}, map[string]string{"qemu/100": "pve1,,not_started", "qemu/103": "pve2,,off"})
}

func TestAGuestThatARebootHasFrozenIsOffOnlyWhenItsNodeIsLateToJoin(t *testing.T) {
	for uptime, want := range map[time.Duration]map[string]string{
		0:        {"qemu/100": "pve1,,not_started"},
		joinTime: {"qemu/100": "pve1,,not_started", "qemu/101": "pve1,,not_started"},
	} {
		var m Metrics
		m.Add(clusterQuorum, 0)
		m.Add(nodeNotJoined, 1, "pve1")
		m.Add(bootTime, float64(time.Now().Add(-uptime).Unix()), "pve1", "orderly", "", "read")
		for id, state := range map[string]string{"qemu/100": "started", "qemu/101": "freeze"} {
			m.Add(haServiceNode, 1, id, "pve1")
			m.Add(haRequestedState, 1, id, "started")
			m.Add(haState, 1, id, state)
		}
		wantOutages(t, &m, faults.TrackerResult{}, want)
	}
}

func TestATokenKnowsTheGuestsOnlyIfTheirTasksStatesAndSettingsAreRead(t *testing.T) {
	sourceUp := NewGauge(metricname.SourceUp, "", "source")
	for name, c := range map[string]struct {
		quorum, api float64
		more        func(*Metrics)
		want        bool
	}{
		"all is read":      {1, 1, func(*Metrics) {}, true},
		"no quorum":        {0, 1, func(*Metrics) {}, false},
		"the API fails":    {1, 0, func(*Metrics) {}, false},
		"an unread node":   {1, 1, func(m *Metrics) { m.Add(remoteNodeUp, 0, "pve2") }, false},
		"no pvestatd":      {1, 1, func(m *Metrics) { m.Add(nodeStatusUnknown, 1, "pve1") }, false},
		"an unread option": {1, 1, func(m *Metrics) { m.Add(pveGuestInfo, 1, "qemu/102", "pve1", "", "qemu", "0", "") }, false},
	} {
		var m Metrics
		m.Add(clusterQuorum, c.quorum)
		m.Add(sourceUp, c.api, "pve")
		m.Add(remoteNodeUp, 1, "pve1")
		m.Add(tasksRunning, 0, "pve1", "other")
		m.Add(pveGuestInfo, 1, "qemu/100", "pve1", "", "qemu", "0", "")
		m.Add(pveUp, 1, "qemu/100")
		m.Add(pveGuestInfo, 1, "qemu/101", "pve1", "", "qemu", "0", "")
		m.Add(pveOnBoot, 0, "qemu/101", "pve1", "qemu")
		m.Add(pveGuestInfo, 1, "qemu/900", "pve1", "", "qemu", "1", "")
		c.more(&m)

		if got := factsOf(&m).knowsGuests(); got != c.want {
			t.Errorf("%s: the guests are known: %t, want %t", name, got, c.want)
		}
	}
}

func TestANodeThatOmitsTheCopiesKeepsOnlyTheOutagesThatItHasWitnessed(t *testing.T) {
	var m Metrics
	m.Add(nodeFailed, 1, "pve2")
	m.Add(guestOutage, 1, "pve1", "qemu/100", "", string(outageHalted))
	m.Add(guestOutage, 1, "pve2", "qemu/200", "", string(outageStaysOff))
	m.Add(guestOutage, 1, "pve3", "qemu/300", "", string(outageRestartUnknown))

	f := factsOf(&m)
	(&ring{self: "pve1"}).omitFaultsOfOthers(f)
	wantJudged(t, f, guestOutage, "id", map[string]float64{"qemu/100": 1, "qemu/200": 1})
}

func TestAGuestOfALostNodeIsDownOnlyIfItFailsOnItsNewNode(t *testing.T) {
	now := time.Now()
	var m Metrics
	for _, id := range []string{"qemu/100", "qemu/101"} {
		m.Add(guestOffAt, float64(now.Add(-time.Hour).Unix()), "pve1", id, "", string(faults.NodeLost))
	}
	tracked := faults.TrackerResult{Off: []faults.OffGuest{{ID: vmID(100), FailsOnNewNode: true}, {ID: vmID(101)}}}

	var judged Metrics
	NewCoreMetrics(now).Observe(&judged, now, factsOf(&m), &tracked)
	wantJudged(t, factsOf(&judged), guestDown, "id", map[string]float64{"qemu/100": 1})
}
