package check

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/promtext"
	"github.com/quorate/quorate/internal/wait"
)

const (
	exporterLimit = 12 * time.Second   // for the answer of the exporter on this machine
	peerLimit     = 3 * time.Second    // for the answer of another node's exporter
	sourceLimit   = 8 * time.Second    // for the collectors to connect and deliver their first values
	maxScrapeAge  = 5 * time.Minute    // the check fails if Prometheus has not scraped the exporter for this long
	renewBefore   = 7 * 24 * time.Hour // the check fails this long before an expiry; Proxmox VE renews its certificates 2 weeks before
)

// Here checks the machine on which this program runs. p describes the exporter, configured with the flags of its service.
func Here(ctx context.Context, p exporter.Program) (Report, error) {
	r, err := checkExporter(ctx, p)
	if err != nil {
		return r, err
	}
	r.Items = append(r.Items, checkAlertsFile(ctx, p)...)
	return r, nil
}

func checkExporter(ctx context.Context, p exporter.Program) (r Report, err error) {
	if r.Machine, err = p.Sources.PVE.NodeName(); err != nil {
		return r, err
	}
	p.ApplyRemoteDefaults()
	exporters := exportersOf(p)
	p.Sources.StateDir = "" // it belongs to the running exporter
	p.Sources.SkipsNodeFacts = true
	node := exporter.Exists(p.Sources.PVE.Etc)
	address, port, err := ownAddress(p.ListenAddresses()[0])
	if err != nil {
		return r, fmt.Errorf("--web.listen-address: %w", err)
	}

	running, items := exporters.Running(ctx, address, node)
	r.Items = append(items, Pager(pager.UndeliveredFile)...)
	if exporter.Exists(pager.AlertmanagerUnitFile) {
		r.Items = append(r.Items, PagerHealth(ctx, prom.Here())...)
	}

	// In the exporter, the collectors get privileged data from a second process that runs as root. Here, a goroutine of this process
	// does the work of that root process.
	web, root, err := privsep.Pair()
	if err != nil {
		return r, err
	}
	client := privsep.NewClient(web)
	log := slog.New(slog.DiscardHandler)
	var served sync.WaitGroup
	served.Go(func() { _ = p.Sources.ServeRoot(ctx, root, p.On, "", log) })
	defer served.Wait()
	defer client.Close()

	// The collectors "faults" and "certificate" read no source, so they have nothing to check.
	isSkipped := func(c collector.Spec) bool { return !p.On(c.Name) || c.Name == "faults" || c.Name == "certificate" }
	m := Machine{
		Specs:   slices.DeleteFunc(collector.Specs(), isSkipped),
		Running: running,
		Root:    os.Geteuid() == 0,
		Node:    node,
		Read: func(ctx context.Context, names []string) (Scrape, error) {
			return scrapeInProcess(ctx, p, client, names, log)
		},
	}
	if p.On("ceph") {
		m.CephKey, _ = exporter.CephKeyType(ctx, client) // the Ceph collector reports an unreadable key
	}

	isRunningRemote := running != nil && running.isRemote()
	if p.Sources.IsRemote() || isRunningRemote {
		r.Items = withRemoteAdvice(r.Items)
	}
	if running != nil {
		r.Items = exporters.withAlertPath(ctx, address, r.Items)
	}

	if p.Sources.IsRemote() {
		r.Items = slices.Concat(r.Items, checkRemote(ctx, p, client, m, log), running.nodeFailures())
		return r, nil
	}
	if isRunningRemote {
		r.Items = append(r.Items, running.nodeFailures()...)
		if !node {
			r.Items = append(r.Items, running.remoteItems()...)
			return r, nil
		}
	}
	r.Items = slices.Concat(r.Items, m.Collectors(ctx), checkAPI(ctx, p, client, running, log), exporters.checkPeers(ctx, client, port))
	return r, nil
}

// exportersOf returns the reader for an exporter with the flags of p.
func exportersOf(p exporter.Program) (e Exporters) {
	if path := p.WebConfig(); path != "" {
		// Only root can read the login. The error is ignored: the check continues without a login, and its report mentions that.
		e.Login, _ = exporter.ReadLogin(path, p.Sources.Probe.Authkey)
	}
	return e
}

// ownAddress converts the value of --web.listen-address to an address at which this machine reaches its own exporter.
func ownAddress(listen string) (address, port string, err error) {
	host, port, err := net.SplitHostPort(listen)
	ip := net.ParseIP(host)
	isWildcardIP := ip != nil && ip.IsUnspecified()
	if host == "" || isWildcardIP {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port), port, err
}

