package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A slowNode answers each request after a second, and counts.
type slowNode struct {
	mu                  sync.Mutex
	err                 error
	requests, now, most int
}

func (n *slowNode) Do(_ context.Context, _, _ string, _ pve.Params, out any) error {
	n.count(1)
	defer n.count(-1)
	time.Sleep(time.Second)
	if n.err != nil {
		return n.err
	}
	return json.Unmarshal([]byte(`{"name":"a"}`), out)
}

func (n *slowNode) count(step int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.requests += max(step, 0)
	n.now += step
	n.most = max(n.most, n.now)
}

func TestVMsAreReadOnAllNodesAtOnceWithALimitForEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := []*slowNode{{}, {}, {err: &pve.Error{Kind: pve.Timeout}}}
		var r VMReader
		var vms []pve.Guest
		for i, n := range all {
			r.Targets = append(r.Targets, Target{Name: fmt.Sprint("pve", i), API: n})
			for k := range 30 {
				vms = append(vms, pve.Guest{VMID: 100*(i+1) + k, Node: r.Targets[i].Name})
			}
		}

		began := time.Now()
		configs := r.Read(t.Context(), vms)
		if rounds := time.Since(began) / time.Second; rounds != 10 || all[0].most != 3 || all[1].requests != 30 {
			t.Errorf("%d rounds, %d requests at once, %d for one node; want 10, 3, 30", rounds, all[0].most, all[1].requests)
		}
		if configs[129].Err() != nil || configs[329].Err() == nil || all[2].requests != 3 {
			t.Errorf("%v, %v; the node that does not answer got %d requests, want 3", configs[129], configs[329], all[2].requests)
		}
	})
}

// slowNodes is a Set without shells.
type slowNodes map[string]*slowNode

func (s slowNodes) API(node string) pve.API { return s[node] }
func (s slowNodes) Shell(string) Shell      { return nil }

func TestRepliesAreReusedUntilANodeDoesNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := slowNodes{"up": {}, "down": {err: &pve.Error{Kind: pve.Timeout}}}
		set := ReadOnce(all)
		for _, step := range []struct {
			node, path string
			requests   int // of that node so far
		}{
			{"up", "/cluster/status", 1}, {"up", "/cluster/status", 1},
			{"up", "/cluster/resources", 2}, {"up", "/cluster/resources", 3},
			{"down", "/version", 1}, {"down", "/version", 2},
			{"up", "/cluster/status", 4},
		} {
			got, err := pve.Read[pve.Settings](t.Context(), set.API(step.node), step.path)
			if (err == nil) != (got["name"] == "a") || all[step.node].requests != step.requests {
				t.Errorf("%+v: %v, %v after %d requests", step, got, err, all[step.node].requests)
			}
		}
		if err := set.API("up").Do(t.Context(), "PUT", "/cluster/options", nil, nil); !isError[*WriteError](err) {
			t.Errorf("a change: %v", err)
		}
	})
}
