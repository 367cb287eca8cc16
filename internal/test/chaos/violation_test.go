package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/test/testkit"
)

// playDeaf plays a cluster with running guests whose reader gets no message of the product. Then it calls then, which can be nil.
func playDeaf(t *testing.T, s shape, lasts time.Duration, events []event, then func(*sequence)) *sequence {
	t.Helper()
	startAll := func(w *world) {
		for _, g := range w.guests {
			g.wanted, g.running, g.onBoot = true, true, true
		}
	}

	o := options{prepare: startAll, deliver: func(*node, string) {}, skipViews: true, until: warmUp + lasts}
	return playThen(t, testBundle(t), plan{seed: 1, shape: s, events: events, aftermath: lasts}, o, func(t *testing.T, s *sequence) error {
		if then == nil {
			return nil
		}
		s.violations = nil
		then(s)
		return s.reader.checkOmissions(t.Context())
	})
}

func effectsOf(s *sequence) (all []effect) {
	for _, v := range s.violations {
		if !slices.Contains(all, v.effect) {
			all = append(all, v.effect)
		}
	}
	slices.Sort(all)
	return all
}

func wantEffects(t *testing.T, s *sequence, want ...effect) {
	t.Helper()
	slices.Sort(want)
	if got := effectsOf(s); !slices.Equal(got, want) {
		t.Errorf("the effects are %q, want %q:\n%s%+v", got, want, s.diary(s.world.now), s.violations)
	}
}

func lasting(action string, pick int) event {
	return event{at: warmUp, lasts: never, action: action, pick: pick}
}

func threeNodes(osds int) shape {
	return shape{nodes: 3, guestsPerNode: 1, osdsPerNode: osds, links: 2, bootTime: time.Minute}
}

func TestSilenceIsHarmOnlyAboutAnOutage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, tt := range []struct {
		name   string
		events []event
		lasts  time.Duration
		want   []effect
	}{
		{"a halted VM, just after its limit", []event{lasting("io-error", 0)}, 4 * time.Minute, []effect{lateMessage}},
		{"a halted VM", []event{lasting("io-error", 0)}, 6 * time.Minute, []effect{lateMessage, silentOutage}},
		{"a link", []event{lasting("link-down", 0)}, 11 * time.Minute, []effect{lateMessage, missingWarning}},
		{
			"a VM that is resumed after its limit", []event{{at: warmUp, lasts: 4 * time.Minute, action: "io-error"}}, 6 * time.Minute,
			[]effect{lateMessage, silentOutage},
		},
		{"a VM that is resumed in time", []event{{at: warmUp, lasts: 2 * time.Minute, action: "io-error"}}, 6 * time.Minute, nil},
		// All OSDs stay up, so the exemption for the time in which Ceph notices a lost one must end.
		{"PGs that do not peer", []event{lasting(string(pgsPeering), 0)}, 8 * time.Minute, []effect{lateMessage, silentOutage}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			wantEffects(t, playDeaf(t, threeNodes(1), tt.lasts, tt.events, nil), tt.want...)
		})
	}
}

func TestEachExemptionHasALimit(t *testing.T) {
	var reasons []string
	for _, e := range exemptions() {
		if e.limit <= 0 || e.limit > 30*time.Minute {
			t.Errorf("%q has the limit %s", e.reason, e.limit)
		}
		if slices.Contains(reasons, e.reason) {
			t.Errorf("two exemptions share their time, because both have the reason %q", e.reason)
		}
		reasons = append(reasons, e.reason)
	}
}

// A draft is a message that a test sends in place of the relay.
type draft struct {
	from                  int // index of the pager
	alert, node, severity string
	summary, description  string
	end                   string // the title of its end; "" for its start
}

func (d draft) firing() relay.Alert {
	return relay.Alert{
		Status:      "firing",
		Labels:      map[string]string{"alertname": d.alert, "node": d.node, "severity": d.severity},
		Annotations: map[string]string{"summary": d.summary},
	}
}

func (d draft) send(s *sequence) {
	a := d.firing()
	text := d.summary + "\n" + d.description
	if d.end != "" {
		a.Status = "resolved"
		a.EndsAt = time.Now()
		text = d.end + "\n" + d.description
	}
	s.reader.read(message{from: s.monitors[d.from], hook: relay.Message{Alerts: []relay.Alert{a}}, text: text})
}

