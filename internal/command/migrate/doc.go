// Package migrate moves a guest to another node, and measures the migration. Its gates find what Proxmox VE would refuse only
// in the task, or not at all. The maintenance mode and the drills use it for their migrations.
package migrate
