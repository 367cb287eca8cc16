package ceph

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/measured"
)

// PGSummary has the totals of all PGs, from `pg stat`. Ceph omits numbers that are 0.
type PGSummary struct {
	States []struct {
		Name string
		Num  int
	} `json:"num_pg_by_state"`
	Degraded            measured.Number `json:"degraded_objects"`
	Misplaced           measured.Number `json:"misplaced_objects"`
	Unfound             measured.Number `json:"unfound_objects"`
	RecoveryBytesPerSec measured.Number `json:"recovering_bytes_per_sec"`
}

// allClean reports whether all PGs are active and clean. They may be in a scrub.
func (p PGSummary) allClean() bool {
	for _, s := range p.States {
		if !strings.HasPrefix(s.Name, "active+clean") { // Ceph puts "stale" first
			return false
		}
	}
	return true
}

// A pgReport has the totals of all PGs, from `status`. The manager reports them to the monitors every 2 s (mgr_tick_period).
type pgReport struct {
	PGSummary // without States, which has another form and order here
	Counts    []struct {
		State string `json:"state_name"`
		Count int
	} `json:"pgs_by_state"`
}

// hasTotals reports whether all numbers of totals are the same in the report.
func (p pgReport) hasTotals(totals PGSummary) bool {
	reported := map[string]int{}
	for _, s := range p.Counts {
		reported[s.State] += s.Count
	}
	expected := map[string]int{}
	for _, s := range totals.States {
		expected[s.Name] += s.Num
	}

	totals.States = nil
	return maps.Equal(reported, expected) && reflect.DeepEqual(p.PGSummary, totals)
}

// ClientIO has what all clients read and write per second, from `status`. Ceph omits the rates of an idle cluster
// (PGMapDigest::client_io_rate_summary).
type ClientIO struct {
	ReadBytes  measured.Number `json:"read_bytes_sec"`
	WriteBytes measured.Number `json:"write_bytes_sec"`
	ReadOps    measured.Number `json:"read_op_per_sec"`
	WriteOps   measured.Number `json:"write_op_per_sec"`
}

// clientIO returns the rates in the manager's last report, or nil if the report is unreadable. The monitors also repeat the report of a
// manager that hangs, so the rates count only if the manager has answered.
func (s Status) clientIO() *ClientIO {
	var rates ClientIO
	if Unmarshal(s.PGMap, &rates) != nil {
		return nil
	}
	return &rates
}

// Usage is the answer to `df detail`.
type Usage struct {
	Total   Space            `json:"stats"`
	ByClass map[string]Space `json:"stats_by_class"`
	Pools   []PoolUsage
}

// A PoolUsage is the entry of one pool in the answer to `df detail`.
type PoolUsage = struct {
	ID    int64
	Stats map[string]measured.Number // a map, because the fields differ between Ceph releases
}

// Space is raw space in bytes.
type Space struct {
	Total   measured.Number `json:"total_bytes"`
	Used    measured.Number `json:"total_used_bytes"`
	UsedRaw measured.Number `json:"total_used_raw_bytes"`
}

// An OSDLatency is the entry of one OSD in the answer to `osd perf`.
type OSDLatency struct {
	ID    int
	Stats struct {
		ApplyMS  measured.Number `json:"apply_latency_ms"`
		CommitMS measured.Number `json:"commit_latency_ms"`
	} `json:"perf_stats"`
}

// An OSDUsage is the entry of one OSD in the answer to `osd df`.
type OSDUsage struct {
	ID     int
	KB     measured.Number
	KBUsed measured.Number `json:"kb_used"`
	PGs    measured.Number
	Status string // "up" or "down"; if the OSD is down, the numbers above are out of date
}

// PoolRates has the recovery rates of one pool, from `osd pool stats`. Ceph omits numbers that are 0.
type PoolRates struct {
	ID       int64 `json:"pool_id"`
	Recovery struct {
		ObjectsPerSec    measured.Number `json:"recovering_objects_per_sec"`
		BytesPerSec      measured.Number `json:"recovering_bytes_per_sec"`
		KeysPerSec       measured.Number `json:"recovering_keys_per_sec"`
		ObjectsRecovered measured.Number `json:"num_objects_recovered"`
		BytesRecovered   measured.Number `json:"num_bytes_recovered"`
	} `json:"recovery_rate"`
}

// PoolRepairs has the number of repaired objects of one pool, from `pg dump pools`.
type PoolRepairs struct {
	ID  int64 `json:"poolid"`
	Sum struct {
		Repaired measured.Number `json:"num_objects_repaired"`
	} `json:"stat_sum"`
}

// isRecovering reports whether any recovery number of the pool is not 0.
func (p PoolRates) isRecovering() bool { return p != PoolRates{ID: p.ID} }

// osdPerf is the answer to `osd perf`.
type osdPerf struct {
	pgReady
	Stats struct {
		OSDs []OSDLatency `json:"osd_perf_infos"`
	} `json:"osdstats"`
}

// poolDump is the answer to `pg dump pools`.
type poolDump struct {
	pgReady
	Pools []PoolRepairs `json:"pool_stats"`
}

