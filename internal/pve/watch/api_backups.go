package watch

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// readAPIBackupSetup is ReadBackupSetup for a node, from the API. members and resources are the current ones of the cluster.
func readAPIBackupSetup(ctx context.Context, api pve.API, members pve.Members, resources []pve.Resource, now time.Time) (BackupSetup, error) {
	s := BackupSetup{Members: members, Guests: map[int]pve.PlacedGuest{}}
	for _, r := range resources {
		if r.VMID.Known {
			s.Guests[int(r.VMID.V)] = pve.PlacedGuest{ID: r.ID, Node: r.Node}
		}
	}
	s.Pools = poolLines(resources)

	jobs, err := readAPIBackupJobs(ctx, api, s.Pools)
	if err != nil {
		return s, err
	}
	s.addJobs(jobs, now)
	return s, nil
}

// poolLines returns the pools of the guests as user.cfg defines them.
func poolLines(resources []pve.Resource) string {
	pools := map[pve.Text][]string{}
	for _, r := range resources {
		if r.VMID.Known && r.Pool != "" {
			pools[r.Pool] = append(pools[r.Pool], strconv.FormatInt(r.VMID.V, 10))
		}
	}

	var lines strings.Builder
	for name, vmids := range pools {
		fmt.Fprintf(&lines, "pool:%s::%s::\n", name, strings.Join(vmids, ","))
	}
	return lines.String()
}

// readAPIBackupJobs reads the enabled jobs. The API has those of jobs.cfg and vzdump.cron, both with the options of jobs.cfg. pools is the
// result of poolLines.
func readAPIBackupJobs(ctx context.Context, api pve.API, pools string) ([]backupJob, error) {
	rows, err := pve.Read[[]pve.Settings](ctx, api, pve.BackupJobs().Path)
	if err != nil {
		return nil, fmt.Errorf("read the backup jobs: %w", err)
	}

	var jobs []backupJob
	for _, row := range rows {
		if o := vzdumpOptions(row); o.isOn("enabled", true) {
			jobs = append(jobs, newBackupJob(o, pools))
		}
	}
	return jobs, nil
}