func (d draft) with(description string) draft {
	d.description = description
	return d
}

func (d draft) ending(title string) draft {
	d.end = title
	return d
}

// solved returns the end with the words of the relay.
func (d draft) solved() draft {
	a := d.firing()
	a.Status = "resolved"
	return d.ending("Solved: " + solvedLine(a))
}

func (d draft) fromPager(i int) draft {
	d.from = i
	return d
}

func TestTheModelDecidesTheEffectOfAMessage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	nodeDown := draft{alert: "NodeDown", node: "pve3", severity: "critical", summary: "Node pve3 is down"}
	nodeDownWithGuest := nodeDown.with("The state of 1 guest is unknown: vm:102 (srv-ac).")
	noQuorum := draft{alert: "ClusterQuorumLost", severity: "critical", summary: "The cluster has no quorum"}
	cutOff := draft{alert: "ClusterQuorumLost", severity: "critical", summary: "No quorum on pve1: cut off from pve2, pve3"}
	cutOff.description = "2 guests may be off: vm:101 (srv-ab), vm:102 (srv-ac)."
	full := draft{alert: "StorageFull", node: "pve3", severity: "warning", summary: "Storage local of pve3 is full"}
	fullIsSolved := full.solved()
	fullIsInDoubt := full.ending("Ended: Prometheus no longer reports this, and it may not be solved: " + full.summary)

	withPagers := threeNodes(0)
	withPagers.setup = onNodes
	pve3IsOff, pve3IsFull := lasting("power-loss", 2), lasting(string(storageFull), 2)
	for _, tt := range []struct {
		name   string
		shape  shape
		events []event
		drafts []draft
		want   []effect
	}{
		{"a dead node with its guest", threeNodes(0), []event{pve3IsOff}, []draft{nodeDownWithGuest}, nil},
		{"a dead node without its guest", threeNodes(0), []event{pve3IsOff}, []draft{nodeDown}, []effect{omittedGuests}},
		{
			"a dead node without the guests that hang on the others", threeNodes(1), []event{lasting("osd-fails", 0), pve3IsOff},
			[]draft{nodeDownWithGuest}, []effect{omittedGuests},
		},
		{"a healthy node is down", threeNodes(0), nil, []draft{nodeDown}, []effect{falseCritical, unwitnessed}},
		{"a node that does not answer is down", threeNodes(0), []event{lasting("isolation", 2)}, []draft{nodeDown}, []effect{unwitnessed}},
		{
			"a node that Ceph has lost too is down", threeNodes(1), []event{lasting("isolation", 2), lasting("ceph-cables-pulled", 2)},
			[]draft{nodeDownWithGuest}, nil,
		},
		{
			"a node is cut off from dead ones, of which one had lost a cable", withPagers,
			[]event{pve3IsOff, lasting("management-cable-pulled", 1), {at: warmUp + 2*time.Minute, lasts: never, action: "power-loss", pick: 1}},
			[]draft{cutOff}, []effect{falseCritical},
		},
		{"a node is cut off", withPagers, []event{lasting("isolation", 0)}, []draft{cutOff}, nil},
		{"a node is cut off from dead ones", withPagers, []event{pve3IsOff, lasting("power-loss", 1)}, []draft{cutOff}, []effect{falseCritical}},
		{
			"a guest runs again on a dead node", threeNodes(0), []event{pve3IsOff, lasting("cut-off", 1)},
			[]draft{noQuorum.with("Guest vm:102 (srv-ac) runs again.")},
			[]effect{falseAllClear},
		},
		{"a false warning", threeNodes(0), nil, []draft{full}, []effect{falseSentence}},
		{"an end too early", threeNodes(0), []event{pve3IsFull}, []draft{full, fullIsSolved}, []effect{falseAllClear}},
		{"a doubt about a lasting fault", threeNodes(0), []event{pve3IsFull}, []draft{full, fullIsInDoubt}, nil},
		{
			"a doubt after the end", threeNodes(0), []event{{at: warmUp, lasts: 2 * time.Minute, action: pve3IsFull.action, pick: 2}},
			[]draft{full, fullIsSolved, fullIsInDoubt}, []effect{falseSentence},
		},
		{
			"a start after the end, by a pager without a path", withPagers,
			[]event{{at: warmUp, lasts: 2 * time.Minute, action: pve3IsFull.action, pick: 2}, lasting("management-cable-pulled", 1)},
			[]draft{full, fullIsSolved, full.fromPager(1)}, []effect{allowedRepeat},
		},
		{"a repeat by a pager that knows of the first", withPagers, []event{pve3IsFull}, []draft{full, full.fromPager(1)}, []effect{needlessRepeat}},
		{
			"a repeat by a pager without a path to the first", withPagers, []event{pve3IsFull, lasting("management-cable-pulled", 1)},
			[]draft{full, full.fromPager(1)}, []effect{allowedRepeat},
		},
		{
			"a repeat by a pager that has lost its data", withPagers, []event{pve3IsFull, {at: warmUp + 2*time.Minute, lasts: tick, action: "new-pager", pick: 1}},
			[]draft{full, full.fromPager(1)}, []effect{allowedRepeat},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := playDeaf(t, tt.shape, 3*time.Minute, tt.events, func(s *sequence) {
				for _, d := range tt.drafts {
					d.send(s)
				}
			})
			wantEffects(t, s, tt.want...)
		})
	}
}

