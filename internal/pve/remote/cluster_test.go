package remote

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func simulate(t *testing.T, nodes int) (*pvesim.Cluster, *Cluster) {
	t.Helper()
	return simulateWith(t, pvesim.Options{Nodes: nodes})
}

func simulateWith(t *testing.T, options pvesim.Options) (*pvesim.Cluster, *Cluster) {
	t.Helper()
	t.Parallel()
	sim, err := pvesim.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	sim.AddUser("monitor@pve", "")
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err := errors.Join(err, sim.Grant("/", "monitor@pve", "PVEAuditor")); err != nil {
		t.Fatal(err)
	}

	id, secret, _ := strings.Cut(token, "=")
	config := pve.Config{
		Auth: pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)},
		TLS:  pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: sim.CAPEM()}.Read},
	}
	for i := range options.Nodes {
		config.Endpoints = append(config.Endpoints, sim.Node(i+1).Addr())
	}
	c, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return sim, c
}

// chooseAnew makes a choice without regard to the last one's age.
func chooseAnew(t *testing.T, c *Cluster) (Choice, error) {
	c.mu.Lock()
	c.lastAt = time.Time{}
	c.mu.Unlock()
	return c.Choose(t.Context())
}

// awaitFinal returns the first choice that is not provisional.
func awaitFinal(t *testing.T, c *Cluster) (choice Choice) {
	t.Helper()
	testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}.Eventually(t, func() (err error) {
		if choice, err = chooseAnew(t, c); choice.Provisional {
			return errors.New("the choice is provisional")
		}
		return err
	})
	return choice
}

// A logLines passes each entry of a log to its reader.
type logLines chan string

func (l logLines) Write(entry []byte) (int, error) {
	l <- string(entry)
	return len(entry), nil
}

func TestTheLogConfirmsTheFirstAnswer(t *testing.T) {
	_, c := simulate(t, 3)

	line := runLogged(t, c).next(t)
	if !strings.Contains(line, `level=INFO msg="the API answers"`) || !strings.HasSuffix(line, " node=pve3 nodes=3\n") {
		t.Errorf("the first entry is %q", line)
	}
}

func TestANodeWithQuorumCountsBehindManyWithout(t *testing.T) {
	sim, c := simulate(t, 9)
	sim.Partition([]int{1, 2, 3, 4}, []int{5, 6, 7, 8, 9})
	sim.Advance(30 * time.Second)
	sim.Inject(pvesim.Rule{Node: 1, Hang: true})

	if got := awaitFinal(t, c); !got.Quorate || got.Members.Node < "pve5" {
		t.Errorf("got %+v, want a node with quorum", got)
	}
}

func TestASlowNodeWithQuorumIsNoLossOfQuorum(t *testing.T) {
	sim, c := simulate(t, 3)
	sim.Partition([]int{1}, []int{2, 3})
	sim.Advance(30 * time.Second)
	sim.Inject(pvesim.Rule{Node: 2, Slow: 1200 * time.Millisecond})
	sim.Inject(pvesim.Rule{Node: 3, Hang: true})

	for range 2 {
		if got, err := chooseAnew(t, c); err != nil || !got.Quorate {
			t.Errorf("got %+v, %v; want the view of pve2", got, err)
		}
	}
}

func TestNodesThatHangDoNotHideTheLossOfQuorum(t *testing.T) {
	sim, c := simulate(t, 3)
	sim.Partition([]int{1}, []int{2}, []int{3})
	sim.Advance(30 * time.Second)
	sim.Inject(pvesim.Rule{Node: 1, Hang: true})
	sim.Inject(pvesim.Rule{Node: 2, Hang: true})

	if got := awaitFinal(t, c); got.Quorate || got.Members.Node != "pve3" {
		t.Errorf("got %+v, want pve3 without quorum", got)
	}
}

// lonelyStatus is the answer of a node whose pmxcfs has no list of members.
const lonelyStatus = `{"data":[{"type":"node","id":"node/pve1","name":"pve1","local":1,"nodeid":0,"online":1}]}`

func TestAMemberThatHasBootedWithoutCorosyncIsNotStandalone(t *testing.T) {
	sim, c := simulate(t, 3)
	sim.Inject(pvesim.Rule{Path: "/cluster/status", Status: 200, Body: lonelyStatus})

	if got := awaitFinal(t, c); got.Quorate {
		t.Errorf("got %+v, want no quorum", got)
	}
}

func TestARemovedNodeDoesNotHideTheOutageOfItsCluster(t *testing.T) {
	sim, c := simulate(t, 3)
	c.Views()
	sim.Inject(pvesim.Rule{Node: 1, Path: "/cluster/status", Status: 200, Body: lonelyStatus})
	sim.Inject(pvesim.Rule{Node: 1, Path: "/cluster/resources", Status: 200, Body: `{"data":[{"type":"node","node":"pve1","status":"online"}]}`})
	sim.Inject(pvesim.Rule{Node: 1, Path: "/cluster/config/nodes", Status: 200, Body: `{"data":[]}`})
	if err := errors.Join(sim.SetNodeDown(2, true), sim.SetNodeDown(3, true)); err != nil {
		t.Fatal(err)
	}

	_, err := chooseAnew(t, c)
	if err == nil || !strings.Contains(err.Error(), "pve1 is not a member of the cluster lab1") || c.Status().Up {
		t.Errorf("got %v, and %+v", err, c.Status())
	}
}

func TestANodeThatFailsOnlyTheResourcesIsLeft(t *testing.T) {
	sim, c := simulate(t, 3)
	sim.Inject(pvesim.Rule{Node: 1, Path: "/cluster/resources", Status: 595, Reason: "Connection refused"})
	_, _ = c.Resources(t.Context()) // fails if it is sent to pve1

	testkit.Poll{Every: choiceLifetime, Limit: 10 * time.Second}.Eventually(t, func() error {
		_, err := c.Resources(t.Context())
		return err
	})
}

func TestURLsOfTwoClustersAreAnError(t *testing.T) {
	sim, c := simulate(t, 3)
	other := strings.Replace(lonelyStatus, "[", `[{"type":"cluster","name":"other","quorate":1},`, 1)
	sim.Inject(pvesim.Rule{Node: 1, Path: "/cluster/status", Status: 200, Body: other})
	views := c.Views()

	if _, err := c.Resources(t.Context()); err == nil || !strings.Contains(err.Error(), "is not a member of the cluster") || c.Status().Up {
		t.Errorf("got %v, and %+v", err, c.Status())
	}
	if text := showAdvice(errors.Join(views[0].Err, views[1].Err)).Error(); !strings.Contains(text, "only URLs of one cluster") {
		t.Errorf("the advice is %q", text)
	}
}
