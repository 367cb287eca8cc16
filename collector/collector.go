// Package collector converts the state of the daemons to Prometheus metrics.
//
// Each collector has a file with its metrics, its Spec and the function that adds the samples. To write a new one, copy
// backup.go and add it to Specs and Sources. Collectors do no I/O: they get the state from a function in Sources, which
// returns in time even if the daemon hangs.
//
// An Exporter runs the collectors of a scrape at the same time and merges their metrics.
package collector

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/hardware"
)

// A Collector adds the current metrics of its subject. It must return when ctx ends. It omits what it cannot read, and
// returns an error. The metrics that it has added are exported anyway.
type Collector func(ctx context.Context, m *Metrics) error

type Scope string

const (
	Node    Scope = "node"    // this machine
	Cluster Scope = "cluster" // the whole cluster: all nodes export the same
)

type Spec struct {
	Name     string // in the flag --collector.NAME and in the label collector
	Help     string
	Scope    Scope
	On       bool // by default
	Cgo      bool // needs a build with cgo
	Families []*Family
	Has      func(Sources) bool // whether this machine has the source; nil: always
	Lacks    string             // what is missing if not, and what to do
	Collect  func(context.Context, Sources, *Metrics) error
}

// New returns the collector for these sources, or what is missing.
func (s Spec) New(src Sources) (Collector, error) {
	if s.Has != nil && !s.Has(src) {
		return nil, errors.New(s.Lacks)
	}
	return func(ctx context.Context, m *Metrics) error { return s.Collect(ctx, src, m) }, nil
}

// Sources has the functions that read the state of the daemons. A field is nil if this machine or this build does not
// have the source. If a function returns an error, its value may be incomplete. Counters in it are always valid.
type Sources struct {
	Corosync   func(context.Context) (corosync.Snapshot, error)
	Links      *LinkMeter
	Network    func(context.Context) (NetworkState, error)
	Ceph       func(context.Context) (ceph.Snapshot, error)
	HA         func(context.Context) (watch.HAView, error)
	PVE        *PVESource
	PVENode    *PVENodeSource
	Failover   func(context.Context) (*pve.Failover, error) // nil without quorum
	Tasks      func(context.Context) (watch.TaskCounts, error)
	Schedules  func(context.Context) ([]watch.GuestSchedule, error)
	Backup     func(context.Context) (time.Time, error) // time of the last backup, zero if there is none
	Pager      func(context.Context) ([]PagerMessage, error)
	PagerFiles func(context.Context) ([]PagerFile, error) // only with Pager
	Migrations func(context.Context) (Migrations, error)
	Disks      func(context.Context) ([]hardware.Disk, error)
	Pools      func(context.Context) (hardware.Pools, error)
	Boot       func(context.Context) (bootwatch.View, error)
	Sensors    func(context.Context) ([]hardware.Sensor, error)
	Updates    func(context.Context) (n int, known bool, err error) // packages with an update
	Faults     *faults.Tracker

	Certificate   func(context.Context) (CertificateState, error)
	FailedBackups func() *watch.FailedBackups // returns nil while they are unknown
}

// Specs returns all collectors, in the order of docs/reference/metrics.md.
func Specs() []Spec {
	return []Spec{
		CorosyncSpec(), LinksSpec(), NetworkSpec(), CephSpec(), HASpec(), PVESpec(), PVENodeSpec(), ForecastSpec(), TasksSpec(), SchedulesSpec(), BackupSpec(),
		PagerSpec(), MigrationSpec(), DiskSpec(), PoolsSpec(), SensorsSpec(), UpdatesSpec(),
		BootSpec(), CertificateSpec(), FaultsSpec(),
	}
}
