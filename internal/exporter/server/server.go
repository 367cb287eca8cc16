// Package server is the HTTP server of the exporter: /metrics, /ceph, /pve, /prometheus, /-/healthy, /-/ready, /-/status,
// /runbooks/, /docs/ and the status page at /.
//
// The way of a scrape: Server.New routes it to a sharedPage, which reads the time limit of the request and renders
// the page once for all requests that want the same at the same time. metricsPage runs the collectors and writes
// their metrics. A sendLimiter sends the response. TLS, basic authentication and socket activation are those of
// exporter-toolkit.
//
// /pve?target=&module=&cluster=&node= works as in prometheus-pve-exporter and reads its pve.yml, so that its users
// only change an address in Prometheus. Three things differ. Targets must be on a list, because the exporter sends
// its API token to them. If a part of the data cannot be read, the response contains the rest, not status 500. And a
// scrape ends at the time limit of its request.
package server

import (
	"context"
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
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/manual/site"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

type Config struct {
	Scraper *collector.Exporter
	Self    prometheus.Gatherer // metrics about this process, in /metrics only
	PVE     Page                // at /pve; nil leaves it out
	History *history.Recent     // of the status page
	Alerts  *client.Finder      // of the status page; nil leaves them out
	API     pve.API             // for the migrations on the status page; nil leaves out those of other nodes

	Operations func(context.Context) ([]progress.Record, error) // of the status page; nil leaves them out

	Prometheus string      // URL of the pager's Prometheus, for PrometheusPath; "" leaves that out
	HasLogin   func() bool // whether requests need a login now; required with Prometheus

	DefaultTimeout time.Duration // of a request without a timeout of its own
	Offset         time.Duration // subtracted from the timeout, because sending the response takes time too
	MaxRequests    int           // limit of responses that are written at the same time; others wait

	Listening func() // called for each address when the server accepts connections; may be nil

	Started time.Time // of the exporter
	Version string
	Log     *slog.Logger
}

type Server struct {
	cfg    Config
	http   http.Server
	ready  atomic.Bool
	sends  sendLimiter
	logins *loginLimiter

	writing chan struct{} // has an element for each response that is being written

	lastScrape atomic.Pointer[string] // time and address of the client
}

// Limits of a request. The headers of Prometheus take a tenth of maxHeader, those of a browser behind a proxy a half.
const (
	maxHeader  = 16 << 10
	maxStreams = 8 // requests at the same time on one connection of HTTP/2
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

	if cfg.PVE != nil {
		mux.Handle("GET /pve", s.share(cfg.PVE))
	}
	if cfg.Alerts != nil {
		mux.Handle("GET "+client.FinderPath, s.share(alertsPage{cfg.Alerts}))
	}
	mux.Handle("GET "+client.StoryPath, s.share(storyPage{cfg}))

	page, err := newHome(cfg)
	if err != nil {
		return nil, fmt.Errorf("the page at /: %w", err)
	}
	mux.Handle("GET /{$}", s.share(page))
	mux.Handle("GET "+nodestatus.Path, onlyLocal(s.share(statusPage{page})))
	site.Register(mux)

	all := http.NewServeMux()
	all.Handle("/", ignoreBody(mux))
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
	s.http.ReadTimeout = 10 * time.Second // for requests that exporter-toolkit refuses
	s.http.IdleTimeout = 2 * time.Minute
	s.http.WriteTimeout = 2 * time.Minute // see also sendLimiter.send
	s.http.ConnState = newConnLimiter(maxConns).connState
	s.http.ErrorLog = log.New(&connErrorLog{log: cfg.Log}, "", 0)
	return s, nil
}

// ignoreBody does not wait for the body of a request, because no page reads one.
func ignoreBody(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		until := time.Time{} // no limit: the response may take longer than the request
		if r.ContentLength != 0 {
			until = expiredDeadline()
			w.Header().Set("Connection", "close")
		}
		// Not every ResponseWriter has deadlines; the server's has.
		_ = http.NewResponseController(w).SetReadDeadline(until)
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

// recordScrape records the last request with the timeout header that Prometheus sends.
func (s *Server) recordScrape(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(timeoutHeader) != "" {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			timeAndHost := time.Now().UTC().Format(time.RFC3339) + " " + host
			s.lastScrape.Store(&timeAndHost)
			if s.cfg.Alerts != nil {
				s.cfg.Alerts.ScrapedBy(host)
			}
		}
		h.ServeHTTP(w, r)
	})
}

// stopTime is the time that running requests have when the program stops.
const shutdownTimeout = 2 * time.Second

// Serve listens on the addresses of flags until ctx ends, then waits up to stopTime for running scrapes. It returns
// an error if it cannot listen or if the web configuration is wrong.
func (s *Server) Serve(ctx context.Context, flags *web.FlagConfig) error {
	if err := web.Validate(*flags.WebConfigFile); err != nil {
		return fmt.Errorf("web configuration %s: %w", *flags.WebConfigFile, err)
	}

	s.http.BaseContext = func(net.Listener) context.Context { // called after exporter-toolkit has replaced the handler
		if *flags.WebConfigFile != "" {
			s.http.Handler = s.logins.limitChecks(s.http.Handler)
		}
		if s.cfg.Listening != nil {
			s.cfg.Listening()
		}
		return context.Background()
	}

	failed := make(chan error, 1)
	go func() { failed <- web.ListenAndServe(&s.http, flags, s.cfg.Log) }()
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
