package provisionproof

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// A request is one call of the API, with its parameters as text as the server reads them.
type request struct {
	method, path string
	params       map[string]string
	failed       bool
}

func (r request) String() string { return r.method + " " + r.path }

// wire stands between a run and the nodes and notes every call of the API.
type wire struct {
	nodes.Set
	mu  sync.Mutex
	all []request
}

func (w *wire) API(node string) pve.API { return wired{w.Set.API(node), w} }

func (w *wire) note(method, path string, params map[string]string, err error) {
	path, query, _ := strings.Cut(path, "?")
	for _, kv := range strings.FieldsFunc(query, func(r rune) bool { return r == '&' }) {
		k, v, _ := strings.Cut(kv, "=")
		params[k] = v
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all = append(w.all, request{method, path, params, err != nil})
}

type wired struct {
	pve.API
	w *wire
}

func texts(p pve.Params) map[string]string {
	out := map[string]string{}
	for k, v := range maps.All(p) {
		switch v {
		case true:
			v = 1
		case false:
			v = 0
		}
		out[k] = fmt.Sprint(v)
	}
	return out
}

func (a wired) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	err := a.API.Do(ctx, method, path, p, out)
	a.w.note(method, path, texts(p), err)
	return err
}
