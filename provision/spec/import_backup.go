package spec

import (
	"cmp"
	"slices"
	"strconv"
)

// jobs describes the backup jobs.
func (i *importer) jobs() {
	var all []BackupJob
	for _, f := range i.inventory.BackupJobs.Or(nil) {
		j := BackupJob{
			ID: f.ID, Schedule: f.Schedule, Storage: f.Storage, Node: f.Node,
			Mode: cmp.Or(f.Mode, "snapshot"), Compress: cmp.Or(f.Compress, "none"),
			All: f.All.V, VMIDs: sortedVMIDs(f.VMIDs), Exclude: sortedVMIDs(f.Exclude),
			Enabled: !f.Enabled.Known || f.Enabled.V, Notify: f.Notify, Prune: toPrune(f.Prune),
		}
		switch j.Compress {
		case "0":
			j.Compress = "none"
		case "1":
			j.Compress = "" // "1" selects the default of vzdump
		}

		if f.Pool != "" {
			i.omit("backup job %s: it backs up the guests of a resource pool", f.ID)
			continue
		}
		all = append(all, j)
	}

	i.c.Spec.Backup.Jobs = keepValid(i, "spec.backup.jobs", all,
		func(j BackupJob) string { return "backup job " + j.ID },
		func(s *Spec, list []BackupJob) { s.Backup.Jobs = list })
}

// sortedVMIDs returns a list of VMIDs, sorted.
func sortedVMIDs(words []string) []int {
	var out []int
	for _, w := range words {
		n, _ := strconv.Atoi(w)
		out = append(out, n)
	}
	slices.Sort(out)
	return out
}
