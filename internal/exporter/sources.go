package exporter

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/source/linkprobe"
)

// Config has the settings of the sources.
type Config struct {
	CorosyncConf string // if this file does not exist, the node is standalone
	Probe        struct {
		Authkey  string
		Port     uint16
		Interval time.Duration
	}
	Ceph struct {
		ceph.Config
		ConfGiven bool // the user set the path of ceph.conf, so a missing file is an error
	}
	QMP struct {
		Dir      string
		DirGiven bool
	}
	PVE PVEConfig
	PBS PBSConfig
	// StateDir stores the faults, the failed backups, the list of disks and the reason for the last boot. With "", a restart loses them.
	LoginHost string // StateDir has a login, and a certificate for this host; "" for none
	StateDir  string
	// AlertsFile says what is normal in the cluster. With "", that is the file in /etc/pve on a node, and else alerts.yaml beside FlagsFile.
	AlertsFile string
	FlagsFile  string // the first @FILE of the command line, or ""
	// SkipsNodeFacts is for a process beside the exporter. It sends no request that can block a worker of pvedaemon, because the exporter
	// may have blocked two already. It reads no backups either.
	SkipsNodeFacts bool
}

// Sources has the open sources of one of the two processes.
type Sources struct {
	collector.Sources
	Statuses  map[string][]func() source.Status // by collector
	remote    pve.API                           // nil unless the exporter is remote
	loops     []func(context.Context) error
	alertPath store.Record

	skipsSMART     bool
	skipsNodeFacts bool
	guestAgents    guestwatch.Mode
}

// Loop adds a background function, which Start runs. run should return when its context ends. If it returns an error, the program ends.
func (s *Sources) Loop(run func(context.Context) error) { s.loops = append(s.loops, run) }

// callTimeout is the time limit for requests outside of a scrape.
const callTimeout = 5 * time.Second

// call sends a request to the root process and returns the response, within callTimeout.
func call[T any](ctx context.Context, root *privsep.Client, r privsep.Request) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	v, _, err := privsep.Call[T](ctx, root, r)
	return v, err
}

// remote returns a function that reads a source in the root process. It also adds the status of that source to s.Statuses, for the named
// collector. If a read fails, the function returns the last value together with the error. In that old value, only the counters and the
// past events are still valid, so the collector must ignore the rest.
func remote[T any](s *Sources, root *privsep.Client, collector, name string, r privsep.Request) func(context.Context) (T, error) {
	source := privsep.NewRemote[T](root, name, r)
	s.Statuses[collector] = append(s.Statuses[collector], source.Status)
	return source.ReadOrLast
}

// hwmon has a folder for each chip with sensors.
const hwmon = "/sys/class/hwmon"

// Open opens the sources of the web process, for the collectors that are on. A daemon that does not run is not an error, but an invalid
// configuration file is.
func (f *Config) Open(ctx context.Context, root *privsep.Client, on func(collector string) bool, log *slog.Logger) (*Sources, error) {
	s := &Sources{Statuses: map[string][]func() source.Status{}, skipsNodeFacts: f.SkipsNodeFacts}
	m, err := call[machine](ctx, root, readMachine)
	if err != nil {
		return nil, err
	}
	if m.Node {
		s.Node = m.Name
	}
	s.OffNode = !m.Node
	isRemote := f.IsRemote()

	if on("corosync") {
		s.Corosync = remote[corosync.Snapshot](s, root, "corosync", "corosync", readCorosync)
	}
	if on("links") && isRemote {
		s.Links = collector.NewLinkMeter() // there is no peer to probe
	} else if on("links") {
		f.openLinks(s, root, log.With("component", "links"))
	}

	readsCephThroughAPI := isRemote && !f.wantsLibrados(ctx, root)
	if on("ceph") && !readsCephThroughAPI {
		f.openLibrados(s, root, log)
	}

	if on("network") && f.isClusterMachine(m) && Exists(netClass) {
		f.openNetwork(s, root, m, log.With("component", "network"))
	}
	if on("migration") && m.VMs {
		s.Migrations = remote[collector.Migrations](s, root, "migration", "qmp", readMigrations)
	}

	if m.SMART {
		s.Disks = privsep.NewRemote[[]hardware.Disk](root, "smartctl", readDisks).Read
	}
	if m.Boot {
		s.Boot = privsep.NewRemote[bootwatch.View](root, "journal", readBoot).ReadOrLast
	}
	// Open this source even if the exporter has no TLS. An alert about a failed renewal ends only when the metric is 0, and not when it
	// disappears.
	if m.Node {
		s.Certificate = privsep.NewRemote[collector.CertificateState](root, "certificate", readCertificate).Read
	}
	if m.Node && on("pools") {
		s.Pools = privsep.NewRemote[hardware.Pools](root, "pools", readPools).Read
	}

	if on("hwmon") && Exists(hwmon) {
		sensors := source.NewFlight[[]hardware.Sensor](source.NewStats("hwmon", nil), 0)
		s.Sensors = func(ctx context.Context) ([]hardware.Sensor, error) {
			return sensors.Do(ctx, func() ([]hardware.Sensor, error) { return hardware.ReadSensors(hwmon) })
		}
	}

	if isRemote {
		err = f.openRemote(ctx, s, root, on, log.With("component", "pve"))
	} else {
		err = f.PVE.open(ctx, s, root, m, on, log.With("component", "pve"))
	}
	if err != nil {
		return s, err
	}
	// Without a token, only librados can read Ceph. Its key can come later; until then, the source reports why it is down.
	if on("ceph") && s.Ceph == nil && clib.Supported {
		f.openLibrados(s, root, log)
	}

	kept := f.openStore(ctx, s, root, log.With("component", "faults"))
	s.alertPath = kept.AlertPath()
	s.openAlertsFile(ctx, kept, root, log.With("component", "alerts"))
	if s.Tasks != nil {
		if err := f.openBackups(ctx, s, kept, root, log.With("component", "backups")); err != nil {
			return s, err
		}
	}

	readsCluster := s.Corosync != nil || s.PVE != nil
	if on("faults") && readsCluster {
		f.openFaults(s, kept, root, log.With("component", "faults"))
	}
	if on("faults") && s.PVE != nil && !f.SkipsNodeFacts {
		return s, f.openPBS(ctx, s, root, log.With("component", "pbs"))
	}
	return s, nil
}

