package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/exporter-toolkit/web"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/exporter/statuspage"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/manual/site"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Config has the data sources and the limits of a Server.
type Config struct {
	Scraper *collector.Exporter
	Self    prometheus.Gatherer // metrics about this process, in /metrics only
	PVE     webpage.Page        // served at /pve; nil disables that path
	History *history.Recent     // events and charts for the status page
	Alerts  *prom.Finder        // reads the alerts of a pager; with nil, no page shows alerts
	API     pve.API             // for tasks and migrations; with nil, only this node's migrations are shown

	AlertPath *alertpath.Watch // nil if the exporter does not watch Prometheus
	Silences  *silences.Keeper // with nil, the status page has none, and no request changes anything

	Operations func(context.Context) ([]progress.Record, error) // running operations for the status page; may be nil

	Sites       *sites.Reader // the other clusters of this machine; may be nil
	SharedLogin sites.SharedLogin

	Prometheus string      // URL of the pager's Prometheus, served at PrometheusPath; "" disables that path
	HasLogin   func() bool // reports whether requests need a login now; required if Prometheus or Silences is set

	DefaultTimeout time.Duration // for a request that has no timeout header
	Offset         time.Duration // subtracted from the timeout, because sending the response takes time too
	MaxRequests    int           // limit of responses that are written at the same time; others wait

	RedirectsToHTTPS bool // answers the http:// link of a browser; it needs TLS, and addresses of TCP

	Listening func() // called for each address when the server accepts connections; may be nil

	Started time.Time // start time of the exporter
	Version string
	Log     *slog.Logger
}

// A Server serves the metrics and pages of the exporter.
type Server struct {
	cfg    Config
	http   http.Server
	ready  atomic.Bool
	sends  sendLimiter
	logins *loginLimiter

	writing chan struct{} // semaphore that limits the responses being written to Config.MaxRequests

	lastScrape atomic.Pointer[string] // time and client address of the last scrape by a Prometheus
}

// Limits for clients. Prometheus sends about a tenth of maxHeader bytes of headers, and a browser behind a proxy about half.
const (
	maxHeader  = 16 << 10
	maxStreams = 8 // concurrent requests on one HTTP/2 connection
)

// New returns a Server that is not ready until SetReady.
func New(cfg Config) (*Server, error) {
	s := &Server{
		cfg:     cfg,
		sends:   sendLimiter{maxBytes: maxSending},
		logins:  newLoginLimiter(),
		writing: make(chan struct{}, cfg.MaxRequests),
	}

	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.recordScrape(s.share(metricsPage{cfg: cfg, self: cfg.Self})))
	mux.Handle("GET /ceph", s.share(metricsPage{cfg: cfg, only: "ceph"}))
	mux.HandleFunc("GET /-/healthy", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "healthy")
	})
	mux.HandleFunc("GET /-/ready", s.serveReady)
	mux.HandleFunc("GET /-/scraped", func(w http.ResponseWriter, _ *http.Request) {
		if last := s.lastScrape.Load(); last != nil {
			fmt.Fprintln(w, *last) // time and address
		}
	})
	mux.HandleFunc("GET "+alertpath.Path, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(cfg.AlertPath.Answer()) // fails only if the client has gone
	})

	if cfg.PVE != nil {
		mux.Handle("GET /pve", s.share(cfg.PVE))
	}
	if cfg.Alerts != nil {
		mux.Handle("GET "+prom.FinderPath, s.share(alertsPage{cfg.Alerts}))
	}

	pages, err := statuspage.New(statuspage.Config{
		Scraper:       cfg.Scraper,
		History:       cfg.History,
		Alerts:        cfg.Alerts,
		API:           cfg.API,
		AlertPath:     cfg.AlertPath,
		Silences:      cfg.Silences,
		HasLogin:      cfg.HasLogin,
		Operations:    cfg.Operations,
		Sites:         cfg.Sites,
		HasLocalPager: cfg.Prometheus != "",
		Started:       cfg.Started,
		Version:       cfg.Version,
	})
	if err != nil {
		return nil, fmt.Errorf("the page at /: %w", err)
	}
	mux.Handle("GET /{$}", s.share(pages.Home))
	mux.Handle("GET "+prom.StoryPath, s.share(pages.Story))
	mux.Handle("GET "+nodestatus.Path, onlyLocal(s.share(pages.Status)))
	mux.Handle("GET "+sites.Path, s.share(pages.Summary))
	site.Register(mux)

	all := http.NewServeMux()
	all.Handle("/", ignoreBody(mux))
	if cfg.Silences != nil {
		all.Handle("POST /{$}", guardWrite(pages.Silence, cfg.HasLogin))
	}
	if cfg.Prometheus != "" {
		proxy, err := newPrometheusProxy(cfg.Prometheus, cfg.HasLogin)
		if err != nil {
			return nil, fmt.Errorf("the URL of Prometheus: %w", err)
		}
		all.Handle(PrometheusPath+"/", proxy)
	}

	s.http.Handler = s.logins.reportAccepted(all)
	s.http.MaxHeaderBytes = maxHeader
	s.http.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: maxStreams}
	s.http.ReadHeaderTimeout = 10 * time.Second
	// The handlers set their own read deadline. So ReadTimeout matters mainly for a request that exporter-toolkit refuses before it reaches
	// a handler.
	s.http.ReadTimeout = 10 * time.Second
	s.http.IdleTimeout = 2 * time.Minute
	s.http.WriteTimeout = 2 * time.Minute // sendLimiter.send sets a shorter deadline for the pages
	s.http.ConnState = newConnLimiter(maxConns).connState
	s.http.ErrorLog = log.New(&connErrorLog{log: cfg.Log}, "", 0)
	return s, nil
}

