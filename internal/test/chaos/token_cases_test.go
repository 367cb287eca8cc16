package chaos

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A tokenCase is a situation that only an exporter with a token can get wrong. It is played in the cluster of the single faults.
type tokenCase struct {
	name       string
	cluster    rowCluster
	clockAhead time.Duration // of the exporter
	begin      func(*tokenRun)
	look       func(*tokenRun) // after each scrape; it can be nil
	want       []string        // each alert that fires, in alphabetical order
}

// tokenCaseLasts is too short for the alerts that wait 15 minutes.
const tokenCaseLasts = 14 * time.Minute

func (c tokenCase) play(t *testing.T, b *bundle) {
	time.Sleep(time.Until(epoch()))
	s := c.cluster.shape(outsidePlain)
	s.clockAhead = c.clockAhead
	w := newWorld(s, 2)
	c.cluster.populate(w)

	r := startTokenRun(t, b, w, nil)
	w.after(warmUp, func() { c.begin(r) })
	step := func() {
		w.step()
		w.stepJournals(2)
	}
	r.play(warmUp+tokenCaseLasts, step, func() {
		if c.look != nil {
			c.look(r)
		}
	})

	var got []string
	for _, a := range r.fired {
		got = append(got, a.subject())
	}
	slices.Sort(got)
	if !slices.Equal(got, c.want) {
		t.Errorf("the core fires %q, want %q\n%s", got, c.want, r.story())
	}
}

func playTokenCases(t *testing.T, cases []tokenCase) {
	testkit.Slow(t)
	b := coreAloneBundle(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { c.play(t, b) }) })
	}
}

const (
	nodeIsDown   = "NodeDown pve2"
	guestIsDown  = "GuestDown qemu/101 srv-ab"
	nodeWasReset = "NodeRebootedUnexpectedly pve2 unknown"
	backupFailed = "BackupFailed qemu/101 srv-ab pve2"
	notMoved     = "HAMigrationFailed qemu/101 srv-ab pve2"
)

// floodTasks pushes all ended tasks of the faulty node out of /cluster/tasks before the next scrape.
func (w *world) floodTasks() {
	w.after(tick, func() {
		for i := range 2 * listedTasks {
			w.faultyNode().tasks = append(w.faultyNode().tasks, task{kind: "vncproxy", vmid: 1000 + i, status: "OK", start: w.now, end: w.now})
		}
	})
}

// soonAfterScrape lets a change and floodTasks happen between two scrapes.
func (w *world) soonAfterScrape(change func()) { w.after(tick, change) }

func (w *world) stopByHand(g *guest) {
	g.wanted = false
	w.shutDown(g)
}

// failRequests lets each request whose path has a prefix fail, from now on.
func (r *tokenRun) failRequests(prefix string, err error) {
	r.api.fault = func(_ *node, path string) error {
		if strings.HasPrefix(path, prefix) {
			return err
		}
		return nil
	}
}

// hangNode lets each request hang that is forwarded to a node. One for its history is not forwarded.
func (r *tokenRun) hangNode(name string) {
	r.api.fault = func(_ *node, path string) error {
		if strings.HasPrefix(path, "/nodes/"+name+"/") && !strings.HasSuffix(path, "/rrddata") {
			return errHangs
		}
		return nil
	}
}

func restartAt(since time.Duration) func(*tokenRun) {
	return func(r *tokenRun) {
		if r.now == warmUp+since {
			r.restartExporter()
		}
	}
}

func TestATokenTellsAShutdownFromAFailure(t *testing.T) {
	dies := func(r *tokenRun) { r.cutPower(r.faultyNode(), never) }
	reboots := func(r *tokenRun) { r.rebootFaultyNode() }
	resets := func(r *tokenRun) { r.cutPower(r.faultyNode(), tick) }
	quick, noHA := rowCluster{quickBoot: true}, rowCluster{withoutHA: true}

	playTokenCases(t, []tokenCase{
		{name: "it dies soon after a reboot", want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			reboots(r)
			r.after(4*time.Minute, func() { dies(r) })
		}},
		{name: "it dies soon after a reboot, without HA", cluster: noHA, want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			reboots(r)
			r.after(4*time.Minute, func() { dies(r) })
		}},
		{name: "it dies long after a bulk shutdown of its guests", cluster: noHA, want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			for _, g := range r.guestsOn(r.faultyNode()) {
				r.stopByHand(g)
			}
			r.endTask(r.faultyNode(), "stopall", &guest{}, "OK")
			r.after(7*time.Minute, func() { dies(r) })
		}},
		{name: "it dies right after a bulk shutdown of one guest", cluster: noHA, want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			r.stopByHand(r.plainGuest())
			r.endTask(r.faultyNode(), "stopall", &guest{}, "OK")
			r.after(time.Minute, func() { dies(r) })
		}},
		{name: "it dies in maintenance mode with a running guest", want: []string{nodeIsDown}, begin: func(r *tokenRun) {
			r.setMaintenance(r.faultyNode(), true)
			r.after(3*time.Minute, func() { dies(r) })
		}},
		{name: "the exporter restarts during a reboot", begin: reboots, look: restartAt(90 * time.Second)},
		{name: "the exporter restarts during a reboot, without HA", cluster: noHA, begin: reboots, look: restartAt(90 * time.Second)},
		{name: "the exporter restarts after its death", begin: dies, look: restartAt(7 * time.Minute), want: []string{nodeIsDown}},
		{name: "it reboots with a slow clock", cluster: noHA, clockAhead: 10 * time.Minute, begin: reboots},
		{name: "it reboots with a fast clock", cluster: noHA, clockAhead: -10 * time.Minute, begin: reboots},
		{name: "it resets with a slow clock", cluster: quick, clockAhead: 10 * time.Minute, begin: resets, want: []string{nodeIsDown, nodeWasReset}},
		{name: "it resets with a fast clock", cluster: quick, clockAhead: -10 * time.Minute, begin: resets, want: []string{nodeIsDown, nodeWasReset}},
	})
}

