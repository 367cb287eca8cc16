package collector

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// MigrationSamples returns the running migrations in the metrics of a node, if QEMU has reported their numbers.
func (f Facts) MigrationSamples(node string) []migration.Sample {
	var all []migration.Sample
	active := f.By("qemu_migration_active", "vmid")
	for _, vmid := range slices.Sorted(maps.Keys(active)) {
		complete := active[vmid] == 1
		value := func(metric string) float64 {
			v, known := f.By(metric, "vmid")[vmid]
			complete = complete && known
			return v
		}
		s := migration.Sample{
			VMID:      pve.GuestIDOfKind(pve.KindVM, vmid).VMID,
			Source:    node,
			Pass:      int(value("qemu_migration_iterations")),
			Sent:      int64(value("qemu_migration_ram_transferred_bytes")),
			Total:     int64(value("qemu_migration_ram_total_bytes")),
			Remaining: int64(value("qemu_migration_ram_remaining_bytes")),
			Rate:      value("qemu_migration_throughput_bytes_per_second"),
			DirtyRate: value("qemu_migration_dirty_bytes_per_second"),
		}
		if converges, known := f.By("qemu_migration_converging", "vmid")[vmid]; known {
			s.Converges = new(converges == 1)
		}
		if complete {
			all = append(all, s)
		}
	}
	return all
}
