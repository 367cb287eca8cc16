package exporter

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/netports"
	"github.com/quorate/quorate/internal/wait"
)

// netClass has a folder for each network interface.
const netClass = "/sys/class/net"

const (
	// networksInterval is the time between two reads of the configuration of the networks.
	networksInterval = 15 * time.Second
	// maxHostsAge is the maximum age of the addresses of Ceph's hosts. Scrapes normally refresh them. If none does, networkWatch asks Ceph.
	maxHostsAge = 5 * time.Minute
)

// networkFiles has the networks of Ceph and of migrations, as they are configured in /etc/pve.
type networkFiles struct {
	Ceph      ceph.Networks
	Migration netports.Use
}

// networkFiles returns a function that reads ceph.conf, datacenter.cfg and .members.
func (f *Config) networkFiles(m machine) func() (networkFiles, error) {
	migration := pve.FromFiles(f.PVE.Etc, readMigrationNetwork)
	return func() (files networkFiles, err error) {
		// Read the migration network before ceph.conf, because this read fails if /etc/pve is not mounted. Reading ceph.conf would not
		// fail: it is a link into /etc/pve, so it would only look absent, as on a node without Ceph.
		if m.Node {
			if files.Migration, err = migration(); err != nil {
				return files, err
			}
		}

		text, err := readOptional(f.Ceph.ConfFile)
		if err != nil {
			return files, err
		}
		if files.Ceph, err = ceph.ParseNetworks(text); err != nil {
			return files, fmt.Errorf("%s:%w", f.Ceph.ConfFile, err)
		}
		return files, nil
	}
}

// readMigrationNetwork returns the migration network from datacenter.cfg. If none is set, migrations use the node's address in .members, so
// it returns that address.
func readMigrationNetwork(etcPVE fs.FS) (netports.Use, error) {
	use := netports.Use{Name: cluster.MigrationNetwork}
	members, err := pve.ReadMembersFile(etcPVE)
	if err != nil {
		return use, err
	}
	text, err := pve.ReadFileIfExists(etcPVE, "datacenter.cfg")
	use.Prefixes = pve.MigrationNetworks(string(text))
	if use.Prefixes != nil {
		return use, err
	}

	for _, n := range members.Nodes {
		if addr, parseErr := netip.ParseAddr(n.IP); n.Name == members.Node && parseErr == nil {
			use.Prefixes = []netip.Prefix{netip.PrefixFrom(addr, addr.BitLen())}
		}
	}
	return use, err
}

// A networkWatch tracks which networks the node uses, and probes the other nodes on the networks of Ceph. If a configuration cannot be
// read, it keeps the last one, because a network failure can also make /etc/pve and Ceph unreadable.
type networkWatch struct {
	node   string
	reader netports.Reader
	prober *linkprobe.ReachProber
	ports  *source.Flight[netports.Snapshot]
	log    *source.ChangeLog

	readNodes func(context.Context) ([]corosync.ConfNode, error)
	readFiles func(context.Context) (networkFiles, error)
	readCeph  func(context.Context) (ceph.Snapshot, error) // nil if the collector ceph is off
	lookup    func(ctx context.Context, host string) ([]netip.Addr, error)

	started chan struct{} // closed after the first read of the configuration

	mu                 sync.Mutex
	nodes              []corosync.ConfNode
	rings              []netports.Use
	files              networkFiles
	hasRings, hasFiles bool
	hosts              map[string]ceph.HostAddrs // from Ceph's maps
	hostsAt            time.Time
}

func (f *Config) openNetwork(s *Sources, root *privsep.Client, m machine, log *slog.Logger) {
	w := &networkWatch{
		node:   m.Name,
		reader: netports.NewReader(),
		prober: &linkprobe.ReachProber{Interval: time.Second, RawICMP: rawICMP(root)},
		ports:  source.NewFlight[netports.Snapshot](source.NewStats("ports", nil), 0),
		log: source.NewChangeLog(log, "cannot read which networks this node uses; those that are known are still watched",
			"can read again which networks this node uses"),
		readNodes: func(ctx context.Context) ([]corosync.ConfNode, error) {
			t, err := call[topology](ctx, root, readTopology)
			return t.Nodes, err
		},
		readFiles: func(ctx context.Context) (networkFiles, error) { return call[networkFiles](ctx, root, readNetworks) },
		lookup: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		},
		started: make(chan struct{}),
	}

	// Wrap the source of the collector ceph, so that each of its reads also updates the addresses to probe.
	if read := s.Ceph; read != nil {
		w.readCeph = func(ctx context.Context) (ceph.Snapshot, error) {
			snapshot, err := read(ctx)
			w.noteHosts(snapshot.Hosts())
			w.prober.NoteListening(ctx, snapshot.Listening(), snapshot.ReadAt)
			return snapshot, err
		}
		s.Ceph = w.readCeph
	}

	s.Network = w.state
	s.Loop(w.run)
}

// rawICMP returns the function that gets an ICMP socket from the root process.
func rawICMP(root *privsep.Client) func(is4 bool) (*os.File, error) {
	return func(is4 bool) (*os.File, error) {
		if is4 {
			return call[*os.File](context.Background(), root, openICMP4)
		}
		return call[*os.File](context.Background(), root, openICMP6)
	}
}

