package collector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/wait"
)

// PVEAPI is the API of Proxmox VE, as implemented by pve.Client. If a method returns an error, its value has the part that could be read.
type PVEAPI interface {
	ClusterStatus(context.Context) (pve.Members, error)
	Resources(context.Context) ([]pve.Resource, error)
	Version(context.Context) (pve.Version, error)
	NotBackedUp(context.Context) ([]pve.UncoveredGuest, error)
	QDevice(context.Context) (map[string]pve.Text, error)
	TokenExpiry(context.Context) (time.Time, error) // zero if the API token does not expire
	Subscription(ctx context.Context, node string) (pve.Subscription, error)
	// Replication must not be called without quorum: one of the three API workers of the node would hang for 10 s.
	Replication(ctx context.Context, node string) ([]pve.ReplicationJob, error)
}

// PVESource is the source of the collector pve.
type PVESource struct {
	API           PVEAPI
	Facts         *CachedAnswers    // may be nil
	FullStateSets bool              // export pve_lock_state for guests without a lock too, as prometheus-pve-exporter does
	Remote        RemoteQuorum      // nil on a node, where corosync reports the quorum
	Nodes         *RemoteNodes      // nil on a node; needs Remote
	Guests        *guestwatch.Watch // may be nil

	Silences *faults.Silences // if it is nil, the old values of a silent node are exported until Proxmox VE drops them
}

// RemoteQuorum is the source of the quorum for an exporter that is not on a node.
type RemoteQuorum interface {
	// Quorum returns the members, and whether a node that answers has quorum.
	Quorum(context.Context) (pve.Members, pve.Bool, error)
}

// PVESpec returns the collector of the cluster's nodes, guests and storages.
func PVESpec() Spec {
	return Spec{
		Name: "pve", Scope: Cluster,
		Help:     "Nodes, guests and storages of Proxmox VE, with the metric names of prometheus-pve-exporter.",
		Families: pveClusterFamilies(),
		Has:      func(s Sources) bool { return s.PVE != nil },
		Lacks:    "no API token: run `quorate setup` on a node, or set --pve.token-file",
		Collect:  func(ctx context.Context, s Sources, m *Metrics) error { return s.PVE.collect(ctx, m, s.Open) },
	}
}

func (s *PVESource) collect(ctx context.Context, m *Metrics, open *faults.Open) error {
	d := pveData{allLocks: s.FullStateSets}
	err := readAll(map[string]func() error{
		"cluster status":    func() (err error) { d.status, err = s.readStatus(ctx, m); return err },
		"cluster resources": func() (err error) { d.resources, err = s.API.Resources(ctx); return err },
	})

	if s.Silences != nil {
		m.silent = s.Silences.Observe(d.status, d.resources)
	}
	if s.Nodes != nil {
		s.Nodes.collect(ctx, m, d, err == nil, open)
	}
	d.resources = m.silent.OmitOldValues(d.resources)
	if err == nil {
		m.resources = d.resources
	}

	answered := len(d.status.Nodes) > 0 || len(d.resources) > 0
	// Export the cached facts only while the API answers. Otherwise they may be outdated.
	if s.Facts != nil && answered {
		facts := s.Facts.current()
		d.version = facts.version
		d.notBackedUp = facts.notBackedUp
		m.withoutJob = facts.notBackedUp
		d.qdevice = facts.qdevice
		err = errors.Join(err, facts.clusterErr)
		if !facts.at.IsZero() {
			m.Add(pveFactsRead, float64(facts.at.Unix()))
		}
		if !facts.tokenExpiry.IsZero() {
			m.Add(pveTokenExpiry, float64(facts.tokenExpiry.Unix()))
		}
	}

	m.addPVE(d)
	return err
}

// readStatus reads the members. In an exporter that is not on a node, it also adds the quorum to m.
func (s *PVESource) readStatus(ctx context.Context, m *Metrics) (pve.Members, error) {
	if s.Remote == nil {
		return s.API.ClusterStatus(ctx)
	}
	members, quorum, err := s.Remote.Quorum(ctx)
	m.addRemote(members, quorum)
	m.addURLFaults(err)
	return members, err
}

// PVENodeSource is the source of the collector pve-node.
type PVENodeSource struct {
	Members func(context.Context) (pve.Members, error)          // the cluster's members, and the name of this node
	Guests  func(context.Context) (map[pve.GuestID]bool, error) // the onboot setting of each guest of this node
	API     PVEAPI                                              // nil without an API token
	Facts   *CachedAnswers                                      // nil without an API token

	// OfflineGuests returns the onboot setting of each guest of the nodes that are offline. It may be nil.
	OfflineGuests func(context.Context) (map[pve.GuestID]bool, error)
	// CephManager reports whether a Ceph manager should run on this node. It may be nil.
	CephManager func(context.Context) (bool, error)
	// Processes returns the guests that have a process on this node, or nil if that is unknown. It may be nil.
	Processes func(context.Context) (map[pve.GuestID]bool, error)
	// CertificateEnd returns when the certificate of this node expires, or the zero time. It may be nil.
	CertificateEnd func() time.Time
	// Load returns that of this node, or nil. ClockError returns how far its clock is from the others. Both may be nil.
	Load       func() *nodefacts.Load
	ClockError func() (_ time.Duration, isKnown bool)
}

