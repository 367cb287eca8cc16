package exporter

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	versioncollector "github.com/prometheus/client_golang/prometheus/collectors/version"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/packaging"
)

// HalfFlag is the hidden flag that says which of the two processes this one is.
const HalfFlag = "--half"

// A Switch turns a collector on or off. Asked is true if the user set the collector's flag. Asked matters if this machine lacks the source
// of the collector: that is an error if Asked is true, and otherwise the collector is turned off.
type Switch struct{ On, Asked bool }

// A Program is the exporter. If root starts it, it runs as two processes.
type Program struct {
	Sources      Config
	Collectors   map[string]*Switch
	Clusters     collector.ClusterScope // which nodes export the metrics of the whole cluster
	Timeout      time.Duration          // time limit of each collector, unless the scrape has a shorter one
	TimeoutGiven bool
	Web          *web.FlagConfig // addresses, TLS and login
	// Offset is subtracted from the timeout of a scrape. DefaultTimeout is the timeout of requests without one.
	Offset, DefaultTimeout time.Duration
	Requests               int    // limit of different responses that are rendered at the same time
	Prometheus             string // URL, for the events and alerts of the status page
	Alertmanager           string // URL, for the silences of the status page; "" for none
	PagerUnit              string // unit file that exists if this node has a pager; "" if Prometheus is the user's own
	WatchFile              string // has the alertpath.Settings; "" for none
	Half                   string // value of HalfFlag

	StateDirGiven bool                   // the user set the flag of the state directory; an empty one turns the default off
	StateHome     func() (string, error) // returns the directory in which the user's programs keep their state

	ExpandFiles privsep.Expander

	hasDefaultAddress bool // the user has set no listen address
}

// Run serves until SIGTERM or SIGINT.
func (p *Program) Run(log *slog.Logger) error {
	if p.Sources.IsRemote() {
		limitCores(remoteCores)
	} else {
		limitCores(maxCores)
	}
	limitMemory(0)
	limitGrowth(webGrowth)
	runtime.MemProfileRate = 0 // no endpoint serves the memory profile, and its tables take more than 1 MiB

	p.ApplyRemoteDefaults()

	// Keep the original path for the root part. runWeb later replaces the flag's value by the path of a copy in memory.
	webConfig := *p.Web.WebConfigFile
	half, conn, err := privsep.Open(p.Half)
	switch {
	case err != nil:
		return err
	case half == privsep.Root:
		// The root process ignores these signals, because the web process may still send requests while it stops. The root process ends
		// when the web process closes the socket.
		signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
		limitGrowth(rootGrowth)
		return p.Sources.ServeRoot(context.Background(), conn, p.On, webConfig, log)
	case half == privsep.Web:
		return p.runWeb(conn, log)
	}

	p.useDefaultAddress(log)
	lock := p.useDefaultStateDir(log)
	if lock != nil {
		defer lock.Close()
	}
	if privsep.Needed() {
		return p.divide(lock)
	}

	// Without root's rights, both parts run in this process.
	webConn, rootConn, err := privsep.Pair()
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- p.Sources.ServeRoot(context.Background(), rootConn, p.On, webConfig, log) }()
	err = p.runWeb(webConn, log)
	select {
	case <-ended:
	case <-time.After(EndTime / 4): // a call of the root part hangs, and ends with the process
	}
	return err
}

// divide starts the root process, and replaces this one by the web process, which keeps the lock of the state directory.
func (p *Program) divide(lock *os.File) error {
	if os.Getenv("MALLOC_ARENA_MAX") == "" {
		_ = os.Setenv("MALLOC_ARENA_MAX", "1") // by default, glibc keeps a heap for each thread of the C libraries
	}

	// The web process has no access to the files on which the defaults depend, so it gets the result.
	addresses := strings.Join(*p.Web.WebListenAddresses, "\n")
	if err := errors.Join(os.Setenv(ListenVariable, addresses), os.Setenv(StateVariable, p.Sources.StateDir)); err != nil {
		return err
	}
	return privsep.Divide(HalfFlag, p.ExpandFiles, lock)
}

// runWeb runs the web process: the collectors and the HTTP server. conn is its socket to the root process.
func (p *Program) runWeb(conn *net.UnixConn, log *slog.Logger) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	root := privsep.NewClient(conn)
	defer root.Close()

	ended := make(chan error, 1)
	go func() { ended <- p.serve(ctx, root, log) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}

	// After the signal, serve has EndTime to return.
	select {
	case err := <-ended:
		return err
	case <-time.After(EndTime):
		log.Warn("exiting, although a request still hangs", "after", EndTime)
		return nil
	}
}

// serve runs the HTTP server until ctx ends.
func (p *Program) serve(ctx context.Context, root *privsep.Client, log *slog.Logger) error {
	parent := ctx
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	src, srv, err := p.open(ctx, root, log)
	if parent.Err() != nil { // a signal during the start is no error
		return nil
	}
	if err != nil {
		return err
	}

	finished := src.Start(ctx, cancel)
	srv.SetReady(true)
	err = srv.Serve(ctx, p.Web)
	cancel(nil)
	<-finished

	// If a background function has failed, it has cancelled ctx with a FatalError. Return that error, because it is why the server ended.
	if fatal, ok := errors.AsType[FatalError](context.Cause(ctx)); ok {
		err = fatal
	}
	return err
}

