// Package migrate moves a guest to another node, and measures the migration. Before it starts, it checks for obstacles that Proxmox
// VE would report only in the migration task, or not at all. The maintenance mode and the drills use this package for their
// migrations.
package migrate
