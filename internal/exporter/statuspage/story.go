package statuspage

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/prom"
)

// storyPage serves the current problems as lines of text, which a pager's relay adds to the notification about an alert.
type storyPage struct {
	cfg   Config
	state sharedRead[cluster.State]
}

func (p *storyPage) Prepare(query url.Values) (string, func(context.Context) http.Handler, error) {
	return query.Encode(), func(ctx context.Context) http.Handler {
		state := p.state.do(ctx, p.read)

		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_ = prom.WriteStory(w, verdict.StoryOf(state, prom.AlertOfStory(query))) // w is a buffer, so the write cannot fail
		})
	}, nil
}

// read scrapes with the usual time limit, although the relay gives up sooner. With a shorter limit, a daemon that is only slow would be
// reported as dead.
func (p *storyPage) read(ctx context.Context) cluster.State {
	state, facts := p.cfg.readState(ctx)
	return p.withMigrations(ctx, state, facts)
}

// storyMigrationsTimeout limits the read of running migrations. It is short, because the relay waits only 2 s for the whole response.
const storyMigrationsTimeout = 500 * time.Millisecond

// withMigrations adds the running migrations to state.
func (p *storyPage) withMigrations(ctx context.Context, state cluster.State, facts collector.MetricSet) cluster.State {
	ctx, cancel := context.WithTimeout(ctx, storyMigrationsTimeout)
	defer cancel()

	state.Migrations = newMigrationReader(p.cfg, time.Now).read(ctx, state, facts).progress()
	return state
}
