package pvepage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// maxReply limits the memory for an API response, in bytes. The response for 2,000 guests has less than 1 MiB.
const maxReply = 3 << 20

// Config has the settings of a Page.
type Config struct {
	Modules Modules
	Targets Targets
	// ReadFile reads a CA file of a module.
	ReadFile func(ctx context.Context, name string) ([]byte, error)
	Log      *slog.Logger
}

// A Page serves /pve, the drop-in replacement for prometheus-pve-exporter.
type Page struct {
	cfg Config

	mu      sync.Mutex
	clients map[login]*targetClient // cannot grow without limit, because only allowed targets get a client
	closed  bool
}

// A login is a pair of a module, which has the credentials, and the target to which they are sent.
type login struct {
	module string
	target target
}

// A targetClient is the API client for a target, with its connections, ticket and counters.
type targetClient struct {
	*pve.Client
	pages chan struct{} // semaphore of size maxPagesPerTarget
	log   *source.ChangeLog
}

// New returns a Page without contacting any target. It returns an error if a module is missing or has invalid settings.
func New(c Config) (*Page, error) {
	h := &Page{cfg: c, clients: map[login]*targetClient{}}
	for l := range c.Targets.allowed {
		_, exists := c.Modules[l.module]
		isImplicit := l.module == anyModule || l.module == defaultModule
		if !exists && !isImplicit {
			return nil, fmt.Errorf("--pve.dropin.target uses module %q, which is not in the configuration", l.module)
		}
	}

	// Creating a client checks the settings of its module. The client does not connect, so any target will do.
	for name := range c.Modules {
		api, err := h.open(login{name, target{host: "localhost", port: 1}})
		if err != nil {
			return nil, err
		}
		_ = api.Close() // always nil
	}
	return h, nil
}

func (h *Page) open(l login) (*pve.Client, error) {
	m := h.cfg.Modules[l.module]
	tls := pve.TLSConfig{Insecure: m.Insecure}
	if m.CAFile != "" {
		tls.ReadTrusted = func(ctx context.Context) (pve.Trusted, error) {
			text, err := h.cfg.ReadFile(ctx, m.CAFile)
			return pve.Trusted{CAs: text}, err
		}
	}

	c, err := pve.New(pve.Config{
		Endpoints: []string{"https://" + l.target.String()},
		Auth:      m.Auth,
		TLS:       tls,
		ReadOnly:  true,
		Timeout:   m.Timeout,
		MaxReply:  maxReply,
		Log:       h.cfg.Log.With("target", l.target.String()),
	})
	if err != nil {
		return nil, fmt.Errorf("module %q: %w", l.module, err)
	}
	return c, nil
}

// client returns the API client for a module and a target. It creates the client at the first call.
func (h *Page) client(l login) (*targetClient, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil, errors.New("the exporter is stopping")
	}

	one := h.clients[l]
	if one == nil {
		api, err := h.open(l)
		if err != nil {
			return nil, err
		}
		log := h.cfg.Log.With("target", l.target.String(), "module", l.module)
		one = &targetClient{
			Client: api,
			pages:  make(chan struct{}, maxPagesPerTarget),
			log:    source.NewChangeLog(log, "scrape of /pve is incomplete", "scrape of /pve is complete again"),
		}
		h.clients[l] = one
	}
	return one, nil
}

// Close closes all API clients, which stops the scrapes.
func (h *Page) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	var errs []error
	for _, one := range h.clients {
		errs = append(errs, one.Close())
	}
	return errors.Join(errs...)
}

// maxPagesPerTarget limits the concurrent reads of one target. The limit is per target, so that a target that hangs delays only its own
// scrapes.
const maxPagesPerTarget = 2

type request struct {
	login
	cluster, node bool // whether the request asks for the cluster's and the node's metrics
}

