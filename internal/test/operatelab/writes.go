package operatelab

import (
	"context"
	"sync"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// AfterWrites calls do after the k-th write through s.
func AfterWrites(s nodes.Set, k int, do func()) nodes.Set {
	return &countingSet{Set: s, left: k, do: do}
}

type countingSet struct {
	nodes.Set
	mu   sync.Mutex
	left int
	do   func()
}

func (s *countingSet) wrote() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.left--; s.left == 0 {
		s.do()
	}
}

func (s *countingSet) API(node string) pve.API { return countingAPI{s.Set.API(node), s} }

func (s *countingSet) Shell(node string) nodes.Shell { return countingShell{s.Set.Shell(node), s} }

type countingAPI struct {
	pve.API
	s *countingSet
}

func (a countingAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if method != "GET" {
		defer a.s.wrote()
	}
	return a.API.Do(ctx, method, path, p, out)
}

type countingShell struct {
	nodes.Shell
	s *countingSet
}

func (h countingShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !c.Reads() && !c.OfLock() {
		defer h.s.wrote()
	}
	return h.Shell.Run(ctx, c)
}
