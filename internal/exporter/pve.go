package exporter

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/pvepage"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/guestproc"
	"github.com/quorate/quorate/internal/text/textfile"
)

// PVEConfig has the settings for the API and the files of Proxmox VE.
type PVEConfig struct {
	URLs         []string // API URLs of nodes of one cluster; see Endpoints
	TokenFile    string
	TokenGiven   bool       // the user set TokenFile, so a missing file is an error
	Token        pve.Secret // from the environment; it counts unless TokenGiven is set
	CAFile       string
	CAGiven      bool
	Fingerprints []string // of certificates that are trusted without a CA
	Etc          string   // mount point of pmxcfs; if it does not exist, this machine is not a node
	Node         string   // name of this node; default: the short host name
	SkipsSMART   bool     // a remote exporter does not read the health of disks
	GuestAgents  guestwatch.Mode
	FullSets     bool // export each possible state of pve_lock_state, as prometheus-pve-exporter does

	DropinConfig  string // pve.yml of prometheus-pve-exporter
	DropinTargets []string

	tokenFile textfile.Reloader
}

// open opens the sources of Proxmox VE that this machine has, for the collectors that are on.
func (f *PVEConfig) open(ctx context.Context, s *Sources, root *privsep.Client, m machine, on func(collector string) bool, log *slog.Logger) error {
	client, err := f.Client(ctx, root, log)
	if err != nil {
		return err
	}

	var members func(context.Context) (pve.Members, error)
	if m.Node {
		membersFile := privsep.NewRemote[pve.Members](root, "pmxcfs", readMembers)
		members = membersFile.Read
		openNodeSources(s, root, membersFile, on)
	}

	// All other sources need the API.
	if client == nil {
		return nil
	}
	s.Loop(func(ctx context.Context) error { return watch.WatchRights(ctx, client, log) })
	if on("forecast") && m.Node {
		if err := f.openFailover(ctx, s, root, log); err != nil {
			return err
		}
	}

	if m.Node {
		s.openServices(client, log)
		s.ShutdownSigns = func(ctx context.Context) (map[string]pve.ShutdownSigns, error) {
			return watch.ReadShutdownSigns(ctx, client)
		}
		s.PausedArrivals = watch.NewPausedArrivals(client, m.Name, time.Now, log).Judge
	}

	if on("ha") && !m.Node {
		stats := source.NewStats("ha", nil)
		ha := hawatch.New(func(ctx context.Context) (pve.HA, error) { return pve.ReadHA(ctx, client, time.Now) }, stats, log)
		s.HA = ha.HA
		s.Statuses["ha"] = []func() source.Status{stats.Status}
		s.Loop(func(ctx context.Context) error { ha.Run(ctx); return nil })
	}

	if !on("pve") && s.PVENode == nil {
		return nil
	}
	facts := collector.NewCachedAnswers(client, members)
	s.Loop(facts.Run)
	if s.PVENode != nil {
		s.PVENode.API = client
		s.PVENode.Facts = facts
	}

	// The collectors pve and pve-node share the client. Only one of them may export its status, or the series would exist twice.
	statusOwner := "pve-node"
	if on("pve") {
		statusOwner = "pve"
		s.PVE = &collector.PVESource{API: sizedAPI{client, limitMemory}, Facts: facts, FullStateSets: f.FullSets, Silences: faults.NewSilences(time.Now)}
		if local, isOnNode := s.Services.(*nodefacts.Local); isOnNode {
			s.guestAgents = f.GuestAgents
			s.watchGuests(local.Reader, log)
		}
	}
	s.Statuses[statusOwner] = append(s.Statuses[statusOwner], client.Status)
	return nil
}

// openNodeSources opens the sources of a Proxmox VE node that work without the API, for the collectors that are on.
func openNodeSources(s *Sources, root *privsep.Client, members *privsep.Remote[pve.Members], on func(collector string) bool) {
	if on("pve-node") {
		s.PVENode = &collector.PVENodeSource{
			Members:       members.Read,
			Guests:        privsep.NewRemote[map[pve.GuestID]bool](root, "pmxcfs", readGuests).Read,
			OfflineGuests: privsep.NewRemote[map[pve.GuestID]bool](root, "pmxcfs", readOfflineGuests).Read,
			CephManager:   cephManagerReader(),
			Processes:     processReader(),
		}
		s.Statuses["pve-node"] = []func() source.Status{members.Status}
	}

	if on("backup") {
		s.Backup = privsep.NewRemote[time.Time](root, "pmxcfs", readBackup).Read
	}
	if on("pager") {
		s.openPager(ownPager())
	}
	if on("updates") {
		s.Updates = updatesReader(updatesFile, packagesFile)
		s.RebootPending = rebootReader()
	}

	if on("schedules") {
		s.Schedules = privsep.NewRemote[[]watch.GuestSchedule](root, "backup jobs", readSchedules).Read
		s.NodeTime = watch.NodeTime
	}
	if on("tasks") {
		s.Tasks = remote[watch.TaskCounts](s, root, "tasks", "tasks", readTasks)
	}
	if on("ha") {
		s.HA = remote[hawatch.View](s, root, "ha", "ha", readHA)
	}
}

