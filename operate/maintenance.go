package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/maintenance"
)

// A Maintenance is a request to enable or disable the maintenance mode of a node.
type Maintenance = maintenance.Request

// A MaintenanceReport is the result of a Maintenance.
type MaintenanceReport = maintenance.Report

// A MovedGuest is a guest and its new node.
type MovedGuest = maintenance.MovedGuest

// EnableMaintenance puts a node into maintenance mode, and waits until no guest runs on it. The HA manager moves the HA
// guests. The others are migrated one after the other.
func (c *Cluster) EnableMaintenance(ctx context.Context, m Maintenance) (*MaintenanceReport, error) {
	return maintenance.Enable(ctx, c.core(), m)
}

// DisableMaintenance ends the maintenance mode of a node, and waits until the HA manager has moved its guests back. Guests without HA do
// not move back. If guests stayed on the node and a reboot has stopped them, it starts them again.
func (c *Cluster) DisableMaintenance(ctx context.Context, m Maintenance) (*MaintenanceReport, error) {
	return maintenance.Disable(ctx, c.core(), m)
}
