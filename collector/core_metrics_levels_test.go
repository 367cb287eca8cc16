package collector

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// wantSeries compares the series of a metric, each as the values of these labels and its own value.
func wantSeries(t *testing.T, m *Metrics, family *Family, labels string, want ...string) {
	t.Helper()
	var got []string
	for s, value := range m.families.Each(family.Name) {
		var text string
		for label := range strings.FieldsSeq(labels) {
			text += s.Label(label) + " "
		}
		got = append(got, fmt.Sprint(text, value))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%s has\n%q, want\n%q", family.Name, got, want)
	}
}

func (m *Metrics) addTestGuest(id, node, template string) {
	values := map[string]string{"id": id, "node": node, "template": template}
	var labels []string
	for _, name := range pveGuestInfo.Labels {
		labels = append(labels, values[name])
	}
	m.Add(pveGuestInfo, 1, labels...)
}

func TestEachOutageHasALevelAndAKind(t *testing.T) {
	var scraped, judged Metrics
	scraped.Add(nodeFailed, 1, "pve3")
	for i, state := range []outageState{
		outageRestarting, outageRestartUnknown, outageMayNotRestart, outageStaysOff, outageHalted, outagePaused, outageOff, outageNotStarted,
	} {
		judged.Add(guestOutage, 1, "pve3", vmID(100+i).Label(), "", string(state))
	}
	judged.Add(guestOutage, 1, "pve4", "qemu/400", "", string(outageStaysOff))
	for down := range 3 {
		judged.Add(guestDown, float64(down), "pve1", vmID(500+down).Label(), "")
	}

	judged.addOutageLevels(factsOf(&scraped))
	wantSeries(t, &judged, outageLevel, "id kind own", "qemu/100 lost  5", "qemu/101 lost  6", "qemu/102 lost  7", "qemu/103 lost  8",
		"qemu/104 halted  9", "qemu/105 paused  9", "qemu/106 off  4", "qemu/107 lost  4", "qemu/400 absent  8", "qemu/501 down true 4")
}

func TestAnExporterDisputesOnlyWhatItKnowsBetter(t *testing.T) {
	var seen []cluster.LastSeen
	for node := 1; node <= 3; node++ {
		seen = append(seen, cluster.LastSeen{VMID: 100 * node, Kind: pve.KindVM, Node: fmt.Sprint("pve", node)})
	}

	for name, tt := range map[string]struct {
		quorum, running float64
		more            func(scraped, judged *Metrics)
		want            []string
	}{
		"on an ordinary day": {1, 1, func(_, _ *Metrics) {}, nil},
		"it is cut off":      {0, 1, func(_, _ *Metrics) {}, []string{"qemu/100 absent 1", "qemu/100 lost 1"}},
		"it has reset":       {0, 0, func(_, _ *Metrics) {}, nil},
		"its quorum is forced": {1, 1, func(m, _ *Metrics) { m.Add(pveUp, 0, "node/pve2") },
			[]string{"qemu/100 absent 1", "qemu/100 lost 1"}},
		"it saw a shutdown": {1, 0, func(m, _ *Metrics) { m.Add(nodeFailed, 0, "pve2"); m.Add(nodeFailed, 1, "pve3") },
			[]string{"qemu/200 absent 1"}},
		"it sees processes": {1, 1, func(m, _ *Metrics) {
			m.Add(guestProcessUp, 1, "pve1", "qemu/100", "")
			m.Add(guestProcessUp, 0, "pve1", "qemu/101", "")
		}, []string{"qemu/100 off 1"}},
		"it has two excuses": {1, 1, func(_, m *Metrics) {
			m.Add(guestExcused, 1, "qemu/100", "")
			m.Add(guestExcused, 1, "qemu/100", excusedByFailover)
		}, []string{"qemu/100 down 1"}},
		"a paused VM has left": {1, 1, func(m, _ *Metrics) { m.Add(migrationMovedPaused, 7, "100") }, []string{"qemu/100 paused 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			var scraped, judged Metrics
			scraped.Add(clusterQuorum, tt.quorum)
			scraped.Add(guestsRunning, tt.running, "pve1")
			tt.more(&scraped, &judged)
			judged.addDisputes(factsOf(&scraped), seen)
			wantSeries(t, &judged, outageDisputed, "id kind", tt.want...)
		})
	}
}