// Prepare implements webpage.Page. It reads the parameters as prometheus-pve-exporter does. The response contains what could be read. If nothing
// could be read, the status is 502 or 504, so that the metric "up" in Prometheus becomes 0.
func (h *Page) Prepare(query url.Values) (string, func(context.Context) http.Handler, error) {
	get := func(name, otherwise string) string {
		if !query.Has(name) {
			return otherwise
		}
		return query.Get(name)
	}

	q := request{cluster: isTrue(get("cluster", "1")), node: isTrue(get("node", "1"))}
	q.module = get("module", defaultModule)
	m, ok := h.cfg.Modules[q.module]
	if !ok {
		return "", nil, fmt.Errorf("Module %q not found in config", shorten(q.module))
	}

	name := get("target", "localhost")
	t, err := parseTarget(name)
	if err != nil {
		return "", nil, fmt.Errorf("target %q: %w", shorten(name), err)
	}
	if q.target, ok = h.cfg.Targets.allow(q.module, t, m.defaultPort()); !ok {
		flagValue := strings.TrimPrefix(q.module+"="+q.target.String(), defaultModule+"=")
		return "", nil, webpage.ForbiddenError{Reason: fmt.Sprintf(
			"target %s is not allowed for module %q, because the exporter would send its login there. "+
				"To allow it, start the exporter with --pve.dropin.target=%s", q.target, q.module, flagValue)}
	}

	return fmt.Sprint(q), func(ctx context.Context) http.Handler { return h.read(ctx, q) }, nil
}

// read reads from the API of the target. It returns a handler that writes the metrics, or the error with its HTTP status.
func (h *Page) read(ctx context.Context, q request) http.Handler {
	unavailable := func(err error) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		})
	}

	client, err := h.client(q.login)
	if err != nil {
		return unavailable(err)
	}
	release, err := webpage.Acquire(ctx, client.pages)
	if err != nil {
		return unavailable(err)
	}
	defer release()

	page, readErr := collector.ReadPVEPage(ctx, apiReader{client.Client}, q.cluster, q.node)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		families, gatherErr := page.Gather(client.Status())
		err := errors.Join(readErr, gatherErr)
		client.log.Report(err)

		// Only the pve_* metrics come from the target. The others describe the API client and exist even if nothing was read.
		ofTarget := func(f *dto.MetricFamily) bool { return strings.HasPrefix(f.GetName(), "pve_") }
		if err != nil && !slices.ContainsFunc(families, ofTarget) {
			status := http.StatusBadGateway
			if source.Reason(err) == "timeout" {
				status = http.StatusGatewayTimeout
			}
			http.Error(w, fmt.Sprintf("cannot read anything from %s: %v", q.target, err), status)
			return
		}

		gathered := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return families, nil })
		options := promhttp.HandlerOpts{ErrorLog: webpage.ErrorLog{Log: h.cfg.Log}, DisableCompression: true}
		webpage.Compressed(promhttp.HandlerFor(gathered, options)).ServeHTTP(w, r)
	})
}

// defaultPort is the port of targets without one.
func (m Module) defaultPort() uint16 { return cmp.Or(m.Port, 8006) }

func isTrue(s string) bool {
	switch strings.ToLower(s) {
	case "false", "0", "":
		return false
	}
	return true
}

// apiReader adapts an API client to collector.PVEPageAPI.
type apiReader struct{ *pve.Client }

// configReaders is the number of guest configurations that are read at the same time. A node has only three workers for API
// requests.
const configReaders = 2

// OnBoot implements collector.PVEPageAPI. It reads the onboot setting of each guest of a node. An error that concerns only one guest skips
// that guest, and any other error stops the reads. The values that were read are returned with the error.
func (r apiReader) OnBoot(ctx context.Context, node string) (map[pve.GuestID]pve.Bool, error) {
	guests, err := pve.ReadNodeGuests(ctx, r, node)
	configs := make([]struct {
		OnBoot pve.Bool `json:"onboot"`
	}, len(guests))
	skipped := make([]error, len(guests))

	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(configReaders)
	for i, g := range guests {
		readers.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err := r.Get(ctx, pve.NodePath(node, g.ID().Label()+"/config"), &configs[i])
			if isAboutOneGuest(err) {
				skipped[i] = err
				return nil
			}
			return err
		})
	}

	err = cmp.Or(err, readers.Wait(), cmp.Or(skipped...))
	all := make(map[pve.GuestID]pve.Bool, len(guests))
	for i, g := range guests {
		all[g.ID()] = configs[i].OnBoot
	}
	return all, err
}

// isAboutOneGuest reports whether err probably concerns only the guest that was read, so that other guests can still be read. For example,
// the guest has moved to another node, or the user has no rights on it.
func isAboutOneGuest(err error) bool {
	e, ok := errors.AsType[*pve.Error](err)
	if !ok {
		return false
	}
	return e.Kind == pve.Forbidden || e.Kind == pve.Server || e.Kind == pve.Client4xx || e.Kind == pve.Type
}