// PVENodeSpec returns the collector of this node's onboot settings, replication jobs and subscription.
func PVENodeSpec() Spec {
	return Spec{
		Name: "pve-node", Scope: Node,
		Help:     "Guests that start when this node boots, storage replication and subscription, with the metric names of prometheus-pve-exporter.",
		Families: pveNodeFamilies(),
		Has:      func(s Sources) bool { return s.PVENode != nil },
		Lacks:    "this machine is not a Proxmox VE node: run the exporter on a node",
		Collect:  func(ctx context.Context, s Sources, m *Metrics) error { return s.PVENode.collect(ctx, m) },
	}
}

func (s *PVENodeSource) collect(ctx context.Context, m *Metrics) error {
	members, err := s.Members(ctx)
	if err != nil {
		return fmt.Errorf("read members: %w", err)
	}

	var d pveData
	var guests map[pve.GuestID]bool
	var replicationErr error
	reads := map[string]func() error{
		"configurations of the guests": func() (err error) { guests, err = s.Guests(ctx); return err },
	}
	if s.OfflineGuests != nil && members.Offline() != nil {
		reads["configurations of the guests of offline nodes"] = func() (err error) { m.onBootOfOffline, err = s.OfflineGuests(ctx); return err }
	}
	if s.Processes != nil {
		reads["processes of the guests"] = func() (err error) { m.processes, err = s.Processes(ctx); return err }
	}
	if s.API != nil {
		reads["replication"] = func() error {
			replicationErr = d.readReplication(ctx, s.API, members)
			return replicationErr
		}
	}
	err = errors.Join(readAll(reads), s.addCephManager(ctx, m, members.Node))

	// Export the cached facts only while the API works, because they may be outdated otherwise. The request for the replication jobs is the
	// only one to the API here, so its result decides.
	apiFailed := replicationErr != nil && !errors.Is(replicationErr, errNoQuorum)
	if s.Facts != nil && !apiFailed {
		facts := s.Facts.current()
		d.subscription = facts.subscription
		err = errors.Join(err, facts.nodeErr)
	}

	if s.CertificateEnd != nil {
		m.addCertificateEnd(members.Node, s.CertificateEnd())
	}

	m.onBoot = guests
	kinds := map[int64]string{}
	for g, onBoot := range guests {
		kinds[int64(g.VMID)] = g.Kind
		m.Add(pveOnBoot, boolean(onBoot), g.Label(), members.Node, g.Kind)
	}

	m.addPVENode(members.Node, d, kinds)
	m.addReplicationDue(d.replication)
	if s.API != nil && replicationErr == nil {
		m.replications = map[string][]pve.ReplicationJob{members.Node: d.replication}
	}
	return err
}

func (m *Metrics) addReplicationDue(jobs []pve.ReplicationJob) {
	for _, j := range jobs {
		// Export next_sync only if it is the time of a planned run. In PVE::ReplicationState, it is 0 if no run is planned, and 1 if the
		// job is being removed. A disabled job keeps its old next_sync, but does not run.
		if j.NextSync.V > 1 && !j.Disable.V {
			m.Add(replicationDue, float64(j.NextSync.V), j.ID)
		}
	}
}

func (s *PVENodeSource) addCephManager(ctx context.Context, m *Metrics, node string) error {
	if s.CephManager == nil {
		return nil
	}
	enabled, err := s.CephManager(ctx)
	if err != nil {
		return fmt.Errorf("read the units of Ceph managers: %w", err)
	}
	m.Add(cephMgrEnabled, boolean(enabled), node)
	return nil
}

// pveData has the answers of the API, and options for converting them to metrics. A field that was not read is empty.
type pveData struct {
	status       pve.Members
	resources    []pve.Resource
	version      pve.Version
	notBackedUp  *[]pve.UncoveredGuest
	qdevice      map[string]pve.Text
	replication  []pve.ReplicationJob
	subscription pve.Subscription
	zone         *time.Location // of the node; nil stands for that of this machine

	allLocks        bool // export pve_lock_state for guests without a lock too
	haStates        bool // export pve_ha_state; only for /pve, because /metrics has it from the collector ha
	onlyRunningIsUp bool // pve_up is 0 for a paused VM, as in prometheus-pve-exporter
}