func TestTheEndOfAnOutageMustNameTheGuestsThatAreStillOff(t *testing.T) {
	testkit.Slow(t)
	start := draft{alert: "ClusterQuorumLost", severity: "critical", summary: "The cluster has no quorum"}
	end := start.ending("Solved: the cluster has quorum again")
	const first = " guests may be off: ct:100 (srv-aa)"
	const named = "Not yet seen running again: 3 guests: ct:100 (srv-aa), vm:101 (srv-ab), vm:102 (srv-ac)"

	// The nodes boot after 2 minutes, and start their guests 30 s later.
	blackout := []event{{at: warmUp, lasts: time.Minute, action: "blackout"}}
	for description, want := range map[string][]effect{
		"":                           {omittedGuests},
		named:                        nil,
		"2" + first + " and 1 more.": {omittedGuests},
		"3" + first + " and 2 more.": nil,
		"4" + first + " and 3 more.": {omittedGuests},
	} {
		s := playDeaf(t, threeNodes(0), 2*time.Minute+tick, blackout, func(s *sequence) {
			start.send(s)
			s.reader.announcements = nil
			end.with(description).send(s)
		})
		wantEffects(t, s, want...)
	}
}

func TestAnEndNeedNotNameTheGuestsThatRunAgain(t *testing.T) {
	start := draft{alert: "ClusterQuorumLost", severity: "critical", summary: "The cluster has no quorum"}
	end := start.ending("Solved: the cluster has quorum again")
	withHA := threeNodes(0)
	withHA.ha = true

	// All guests run again when the messages are read.
	switchFails := []event{{at: warmUp, lasts: 150 * time.Second, action: "cut-off"}, {at: warmUp, lasts: 150 * time.Second, action: "cut-off"}}
	s := playDeaf(t, withHA, 4*time.Minute, switchFails, func(s *sequence) {
		if off := where(s.world.guests, func(g *guest) bool { return !g.running }); off != nil {
			t.Errorf("%s is off:\n%s", off[0].name, s.diary(s.world.now))
		}
		start.send(s)
		end.send(s)
	})
	wantEffects(t, s)
}

func TestOnlyAnOutageExplainsTheSilenceAboutAnOutage(t *testing.T) {
	// Without the exporter of its node, nothing shows the crash of a guest without HA.
	events := []event{lasting("exporter-down", 0), lasting("guest-crash", 0)}
	startsAtBoot := func(w *world) {
		g := w.guests[0]
		g.wanted, g.running, g.onBoot = true, true, true
	}

	p := plan{seed: 1, shape: threeNodes(0), events: events}
	exporterIsReported := func(t *testing.T, s *sequence) error {
		if len(s.reader.standing) != 1 {
			t.Errorf("want only the message about the exporter:\n%s", s.diary(s.world.now))
		}
		return nil
	}
	for lasts, want := range map[time.Duration][]effect{20 * time.Minute: nil, 25 * time.Minute: {lateMessage, silentOutage}} {
		p.aftermath = lasts
		wantEffects(t, playThen(t, testBundle(t), p, options{prepare: startsAtBoot, skipViews: true}, exporterIsReported), want...)
	}
}