func (w *networkWatch) noteHosts(hosts map[string]ceph.HostAddrs) {
	if hosts == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hosts = hosts
	w.hostsAt = time.Now()
}

func (w *networkWatch) run(ctx context.Context) error {
	defer w.prober.Wait()
	markStarted := sync.OnceFunc(func() { close(w.started) })
	for ctx.Err() == nil {
		err := errors.Join(w.updateRings(ctx), w.updateFiles(ctx))
		markStarted()

		addresses, addressErr := w.reader.Addresses()
		if addressErr == nil {
			w.prober.Measure(ctx, w.paths(addresses))
		}
		if ctx.Err() == nil {
			w.log.Report(errors.Join(err, addressErr))
		}
		_ = wait.Sleep(ctx, networksInterval)
		w.updateHosts(ctx)
	}
	return nil
}

// updateRings reads the addresses of this node in corosync.conf.
func (w *networkWatch) updateRings(ctx context.Context) error {
	nodes, err := w.readNodes(ctx)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var rings []netports.Use
	for _, n := range nodes {
		if n.Name != w.node {
			continue
		}
		for _, link := range slices.Sorted(maps.Keys(n.Rings)) {
			addr, err := linkprobe.Resolve(ctx, n.Rings[link], w.lookup)
			if err != nil {
				return fmt.Errorf("ring%d_addr of %s: %w", link, n.Name, err)
			}
			rings = append(rings, netports.Use{Name: cluster.CorosyncNetwork + strconv.Itoa(link), Address: addr})
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes = nodes
	w.rings = rings
	w.hasRings = true
	return nil
}

func (w *networkWatch) updateFiles(ctx context.Context) error {
	files, err := w.readFiles(ctx)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.files = files
	w.hasFiles = true
	return nil
}

// updateHosts reads the addresses of Ceph's hosts, unless a scrape has read them recently. The probes need these addresses. They must work
// even if no Prometheus scrapes this exporter, because `quorate status` shows their results too.
func (w *networkWatch) updateHosts(ctx context.Context) {
	w.mu.Lock()
	isNeeded := w.readCeph != nil && len(w.rings) > 0 && time.Since(w.hostsAt) > maxHostsAge
	w.mu.Unlock()
	if isNeeded && ctx.Err() == nil {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		_, _ = w.readCeph(ctx) // errors are reported by the collector ceph
	}
}

// cephUses returns Ceph's public network, and its cluster network if that is a separate one. The caller holds w.mu.
func (w *networkWatch) cephUses() []netports.Use {
	conf := w.files.Ceph
	own := conf.Hosts(w.hosts)[w.node]
	uses := []netports.Use{{Name: cluster.CephPublicNetwork, Prefixes: conf.Public, Address: own.Public.Addr()}}

	// Ceph's maps show whether this node has an address in a cluster network. Until they are read, ceph.conf decides.
	separateInConf := conf.Cluster != nil && !slices.Equal(conf.Cluster, conf.Public)
	assumedFromConf := w.hosts == nil && separateInConf
	if own.Cluster.IsValid() || assumedFromConf {
		uses = append(uses, netports.Use{Name: cluster.CephClusterNetwork, Prefixes: conf.Cluster, Address: own.Cluster.Addr()})
	}
	return uses
}

// paths returns what to probe. For each network of Ceph, there is one path from this node to each other node with a Ceph daemon in that
// network.
func (w *networkWatch) paths(addresses []netports.Address) (all []linkprobe.Path) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.rings) == 0 { // this machine is not in the cluster
		return nil
	}

	hosts := w.files.Ceph.Hosts(w.hosts)
	for _, use := range w.cephUses() {
		local, _ := use.Find(addresses)
		for _, n := range w.nodes {
			daemon := hosts[n.Name].Public
			if use.Name == cluster.CephClusterNetwork {
				daemon = hosts[n.Name].Cluster
			}
			sameIPVersion := local.IsValid() && daemon.IsValid() && local.Is4() == daemon.Addr().Is4()
			if n.Name != w.node && sameIPVersion {
				all = append(all, linkprobe.Path{Network: use.Name, Peer: n.Name, Local: local, Daemon: daemon})
			}
		}
	}
	return all
}

// state reads the state of the network interfaces, and adds the results of the probes.
func (w *networkWatch) state(ctx context.Context) (collector.NetworkState, error) {
	// Wait for the first read of the configuration, but not for long, because the cluster file system can hang.
	const maxWait = time.Second
	select {
	case <-w.started:
	case <-time.After(maxWait):
	case <-ctx.Done():
	}

	w.mu.Lock()
	s := collector.NetworkState{Node: w.node, Complete: w.hasRings && w.hasFiles}
	uses := slices.Concat(w.rings, w.cephUses(), []netports.Use{w.files.Migration})
	w.mu.Unlock()

	var err error
	s.Ports, err = w.ports.Do(ctx, func() (netports.Snapshot, error) { return w.reader.Read(uses) })
	s.Peers, s.Losses = w.prober.Results()
	return s, err
}
