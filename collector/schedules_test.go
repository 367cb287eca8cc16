package collector

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve/watch"
)

func TestSchedulesOfGuests(t *testing.T) {
	guests := []watch.GuestSchedule{
		{ID: "lxc/101", OtherJobNodes: []string{"pve2"}},
		{ID: "qemu/100", Jobs: 2, OtherJobNodes: []string{"pve2"}, Created: time.Unix(100, 0), Due: []watch.DueBackup{
			{Storage: "nas", At: time.Unix(900, 0), Since: time.Unix(200, 0)}, {Storage: "pbs", Since: time.Unix(950, 0)},
		}},
	}
	collect := built(t, SchedulesSpec(), Sources{Schedules: func(context.Context) ([]watch.GuestSchedule, error) { return guests, nil }})
	const want = `
quorate_guest_backup_due_timestamp_seconds{id="qemu/100",storage="nas"} 900
quorate_guest_backup_due_timestamp_seconds{id="qemu/100",storage="pbs"} 0
quorate_guest_backup_job_elsewhere_info{id="lxc/101",job_node="pve2"} 1
quorate_guest_backup_jobs{id="lxc/101"} 0
quorate_guest_backup_jobs{id="qemu/100"} 2
quorate_guest_backup_scheduled_timestamp_seconds{id="qemu/100",storage="nas"} 200
quorate_guest_backup_scheduled_timestamp_seconds{id="qemu/100",storage="pbs"} 950
quorate_guest_created_timestamp_seconds{id="qemu/100"} 100`
	if d := cmp.Diff(strings.TrimSpace(want), strings.Join(haLines(t, scraped{t: t, collect: collect}), "\n")); d != "" {
		t.Error(d)
	}
}