func TestFaultsCountOnlyWhileTheyLastTogether(t *testing.T) {
	const minute = time.Minute
	at := func(start, lasts time.Duration, action string, pick int) event {
		return event{at: start * minute, lasts: lasts * minute, action: action, pick: pick}
	}

	for _, tt := range []struct {
		name   string
		events []event
		want   int
	}{
		{"normal work", []event{at(1, 5, "reboot", 0), at(1, 5, "prometheus-restart", 0)}, 0},
		{"one cause with many effects", []event{at(1, 5, "blackout", 0)}, 1},
		{"one after the other", []event{at(1, 2, "osd-fails", 0), at(5, 2, "mon-fails", 0), at(9, 2, "power-loss", 0)}, 1},
		{"a chain", []event{at(1, 5, "osd-fails", 0), at(5, 5, "mon-fails", 0), at(9, 2, "power-loss", 0)}, 2},
		{"three at once", []event{at(1, 9, "osd-fails", 0), at(5, 5, "mon-fails", 0), at(9, 2, "power-loss", 0)}, 3},
		{"a node that still boots", []event{at(1, 1, "power-loss", 0), {at: 2*minute + 6*tick, lasts: minute, action: "osd-fails", pick: 1}}, 2},
		{"a crash of corosync that the watchdog repairs", []event{at(1, 20, "corosync-crash", 0), at(10, 2, "osd-fails", 1)}, 1},
		{"a crashed guest that HA restarts", []event{at(1, 20, "guest-crash", 0), at(10, 2, "osd-fails", 1)}, 1},
		{"a halted VM whose node is reset", []event{at(1, 20, "io-error", 1), at(2, 1, "blackout", 0), at(10, 2, "osd-fails", 0), at(10, 2, "mon-fails", 0)}, 2},
		{"an event with two faults", []event{at(1, 10, "slow-fence", 0)}, 2},
	} {
		s := threeNodes(1)
		s.ha = true
		w := newWorld(s, 1)
		oneHAGuestPerNode(w)
		for ; w.now < 30*minute; w.now += tick {
			for _, e := range where(tt.events, func(e event) bool { return e.at == w.now }) {
				w.begin(e)
			}
			w.step()
		}

		if w.mostFaults != tt.want {
			t.Errorf("%s: %d faults at once, want %d", tt.name, w.mostFaults, tt.want)
		}
	}
}

func TestOnlyAFaultOfTheTestAndHarmWithFewFaultsFail(t *testing.T) {
	needing := func(e effect, faults int) example { return example{violation: violation{effect: e, faults: faults}} }
	for _, tt := range []struct {
		name     string
		effect   effect
		shortest []example
		want     bool
	}{
		{"a fault of the test", unknownForm, nil, true},
		{"a late message", lateMessage, nil, false},
		{"a false view", falseView, nil, false},
		{"harm that was not shortened", silentOutage, nil, true},
		{"harm with two faults", silentOutage, []example{needing(silentOutage, 2)}, true},
		{"harm with three faults", silentOutage, []example{needing(silentOutage, 3)}, false},
		{"the same harm with three faults and with one", silentOutage, []example{needing(silentOutage, 3), needing(silentOutage, 1)}, true},
	} {
		if got := (result{shortest: tt.shortest}).fails(violation{effect: tt.effect}); got != tt.want {
			t.Errorf("%s: fails is %t", tt.name, got)
		}
	}
}

func TestEachFixedSeedIsComparedAlone(t *testing.T) {
	seed := func(seed uint64, effects ...effect) (r result) {
		r.plan.seed = seed
		for _, e := range effects {
			r.violations = append(r.violations, violation{effect: e, code: "code"})
		}
		return r
	}
	var baseline []string
	for _, r := range []result{seed(1, silentOutage), seed(12, incompleteView), seed(3, unknownForm)} {
		baseline = append(baseline, listLine(r.plan, r.violations[0]))
	}

	for _, tt := range []struct {
		name        string
		result      result
		added, gone int
	}{
		{"unchanged", seed(1, silentOutage, silentOutage), 0, 0},
		{"the noise of another seed", seed(1, silentOutage, incompleteView, incompleteView), 1, 0},
		{"repaired", seed(12), 0, 1},
		{"harm in place of noise", seed(12, silentOutage), 1, 1},
		{"a stored fault of the test", seed(3, unknownForm), 1, 0},
	} {
		if added, gone := compareSeed(tt.result, baseline); len(added) != tt.added || len(gone) != tt.gone {
			t.Errorf("%s: added %q, gone %q", tt.name, added, gone)
		}
	}
}
