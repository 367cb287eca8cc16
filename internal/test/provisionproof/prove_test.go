package provisionproof

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// proveCrashes kills an apply of the file after one of its requests, runs apply again, and compares the cluster with that of
// a run in peace. It does so for some of the requests, which the seed chooses.
func proveCrashes(t *testing.T, c *spec.Cluster, v pvesim.Version, some int) {
	t.Helper()
	testkit.Slow(t)
	w, err := NewWorld(c, v)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	first, second := apply(t, w), apply(t, w)
	if first.Writes < 50 || second.Writes != 0 {
		t.Errorf("%d writes, then %d: want many, then none", first.Writes, second.Writes)
	}
	want, err := w.end(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var points []int
	for k := 1; k <= first.Requests; k++ {
		points = append(points, k)
	}
	for _, k := range testkit.Sample(t, points, some*testkit.Effort()) {
		t.Run(fmt.Sprintf("after request %d of %d", k, first.Requests), func(t *testing.T) {
			t.Parallel()
			if err := crashAt(t.Context(), c, v, k, want); err != nil {
				t.Error(err)
			}
		})
	}
}

// crashAt kills an apply after its k-th request, whose reply is lost, and runs apply again.
func crashAt(ctx context.Context, c *spec.Cluster, v pvesim.Version, k int, want State) error {
	w, err := NewWorld(c, v)
	if err != nil {
		return err
	}
	defer w.Fake.Close()
	dying, kill := context.WithCancel(ctx)
	w.Fake.CrashAfter(k, kill)
	_, err = w.Apply(dying, nil)
	kill()
	if err == nil {
		return errors.New("the run was not killed")
	}
	w.Fake.CrashAfter(0, nil)
	if _, err := w.Apply(ctx, nil); err != nil {
		return fmt.Errorf("apply again: %w", err)
	}
	second, err := w.Apply(ctx, nil)
	if err != nil {
		return fmt.Errorf("second apply: %w", err)
	}
	if second.Writes > 0 {
		return fmt.Errorf("the second apply made %d writes", second.Writes)
	}
	have, err := w.end(ctx)
	if err != nil {
		return err
	}
	if d := want.Diff(have); len(d) > 0 {
		return fmt.Errorf("another cluster came of it: %s", strings.Join(d, " | "))
	}
	return nil
}

// end reads the final state and checks what must hold besides.
func (w *World) end(ctx context.Context) (_ State, err error) {
	fleet, err := w.Fleet()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, fleet.Close()) }()
	w.Fake.Advance(30 * time.Second) // until every node has told the others of its guests
	s, err := w.State(ctx, fleet)
	if err != nil {
		return nil, err
	}
	return s, errors.Join(w.once(ctx, fleet), w.unwiped(), w.secretKept(ctx), w.spoken())
}

// onceEach are tasks of which each may end well once only, by node and id.
var onceEach = []string{"clustercreate", "clusterjoin", "cephcreatemon", "cephcreateosd", "cephcreatepool", "qmcreate"}

// once checks that nothing was made twice.
func (w *World) once(ctx context.Context, nodes nodes.Set) error {
	for _, n := range w.Spec.Spec.Nodes {
		var rows []struct{ Type, ID, Status string }
		if err := nodes.API(n.Name).Do(ctx, "GET", "/nodes/"+n.Name+"/tasks?limit=5000", nil, &rows); err != nil {
			return err
		}
		seen := map[string]bool{}
		for _, r := range rows {
			if r.Status != "OK" || !slices.Contains(onceEach, r.Type) {
				continue
			}
			if key := r.Type + " " + r.ID; seen[key] {
				return fmt.Errorf("%s: %s was done twice", n.Name, key)
			} else {
				seen[key] = true
			}
		}
	}
	return nil
}

// unwiped checks that no disk was wiped.
func (w *World) unwiped() error {
	for _, c := range w.Fake.Calls() {
		if strings.Contains(c.Path, "/disks/wipedisk") {
			return fmt.Errorf("a disk was wiped: %s %s", c.Method, c.Path)
		}
	}
	return nil
}

// secretKept checks that the operator has the token's secret, and that every node takes it.
func (w *World) secretKept(ctx context.Context) error {
	m := w.Spec.Spec.Monitoring
	if m.Token.SecretOut == "" {
		return nil
	}
	b, err := w.Files.Read(m.Token.SecretOut)
	if err != nil {
		return err
	}
	id, secret, _ := strings.Cut(strings.TrimSpace(string(b)), "=")
	if id != m.User+"!"+m.Token.ID {
		return fmt.Errorf("secretOut is about %q", id)
	}
	for i, n := range w.Spec.Spec.Nodes {
		c, err := pve.New(pve.Config{
			Endpoints: []string{w.Fake.Node(i + 1).Addr()}, Auth: pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)}, TLS: pve.TLSConfig{Insecure: true},
		})
		if err != nil {
			return err
		}
		if err = c.Get(ctx, "/cluster/status", &[]struct{}{}); pve.IsKind(err, pve.Server) { // a read that failed for no reason
			err = c.Get(ctx, "/cluster/status", &[]struct{}{})
		}
		if err = errors.Join(err, c.Close()); err != nil {
			return fmt.Errorf("%s: the token in secretOut does not work: %w", n.Name, err)
		}
	}
	return nil
}

// spoken checks that no node was given a command that none knows.
func (w *World) spoken() error {
	if unknown := w.Fake.SSHErrors(); len(unknown) > 0 {
		return fmt.Errorf("unknown commands: %v", unknown)
	}
	return nil
}