// ignoreBody keeps the server from waiting for a request body, which no page reads. A request with a body gets its response, and then its
// connection is closed.
func ignoreBody(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		until := time.Time{} // no deadline: making the response may take longer than the server's ReadTimeout
		if r.ContentLength != 0 {
			until = expiredDeadline()
			w.Header().Set("Connection", "close")
		}
		// SetReadDeadline fails only if the ResponseWriter supports no deadlines, and that of net/http supports them.
		_ = http.NewResponseController(w).SetReadDeadline(until)
		h.ServeHTTP(w, r)
	})
}

// onlyLocal refuses requests from other machines. The status contains tasks with user names and error texts, which the other pages do not
// show.
func onlyLocal(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer, _, _ := net.SplitHostPort(r.RemoteAddr)
		ip := net.ParseIP(peer)
		own, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
		isOwn := own != nil && own.IP.Equal(ip)
		if !ip.IsLoopback() && !isOwn {
			http.Error(w, "this path is only for `quorate status` on the same node; use the status page at /", http.StatusForbidden)
			return
		}

		h.ServeHTTP(w, r)
	})
}

// expiredDeadline returns a deadline in the past, with which reads or writes on a connection fail at once.
func expiredDeadline() time.Time { return time.Unix(1, 0) }

// Handler returns the routes, without the TLS and the password check that Serve adds.
func (s *Server) Handler() http.Handler { return s.http.Handler }

// SetReady sets whether the status of /-/ready is 200.
func (s *Server) SetReady(yes bool) { s.ready.Store(yes) }

func (s *Server) serveReady(w http.ResponseWriter, _ *http.Request) {
	if !s.ready.Load() {
		http.Error(w, "not ready: the exporter is starting or stopping", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ready")
}

// recordScrape records the time and the client of each scrape by a Prometheus, which it recognizes by the timeout header.
func (s *Server) recordScrape(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(timeoutHeader) != "" {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			timeAndHost := time.Now().UTC().Format(time.RFC3339) + " " + host
			s.lastScrape.Store(&timeAndHost)
			if s.cfg.Alerts != nil {
				s.cfg.Alerts.ScrapedBy(host)
			}
			if s.cfg.AlertPath != nil {
				defer func() { s.cfg.AlertPath.Scraped(time.Now()) }() // Prometheus has the values only after the answer
			}
		}
		h.ServeHTTP(w, r)
	})
}

// shutdownTimeout is how long running requests may continue when the program stops.
const shutdownTimeout = 2 * time.Second

// Serve listens on the addresses of flags until ctx ends, then waits up to shutdownTimeout for running scrapes. It returns an error if it
// cannot listen or if the web configuration is wrong.
func (s *Server) Serve(ctx context.Context, flags *web.FlagConfig) error {
	if err := web.Validate(*flags.WebConfigFile); err != nil {
		return fmt.Errorf("web configuration %s: %w", *flags.WebConfigFile, err)
	}

	// The login limiter must wrap the password check, but exporter-toolkit installs that check only inside ListenAndServe. So BaseContext
	// serves as a hook: net/http calls it after the check is installed, and before the first request.
	s.http.BaseContext = func(net.Listener) context.Context {
		if *flags.WebConfigFile != "" {
			s.http.Handler = s.logins.limitChecks(s.cfg.SharedLogin.Wrap(s.http.Handler))
		}
		if s.cfg.Listening != nil {
			s.cfg.Listening()
		}
		return context.Background()
	}

	failed := make(chan error, 1)
	go func() { failed <- s.listenAndServe(flags) }()
	select {
	case err := <-failed:
		return fmt.Errorf("serve on %s: %w", strings.Join(*flags.WebListenAddresses, ", "), err)
	case <-ctx.Done():
	}

	s.SetReady(false)
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if s.http.Shutdown(stop) != nil {
		_ = s.http.Close()
	}
	if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