// A mgrReader reads the MgrPart of a Snapshot. It reuses recent statistics, as long as the manager answers and the clusterState does not
// change.
type mgrReader struct {
	state     clusterState
	report    []byte // Status.PGMap of the last read
	usage     recentAnswer[Usage]
	latencies recentAnswer[osdPerf]
	osdUsage  settlingAnswer[struct{ Nodes []OSDUsage }]
	rates     recentAnswer[[]PoolRates]
	repairs   recentAnswer[poolDump]
}

// A clusterState has the values that each read gets anew. When they change, the mgrReader discards its saved statistics, because
// old statistics could contradict the new state.
type clusterState struct {
	health Health
	maps   mapState
	pgs    PGSummary
}

// read returns the MgrPart. If the manager does not answer, read returns only an error, and discards the saved statistics.
func (m *mgrReader) read(c Commander, mon MonPart) (p MgrPart, err error) {
	defer func() {
		if err != nil {
			*m = mgrReader{}
		}
	}()
	if !mon.Status.MgrMap.Available {
		return p, newError(ErrNoManager, nil, "no active manager, so the metrics of PGs, pools and latencies are missing: start a ceph-mgr")
	}

	r := &reading{Commander: c}
	totals := m.readTotals(r, mon.Status)
	if totals == nil {
		return p, r.errs
	}

	state := clusterState{health: mon.Status.Health, maps: mon.Status.mapState(), pgs: *totals}
	if !reflect.DeepEqual(state, m.state) {
		*m = mgrReader{state: state}
	}
	m.report = mon.Status.PGMap

	p = m.readStatistics(r)
	p.PGs = *totals
	p.ClientIO = mon.Status.clientIO()
	pgs := readPGs(r, p.PGs, mon.OSDMap)
	p.PoolPGs = pgs.states
	p.Survivable, p.HostsNeeded = pgs.redundancy(mon.OSDMap)
	p.OldestInactive = readOldestInactive(r, p.PGs, time.Now())

	if r.noAnswer != nil {
		return MgrPart{}, r.noAnswer
	}
	p.incomplete = r.errs
	return p, nil
}

// readTotals returns the totals of all PGs, or nil if they cannot be read. It saves the command `pg stat` if `status` confirms them.
//
// It always sends the command while a PG is not clean. `status` is a few seconds behind the manager, and readPGs would count a PG as
// clean that has changed from one bad state to another in that time.
func (m *mgrReader) readTotals(r *reading, status Status) *PGSummary {
	// The report in `status` may be as old as the last read, which can be long ago. So the manager must also have answered within
	// maxSharedAge. The latencies need such an answer in any case.
	if m.state.pgs.allClean() && m.isConfirmedBy(status) && m.readLatencies(r) != nil {
		totals := m.state.pgs
		return &totals
	}

	answer := get[struct {
		pgReady
		Summary PGSummary `json:"pg_summary"`
	}](r, Command{Prefix: "pg stat"})
	if answer == nil {
		return nil
	}
	return &answer.Summary
}

// isConfirmedBy reports whether the manager has sent a report to the monitors since the last read, and the clusterState is still the same.
//
// The monitors repeat the last report of a hung manager, and it has no time or version. But it has the I/O rates of the clients, so in a
// cluster that is in use, a new report differs from the last one.
func (m *mgrReader) isConfirmedBy(status Status) bool {
	if m.report == nil || bytes.Equal(status.PGMap, m.report) {
		return false
	}
	if status.mapState() != m.state.maps || !reflect.DeepEqual(status.Health, m.state.health) {
		return false
	}

	var report pgReport
	return Unmarshal(status.PGMap, &report) == nil && report.hasTotals(m.state.pgs)
}

func (m *mgrReader) readLatencies(r *reading) *osdPerf {
	return m.latencies.get(r, Command{Prefix: "osd perf"}, maxSharedAge)
}

// readStatistics returns a MgrPart with the usage, the latencies and the recovery numbers of the pools and the OSDs.
func (m *mgrReader) readStatistics(r *reading) (p MgrPart) {
	p.Usage = m.usage.get(r, Command{Prefix: "df", Detail: "detail"}, maxSharedAge)
	if perf := m.readLatencies(r); perf != nil {
		p.Latencies = perf.Stats.OSDs
	}
	if df := m.osdUsage.get(r, Command{Prefix: "osd df"}); df != nil {
		p.OSDUsage = df.Nodes
	}

	// While a pool recovers, its rates change quickly. So if the last answer showed a recovery, do not reuse it.
	maxAge := maxIdleAge
	if last := m.rates.answer; last != nil && slices.ContainsFunc(*last, PoolRates.isRecovering) {
		maxAge = 0
	}
	if rates := m.rates.get(r, Command{Prefix: "osd pool stats"}, maxAge); rates != nil {
		p.PoolRates = *rates
	}
	if dump := m.repairs.get(r, Command{Prefix: "pg dump", Dump: []string{"pools"}}, maxAge); dump != nil {
		p.PoolRepairs = dump.Pools
	}
	return p
}