// checkAPI checks the rights and the expiry of the exporter's API token, and the certificate of the API. It skips what it cannot read,
// because the collector "pve" already reports an API that does not answer.
func checkAPI(ctx context.Context, p exporter.Program, client *privsep.Client, running *Scrape, log *slog.Logger) (items []Item) {
	api, err := p.Sources.PVE.Client(ctx, client, log)
	if err != nil || api == nil {
		return nil
	}

	switch missing, err := api.MissingRights(ctx); {
	case err != nil:
	case len(missing) > 0:
		items = append(items, Item{rightsItem, Failed, missing[len(missing)-1].String(), "quorate setup"})
	default:
		items = append(items, checkHiddenPaths(ctx, api))
	}

	if until, err := api.TokenExpiry(ctx); err == nil && !until.IsZero() {
		items = append(items, expiry("API token", until, "quorate setup"))
	}

	for _, address := range p.Sources.PVE.Endpoints() {
		if u, err := url.Parse(address); err == nil {
			items = append(items, checkAPICertificate(ctx, u.Host)...)
		}
	}
	return append(items, checkBackupServers(ctx, p, client, api, running)...)
}

// checkAPICertificate checks the expiry of the certificate at a host and port. It returns no item if it cannot read the certificate.
func checkAPICertificate(ctx context.Context, address string) []Item {
	c, err := nodes.CertificateShown(ctx, address)
	if err != nil {
		return nil
	}
	return []Item{certificateItem(c)}
}

// certificateItem returns the item for the certificate of a node. A short-lived one is always near its end, so it fails only when its
// renewal is overdue.
func certificateItem(c *x509.Certificate) Item {
	const name = "certificate of the API"
	if time.Now().Before(pve.RenewalOverdueAt(c.NotBefore, c.NotAfter)) {
		return Item{name, OK, "valid until " + c.NotAfter.Format(time.DateOnly), ""}
	}
	return expiry(name, c.NotAfter, renewal(c))
}

// expiry returns the item for a certificate or token. It is failed if less than renewBefore remains.
func expiry(name string, until time.Time, repair string) Item {
	if time.Until(until) < renewBefore {
		return Item{name, Failed, "expires on " + until.Format(time.DateOnly), repair}
	}
	return Item{name, OK, "valid until " + until.Format(time.DateOnly), ""}
}

// checkPeers checks that this node reaches the exporters of the other nodes, because the Prometheus of each pager scrapes all nodes.
func (e Exporters) checkPeers(ctx context.Context, client *privsep.Client, port string) []Item {
	known, err := exporter.Peers(ctx, client)
	if err != nil {
		return nil
	}
	items, _ := parallel.Map(known.Peers, func(p linkprobe.Peer) (Item, error) { return e.checkPeer(ctx, p, port), nil })
	return slices.DeleteFunc(items, func(i Item) bool { return i.Name == "" })
}

// checkPeer checks that the exporter of another node answers on the address of its first corosync link. For a node without an address, it
// returns the zero Item.
func (e Exporters) checkPeer(ctx context.Context, p linkprobe.Peer, port string) Item {
	links := slices.Sorted(maps.Keys(p.Links))
	if len(links) == 0 {
		return Item{}
	}
	address := net.JoinHostPort(p.Links[links[0]].String(), port)
	ctx, cancel := context.WithTimeout(ctx, peerLimit)
	defer cancel()
	_, _, err := e.fetch(ctx, address, "/-/healthy")
	name := "exporter of " + p.Name
	switch {
	case err == nil || errors.Is(err, errLogin):
		return Item{name, OK, "answers on " + address, ""}
	case errors.Is(err, context.DeadlineExceeded) || errors.Is(err, syscall.EHOSTUNREACH):
		return Item{name, Failed, address + " does not answer", "quorate status   # if " + p.Name + " is online, allow TCP port " + port + " on it"}
	}
	return Item{name, Failed, err.Error(), "quorate setup   # or allow TCP port " + port + " on " + p.Name}
}

