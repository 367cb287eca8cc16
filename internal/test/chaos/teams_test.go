package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A teamCase is a fault that is not about one guest. The HA guest srv-aa and srv-ab run on pve2, and srv-ac on pve1. Each has a tag.
type teamCase struct {
	name    string
	cluster rowCluster
	begin   func(*restartRun)
	lasts   time.Duration

	want        []string // each alert for a team that ever fires, as its cause and its guest
	onlyPackage []string
	onlyToken   []string
}

func allGuestsBy(cause string) []string {
	return []string{cause + " srv-aa", cause + " srv-ab", cause + " srv-ac"}
}

func teamCases() []teamCase {
	ceph := rowCluster{ceph: true}
	dies := func(r *restartRun) { r.cutPower(r.faultyNode(), never) }
	lost := []string{"NodeDown srv-aa", "NodeDown srv-ab"}
	begins := func(k kind) func(*restartRun) { return func(r *restartRun) { r.beginCondition(subject{kind: k}) } }

	return []teamCase{
		{name: "a node reboots", begin: func(r *restartRun) { r.rebootFaultyNode() }, lasts: 8 * time.Minute},
		{name: "guests are migrated", lasts: 6 * time.Minute, begin: func(r *restartRun) {
			r.move(r.haGuest())
			r.move(r.plainGuest())
		}},
		{name: "the nodes reboot one after another", lasts: 25 * time.Minute, begin: func(r *restartRun) {
			for i, n := range r.nodes {
				r.after(time.Duration(i)*7*time.Minute+tick, func() { r.powerDown(n, func() { r.bootLater(n) }) })
			}
		}},
		{name: "a tag is edited during the alert", lasts: 12 * time.Minute, want: lost, begin: func(r *restartRun) {
			dies(r)
			r.after(3*time.Minute, func() { r.plainGuest().tags += ";edited" })
		}},
		{name: "a node dies", begin: dies, lasts: 8 * time.Minute, want: lost},
		{name: "a failover fails", lasts: 10 * time.Minute, want: lost, begin: func(r *restartRun) {
			r.haGuest().broken = true
			dies(r)
		}},
		{name: "a node is back, and a guest is not", lasts: 12 * time.Minute, want: lost, begin: func(r *restartRun) {
			r.plainGuest().onBoot = false
			r.cutPower(r.faultyNode(), time.Minute)
		}},
		{name: "a lost guest may be off", lasts: 4 * time.Minute, want: lost[:1], begin: func(r *restartRun) {
			r.plainGuest().tags += ";no-alert"
			r.after(time.Minute, func() { dies(r) })
		}},
		{name: "a lost guest has an exception", lasts: 4 * time.Minute, want: lost[:1], begin: func(r *restartRun) {
			(&offerRun{restartRun: r}).setFile("alerts: {GuestDown: {except: {tags: [team-srv-ab]}}}")
			dies(r)
		}},
		{
			name: "a node does not return from its reboot", lasts: 18 * time.Minute, want: []string{"NodeNotBack srv-aa", "NodeNotBack srv-ab"},
			begin: func(r *restartRun) { r.powerDown(r.faultyNode(), func() {}) },
		},
		{
			name: "two nodes die", lasts: 15 * time.Minute, want: allGuestsBy("ClusterQuorumLost"),
			begin: func(r *restartRun) { r.cutPowerOf(r.nodes[1:]) },
		},
		{
			name: "two nodes die, and a guest may be off", lasts: 15 * time.Minute, want: allGuestsBy("ClusterQuorumLost")[:2],
			begin: func(r *restartRun) {
				r.guests[2].tags += ";no-alert"
				r.after(11*time.Minute, func() { r.cutPowerOf(r.nodes[1:]) })
			},
		},
		{
			name: "all nodes die", lasts: 15 * time.Minute, want: allGuestsBy("ClusterUnreachable"),
			begin: func(r *restartRun) { r.cutPowerOf(r.nodes) },
		},
		{name: "the NAS is lost", begin: func(r *restartRun) { r.holdUntilRepair(storageAway) }, lasts: 11 * time.Minute, want: allGuestsBy("GuestStorageLost")},
		{name: "Ceph is paused", cluster: ceph, begin: pauseCeph, lasts: 5 * time.Minute, want: allGuestsBy("CephIOPaused")},
		{name: "PGs do not peer", cluster: ceph, begin: begins(pgsPeering), lasts: 5 * time.Minute, want: allGuestsBy("CephPGsInactive")},
		{name: "a pool is full", cluster: ceph, begin: begins(poolFull), lasts: 5 * time.Minute, want: allGuestsBy("CephPoolFull")},
		{name: "an OSD is full", cluster: ceph, lasts: 5 * time.Minute, want: allGuestsBy("CephHealthError"), begin: func(r *restartRun) {
			c := conditions()[slices.IndexFunc(conditions(), func(c condition) bool { return c.kind == osdFull })]
			r.shape.guestsPerNode = 1 // an event selects its object with this number
			c.begin(r.world, event{lasts: time.Hour, pick: 1})
		}},
		{
			name: "a node is cut off from Ceph", cluster: ceph, begin: onFaultyNode(firewalled), lasts: 11 * time.Minute,
			onlyPackage: []string{"CephNodeCutOff srv-aa", "CephNodeCutOff srv-ab"},
			onlyToken:   []string{"GuestStorageLost srv-aa", "GuestStorageLost srv-ab"},
		},
	}
}