func TestATokenMissesNoTask(t *testing.T) {
	failsToMove := func(r *tokenRun) { r.migrateWith(r.plainGuest(), &r.plainGuest().cannotMove, func(bool) {}) }
	stopsInBurst := func(r *tokenRun) {
		r.soonAfterScrape(func() {
			r.stopByHand(r.plainGuest())
			r.floodTasks()
		})
	}

	playTokenCases(t, []tokenCase{
		{name: "a burst hides a stop", begin: stopsInBurst},
		{name: "a burst hides a failed backup", want: []string{backupFailed}, begin: func(r *tokenRun) {
			r.soonAfterScrape(func() {
				r.endBackup(r.plainGuest(), "job errors")
				r.floodTasks()
			})
		}},
		{name: "a burst hides a stop, and the node does not list its tasks", want: []string{"QuorateSourceDown tasks"}, begin: func(r *tokenRun) {
			r.failRequests("/nodes/pve2/tasks", errHangs)
			stopsInBurst(r)
		}},
		{name: "the cluster lists no tasks during a stop", begin: func(r *tokenRun) {
			r.failRequests("/cluster/tasks", refusal(http.StatusInternalServerError, "ipcc_send_rec failed"))
			stopsInBurst(r)
			r.after(4*time.Minute, func() { r.api.fault = nil })
		}},
		{name: "a failed backup outlasts a restart", look: restartAt(4 * time.Minute), want: []string{backupFailed}, begin: func(r *tokenRun) {
			r.endBackup(r.plainGuest(), "job errors")
		}},
		{name: "a crash outlasts a restart", look: restartAt(6 * time.Minute), want: []string{guestIsDown}, begin: func(r *tokenRun) {
			r.endProcess(r.plainGuest(), false)
		}},
		{name: "a restart counts no failed migration again", begin: failsToMove, look: restartAt(12 * time.Minute), want: []string{notMoved}},
	})
}

func TestATokenReportsItsOwnFaults(t *testing.T) {
	playTokenCases(t, []tokenCase{
		{name: "a node rejects the token", want: []string{"QuorateSourceDown pve_urls"}, begin: func(r *tokenRun) {
			r.api.fault = func(via *node, _ string) error {
				if via.name == "pve3" {
					return refusal(http.StatusUnauthorized, "invalid token value!")
				}
				return nil
			}
		}},
		{
			name: "a node that hangs hides no crash on another", look: restartAt(0),
			want: []string{guestIsDown, "QuorateSourceDown node_services", "QuorateSourceDown tasks"},
			begin: func(r *tokenRun) {
				r.hangNode("pve3")
				r.after(time.Minute, func() { r.endProcess(r.plainGuest(), false) })
			},
		},
		{name: "a node that hangs for a while closes no lane", look: restartAt(0), begin: func(r *tokenRun) {
			r.hangNode("pve3")
			r.after(2*time.Minute, func() { r.api.fault = nil })
		}},
		{name: "the node that is asked hangs for a while, and closes no lane", look: restartAt(0), begin: func(r *tokenRun) {
			r.api.fault = func(via *node, path string) error {
				if via.name == "pve1" || strings.HasPrefix(path, "/nodes/pve1/") && !strings.HasSuffix(path, "/rrddata") {
					return errHangs
				}
				return nil
			}
			r.after(2*time.Minute, func() { r.api.fault = nil })
		}},
		{name: "a dead quorum device makes the API fail", cluster: rowCluster{qdevice: true}, want: []string{"CorosyncQdeviceLost"}, begin: func(r *tokenRun) {
			r.failRequests("/cluster/config/qdevice", refusal(http.StatusInternalServerError, "Can't use an undefined value as a symbol reference"))
		}},
		{name: "the votes cannot be read", look: restartAt(0), want: []string{"QuorateSourceDown pve_urls"}, begin: func(r *tokenRun) {
			r.failRequests("/cluster/config/nodes", refusal(http.StatusInternalServerError, "ipcc_send_rec failed"))
		}},
		{name: "one timeout hides no crash while pvestatd is dead", want: []string{guestIsDown, "NodeStatusUnknown pve2"}, begin: func(r *tokenRun) {
			r.breakUnit(r.faultyNode(), unitPvestatd, unitDead)
			r.after(2*time.Minute, func() { r.failRequests("/nodes/pve2/qemu", errHangs) })
			r.after(2*time.Minute+30*time.Second, func() { r.api.fault = nil })
			r.after(5*time.Minute, func() { r.endProcess(r.plainGuest(), false) })
		}},
		{name: "the token expires in three days", want: []string{"QuorateTokenExpires"}, look: restartAt(0), begin: func(r *tokenRun) {
			r.api.tokenExpiry = time.Now().Add(3 * day)
		}},
		{name: "the token expires in a month", look: restartAt(0), begin: func(r *tokenRun) { r.api.tokenExpiry = time.Now().Add(30 * day) }},
	})
}