// Running scrapes the exporter on this machine, and returns items about the exporter itself. The scrape is nil if the exporter cannot be
// read, for example without its login. node says whether this is a Proxmox VE node, where an exporter must run.
func (e Exporters) Running(ctx context.Context, address string, node bool) (*Scrape, []Item) {
	text, cert, err := e.fetch(ctx, address, "/metrics")
	item := Item{"exporter", OK, "answers on " + address, ""}
	switch {
	case err == nil:
	case errors.Is(err, errLogin):
		item.Found += ", but requires a login; the other checks do not use it"
	case isUntrusted(err):
		return nil, []Item{{item.Name, Failed, err.Error(), "quorate setup"}}
	case errors.Is(err, syscall.ECONNREFUSED) && !node:
		return nil, []Item{{item.Name, Absent, "not running", ""}}
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil, []Item{{item.Name, Failed, "not running", "quorate setup"}}
	default:
		return nil, []Item{{item.Name, Failed, err.Error(), "systemctl restart quorate; journalctl -u quorate -n 50"}}
	}

	items := []Item{item}
	if cert != nil {
		items = append(items, expiry("certificate of the exporter", cert.NotAfter, e.renewal()))
	}
	if err != nil {
		return nil, items
	}

	families, err := promtext.Parse(text)
	s := &Scrape{MetricSet: families, Errors: map[string]error{}}
	if err != nil || s.count(metricname.ScrapeCollectorSuccess) == 0 {
		return nil, []Item{{item.Name, Failed, "another program answers on " + address, "ss -ltnp   # shows the program; to use another port, set --web.listen-address in /etc/default/quorate"}}
	}

	for collector, ok := range s.By(metricname.ScrapeCollectorSuccess, "collector") {
		if ok == 0 {
			s.Errors[collector] = errors.New("the running exporter cannot read it")
		}
	}
	return s, append(items, e.checkScraped(ctx, address, s.isNewRemote()))
}

// checkScraped checks that a Prometheus has scraped the exporter recently. The exporter's /-/scraped has the time and the client of that
// scrape.
func (e Exporters) checkScraped(ctx context.Context, address string, mayBeUnscraped bool) Item {
	i := Item{Name: scrapedItem, State: Unknown}
	text, _, err := e.fetch(ctx, address, "/-/scraped")
	if err != nil {
		i.Found = err.Error()
		return i
	}

	at, by, _ := strings.Cut(strings.TrimSpace(text), " ")
	last, err := time.Parse(time.RFC3339, at)
	if err != nil && mayBeUnscraped {
		return Item{i.Name, Warning, "the exporter has just started, and is not scraped yet; check again in a minute", ""}
	}
	if err != nil {
		i.State = Failed
		i.Found = "no Prometheus has scraped this exporter since it started"
		i.Repair = "quorate pager install   # not if the exporter is less than a minute old: then check again"
		return i
	}

	age := time.Since(last)
	i.State = OK
	i.Found = fmt.Sprintf("last scrape %s ago, by %s", age.Round(time.Second), by)
	if age > maxScrapeAge {
		i.State = Failed
		i.Repair = "open http://PROMETHEUS/targets, or run `quorate pager install`"
	}
	return i
}

// scrapeInProcess runs the named collectors in this process. Their sources need time to connect, so it scrapes every second until no
// collector fails or sourceLimit has passed, and returns the last scrape.
func scrapeInProcess(ctx context.Context, p exporter.Program, client *privsep.Client, names []string, log *slog.Logger) (s Scrape, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	src, err := p.Sources.Open(ctx, client, func(name string) bool { return slices.Contains(names, name) }, log)
	if err != nil {
		cancel(nil)
		return s, err
	}

	finished := src.Start(ctx, func(error) {}) // errors of sources are ignored here, because the scrape reports them too
	defer func() {
		cancel(nil)
		<-finished
	}()

	p.Timeout = sourceLimit // must be longer than the 3 s that Proxmox VE takes to refuse a token
	p.Collectors = maps.Clone(p.Collectors)
	for name, is := range p.Collectors {
		p.Collectors[name] = &exporter.Switch{On: slices.Contains(names, name), Asked: is.Asked}
	}
	e, err := p.Exporter(src, log)
	if err != nil {
		return s, err
	}

	s.Off = map[string]bool{}
	for _, name := range names {
		s.Off[name] = !slices.Contains(e.Names(), name)
	}

	began := time.Now()
	for {
		scrape := e.Scrape(ctx, collector.Filter{})
		families, err := scrape.Gather()
		s.MetricSet = collector.NewMetricSet(families)
		s.Errors = scrape.Errors

		// The collectors of links and migrations have neither values nor errors at first. So even a scrape without errors counts
		// only after half of the time limit.
		took := time.Since(began)
		hasSettled := took > sourceLimit/2 || p.Sources.IsRemote()
		hasSucceeded := len(s.Errors) == 0 && hasSettled
		if err != nil || ctx.Err() != nil || took > sourceLimit || hasSucceeded {
			return s, err
		}
		_ = wait.Sleep(ctx, time.Second) // if ctx ends, the next round returns
	}
}

// Pager returns a failed item for each receiver to which the pager cannot deliver messages. The pager lists those in file, one per line. If
// the file cannot be read, as on a node without a pager, there are no items.
func Pager(file string) []Item {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	if len(text) == 0 {
		return []Item{{Name: "pager", State: OK, Found: "all receivers of alerts accept messages"}}
	}
	var out []Item
	for line := range strings.Lines(string(text)) {
		out = append(out, Item{"pager", Failed, "no messages to " + strings.TrimSpace(line), "quorate pager test"})
	}
	return out
}
