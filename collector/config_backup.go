package collector

import (
	"context"
)

var backupTime = NewGauge("quorate_backup_timestamp_seconds",
	"Time of the last complete archive that `quorate backup` made of the cluster's configuration. Absent if there is none.")

// BackupSpec returns the collector of the time of the last `quorate backup`.
func BackupSpec() Spec {
	return Spec{
		Name: "backup", Scope: Cluster,
		Help:     "Time of the last backup of the cluster's configuration.",
		Families: []*Family{backupTime},
		Has:      func(s Sources) bool { return s.Backup != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			at, err := s.Backup(ctx)
			if err != nil || at.IsZero() {
				return err
			}
			m.Add(backupTime, float64(at.Unix()))
			return nil
		},
	}
}
