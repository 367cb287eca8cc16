package pvesim

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }

func TestOrderOfKeysAndRowsIsRandom(t *testing.T) {
	c := newCluster(t, Options{Nodes: 5})
	cl := root(t, c)
	c.Advance(10 * time.Second)
	seen := map[string]bool{}
	for range 20 {
		seen[string(cl.get("/cluster/config/join").body)] = true
	}
	if len(seen) < 5 {
		t.Errorf("%d different texts of 20, want a random order each time", len(seen))
	}
}

func TestStartMovesTheClusterWithTheWallClock(t *testing.T) {
	c := newCluster(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	begin := c.Now()
	c.Start(ctx)
	poll := testkit.Poll{Every: 20 * time.Millisecond, Limit: time.Minute}
	poll.Until(t, "the clock to move", func() bool { return !c.Now().Equal(begin) })
}

func TestCallsThatAreNotPlayedAnswer501(t *testing.T) {
	c := newCluster(t, Options{})
	cl := root(t, c)
	for _, call := range [][2]string{{"GET", "/foo"}, {"PUT", "/version"}, {"PATCH", "/version"}, {"DELETE", "/storage/local"}} {
		if a := cl.do(1, call[0], call[1], nil); a.status != 501 {
			t.Errorf("%s %s: %d %q, want 501", call[0], call[1], a.status, a.reason)
		}
	}
	if a := cl.get("/nodes/pve9/status"); a.status != 500 {
		t.Errorf("unknown node: %d %q", a.status, a.reason)
	}
}

// The schema has the calls that are played, and each of them has a function.
func TestSchemaAndFunctionsHaveTheSameCalls(t *testing.T) {
	unused := playedCalls()
	for _, t := range collections() { // not each of them is changed and deleted
		for name := range t.calls() {
			delete(unused, name)
		}
	}
	for v, s := range schemas() {
		for _, m := range slices.Concat(slices.Collect(maps.Values(s.methods))...) {
			delete(unused, m.Verb+" "+m.Path)
			if m.handle == nil {
				t.Errorf("%s: nothing plays %s %s", v, m.Verb, m.Path)
			}
			for name, p := range m.Params {
				base := strings.TrimSuffix(strings.TrimSuffix(p.Format, "-list"), "-opt")
				if _, isAddress := isAddress(base, ""); base != "" && s.formats[base] == nil && s.patterns[base] == nil && !isAddress {
					t.Errorf("%s %s %s: unknown format %s", m.Verb, m.Path, name, p.Format)
				}
			}
		}
	}
	for name := range unused {
		t.Errorf("the schema does not have %s", name)
	}
}

func TestCallsAreCounted(t *testing.T) {
	c := newCluster(t, Options{})
	cl := root(t, c)
	before := len(c.Calls())
	cl.get("/version")
	cl.do(2, "GET", "/cluster/resources", url.Values{"type": {"vm"}})
	calls := c.Calls()[before:]
	if len(calls) != 2 || calls[1].Node != 2 || calls[1].Path != "/cluster/resources" || calls[1].Query != "type=vm" || calls[1].Identity != "root@pam" || calls[1].Status != 200 {
		t.Errorf("calls %+v", calls)
	}
}
