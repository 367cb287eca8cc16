package maintenance

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// An alertmanager stores silences. Each tunnel to a node leads to it.
type alertmanager struct {
	nodes.Set
	address string

	mu       sync.Mutex
	added    int
	silences map[string]map[string]any
}

func (a *alertmanager) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", a.address)
}

func (a *alertmanager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch r.Method {
	case http.MethodPost:
		var s map[string]any
		_ = json.NewDecoder(r.Body).Decode(&s)
		a.added++
		id := fmt.Sprint(a.added)
		s["id"] = id
		a.silences[id] = s
		fmt.Fprintf(w, `{"silenceID": %q}`, id)
	case http.MethodDelete:
		delete(a.silences, strings.TrimPrefix(r.URL.Path, "/api/v2/silence/"))
	default:
		_ = json.NewEncoder(w).Encode(append([]map[string]any{}, slices.Collect(maps.Values(a.silences))...))
	}
}

func (a *alertmanager) comments() (all []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.silences {
		all = append(all, fmt.Sprint(s["comment"]))
	}
	slices.Sort(all)
	return all
}

func withPager(t *testing.T, l *lab) *alertmanager {
	a := &alertmanager{Set: l.Cluster.Nodes, silences: map[string]map[string]any{"own": {"id": "own", "comment": "by hand"}}}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	a.address = server.Listener.Addr().String()
	l.Fake.SetFile(3, pager.UnitDir+pager.RelayUnit, "ExecStart=/usr/bin/quorate relay\n")
	l.Cluster.Nodes = a
	return a
}

func TestAMaintenanceThatTheAlertsCannotSeeSilencesItsNode(t *testing.T) {
	l := &lab{operatelab.NewWithoutHA(t, pvesim.V93)}
	a := withPager(t, l)

	// One silence is for the node, and one for the warnings about its absence.
	want := []string{"by hand", "pve2 is in maintenance mode", "pve2 is in maintenance mode"}
	for range 2 {
		l.enable(Request{Node: "pve2"})
		if got := a.comments(); !slices.Equal(got, want) {
			t.Errorf("in the maintenance: %q, want %q", got, want)
		}
	}
	l.mustDisable("pve2")
	if got := a.comments(); !slices.Equal(got, want[:1]) {
		t.Errorf("after the maintenance: %q", got)
	}

	l = newLab(t, pvesim.V93)
	a = withPager(t, l)
	l.enable(Request{Node: "pve2"})
	if got := a.comments(); !slices.Equal(got, want[:1]) {
		t.Errorf("in the maintenance mode of HA: %q", got)
	}
}
