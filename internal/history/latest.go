package history

import (
	"cmp"
	"context"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Latest has current values that the exporter of a single node does not know, and that the status page therefore takes from Prometheus. A
// map is nil if its query failed.
type Latest struct {
	Loading bool // Prometheus has not answered yet, so all maps are nil

	// By node.
	Temperature map[string]float64 // °C of the hottest sensor
	Updates     map[string]float64 // packages with an update
	Reboot      map[string]float64 // 1 if a reboot is pending, else 0
	RootUse     map[string]float64 // used share of the root file system, as in df

	// By guest ID.
	Backup       map[string]float64 // Unix time at which the last backup ended; the rules remember it if its node is lost
	BackupFailed map[string]float64 // 1 if a failed task has left the guest without a backup
	BackupOld    map[string]float64 // 1 if the alert GuestBackupOld is pending or firing
	BackupRecent map[string]float64 // 1 if the backup is recent, unless BackupOld has the guest; see rulegen.RecentBackups
	NoBackupJob  map[string]float64 // 1 if the alert GuestNotBackedUp is pending or firing

	// By NODE/STORAGE, or /STORAGE for a shared one.
	Full      map[string]float64 // seconds until the storage is full
	WithTrend map[string]float64 // 1 if Prometheus has enough data of the storage to calculate Full

	// By the name of a Ceph pool.
	PoolUsed       map[string]float64 // used share of its space or quota
	PoolFull       map[string]float64 // seconds until the pool is full
	PoolsWithTrend map[string]float64 // 1 if Prometheus has enough data of the pool to calculate PoolFull
	GrowingPools   map[string]float64 // 1 if the alert CephPoolGrowth is pending or firing

	// IsTrendOfWeeks is true if Full and PoolFull are not those of the full set, which reads only two days.
	IsTrendOfWeeks bool

	GuestFull   map[string]float64     // seconds until a file system of a guest is full, by FileSystemKey
	Replication map[string]Replication // by the ID of the job
}

// latest reads the values of Latest at the end of the period. After a failed query it goes on, and returns the first error. clusterName
// matters only if Prometheus monitors several clusters, and may be "".
func (r reader) latest(ctx context.Context, clusterName string) (l Latest, failed error) {
	const withNode = ` * on (cluster, instance) group_left (node) quorate:instance_node`
	for _, one := range []struct {
		to        *map[string]float64
		aggregate string
		expr      string
	}{
		{&l.Temperature, `max by (node)`, metricname.NodeHwmonTempCelsius + withNode},
		{&l.Updates, `max by (node)`, metricname.UpdatesPending + withNode},
		{&l.Reboot, `max by (node)`, metricname.RebootPending + withNode},
		{&l.RootUse, `max by (node)`, metricname.RootUsedRatio},
		{&l.Backup, `max by (id)`, `quorate:guest_backup_timestamp_seconds:max`},
		{&l.BackupFailed, `max by (id)`, metricname.GuestBackupFailed},
		{&l.BackupOld, `group by (id)`, `ALERTS{alertname="GuestBackupOld"}`},
		{&l.BackupRecent, `group by (id)`, rulegen.RecentBackups},
		{&l.NoBackupJob, `group by (id)`, `ALERTS{alertname="GuestNotBackedUp"}`},
		{&l.Full, `min by (node, storage)`, `quorate:storage_full:seconds < 365 * 86400`},
		{&l.WithTrend, `group by (node, storage)`, `quorate:storage_used:ratio offset 1d and quorate:storage_used:ratio offset 2d`},
		{&l.PoolUsed, `max by (pool)`, rulegen.PoolUsed},
		{&l.PoolFull, `min by (pool)`, rulegen.PoolFullSeconds() + ` < 365 * 86400`},
		{&l.PoolsWithTrend, `group by (pool)`, rulegen.PoolsWithTrend},
		{&l.GrowingPools, `group by (pool)`, `ALERTS{alertname="CephPoolGrowth"}`},
	} {
		v, err := r.vector(ctx, one.aggregate+" ("+prom.OfCluster(one.expr, clusterName)+")", r.to)
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}

		*one.to = map[string]float64{}
		for _, s := range v {
			(*one.to)[keyOf(s.Metric)] = float64(s.Value)
		}
	}

	jobs, err := r.replications(ctx, clusterName)
	l.Replication = jobs
	return l, cmp.Or(failed, err)
}

// keyOf returns the key of a series in its map of Latest.
func keyOf(labels model.Metric) string {
	key := string(cmp.Or(labels["id"], labels["node"], labels["pool"]))
	if storage := labels["storage"]; storage != "" {
		key += "/" + string(storage)
	}
	return key
}
