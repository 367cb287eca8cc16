package server

import (
	"context"
	"net/http"
	"net/url"

	"github.com/quorate/quorate/internal/prom"
)

// alertsPage serves the alerts of this node's pager as JSON. The exporters of nodes without a pager read them.
type alertsPage struct{ finder *prom.Finder }

func (p alertsPage) Prepare(url.Values) (string, func(context.Context) http.Handler, error) {
	return "", func(ctx context.Context) http.Handler {
		pager, err := p.finder.ReadLocal(ctx)
		return prom.Answer(pager, err)
	}, nil
}