func TestOneBadAnswerToATokenEndsNoFault(t *testing.T) {
	var cases []tokenCase
	for _, path := range []string{"/cluster/resources", "/cluster/status", "/cluster/tasks", "/cluster/ha/"} {
		cases = append(cases, tokenCase{name: path, want: []string{"GuestDown qemu/102 srv-ac", nodeIsDown}, cluster: rowCluster{withoutHA: true}, begin: func(r *tokenRun) {
			r.cutPower(r.faultyNode(), never)
			r.endProcess(r.guests[2], false)
			r.after(8*time.Minute, func() { r.failRequests(path, refusal(http.StatusInternalServerError, "ipcc_send_rec failed")) })
			r.after(8*time.Minute+usualInterval, func() { r.api.fault = nil })
		}, look: func(r *tokenRun) {
			if r.now > warmUp+7*time.Minute && len(r.firing()) != 2 {
				r.t.Errorf("at %s, %d alerts fire, want 2", r.now, len(r.firing()))
			}
		}})
	}
	playTokenCases(t, cases)
}

// Proxmox VE repeats the last report of a lost node for five minutes.
func TestATokenShowsNoGuestOfALostNodeAsUp(t *testing.T) {
	guestsUp := func(r *tokenRun) (ids []string) {
		families, _ := r.exporter.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
		for s, up := range collector.NewMetricSet(families).Each("pve_up") {
			if id := s.Label("id"); up == 1 && strings.HasPrefix(id, "qemu/") {
				ids = append(ids, id)
			}
		}
		return ids
	}

	dies := func(r *tokenRun) { r.cutPower(r.faultyNode(), never) }
	playTokenCases(t, []tokenCase{{name: "after a minute", begin: dies, want: []string{nodeIsDown}, look: func(r *tokenRun) {
		if r.now != warmUp+time.Minute {
			return
		}
		if got := guestsUp(r); !slices.Equal(got, []string{"qemu/102"}) {
			r.t.Errorf("pve_up is 1 for %q, want only the guest of pve1", got)
		}
	}}})
}

func TestATokenAsksNoOfflineNode(t *testing.T) {
	playTokenCases(t, []tokenCase{{name: "a node with Ceph dies", cluster: rowCluster{ceph: true}, want: []string{nodeIsDown}, begin: func(r *tokenRun) {
		r.cutPower(r.faultyNode(), never)
		r.api.fault = func(_ *node, path string) error {
			if r.now > warmUp+time.Minute && strings.HasPrefix(path, "/nodes/pve2/") {
				r.t.Errorf("at %s, the exporter asks for %s", r.now, path)
			}
			return nil
		}
	}}})
}

func TestMoreGuestsCostATokenFewRequests(t *testing.T) {
	const counted = 5 * time.Minute // the last ones of a case
	var requests, aboutVMs [2]atomic.Int64
	// The slow facts of each node are due at the last instant. Without this wait, chance decides how many of their reads count.
	awaitReads := func(*tokenRun) { synctest.Wait() }
	var cases []tokenCase
	for i, name := range []string{"with 3 guests", "with 300 guests"} {
		cases = append(cases, tokenCase{name: name, look: awaitReads, begin: func(r *tokenRun) {
			for j := range 297 * i {
				rowCluster{}.addGuest(r.world, r.nodes[j%3], false)
			}
			r.api.fault = func(_ *node, request string) error {
				switch {
				case r.now <= warmUp+tokenCaseLasts-counted:
				case isAboutVMs(request):
					aboutVMs[i].Add(1)
				default:
					requests[i].Add(1)
				}
				return nil
			}
		}})
	}
	playTokenCases(t, cases)

	// Each node is asked for at most one old configuration in a minute. The new guests are not under HA, so the forecast reads none of them.
	few, many := requests[0].Load(), requests[1].Load()
	t.Logf("%d and %d requests", few, many)
	if few == 0 || many > few+3*int64(counted/time.Minute) {
		t.Errorf("%s need %d requests with 3 guests, and %d with 300", counted, few, many)
	}
	if n := aboutVMs[1].Load(); n == 0 || n > 3*int64(counted/(15*time.Second)) {
		t.Errorf("%s have %d requests about the inside of VMs, want up to 3 in 15 s", counted, n)
	}
}
