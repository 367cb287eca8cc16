package exporter

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	remoteapi "github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/source/corosync"
)

// TokenVariable is the environment variable that can have the API token.
const TokenVariable = "QUORATE_PVE_TOKEN"

const (
	// remoteTimeout is the default time limit of a collector in a remote exporter. Proxmox VE takes 3 s to reject a token, and 5 s to
	// report that Ceph does not answer.
	remoteTimeout = 7 * time.Second
	// remoteHAInterval is just above the usual scrape interval, so that the HA state usually costs no requests between two scrapes. It
	// is below the 30 s from which the duration of a failover is unknown.
	remoteHAInterval = 20 * time.Second
)

// IsRemote reports whether the exporter reads a cluster of which this machine is not a node.
func (f *Config) IsRemote() bool { return len(f.PVE.URLs) > 0 && !f.isNode() }

// isNode reports whether this machine is a node of Proxmox VE, or of a corosync cluster.
func (f *Config) isNode() bool {
	if Exists(f.PVE.Etc) {
		return true
	}

	// A container on a node can have only its corosync.conf. But the example of Debian's package, with one node, is no sign of a cluster.
	conf, err := corosync.ReadConfig(f.CorosyncConf)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return len(conf.Nodes) > 1
}

// ApplyRemoteDefaults adapts the settings, if the exporter is remote.
func (p *Program) ApplyRemoteDefaults() {
	if !p.Sources.IsRemote() {
		return
	}

	p.Sources.CorosyncConf = ""
	if !p.TimeoutGiven {
		p.Timeout = remoteTimeout
	}
	if c := p.Collectors["ceph"]; !c.Asked {
		c.On = true // also in a static build, because the API needs no librados
	}
}

var errNoToken = errors.New("--pve.url needs an API token: write USER@REALM!NAME=SECRET into a file and set --pve.token-file, or set " +
	TokenVariable)

// RemoteCluster returns the client of a remote exporter.
func (f *PVEConfig) RemoteCluster(ctx context.Context, root *privsep.Client, log *slog.Logger) (*remoteapi.Cluster, error) {
	config, err := f.clientConfig(ctx, root, log)
	if err != nil {
		return nil, err
	}
	if config == nil {
		return nil, errNoToken
	}
	return remoteapi.New(*config)
}

// CAFileFault says why the CA file that the user has named has no effect: it "does not exist", or it "is empty". Otherwise it returns "".
func (f *PVEConfig) CAFileFault() string {
	if !f.CAGiven || f.CAFile == "" {
		return ""
	}

	switch info, err := os.Stat(f.CAFile); {
	case errors.Is(err, fs.ErrNotExist):
		return "does not exist"
	case err == nil && info.Mode().IsRegular() && info.Size() == 0:
		return "is empty"
	}
	return ""
}

// openRemote opens the sources of a remote exporter, for the collectors that are on.
func (f *Config) openRemote(ctx context.Context, s *Sources, root *privsep.Client, on func(collector string) bool, log *slog.Logger) error {
	cluster, err := f.PVE.RemoteCluster(ctx, root, log)
	if errors.Is(err, errNoToken) { // /pve and librados have their own logins
		log.Warn("the cluster is not read", "err", err)
		return nil
	}
	if err != nil {
		return err
	}
	if fault := f.PVE.CAFileFault(); fault != "" {
		log.Warn("the file of --pve.ca-file "+fault+"; the CAs of the system are used", "file", f.PVE.CAFile)
	}

	s.skipsSMART = f.PVE.SkipsSMART
	s.guestAgents = f.PVE.GuestAgents
	s.ReadThroughAPI(cluster, on, log)
	if s.PVE != nil {
		s.PVE.API = sizedAPI{cluster, limitRemoteMemory}
		s.PVE.FullStateSets = f.PVE.FullSets
	}
	return nil
}