// readFacts reads the cluster's data that seldom changes: the version, the guests without a backup job, and the QDevice.
func (d *pveData) readFacts(ctx context.Context, api PVEAPI) error {
	return readAll(map[string]func() error{
		"version": func() (err error) { d.version, err = api.Version(ctx); return err },
		"guests without a backup job": func() error {
			guests, err := api.NotBackedUp(ctx)
			if err == nil { // a partial list would give too low a count
				d.notBackedUp = &guests
			}
			return err
		},
		"qdevice": func() (err error) {
			d.qdevice, err = api.QDevice(ctx)
			if pve.IsKind(err, pve.NotImplemented) {
				return nil
			}
			return err
		},
	})
}

// errNoQuorum is the error if the request for the replication jobs is skipped, because it would hang without quorum.
var errNoQuorum = &pve.Error{Kind: pve.NoQuorum, Text: "skipped, because Proxmox VE does not answer this request without quorum"}

func (d *pveData) readReplication(ctx context.Context, api PVEAPI, status pve.Members) (err error) {
	if !status.Serves() {
		return errNoQuorum
	}
	d.replication, err = api.Replication(ctx, status.Node)
	return err
}

// readAll runs the functions concurrently, so that one that hangs does not delay the others. It joins their errors in the order of their
// names, so that the same failures always give the same text and are logged only once.
func readAll(reads map[string]func() error) error {
	errs := make([]error, len(reads))
	var wg sync.WaitGroup
	for i, what := range slices.Sorted(maps.Keys(reads)) {
		wg.Go(func() {
			if err := reads[what](); err != nil {
				errs[i] = fmt.Errorf("read %s: %w", what, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

const (
	pveFactInterval    = time.Minute
	pveFactRetry       = 10 * time.Second // the interval while pveproxy does not listen, as after a boot
	pveFactTimeout     = 10 * time.Second
	pveFactIdleTimeout = 10 * time.Minute // Run stops reading after this time without a scrape
)

// CachedAnswers keeps answers of the API that seldom change, such as the version and the subscription. It reads them once a minute, so that a
// scrape needs only two requests.
type CachedAnswers struct {
	api  PVEAPI
	node func(context.Context) (pve.Members, error) // nil if this machine is not a node

	mu      sync.Mutex
	last    cachedReading
	scraped time.Time
}

type cachedReading struct {
	pveData
	at                  time.Time // zero if nothing was read
	tokenExpiry         time.Time // zero if it is unknown, or if the token does not expire
	clusterErr, nodeErr error
}

// NewCachedAnswers returns an empty cache. node returns the members with the name of this machine. It is nil if this machine is not a node.
func NewCachedAnswers(api PVEAPI, node func(context.Context) (pve.Members, error)) *CachedAnswers {
	return &CachedAnswers{api: api, node: node, scraped: time.Now()}
}

// Run refreshes the facts once a minute until ctx ends. It skips the reads if no scrape has used the facts for 10 minutes.
func (f *CachedAnswers) Run(ctx context.Context) error {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, f.interval()) {
		f.mu.Lock()
		idle := time.Since(f.scraped) >= pveFactIdleTimeout
		f.mu.Unlock()
		if !idle {
			f.Refresh(ctx, time.Now)
		}
	}
	return nil
}

// interval returns the time until the next refresh.
func (f *CachedAnswers) interval() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if pve.IsKind(f.last.clusterErr, pve.Refused) {
		return pveFactRetry
	}
	return pveFactInterval
}

// Refresh reads the facts once. A caller with its own clock, such as a simulation, calls it once a minute instead of using Run.
func (f *CachedAnswers) Refresh(ctx context.Context, now func() time.Time) {
	ctx, cancel := context.WithTimeout(ctx, pveFactTimeout)
	defer cancel()

	var facts cachedReading
	var wg sync.WaitGroup
	wg.Go(func() { facts.clusterErr = facts.readFacts(ctx, f.api) })
	wg.Go(func() { facts.tokenExpiry, _ = f.api.TokenExpiry(ctx) }) // the error is ignored: a token may lack the right to read this
	if f.node != nil {
		wg.Go(func() {
			var members pve.Members
			members, facts.nodeErr = f.node(ctx)
			if facts.nodeErr == nil {
				facts.subscription, facts.nodeErr = f.api.Subscription(ctx, members.Node)
			}
		})
	}
	wg.Wait()

	facts.at = now()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last = facts
}

// current returns the cached facts, and notes that a scrape has used them. If more than one refresh was missed, the facts are too old. The
// result then has only the time of the last refresh.
func (f *CachedAnswers) current() cachedReading {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.scraped = time.Now()
	if time.Since(f.last.at) > 2*pveFactInterval+pveFactTimeout {
		return cachedReading{at: f.last.at}
	}
	return f.last
}