func TestATeamHearsOfEachGuestThatAFaultHitsInBothWays(t *testing.T) {
	testkit.ReleaseOnly(t)
	playTeamCases(t, teamCases())
}

func TestATeamHearsOfItsGuestsInASampleOfFaults(t *testing.T) {
	testkit.Slow(t)
	playTeamCases(t, testkit.Sample(t, teamCases(), 3))
}

func playTeamCases(t *testing.T, cases []teamCase) {
	t.Parallel()
	b := coreAloneBundle(t)
	for _, c := range cases {
		for w, more := range map[way][]string{packageWay: c.onlyPackage, tokenWay: c.onlyToken} {
			t.Run(c.name+"/"+string(w), func(t *testing.T) {
				restartCase{cluster: c.cluster, before: tagGuests}.play(t, b, w, func(r *restartRun) { c.check(r, slices.Concat(c.want, more)) })
			})
		}
	}
}

func tagGuests(r *restartRun) {
	for _, g := range r.guests {
		g.tags = "team-" + g.name
	}
}

// watchTeams evaluates the rule for teams after those of its causes. It returns a function that plays for a time.
func (r *restartRun) watchTeams() (playFor func(time.Duration)) {
	parsed, err := parseCore(alerts.Teams())
	if err != nil {
		r.t.Fatal(err)
	}
	causes := where(r.rules, func(rule *coreRule) bool { return rule.Labels["severity"] == "critical" || rule.Alert == "NodeNotBack" })
	forTeams := &coreRule{shippedRule: parsed[0], query: r.alerts.engine.newQuery(parsed[0].Expr, parsed[0].tree, usualInterval)}
	r.alerts.core.rules = append(slices.Clone(causes), forTeams)

	return func(d time.Duration) {
		r.playUntil(d, func() bool {
			for _, rule := range causes {
				if !strings.Contains(rule.Expr, "ALERTS") { // the others have written that series
					r.alerts.writeFiring(rule)
				}
			}
			r.checkEndsForTeams()
			return false
		})
	}
}

func isForTeams(a *tokenAlert) bool { return a.name == alerts.TeamsAlert }

// checkEndsForTeams fails if an alert has just ended, although its guest is off.
func (r *restartRun) checkEndsForTeams() {
	for _, a := range where(r.alerts.fired, isForTeams) {
		for _, g := range r.guests {
			if a.endedAt == r.now && a.labels.Get("id") == g.id() && !g.running {
				r.t.Errorf("%s ends at %s, while the guest is off", a.subject(), r.now)
			}
		}
	}
}

func (c teamCase) check(r *restartRun, want []string) {
	playFor := r.watchTeams()
	playFor(warmUp)
	r.after(tick, func() { c.begin(r) })
	playFor(c.lasts)

	r.exporters.stop()
	playFor(exporterAway)
	r.exporters.start()
	playFor(4 * time.Minute)

	var got []string
	for _, a := range where(r.alerts.fired, isForTeams) {
		name := a.labels.Get("name")
		got = append(got, a.labels.Get("cause")+" "+name)
		if a.labels.Get("tags") != "team-"+name {
			r.t.Errorf("%s lacks the tag of its guest", a.subject())
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.t.Errorf("the teams get %q, want %q", got, want)
	}

	r.after(tick, r.repairAll)
	playFor(15 * time.Minute)
	for _, a := range where(r.alerts.firing(), isForTeams) {
		r.t.Errorf("%s does not end after the repair", a.subject())
	}
}

func TestATeamIsNotWokenIfOnlyTheExporterWithATokenIsDown(t *testing.T) {
	testkit.Slow(t)
	restartCase{before: tagGuests}.play(t, coreAloneBundle(t), tokenWay, func(r *restartRun) {
		playFor := r.watchTeams()
		playFor(warmUp)
		r.exporters.stop()
		playFor(5 * time.Minute)
		if firing := r.alerts.firing(); len(firing) != 1 || firing[0].name != "ClusterUnreachable" {
			t.Error("want only ClusterUnreachable")
		}
		r.exporters.start()
	})
}
