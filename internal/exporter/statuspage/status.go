package statuspage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	// startupPeriod is how long after its start the exporter may still lack the first values of some sources.
	startupPeriod = time.Minute
	// guestEndDelay is how long the pager can take to report that a guest of another node has crashed or was killed.
	guestEndDelay = 3 * time.Minute
	// tasksTimeout limits the read of the task list, so that an API that does not answer does not block the status.
	tasksTimeout = 1500 * time.Millisecond
)

// statusPage serves the JSON that `quorate status` reads from an exporter of its own machine.
type statusPage struct {
	home    home
	sources sharedRead[statusSources]
}

// statusSources are the data from which a status is made.
type statusSources struct {
	setupErr error // why the exporter has no verdict; the other fields are then empty
	state    cluster.State
	gaps     []string
	running  operations
	tasks    []pve.Task
	tasksErr error
}

func (p *statusPage) Prepare(query url.Values) (string, func(context.Context) http.Handler, error) {
	accept := slices.Compact(slices.Sorted(slices.Values(query[nodestatus.AcceptParameter])))
	lose := slices.Compact(slices.Sorted(slices.Values(query[nodestatus.LoseParameter])))
	return fmt.Sprintf("%q %q", accept, lose), func(ctx context.Context) http.Handler {
		sources := p.sources.do(ctx, p.read)
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if sources.setupErr != nil {
				http.Error(w, sources.setupErr.Error(), http.StatusServiceUnavailable)
				return
			}

			answer := sources.answer(accept)
			if fault := p.home.cfg.AlertPath.Answer().Fault; fault != nil && sources.state.Remote {
				answer.Monitoring = fault.Description + " " + fault.FirstStep
			}
			if len(lose) > 0 {
				answer.Forecast = newForecast(sources.state, lose)
			}

			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Cache-Control", "no-store")
			_ = json.NewEncoder(w).Encode(answer) // w is a buffer; if encoding fails, `quorate status` refuses the empty answer
		})
	}, nil
}

// read reads the sources of the status page and the task list.
func (p *statusPage) read(ctx context.Context) (s statusSources) {
	cfg := p.home.cfg
	var wg sync.WaitGroup
	wg.Go(func() { s.tasks, s.tasksErr = p.readTasks(ctx) })
	wg.Go(func() { s.running = p.home.readOperations(ctx) })
	state, facts := cfg.readState(ctx)
	wg.Wait()

	// The answer must name the node of the pager. The state leaves that name empty if the pager runs on this node, so fill it in.
	if state.AlertState != nil && state.AlertState.Node == "" && cfg.HasLocalPager {
		own := *state.AlertState // change a copy, because other requests share the original
		own.Node = state.SourceNode
		state.AlertState = &own
	}
	if err := checkSetup(state, facts); err != nil {
		return statusSources{setupErr: err}
	}

	if !state.HasQuorum() { // without quorum, the task list is frozen at the time of the loss
		s.tasks = nil
	}
	fromLogs := p.readMigrations(ctx, s.tasks, state)
	state.Migrations = migration.WithSamples(fromLogs, migration.Samples(state.SourceNode, facts), state)

	s.state = state
	s.gaps = statusGaps(state, facts, cfg.Started)
	return s
}

// answer returns the status. accept has the Ceph health checks that do not count as problems.
func (s statusSources) answer(accept []string) nodestatus.Answer {
	answer := newStatus(s.state, accept)
	answer.Gaps = s.gaps
	answer.Migrations = s.state.Migrations
	answer.Operations = s.running.All
	if s.state.Remote {
		answer.LacksAccess = s.state.AccessFault != ""
		answer.UnreadDisks = s.state.UnknownDisks
		_, _, answer.UnknownLoss = forecast.ClassifyLosses(forecast.Losses(s.state))
	}

	if s.running.Unread != "" {
		answer.NotRead = append(answer.NotRead, "operations: "+s.running.Unread)
	}
	switch {
	case s.tasksErr != nil && slices.Contains(s.state.Down, cluster.ClusterService):
		// The CA is in /etc/pve, so the error would advise to renew certificates that are valid.
		answer.NotRead = append(answer.NotRead, "tasks: the API does not work without pve-cluster")
	case s.tasksErr != nil && s.state.LastAnswer != nil: // a problem has the reason
	case s.tasksErr != nil:
		answer.NotRead = append(answer.NotRead, "tasks: "+s.tasksErr.Error())
	case s.state.HasQuorum():
		answer.Tasks = new(nodestatus.SelectTasks(s.tasks, s.state.At))
	}
	return answer
}

