package collector

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/source/pbs"
)

// A Collector adds the current metrics of its subject to m. It must return when ctx ends. If it cannot read something, it omits those
// metrics and returns an error. The metrics that it did add are still exported.
type Collector func(ctx context.Context, m *Metrics) error

// A Scope says whether the metrics of a collector describe one node or the whole cluster.
type Scope string

// The scopes of a collector.
const (
	Node    Scope = "node"    // this machine
	Cluster Scope = "cluster" // the whole cluster: all nodes export the same
)

// A Spec describes a collector.
type Spec struct {
	Name     string // in the flag --collector.NAME and in the label collector
	Help     string
	Scope    Scope
	Cgo      bool // needs C libraries, which a static build cannot load
	Families []*Family
	Has      func(Sources) bool // reports whether this machine has the source; nil means always
	Lacks    string             // error text if Has is false: what is missing, and what to do
	Collect  func(context.Context, Sources, *Metrics) error
}

// New returns the collector for src. If src lacks its source, New returns an error with the text of Lacks.
func (s Spec) New(src Sources) (Collector, error) {
	if s.Has != nil && !s.Has(src) {
		return nil, errors.New(s.Lacks)
	}
	return func(ctx context.Context, m *Metrics) error { return s.Collect(ctx, src, m) }, nil
}

// Sources has the functions that read the state of the daemons. A field is nil if this machine or this build does not
// have the source. If a function returns an error, its value may be incomplete. Counters in it are always valid.
type Sources struct {
	Node string // the name of this node in Proxmox VE; "" on another machine
	// OffNode is set on a machine without Proxmox VE. If it has no corosync either, it has no quorum of its own.
	OffNode bool

	Corosync   func(context.Context) (corosync.Snapshot, error)
	Links      *LinkMeter
	Network    func(context.Context) (NetworkState, error)
	Ceph       func(context.Context) (ceph.Snapshot, error)
	HA         func(context.Context) (hawatch.View, error)
	PVE        *PVESource
	PVENode    *PVENodeSource
	Failover   func(context.Context) (*pve.Failover, error) // returns nil without quorum
	Tasks      func(context.Context) (watch.TaskCounts, error)
	Schedules  func(context.Context) ([]watch.GuestSchedule, error)
	Backup     func(context.Context) (time.Time, error) // time of the last backup, zero if there is none
	Pager      func(context.Context) ([]PagerMessage, error)
	PagerFiles func(context.Context) ([]PagerFile, error) // read only if Pager is set and succeeds
	Migrations func(context.Context) (Migrations, error)
	Disks      func(context.Context) ([]hardware.Disk, error)
	Pools      func(context.Context) (hardware.Pools, error)
	Boot       func(context.Context) (bootwatch.View, error)
	Sensors    func(context.Context) ([]hardware.Sensor, error)
	Updates    func(context.Context) (n int, known bool, err error) // packages with an update
	Faults     *faults.Tracker
	Services   LocalServices

	Certificate    func(context.Context) (CertificateState, error)
	IsOpen         bool                                                   // other machines can read the exporter without a login, and its user has not chosen that
	MonitoringDisk func(context.Context) (space DiskSpace, known bool)    // the file system with the data of Prometheus
	RebootPending  func(context.Context) (pending, known bool, err error) // read only if Updates is set
	NodeTime       func() time.Time                                       // the time in the zone of this node; nil means that of Options.Now
	FailedBackups  func() *watch.FailedBackups                            // returns nil while they are unknown

	PBS          *pbs.Watch
	BackupStarts watch.BackupStarts // for PBS; nil in a remote exporter, which has them from PVE

	Normal func() normal.Settings // of the user's alerts file; nil means the defaults

	// These continue what an earlier exporter has seen. NewExporter replaces nil with an empty one.
	Open        *faults.Open
	Selections  *watch.Selections
	Owners      *Owners
	LastAnswers *LastAnswers
	// AfterScrape is called when a scrape has updated these. It can be nil, and must not block.
	AfterScrape func()

	// ShutdownSigns reads the last tasks of all nodes. It is called only if Faults needs them.
	ShutdownSigns func(context.Context) (map[string]pve.ShutdownSigns, error)
	// PausedArrivals judges the VMs in qemu.View.ArrivedPaused; see watch.PausedArrivals. It may be nil.
	PausedArrivals func(context.Context, map[int]time.Time) map[int]time.Duration
}

// Specs returns all collectors, in the order of docs/reference/metrics.md.
func Specs() []Spec {
	return []Spec{
		CorosyncSpec(), LinksSpec(), NetworkSpec(), CephSpec(), HASpec(), PVESpec(), PVENodeSpec(), ForecastSpec(),
		TasksSpec(), SchedulesSpec(), BackupSpec(), PagerSpec(), MigrationSpec(), DiskSpec(), PoolsSpec(), SensorsSpec(),
		UpdatesSpec(), BootSpec(), CertificateSpec(), FaultsSpec(),
	}
}