func TestAllGuestsRunNeedsTheStateOfEach(t *testing.T) {
	for name, tt := range map[string]struct {
		known float64
		more  func(*Metrics)
		want  string
	}{
		"all run":         {1, func(*Metrics) {}, "3"},
		"a template":      {1, func(m *Metrics) { m.addTestGuest("qemu/101", "pve1", "1") }, "3"},
		"a stopped guest": {1, func(m *Metrics) { m.addTestGuest("qemu/101", "pve1", "0"); m.Add(pveUp, 0, "qemu/101") }, "2"},
		"a paused guest":  {1, func(m *Metrics) { m.Add(guestStatus, 1, "qemu/100", "pve1", "paused") }, "2"},
		"no process":      {1, func(m *Metrics) { m.Add(guestProcessUp, 0, "pve1", "qemu/100", "") }, "2"},
		"an offline node": {1, func(m *Metrics) { m.Add(pveUp, 0, "node/pve2") }, "2"},
		"an old status":   {1, func(m *Metrics) { m.Add(pveUp, 0, "node/pve1") }, "1"},
		"no pvestatd":     {1, func(m *Metrics) { m.addTestGuest("qemu/101", "pve1", "0") }, "1"},
		"a hanging guest": {1, func(m *Metrics) { m.Add(guestAffected, 1, "pve1", "qemu/100", "", "storage", "") }, "1"},
		"an unread node":  {0, func(*Metrics) {}, "0"},
		"no right to see": {1, func(m *Metrics) { *m = Metrics{} }, "4"},
	} {
		t.Run(name, func(t *testing.T) {
			var scraped, judged Metrics
			scraped.addTestGuest("qemu/100", "pve1", "0")
			scraped.Add(pveUp, 1, "qemu/100")
			tt.more(&scraped)
			judged.Add(guestsKnown, tt.known)
			judged.addLevels(factsOf(&scraped), nil)
			wantSeries(t, &judged, guestsOverview, "", tt.want)
		})
	}
}

func TestTheLevelOfAnHAGuestIsItsWorstState(t *testing.T) {
	var scraped, judged Metrics
	scraped.Add(guestsRunning, 1, "pve1")
	scraped.Add(pveUp, 0, "node/pve3")
	scraped.Add(haState, 1, "node/pve2", "error")
	guest := func(id, node, requested, state string, up ...float64) {
		scraped.addTestGuest(id, node, "0")
		scraped.Add(haRequestedState, 1, id, requested)
		if state != "" {
			scraped.Add(haState, 1, id, state)
		}
		for _, value := range up {
			scraped.Add(pveUp, value, id)
		}
	}
	guest("qemu/100", "pve1", "started", "started", 1)
	guest("qemu/101", "pve1", "stopped", "stopped", 0)
	guest("qemu/102", "pve1", "started", "started", 0)
	guest("qemu/103", "pve1", "started", "migrate", 1)
	guest("qemu/104", "pve1", "started", "freeze", 0)
	guest("qemu/105", "pve1", "started", "error", 0)
	guest("qemu/106", "pve1", "started", "started", 1)
	judged.Add(guestOutage, 1, "pve1", "qemu/106", "", string(outageHalted))
	guest("qemu/107", "pve1", "started", "started") // it has no status
	guest("qemu/200", "pve2", "started", "started", 1)
	guest("qemu/201", "pve2", "started", "started", 1)
	scraped.Add(guestStatus, 1, "qemu/201", "pve2", "io-error")
	guest("qemu/202", "pve2", "started", "started", 0)
	scraped.Add(haCondition, 100, "lost", "qemu/202", "pve3")
	guest("qemu/203", "pve2", "started", "started", 0)
	judged.Add(failoverFailed, 1, "qemu/203", "pve3")
	guest("qemu/300", "pve3", "started", "") // the master was lost
	scraped.Add(guestStatus, 1, "qemu/300", "pve3", "io-error")

	judged.addHALevels(factsOf(&scraped))
	wantSeries(t, &judged, haLevel, "id witness", "qemu/100 true 0", "qemu/101 true 1", "qemu/102 true 2", "qemu/103 true 2", "qemu/104 true 4",
		"qemu/105 true 6", "qemu/106 true 5", "qemu/200 false 0", "qemu/201 false 5", "qemu/202 false 3", "qemu/203 false 5", "qemu/300 false 3")
}
