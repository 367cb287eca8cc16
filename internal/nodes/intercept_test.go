package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A dark node is one that lost its power: who asks it waits for as long as he is ready to.
type dark struct {
	mu    sync.Mutex
	asked int
}

func (d *dark) API(string) pve.API { return d }
func (d *dark) Shell(string) Shell { return d }

func (d *dark) wait(ctx context.Context) error {
	d.mu.Lock()
	d.asked++
	d.mu.Unlock()
	<-ctx.Done()
	return &LostError{"pve3", "connect", ctx.Err()}
}

func (d *dark) Do(ctx context.Context, _, _ string, _ pve.Params, _ any) error { return d.wait(ctx) }
func (d *dark) Run(ctx context.Context, _ Command) (Output, error)             { return Output{}, d.wait(ctx) }

func TestANodeThatIsOffIsWaitedForOnce(t *testing.T) { synctest.Test(t, waitedForOnce) }

func waitedForOnce(t *testing.T) {
	d, told := &dark{}, []string{}
	s := Limited(d, Limits{Read: 20 * time.Second, Write: time.Minute, Report: func(text string) { told = append(told, text) }})
	for range 5 {
		var lost *LostError
		if _, err := s.Shell("pve3").Run(t.Context(), ReadFile("/etc/hosts")); !errors.As(err, &lost) {
			t.Fatalf("%v, want a LostError", err)
		}
		if err := s.API("pve3").Do(t.Context(), http.MethodGet, "/version", nil, nil); !errors.As(err, &lost) {
			t.Fatalf("%v, want a LostError", err)
		}
	}
	if d.asked != 2 || len(told) != 4 || !strings.Contains(told[0], "waiting for pve3 until ") || !strings.Contains(told[1], "pve3 does not answer") {
		t.Errorf("asked %d times, want once by each way; told %q", d.asked, told)
	}
}

func TestAQuestionWithLessTimeSaysNothingAboutTheNode(t *testing.T) { synctest.Test(t, lessTime) }

func lessTime(t *testing.T) {
	d := &dark{}
	s := Limited(d, Limits{Read: time.Minute, Write: time.Minute, Report: func(string) {}})
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		_, err := s.Shell("pve1").Run(ctx, ShowCephClient("client.quorate"))
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
	if d.asked != 1 {
		t.Errorf("Ceph was asked %d times, want once", d.asked)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _, _ = s.Shell("pve1").Run(ctx, ReadFile("/etc/hosts")); d.asked != 2 {
		t.Error("the node was not asked for anything else")
	}
}

func TestWhatIsSlowToTellIsAskedForOnceUntilItMayHaveChanged(t *testing.T) {
	r := &recorder{data: json.RawMessage(`[{"package":"ceph"}]`)}
	s := Cached(ReadOnly(r))
	ask := func(path string) {
		t.Helper()
		var rows []struct{ Package string }
		if err := s.API("pve1").Do(t.Context(), "GET", path, nil, &rows); err != nil || len(rows) != 1 || rows[0].Package != "ceph" {
			t.Errorf("%s: %v, %v", path, rows, err)
		}
	}
	const versions = "/nodes/pve1/apt/versions"
	var wg sync.WaitGroup
	for range 5 {
		wg.Go(func() { ask(versions) })
	}
	wg.Wait()
	ask("/nodes/pve1/network")
	ask("/nodes/pve1/network")
	ask(versions)
	if want := []string{"GET " + versions, "GET /nodes/pve1/network", "GET /nodes/pve1/network"}; !slices.Equal(r.calls, want) {
		t.Errorf("asked %q", r.calls)
	}
	r.calls = nil
	s = Cached(r)
	for _, change := range []func() error{
		func() error {
			_, err := s.Shell("pve1").Run(t.Context(), InstallCeph("no-subscription", "squid"))
			return err
		},
		func() error { return s.API("pve1").Do(t.Context(), "POST", "/nodes/pve1/ceph/osd", nil, nil) },
		func() error {
			return s.API("pve1").Do(t.Context(), "GET", "/nodes/pve1/tasks/UPID:pve1:1:1:1:cephcreateosd::root@pam:/status", nil, nil)
		},
		func() error { return nil },
	} {
		ask(versions)
		if err := change(); err != nil {
			t.Fatal(err)
		}
	}
	ask(versions)
	n := 0
	for _, c := range r.calls {
		if c == "GET "+versions {
			n++
		}
	}
	if n != 4 {
		t.Errorf("asked %d times, want 4: %q", n, r.calls)
	}
}
