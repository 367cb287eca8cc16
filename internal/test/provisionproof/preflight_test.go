package provisionproof

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func TestTheHomelabPassesPreflightBeforeAndAfter(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		t.Run(string(v), func(t *testing.T) {
			w := newWorld(t, v)
			s, _, found := newSession(t, w, provision.FormatText)
			// Its Ceph release is out of support from some day on: that is not what this test is about.
			s.Preflight, s.Ignore = true, []string{"CephVersion"}
			for _, when := range []string{"before", "after"} {
				found.Reset()
				if code, err := s.Apply(t.Context(), nil); code != operation.ExitOK {
					t.Fatalf("%s: exit code %d, %v\n%s", when, code, err, found.String())
				}
				if strings.Contains(found.String(), "this run may only read") {
					t.Errorf("%s: a check tried to write:\n%s", when, found.String())
				}
				t.Logf("%s:\n%s", when, found.String())
			}
		})
	}
}

// allReads notes what of package facts is not known as a read.
type allReads struct {
	nodes.Set
	refused *[]string
}

func (a allReads) Shell(node string) nodes.Shell { return noting{a.Set.Shell(node), a.refused} }

type noting struct {
	nodes.Shell
	refused *[]string
}

func (n noting) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !c.Reads() {
		*n.refused = append(*n.refused, c.String())
	}
	return n.Shell.Run(ctx, c)
}

func TestEveryCommandOfPreflightIsKnownAsARead(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, _, _ := newSession(t, w, provision.FormatText)
	var refused []string
	s.Nodes = allReads{s.Nodes, &refused}
	if _, err := s.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(refused) > 0 {
		t.Errorf("not known as reads: %q", refused)
	}
	if unknown := w.Fake.SSHErrors(); len(unknown) > 0 {
		t.Errorf("the fake does not know %q", unknown)
	}
}