// open opens the sources and creates the HTTP server. It does not wait for sources that hang.
func (p *Program) open(ctx context.Context, root *privsep.Client, log *slog.Logger) (*Sources, *server.Server, error) {
	p.Sources.logIfNotRemote(log)
	src, err := p.Sources.Open(ctx, root, p.On, log)
	if err != nil {
		return nil, nil, err
	}
	src.Loop(func(ctx context.Context) error {
		select {
		case <-root.Gone():
			return errors.New("the root process of the exporter has ended")
		case <-ctx.Done():
			return nil
		}
	})

	hasOwnPage := pageSecretsOf(*p.Web.WebConfigFile) != "" // openWeb replaces that path
	if err := p.openWeb(ctx, src, root, log); err != nil {
		return nil, nil, err
	}
	page, err := p.Sources.PVE.Page(ctx, src, root, log.With("component", "pve-dropin"))
	if err != nil {
		return nil, nil, err
	}

	settings := p.readWatchSettings(log)
	src.MonitoringDisk = monitoringDisk(settings.Stack.DataDir, log)
	src.IsOpen = p.isOpenUnasked(src.Certificate != nil, packaging.DropInFile) // only a node has that source
	exporter, err := p.Exporter(src, log)
	if err != nil {
		return nil, nil, err
	}
	log.Info("starting", "version", version.Info(), "collectors", strings.Join(exporter.Names(), " "))

	api, err := p.Sources.PVE.pageAPI(ctx, src, root, log)
	if err != nil {
		return nil, nil, err
	}

	// Only the pager's Prometheus is served at /prometheus. The user's own Prometheus can hold data that is not about this cluster.
	pagerPrometheus := ""
	if p.PagerUnit != "" {
		pagerPrometheus = p.Prometheus
	}

	needs, _ := readAccess(*p.Web.WebConfigFile) // Serve reports the error
	others, sharedLogin := p.openSites(log)
	id := rand.Uint32N(math.MaxUint32) + 1
	srv, err := server.New(server.Config{
		Prometheus:     pagerPrometheus,
		HasLogin:       p.hasLogin,
		Scraper:        exporter,
		Self:           selfMetrics(id),
		PVE:            page,
		History:        p.recentHistory(root, id),
		Alerts:         p.alertFinder(root),
		AlertPath:      p.watchAlertPath(src, settings, id, log.With("component", "watch")),
		Silences:       p.keepSilences(src, root, settings.Stack, id, log.With("component", "silences")),
		API:            api,
		Sites:          others,
		SharedLogin:    sharedLogin,
		Operations:     operationsFrom(root),
		DefaultTimeout: p.DefaultTimeout,
		Offset:         p.Offset,
		MaxRequests:    p.Requests,
		Listening: func() { // systemd waits for this notification, so `systemctl start` fails if the exporter cannot listen
			if _, err := daemon.SdNotify(false, daemon.SdNotifyReady); err != nil {
				log.Warn("cannot report the start to systemd", "err", err)
			}
		},
		RedirectsToHTTPS: hasOwnPage && needs.tls && !*p.Web.WebSystemdSocket,

		Started: time.Now(),
		Version: version.Version,
		Log:     log,
	})
	return src, srv, err
}

// Exporter returns the collectors that are on, connected to src.
func (p *Program) Exporter(src *Sources, log *slog.Logger) (*collector.Exporter, error) {
	return collector.NewExporter(p.specs(src, log), src.Sources, collector.Options{
		Clusters: p.Clusters,
		Statuses: src.Statuses,
		Timeout:  p.Timeout,
		Log:      log,
	})
}

// On reports whether a collector is switched on.
func (p *Program) On(name string) bool { return p.Collectors[name].On }

// specs returns the collectors that are on and whose source this machine has. It keeps a collector without a source if the user asked for
// it, so that NewExporter reports the error.
func (p *Program) specs(src *Sources, log *slog.Logger) []collector.Spec {
	level := slog.LevelInfo
	if src.remote != nil {
		level = slog.LevelDebug // most collectors need a node, and their lines would hide a warning about the token
	}

	var specs []collector.Spec
	for _, spec := range collector.Specs() {
		if !p.On(spec.Name) {
			continue
		}
		if _, noSource := spec.New(src.Sources); noSource != nil && !p.Collectors[spec.Name].Asked {
			log.Log(context.Background(), level, "collector is off", "collector", spec.Name, "reason", noSource)
			continue
		}
		specs = append(specs, spec)
	}
	return specs
}

// selfMetrics returns the metrics of this process. id is its value of prom.ExporterIDMetric.
func selfMetrics(id uint32) prometheus.Gatherer {
	const help = "A random number for each start of the exporter. The status page finds its own cluster in Prometheus by it."
	identity := prometheus.NewGauge(prometheus.GaugeOpts{Name: prom.ExporterIDMetric, Help: help})
	identity.Set(float64(id))

	reg := prometheus.NewRegistry()
	reg.MustRegister(
		identity,
		versioncollector.NewCollector("quorate"),
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return reg
}