// isClusterMachine reports whether this machine is a Proxmox VE node or has a corosync configuration.
func (f *Config) isClusterMachine(m machine) bool { return m.Node || Exists(f.CorosyncConf) }

// openLibrados opens the source that reads Ceph with a key.
func (f *Config) openLibrados(s *Sources, root *privsep.Client, log *slog.Logger) {
	access := privsep.NewRemote[ceph.Access](root, "ceph.conf", readCeph)
	c := ceph.New(access.Read, log.With("component", "ceph"))
	s.Ceph = c.Ceph
	for _, stats := range c.Stats() {
		s.Statuses["ceph"] = append(s.Statuses["ceph"], func() source.Status {
			status := stats.Status()
			status.Stuck = max(status.Stuck, access.Status().Stuck) // ceph.conf is in the cluster file system, which can hang
			return status
		})
	}
	s.Loop(func(ctx context.Context) error { return c.Run(ctx, f.cephFlagErrors()...) })
}

// cephFlagErrors returns the kinds of Ceph errors that are caused by a wrong command-line flag. These end the exporter at its start. Other
// errors, such as a refused key, can appear at any boot. They must not end the exporter, because it also monitors quorum and HA.
func (f *Config) cephFlagErrors() []ceph.Kind {
	kinds := []ceph.Kind{ceph.ErrNotBuilt} // in a static build, the collector is only on if a flag says so
	if f.Ceph.ConfGiven {
		kinds = append(kinds, ceph.ErrConf)
	}
	if f.Ceph.Keyring != "" {
		kinds = append(kinds, ceph.ErrKeyring)
	}
	return kinds
}

func (f *Config) openLinks(s *Sources, root *privsep.Client, log *slog.Logger) {
	s.Links = collector.NewLinkMeter()
	p := linkprobe.New(linkprobe.Config{
		Interval: f.Probe.Interval,
		Port:     f.Probe.Port,
		Peers:    func(ctx context.Context) (linkprobe.Topology, error) { return Peers(ctx, root) },
		RawICMP:  rawICMP(root),
		Observer: s.Links,
		Log:      log,
	})
	s.Statuses["links"] = []func() source.Status{p.Status}
	s.Loop(p.Run)
}

// Peers returns the corosync links from this node to the other nodes, for the link probe. It is empty on a standalone node.
func Peers(ctx context.Context, root *privsep.Client) (linkprobe.Topology, error) {
	known, err := call[topology](ctx, root, readTopology)
	if err != nil || len(known.Nodes) == 0 {
		return linkprobe.Topology{}, err
	}
	local, err := linkprobe.LocalAddrs()
	if err != nil {
		return linkprobe.Topology{}, err
	}
	t, err := linkprobe.BuildTopology(ctx, known.Nodes, local, func(ctx context.Context, host string) ([]netip.Addr, error) {
		return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	})
	t.Key = known.Key
	return t, err
}

// A FatalError ends the program, because waiting does not help.
type FatalError struct{ error }

// Start runs each function of Loop in a goroutine. If one fails, Start cancels ctx with a FatalError. The returned channel is closed when
// all have returned.
func (s *Sources) Start(ctx context.Context, cancel context.CancelCauseFunc) <-chan struct{} {
	var wg sync.WaitGroup
	for _, loop := range s.loops {
		wg.Go(func() {
			if err := loop(ctx); err != nil {
				cancel(FatalError{err})
			}
		})
	}
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	return done
}
