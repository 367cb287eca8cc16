package remote

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// awaitConfirmed returns the first choice that did not read /cluster/status.
func awaitConfirmed(t *testing.T, c *Cluster) (choice Choice) {
	t.Helper()
	testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}.Eventually(t, func() (err error) {
		if choice, err = chooseAnew(t, c); err == nil && !choice.isConfirmed() {
			return errors.New("the choice has read /cluster/status")
		}
		return err
	})
	return choice
}

// wantView checks the view that the next scrape gets.
func wantView(t *testing.T, c *Cluster, want string) {
	t.Helper()
	v, err := chooseAnew(t, c)
	if got := fmt.Sprintf("%s quorate=%t %v", v.Members.Node, v.Quorate, v.Members.OnlineNodes()); got != want || err != nil {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

// simulateOneURL returns three nodes without HA, and a Cluster with the URL of pve1 that confirms its view.
func simulateOneURL(t *testing.T) (*pvesim.Cluster, *Cluster) {
	t.Helper()
	sim, c := simulate(t, 3)
	c.endpoints = c.endpoints[:1]
	awaitConfirmed(t, c)
	return sim, c
}

func setMembership(t *testing.T, sim *pvesim.Cluster, quorate bool, members ...int) {
	t.Helper()
	if err := sim.SetMembership(1, members, quorate); err != nil {
		t.Fatal(err)
	}
}

// If corosync stops, pmxcfs keeps all nodes as online.
func TestTheNextViewShowsALossOfQuorumWithTheSameNodes(t *testing.T) {
	sim, c := simulateOneURL(t)

	setMembership(t, sim, false, 1, 2, 3)
	wantView(t, c, "pve1 quorate=false map[pve1:true pve2:true pve3:true]")

	setMembership(t, sim, true, 1, 2, 3)
	wantView(t, c, "pve1 quorate=true map[pve1:true pve2:true pve3:true]")
}

func TestTheNextViewShowsANodeThatLeavesOrReturns(t *testing.T) {
	sim, c := simulateOneURL(t)

	setMembership(t, sim, true, 1, 2)
	wantView(t, c, "pve1 quorate=true map[pve1:true pve2:true pve3:false]")

	awaitConfirmed(t, c)
	setMembership(t, sim, true, 1, 3)
	wantView(t, c, "pve1 quorate=true map[pve1:true pve2:false pve3:true]")

	awaitConfirmed(t, c)
	setMembership(t, sim, true, 1, 2, 3)
	wantView(t, c, "pve1 quorate=true map[pve1:true pve2:true pve3:true]")
}

func TestTheNextViewShowsAnotherNodeBehindTheURL(t *testing.T) {
	_, c := simulate(t, 3)
	second := c.endpoints[1].client
	c.endpoints = c.endpoints[:1]
	awaitConfirmed(t, c)

	c.endpoints[0].client = second
	wantView(t, c, "pve2 quorate=true map[pve1:true pve2:true pve3:true]")
	if len(c.sharedAddresses()) != 1 {
		t.Error("the URL does not count as that of a load balancer")
	}
}

func TestTheNextChoiceLeavesANodeThatHasLostQuorum(t *testing.T) {
	sim, c := simulate(t, 3)
	before := awaitConfirmed(t, c).Members.Node
	sim.Partition([]int{c.first + 1})
	sim.Advance(30 * time.Second)

	got := awaitFinal(t, c)
	if _, online := got.Members.Has(before); !got.Quorate || got.Members.Node == before || online {
		t.Errorf("got %+v, want a node with quorum that has lost %s", got, before)
	}
}

func TestAStandaloneNodeIsConfirmedAndNotAskedForAQuorumDevice(t *testing.T) {
	sim, c := simulateWith(t, pvesim.Options{Nodes: 1, Standalone: true})
	if choice := awaitConfirmed(t, c); !choice.isStandalone() {
		t.Errorf("got %+v", choice)
	}

	before := len(sim.Calls())
	if device, err := c.QDevice(t.Context()); len(device) > 0 || err != nil || len(sim.Calls()) > before {
		t.Errorf("got %v, %v, with the requests %+v", device, err, sim.Calls()[before:])
	}
}

func TestAFaultOfTheCheaperRequestsDoesNotCostTheView(t *testing.T) {
	for name, rule := range map[string]pvesim.Rule{
		"a proxy refuses HA":    {Path: "/cluster/ha/status/*", Status: http.StatusNotImplemented},
		"HA hangs":              {Path: "/cluster/ha/status/*", Hang: true},
		"HA has no quorum row":  {Path: "/cluster/ha/status/*", Status: http.StatusOK, Body: `{"data":[]}`},
		"the resources fail":    {Path: "/cluster/resources", Status: http.StatusInternalServerError},
		"the resources are few": {Path: "/cluster/resources", Status: http.StatusOK, Body: `{"data":[{"node":"pve1","status":"online"}]}`},
	} {
		t.Run(name, func(t *testing.T) {
			sim, c := simulateOneURL(t)
			sim.Inject(rule)
			setMembership(t, sim, true, 1, 2)
			wantView(t, c, "pve1 quorate=true map[pve1:true pve2:true pve3:false]")
		})
	}
}

// Without pmxcfs, Proxmox VE cannot check the token.
func TestAViewIsNotRepeatedIfTheNodeRejectsTheToken(t *testing.T) {
	sim, c := simulateOneURL(t)
	sim.Inject(pvesim.Rule{Status: http.StatusUnauthorized})

	if v := c.currentView(0); v.Err == nil || v.Quorate || len(v.Members.Nodes) > 0 {
		t.Errorf("got %+v", v)
	}
}

func TestHAIsReadInEachScrapeAndItsFirstReplyOnlyOnce(t *testing.T) {
	sim, c := simulateOneURL(t)
	if err := errors.Join(sim.AddVM(pvesim.Guest{VMID: 100, Node: 1}), sim.AddHAResource(pvesim.HAResource{SID: "vm:100"})); err != nil {
		t.Fatal(err)
	}

	awaitConfirmed(t, c)
	c.lastAt = time.Now().Add(time.Hour) // the scrape keeps this choice, however slow the machine is
	before := len(sim.Calls())
	ha, err := c.HA(t.Context())
	if _, has := ha.Service("vm:100"); err != nil || !has || !ha.Quorate {
		t.Errorf("got %+v, %v", ha, err)
	}
	if calls := sim.Calls()[before:]; len(calls) != 1 || !strings.HasSuffix(calls[0].Path, "/manager_status") {
		t.Errorf("the requests are %+v", calls)
	}
}

func TestAQuorumDeviceIsFoundAtTheFirstCheckAfterItsSetup(t *testing.T) {
	sim, c := simulate(t, 2)
	c.endpoints = c.endpoints[:1]
	check := func() { c.check(t.Context(), []int{0}) }
	check()
	awaitFinal(t, c)
	if !c.lacksDevice() {
		t.Fatal("the cluster may have a device")
	}

	// `pvecm qdevice setup` changes corosync.conf, and then starts the daemon.
	c.votes.version.V--
	check()
	sim.SetQDevice("10.0.0.9")
	check()

	choice := awaitFinal(t, c)
	device, err := c.QDevice(t.Context())
	if votes := c.Votes(choice.Members); votes == nil || !votes.QDevice || device["State"] != "Connected" || err != nil {
		t.Errorf("got %+v, %v, %v", votes, device, err)
	}
}

// If a load balancer takes the nodes in turn, /cluster/status can reach the same one each time.
func TestAReplyOfHAFromAnotherNodeShowsALoadBalancer(t *testing.T) {
	sim, c := simulateOneURL(t)
	sim.Inject(pvesim.Rule{Path: "/cluster/ha/status/current", Status: http.StatusOK, Body: `{"data":[{"type":"quorum","node":"pve2","quorate":1}]}`})

	wantView(t, c, "pve1 quorate=true map[pve1:true pve2:true pve3:true]")
	if len(c.sharedAddresses()) != 1 {
		t.Error("the URL does not count as that of a load balancer")
	}
}

func TestTheFirstCheckOfAURLAsksTwiceWhichNodeAnswers(t *testing.T) {
	sim, c := simulate(t, 3)
	c.endpoints = c.endpoints[:1]

	for _, want := range []int{2, 3} {
		c.check(t.Context(), []int{0})
		got := 0
		for _, call := range sim.Calls() {
			if strings.HasSuffix(call.Path, "/cluster/status") {
				got++
			}
		}
		if got != want {
			t.Errorf("/cluster/status was read %d times, want %d", got, want)
		}
	}
}

func TestEachScrapeReadsTheResourcesOnce(t *testing.T) {
	sim, c := simulateOneURL(t)
	c.lastAt = time.Now().Add(time.Hour) // so that both scrapes share the choice, whose confirmation has read the list of the first

	for _, want := range []int{0, 1} {
		before := len(sim.Calls())
		_, _, quorumErr := c.Quorum(t.Context())
		_, err := c.Resources(t.Context())
		calls := slices.DeleteFunc(sim.Calls()[before:], func(call pvesim.Call) bool { return call.Path != "/cluster/resources" })
		if err := errors.Join(quorumErr, err); err != nil || len(calls) != want {
			t.Errorf("got %+v, want %d requests: %v", calls, want, err)
		}
	}
}
