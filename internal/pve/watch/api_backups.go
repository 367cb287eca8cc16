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
	pools := map[pve.Text][]string{}
	for _, r := range resources {
		if !r.VMID.Known {
			continue
		}
		s.Guests[int(r.VMID.V)] = pve.PlacedGuest{ID: r.ID, Node: r.Node}
		if r.Pool != "" {
			pools[r.Pool] = append(pools[r.Pool], strconv.FormatInt(r.VMID.V, 10))
		}
	}
	for name, vmids := range pools {
		s.Pools += fmt.Sprintf("pool:%s::%s::\n", name, strings.Join(vmids, ","))
	}

	// The API has the jobs of jobs.cfg and vzdump.cron, both with the options of jobs.cfg.
	rows, err := pve.Read[[]pve.Settings](ctx, api, pve.BackupJobs().Path)
	if err != nil {
		return s, fmt.Errorf("read the backup jobs: %w", err)
	}

	var jobs []backupJob
	for _, row := range rows {
		if o := vzdumpOptions(row); o.isOn("enabled", true) {
			jobs = append(jobs, newBackupJob(o, s.Pools))
		}
	}
	s.addJobs(jobs, now)
	return s, nil
}
