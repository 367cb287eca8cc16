package collector

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// MigrationSamples returns the running migrations in the metrics of a node, if QEMU has reported their numbers.
func (f Facts) MigrationSamples(node string) []migration.Sample {
	var all []migration.Sample
	for _, vmid := range slices.Sorted(maps.Keys(f.By("qemu_migration_active", "vmid"))) {
		values := map[string]float64{}
		for metric := range f {
			if !strings.HasPrefix(metric, "qemu_migration_") {
				continue
			}
			if v, known := f.By(metric, "vmid")[vmid]; known {
				values[metric] = v
			}
		}
		if s, complete := MigrationSample(pve.GuestIDOfKind(pve.KindVM, vmid).VMID, node, values); complete {
			all = append(all, s)
		}
	}
	return all
}

// MigrationSample returns the running migration of a VM from the values of its metrics, by their names.
func MigrationSample(vmid int, node string, values map[string]float64) (s migration.Sample, complete bool) {
	complete = values["qemu_migration_active"] == 1
	value := func(metric string) float64 {
		v, known := values[metric]
		complete = complete && known
		return v
	}
	s = migration.Sample{
		VMID:      vmid,
		Source:    node,
		Pass:      int(value("qemu_migration_iterations")),
		Sent:      int64(value("qemu_migration_ram_transferred_bytes")),
		Total:     int64(value("qemu_migration_ram_total_bytes")),
		Remaining: int64(value("qemu_migration_ram_remaining_bytes")),
		Rate:      value("qemu_migration_throughput_bytes_per_second"),
		DirtyRate: value("qemu_migration_dirty_bytes_per_second"),
	}
	if converges, known := values["qemu_migration_converging"]; known {
		s.Converges = new(converges == 1)
	}
	return s, complete
}
