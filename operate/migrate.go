package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/migrate"
)

// A Move is the migration of a guest.
type Move = migrate.Move

// A MoveReport is the result of a Move.
type MoveReport = migrate.MoveReport

// Names in the Budget of a Move.
const (
	BudgetDowntime = migrate.BudgetDowntime // measured by QEMU
	BudgetGap      = migrate.BudgetGap      // measured by the probe
	BudgetDuration = migrate.BudgetDuration // from the request until the guest runs on the target
)

// Kinds of migrations.
const (
	MoveLive    = migrate.MoveLive
	MoveOffline = migrate.MoveOffline // the guest does not run
	MoveRestart = migrate.MoveRestart // stop, move and start, because a container cannot migrate while it runs
)

// Migrate moves a guest. The error is a *RefusedError if nothing was changed, and an *UnfinishedError if the guest may not
// be on its target.
func (c *Cluster) Migrate(ctx context.Context, m Move) (*MoveReport, error) {
	return migrate.Run(ctx, c.core(), m)
}

// A MigrationBench moves a VM back and forth between two nodes, while the VM writes to its memory.
type MigrationBench = migrate.MigrationBench

// A MigrationRun is one migration of a MigrationBench.
type MigrationRun = migrate.MigrationRun

// A BenchReport is the result of a MigrationBench.
type BenchReport = migrate.BenchReport

// BenchMigration measures live migrations. Ceph must be healthy, because its recovery would change the result. At the end the
// VM is on its first node again.
func (c *Cluster) BenchMigration(ctx context.Context, b MigrationBench) (*BenchReport, error) {
	return migrate.Bench(ctx, c.core(), b)
}
