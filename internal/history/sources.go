package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
)

// A Source is a node that may have a pager.
type Source struct {
	Node  string
	Pager prom.Client // its Timeout applies only to the probes that check whether it answers, not to queries
	Err   error       // why the pager cannot be read, if the caller already knows that
}

// A Report has the events of a period in the order of their start.
type Report struct {
	Events  []Event
	Unread  []string // nodes that could not be read, and that may have a pager with further data
	HasCore bool     // Prometheus had only the core rules, in the whole period or in a part of it
}

// CoreNote says what the history has with the core.
const CoreNote = "With the core rules, only outages of nodes and guests, and alerts are listed. An alert has the time at which it fired: its fault began earlier."

// Note returns the sentences that say what the events lack, or "".
func (r Report) Note() string {
	var notes []string
	if len(r.Unread) > 0 {
		notes = append(notes, fmt.Sprintf("No pager could be read on %s, so events can be missing.", human.ShortList(r.Unread)))
	}
	if r.HasCore {
		notes = append(notes, CoreNote)
	}
	return strings.Join(notes, " ")
}

// connect returns the pagers that answer, sorted by node, and the names of the other nodes that may have a pager. It fails if no pager
// answers. A single source is not probed.
func connect(ctx context.Context, sources []Source) (apis []*pagerAPI, unread []string, err error) {
	if len(sources) == 1 && sources[0].Err == nil {
		api, err := sources[0].Pager.Unlimited()
		return []*pagerAPI{{API: api}}, nil, err
	}

	sources = slices.SortedFunc(slices.Values(sources), func(a, b Source) int { return strings.Compare(a.Node, b.Node) })
	found, err := parallel.Map(sources, func(s Source) (*pagerAPI, error) {
		api, err := s.probe(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Node, err)
		}
		return api, nil
	})

	for i, api := range found {
		if api == nil {
			unread = append(unread, sources[i].Node)
		} else {
			apis = append(apis, api)
		}
	}
	switch {
	case len(apis) == 0:
		return nil, nil, fmt.Errorf("no pager answers: %w", cmp.Or(prom.OneLine(err), ErrNoPrometheus))
	case len(apis) >= pager.Wanted: // a cluster has no more pagers than that, so none is missing
		return apis, nil, nil
	}
	return apis, unread, nil
}

// probe returns the API of the source's pager, and an error if the pager does not answer.
func (s Source) probe(ctx context.Context) (*pagerAPI, error) {
	if s.Err != nil {
		return nil, s.Err
	}
	api, err := s.Pager.Unlimited()
	if err != nil {
		return nil, err
	}
	m := &pagerAPI{API: api, node: s.Node, timeout: cmp.Or(s.Pager.Timeout, 5*time.Second)}
	return m, m.probe(ctx)
}

// newBuilder returns a builder that reads each step from the pager with the best view.
func newBuilder(ctx context.Context, apis []*pagerAPI, from, to time.Time) (*builder, error) {
	oldest := to
	for _, api := range apis {
		if first := skipEmpty(ctx, api, from, to); first.Before(oldest) {
			oldest = first
		}
	}

	pagers, err := parallel.Map(apis, func(api *pagerAPI) (r reader, err error) {
		r = newReader(api, oldest, to)
		r.steady, err = r.readSteady(ctx, "nodes", minSteadyOfNodes)
		return r, err
	})
	if err != nil {
		return nil, prom.OneLine(err)
	}

	b := &builder{reader: newReader(apis[0], oldest, to), ctx: ctx, since: from, pagers: pagers, steadyNodes: pagers[0].steady}
	if len(pagers) == 1 {
		return b, nil
	}
	if b.segments, err = readSegments(ctx, pagers); err != nil {
		return nil, err
	}
	b.steadyNodes, err = b.readSteady(ctx, "nodes", minSteadyOfNodes)
	return b, err
}