// cephManagerReader returns a function that reports whether a Ceph manager is enabled on this node. The function returns when its context
// ends, even if the system disk hangs.
func cephManagerReader() func(context.Context) (bool, error) {
	calls := source.NewFlight[bool](source.NewStats("units", nil), 0)
	return func(ctx context.Context) (bool, error) {
		return calls.Do(ctx, func() (bool, error) { return ceph.ManagerEnabled("/etc/systemd/system") })
	}
}

// processReader returns a function that lists the guests with a process on this node. It needs no privileges.
func processReader() func(context.Context) (map[pve.GuestID]bool, error) {
	calls := source.NewFlight[map[pve.GuestID]bool](source.NewStats("processes", nil), 0)
	return func(ctx context.Context) (map[pve.GuestID]bool, error) {
		return calls.Do(ctx, func() (map[pve.GuestID]bool, error) { return guestproc.Read(os.DirFS("/")) })
	}
}

// Client returns the API client, or nil without a token.
func (f *PVEConfig) Client(ctx context.Context, root *privsep.Client, log *slog.Logger) (*pve.Client, error) {
	config, err := f.clientConfig(ctx, root, log)
	if config == nil {
		return nil, err
	}
	return pve.New(*config)
}

// clientConfig returns the settings of an API client, or nil without a token.
func (f *PVEConfig) clientConfig(ctx context.Context, root *privsep.Client, log *slog.Logger) (*pve.Config, error) {
	token, err := call[string](ctx, root, readToken)
	switch reason := source.Reason(err); {
	case err == nil && token == "":
		return nil, nil
	case err != nil && reason != "timeout" && reason != "stuck":
		// A read that only hangs is not an error here. The client is created anyway, because it reads the token again for each request.
		return nil, err
	}

	var pins [][32]byte
	for _, text := range f.Fingerprints {
		pin, err := pve.ParseFingerprint(text)
		if err != nil {
			return nil, fmt.Errorf("--pve.fingerprint: %w", err)
		}
		pins = append(pins, pin)
	}

	trusted := privsep.NewRemote[pve.Trusted](root, "the CA of Proxmox VE", readCA) // concurrent connections share one read
	return &pve.Config{
		Endpoints: f.Endpoints(),
		Auth:      pve.Auth{ReadToken: func(ctx context.Context) (string, error) { return call[string](ctx, root, readToken) }},
		TLS:       pve.TLSConfig{ReadTrusted: trusted.Read, Fingerprints: pins},
		ReadOnly:  true,
		Log:       log,
	}, nil
}

// pageAPI returns a separate API client for the status page, or nil without a token. The page reads task logs of other nodes, which fails
// if such a node is down. With the collectors' client, that error would mark the API of this node as failing.
func (f *PVEConfig) pageAPI(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) (pve.API, error) {
	if s.remote != nil { // its status does not depend on the requests of the page
		return s.remote, nil
	}

	client, err := f.Client(ctx, root, log)
	if client == nil {
		return nil, err
	}
	return client, err
}

// Endpoints returns the URLs of the API. If the user has set none, it returns the URL of this machine's API.
func (f *PVEConfig) Endpoints() []string {
	if len(f.URLs) > 0 {
		return f.URLs
	}
	text, _ := source.ReadFile("/etc/default/pveproxy") // the file is optional
	return []string{"https://" + net.JoinHostPort(listenIP(string(text)), pve.DefaultPort)}
}

// listenIP returns the address at which the local pveproxy can be reached. config is the content of /etc/default/pveproxy. The result is
// 127.0.0.1, unless that file sets LISTEN_IP to a single address: pveproxy then listens only there.
func listenIP(config string) string {
	address := "127.0.0.1"
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		ip, err := netip.ParseAddr(strings.Trim(value, `"'`))
		if key == "LISTEN_IP" && err == nil && !ip.IsUnspecified() {
			address = strings.ReplaceAll(ip.String(), "%", "%25") // a URL needs the % before an IPv6 zone escaped
		}
	}
	return address
}

// NodeName returns the name of this machine in Proxmox VE.
func (f *PVEConfig) NodeName() (string, error) {
	if f.Node != "" {
		return f.Node, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("get the host name (or set --pve.node): %w", err)
	}
	name, _, _ := strings.Cut(host, ".")
	return name, nil
}

// Page returns the page /pve, or nil without a configuration.
func (f *PVEConfig) Page(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) (webpage.Page, error) {
	if _, ok := os.LookupEnv("PVE_USER"); f.DropinConfig == "" && !ok {
		return nil, nil
	}

	targets, err := pvepage.ParseTargets(f.DropinTargets)
	if err != nil {
		return nil, err
	}

	config, err := call[dropin](ctx, root, readDropin)
	if err != nil {
		return nil, err
	}
	modules, err := f.modules(config)
	if err != nil {
		return nil, err
	}

	h, err := pvepage.New(pvepage.Config{
		Modules: modules, Targets: targets, Log: log,
		ReadFile: func(ctx context.Context, name string) ([]byte, error) {
			config, err := call[dropin](ctx, root, readDropin) // read again, because certificates are renewed
			if err == nil && len(config.CAs[name]) == 0 {
				err = fmt.Errorf("cannot read %s", name)
			}
			return config.CAs[name], err
		},
	})
	if err != nil {
		return nil, err
	}

	s.Loop(func(ctx context.Context) error {
		<-ctx.Done()
		return h.Close()
	})
	return h, nil
}