func (p *statusPage) readTasks(ctx context.Context) ([]pve.Task, error) {
	if p.home.cfg.API == nil {
		return nil, errors.New("the exporter has no access to the API; run `quorate check`")
	}

	ctx, cancel := context.WithTimeout(ctx, tasksTimeout)
	defer cancel()
	return pve.Read[[]pve.Task](ctx, p.home.cfg.API, "/cluster/tasks")
}

// readMigrations returns the progress of current migrations. It omits failed ones, because the status lists them as failed tasks.
func (p *statusPage) readMigrations(ctx context.Context, tasks []pve.Task, s cluster.State) []migration.Progress {
	ctx, cancel := context.WithTimeout(ctx, migrationsTimeout)
	defer cancel()

	reader := newMigrationReader(p.home.cfg, time.Now)
	notFailed := slices.DeleteFunc(migration.Current(tasks, s.At), pve.Task.Failed)
	return reader.follow(ctx, notFailed, s)
}

// checkSetup returns an error if this exporter lacks a collector or a pager. Its verdict would then miss faults that `quorate status
// --direct` finds by asking each node.
func checkSetup(s cluster.State, f collector.MetricSet) error {
	if s.Remote { // it reads all nodes through the API
		return nil
	}

	ran := f.By(metricname.ScrapeCollectorSuccess, "collector")
	// These collectors must be on. If one is off, the verdict wrongly assumes that the cluster lacks its subject, for example that it has
	// no Ceph.
	for _, name := range []string{"corosync", "ceph", "ha", "pve", "tasks", "forecast", "migration", "faults"} {
		if _, on := ran[name]; !on {
			return fmt.Errorf("the collector %s does not run on this node; use `quorate status --direct`", name)
		}
	}

	if s.AlertState == nil && s.Unread[cluster.PartPager] == nil {
		return errors.New("without a pager, the exporter does not see the guests and disks of other nodes fail; use `quorate status --direct`")
	}
	return nil
}

// newStatus returns the parts of the answer that need only the state.
func newStatus(s cluster.State, accept []string) nodestatus.Answer {
	found := verdict.Of(s.Accept(accept))
	answer := nodestatus.Answer{
		Format:   nodestatus.Format,
		At:       s.At,
		Node:     s.SourceNode,
		Cluster:  s.Name,
		Risks:    found.Risks,
		Sections: verdict.Sections(s),
	}

	for _, p := range found.Problems {
		answer.Problems = append(answer.Problems, nodestatus.Problem{Problem: p, NoteText: p.Note(s.At)})
	}
	for _, g := range s.Guests {
		guest := nodestatus.Guest{ID: g.ID(), Name: g.Name, Lock: g.Lock}
		if s.IsOffElsewhere(g) {
			guest.OffOn = g.Node
		}
		answer.Guests = append(answer.Guests, guest)
	}
	return answer
}

// statusGaps returns the reasons why the verdict may currently miss a problem. started is the start time of the exporter.
func statusGaps(s cluster.State, f collector.MetricSet, started time.Time) (gaps []string) {
	if s.At.Sub(started) < startupPeriod {
		gaps = append(gaps, "the exporter has just started")
	}
	for _, l := range unreadTile(f).Lines {
		gaps = append(gaps, l.Name+": "+l.Text)
	}
	for _, seen := range s.LastSeen {
		if g, _ := s.Guest(seen.VMID); s.At.Sub(seen.Stopped) < guestEndDelay && s.IsOffElsewhere(g) {
			gaps = append(gaps, "why "+g.String()+" has just stopped on "+g.Node)
		}
	}
	// The verdict itself reports a pager that cannot be read. A remote exporter reads all nodes without Prometheus.
	if s.AlertState == nil || s.Remote {
		return gaps
	}

	if s.AlertState.Sight.Starting {
		gaps = append(gaps, "the pager has just started")
	}
	for _, n := range s.Nodes {
		if n.Online && n.Name != s.SourceNode && !slices.Contains(s.AlertState.Sight.Answering, n.Name) {
			gaps = append(gaps, "the disks, local pools, ports and halted VMs of "+n.Name+": its exporter does not answer Prometheus")
		}
	}
	return gaps
}
