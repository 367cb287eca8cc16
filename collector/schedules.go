package collector

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	guestBackupJobs = NewGauge("quorate_guest_backup_jobs",
		"Enabled backup jobs that select this guest of the node, and that will run again.", "id")
	guestBackupElsewhere = NewGauge("quorate_guest_backup_job_elsewhere_info",
		"1 if no backup job selects this guest of the node, but one would if the guest were on job_node.", "id", "job_node")
	guestBackupDue = NewGauge("quorate_guest_backup_due_timestamp_seconds",
		"The guest should have a backup on the storage that is not older than this: the last scheduled run that began at least a day ago. "+
			"0 if there was none since a job began to select the guest.", "id", "storage")
	guestBackupSince = NewGauge("quorate_guest_backup_scheduled_timestamp_seconds",
		"A job for this storage has selected the guest at least since this time.", "id", "storage")
	guestCreated = NewGauge(metricname.GuestCreatedTimestamp,
		"The guest is not older than this. Absent if it is not known.", "id")
)

// SchedulesSpec returns the collector of the backups that the node's guests should have.
func SchedulesSpec() Spec {
	return Spec{
		Name: "schedules", Scope: Node,
		Help:     "The backups that the guests of this node should have, from the schedules of the backup jobs. Read every minute from `/etc/pve`.",
		Families: []*Family{guestBackupJobs, guestBackupElsewhere, guestBackupDue, guestBackupSince, guestCreated},
		Has:      func(s Sources) bool { return s.Schedules != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			guests, err := s.Schedules(ctx)
			if err == nil || guests != nil {
				m.schedules = &guests
			}

			for _, g := range guests {
				m.Add(guestBackupJobs, float64(g.Jobs), g.ID)
				if g.Jobs == 0 {
					for _, node := range g.OtherJobNodes {
						m.Add(guestBackupElsewhere, 1, g.ID, node)
					}
				}
				if !g.Created.IsZero() {
					m.Add(guestCreated, unixOrZero(g.Created), g.ID)
				}
				for _, due := range g.Due {
					m.Add(guestBackupDue, unixOrZero(due.At), g.ID, due.Storage)
					m.Add(guestBackupSince, unixOrZero(due.Since), g.ID, due.Storage)
				}
			}
			return err
		},
	}
}

// unixOrZero returns a time as Unix seconds, and 0 for the zero time.
func unixOrZero(t time.Time) float64 { return float64(max(t.Unix(), 0)) }