// ReadThroughAPI opens the sources that read a cluster with only a token, for the collectors that are on.
func (s *Sources) ReadThroughAPI(cluster *remoteapi.Cluster, on func(collector string) bool, log *slog.Logger) {
	s.remote = cluster
	s.Loop(func(ctx context.Context) error { return cluster.Run(ctx, log) })

	if on("pve") {
		facts := collector.NewCachedAnswers(cluster, nil)
		s.Loop(facts.Run)
		s.PVE = &collector.PVESource{API: cluster, Facts: facts, Remote: cluster, Nodes: &collector.RemoteNodes{URLs: cluster}}
		s.PVE.Silences = faults.NewSilences(time.Now)
		s.Statuses["pve"] = []func() source.Status{cluster.Status, cluster.URLStatus}
	}

	if on("pve") && !s.skipsNodeFacts {
		nodes := nodefacts.NewCluster(cluster, !s.skipsSMART, time.Now, log)
		s.Loop(nodes.Run)
		s.PVE.Nodes.Facts = nodes
		s.watchGuests(nodes.Reader, log)
		hasBadURL := func() bool { return cluster.BadURLs() != nil }
		s.Statuses["pve"] = append(s.Statuses["pve"], nodes.Statuses(hasBadURL)...)
	}

	readHA := pve.HAReadFunc(cluster.HA)

	// The collector pve reads the tasks, because they must be newer than its status of the guests.
	if on("pve") && on("tasks") {
		nodes := watch.NewClusterWatch(cluster, time.Now, log)
		if on("forecast") {
			nodes.EnableForecast()
		}
		s.Loop(nodes.Run)
		s.PVE.Nodes.Watch = nodes
		readHA = nodes.OnOurClock(readHA)
		s.Statuses["pve"] = append(s.Statuses["pve"], nodes.Status, nodes.LogStatus, nodes.ReplicationStatus, nodes.BackupJobStatus)
		if on("migration") {
			s.PVE.Nodes.Migrations = migration.NewWatch(cluster, time.Now)
		}
	}

	if on("ha") {
		stats := source.NewStats("ha", nil)
		ha := hawatch.NewSlow(readHA, remoteHAInterval, remoteTimeout-time.Second, stats, log)
		s.HA = ha.HA
		s.Statuses["ha"] = []func() source.Status{stats.Status}
		s.Loop(func(ctx context.Context) error { ha.Run(ctx); return nil })
	}

	if on("ceph") && s.Ceph == nil {
		client := ceph.NewAPIClient(func(ctx context.Context) (ceph.API, pve.Members, error) {
			return cluster.CephAPI(ctx)
		})
		s.Ceph = client.Ceph
		if on("forecast") {
			changes := source.NewChangeLog(log, "cannot read the CRUSH map for the forecast", "the CRUSH map is read again")
			s.Loop(func(ctx context.Context) error { return client.Run(ctx, changes) })
		}
		for _, stats := range client.Stats() {
			s.Statuses["ceph"] = append(s.Statuses["ceph"], stats.Status)
		}
	}
}

// wantsLibrados reports whether a remote exporter reads Ceph directly: the user has named a file of Ceph, or a key is at its usual place.
// A static build cannot load librados, so it always uses the API.
func (f *Config) wantsLibrados(ctx context.Context, root *privsep.Client) bool {
	if !clib.Supported {
		return false
	}
	if f.Ceph.ConfGiven || f.Ceph.Keyring != "" {
		return true
	}

	_, err := call[ceph.Access](ctx, root, readCeph)
	return err == nil
}

// logIfNotRemote tells a user who gives URLs on a node that quorum and HA still come from this machine.
func (f *Config) logIfNotRemote(log *slog.Logger) {
	if len(f.PVE.URLs) > 0 && !f.IsRemote() {
		log.Info("this machine is a node, so quorum is read here, which needs root; to read only the API, add --pve.etc= --corosync.config=")
	}
}
