package operation_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// replayed are nodes that repeat their first answer to each request and command.
type replayed struct {
	real    nodes.Set
	mu      sync.Mutex
	answers map[string]json.RawMessage // by path
	results map[string]commandResult
}

type commandResult struct {
	out nodes.Output
	err error
}

type replayedNode struct {
	*replayed
	name string
}

func (r *replayed) API(node string) pve.API       { return replayedNode{r, node} }
func (r *replayed) Shell(node string) nodes.Shell { return replayedNode{r, node} }

func (n replayedNode) Do(ctx context.Context, _, path string, _ pve.Params, out any) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.answers[path] == nil {
		answer, err := pve.Read[json.RawMessage](ctx, n.real.API(n.name), path)
		if err != nil {
			return err
		}
		n.answers[path] = answer
	}
	return json.Unmarshal(n.answers[path], out)
}

func (n replayedNode) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	key := n.name + " " + c.String()
	r, known := n.results[key]
	if !known {
		r.out, r.err = n.real.Shell(n.name).Run(ctx, c)
		n.results[key] = r
	}
	return r.out, r.err
}

// If a node must not go down, no wrong value in an answer of the API allows it. If it may, no unused measurement prevents it.
func TestWrongValueNeverAllowsAnOperation(t *testing.T) {
	testkit.Slow(t)
	unused := strings.Fields("cpu disk maxdisk netin netout diskread diskwrite uptime degraded_objects write_bytes_sec")
	for _, tt := range lossCases {
		t.Run(tt.name, func(t *testing.T) {
			l := operatelab.New(t, pvesim.V93)
			if tt.do != nil {
				tt.do(t, l)
			}
			r := &replayed{real: l.Cluster.Nodes, answers: map[string]json.RawMessage{}, results: map[string]commandResult{}}
			l.Cluster.Nodes = r
			allows := func() bool {
				s, err := l.Cluster.ReadState(t.Context())
				if err != nil {
					return false
				}
				reasons, err := l.Cluster.LossReasons(t.Context(), s, tt.node, tt.accept...)
				return err == nil && len(reasons) == 0
			}
			want := tt.want == nil
			if allows() != want {
				t.Fatal("the right answers give another result")
			}
			for path, right := range maps.Clone(r.answers) {
				for wrong := range testkit.WrongValues(t, right) {
					r.answers[path] = wrong.Text
					if (!want || slices.Contains(unused, wrong.Field)) && allows() != want {
						t.Errorf("%s %s: allowed is %t", path, wrong, !want)
					}
				}
				r.answers[path] = right
			}
		})
	}
}
