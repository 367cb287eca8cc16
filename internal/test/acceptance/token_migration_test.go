package acceptance

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithOnlyATokenAMigrationFollowsItsLog(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := newTokenSite(t, pvesim.Options{Nodes: 3}, 6)
	s.startExporter(t)
	s.exporter.awaitScrape(t, "/metrics", seriesSums{"quorate_source_up{source=\"tasks\"}": 1})

	upid, err := s.BeginMigration(101, 3, "root@pam")
	if err != nil {
		t.Fatal(err)
	}
	log := func(lines ...string) {
		for _, line := range lines {
			if err := s.LogTask(upid, time.Now().UTC().Format(time.DateTime)+" "+line); err != nil {
				t.Fatal(err)
			}
		}
	}

	const vm = `{id="qemu/101",node="pve2",vmid="101"}`
	log("starting migration of VM 101 to node 'pve3' (10.0.0.3)", "migration downtime limit: 100 ms",
		"migration active, transferred 16.0 MiB of 64.0 MiB VM-state, 8.0 MiB/s")
	s.exporter.awaitScrape(t, "/metrics", seriesSums{
		`quorate_migration_phase{id="qemu/101",node="pve2",phase="memory"`: 1,
		"quorate_migration_sent_bytes" + vm:                                16 << 20,
		"quorate_migration_size_bytes" + vm:                                64 << 20,
		"quorate_migration_rate_bytes_per_second" + vm:                     8 << 20,
		"quorate_migration_allowed_downtime_seconds" + vm:                  0.1,
	})
	s.wantSeries(t, "quorate_migration_converging"+vm, nil)

	log("migration active, transferred 70.0 MiB of 64.0 MiB VM-state, 8.0 MiB/s")
	s.exporter.awaitScrape(t, "/metrics", seriesSums{"quorate_migration_converging" + vm: 1})

	log("migration active, transferred 78.0 MiB of 64.0 MiB VM-state, 8.0 MiB/s, VM dirties lots of memory: 10.0 MiB/s")
	s.exporter.awaitScrape(t, "/metrics", seriesSums{"quorate_migration_dirty_bytes_per_second" + vm: 10 << 20})
	s.wantSeries(t, "quorate_migration_converging"+vm, new(0.0))

	log("average migration speed: 8.0 MiB/s - downtime 6400 ms", "migration status: completed")
	if err := s.FinishTask(upid, "OK"); err != nil {
		t.Fatal(err)
	}
	s.exporter.awaitScrape(t, "/metrics", seriesSums{
		`quorate_migration_downtime_seconds{id="qemu/101",node="pve2",result="completed",target="pve3"`: 6.4,

		`pve_vm_migrate_total{node="pve2"}`:      1,
		"pve_vm_migrate_duration_seconds_count{": 1,
		"pve_vm_migrate_downtime_seconds_sum{":   6.4,
		"quorate_migration_phase{":               0,
	})
}

// wantSeries fails unless a series has a value. nil means that it must be absent.
func (s *tokenSite) wantSeries(t *testing.T, series string, want *float64) {
	t.Helper()
	a, err := s.exporter.scrape(t.Context(), "/metrics")
	got, isThere := a.series[series]
	if err != nil || isThere != (want != nil) || isThere && got != *want {
		t.Errorf("%s is %g (present: %t), %v", series, got, isThere, err)
	}
}
