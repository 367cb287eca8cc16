package history

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// addFailedTasks adds an event for each increase of the counters of failed Proxmox VE tasks and migrations.
func (b *builder) addFailedTasks() error {
	counters, err := b.queryNodes(`max by (cluster, node, type) (pve_task_failed_total * on (cluster, instance) group_left (node) quorate:instance_node)
		or label_replace(max by (cluster, node) (pve_vm_migrate_failed_total), "type", "migrate", "", "")`)
	if err != nil {
		return err
	}
	running, err := b.readNodes("max by (cluster, node, vmid) (qemu_migration_active * on (cluster, instance) group_left (node) quorate:instance_node) == 1")
	if err != nil {
		return err
	}

	for _, failure := range counterIncreases(counters) {
		if pve.TaskType(failure.labels["type"]) == pve.TaskHAMigrate {
			continue // this task of HA only starts the migration task, whose failure is counted too
		}
		text, err := b.failedTaskText(failure, running)
		if err != nil {
			return err
		}
		cluster := string(failure.labels["cluster"])
		b.events = append(b.events, Event{Start: failure.at, Kind: "task", Cluster: cluster, Text: text, maybeEarlier: failure.maybeEarlier})
	}
	return nil
}

// failedTaskText returns the text of the event for a failed task. migrations are the times in which a VM was being migrated.
func (b *builder) failedTaskText(failure occurrence, migrations []span) (string, error) {
	node := string(failure.labels["node"])
	kind := string(failure.labels["type"])

	switch pve.TaskType(kind) {
	case pve.TaskStartVM, pve.TaskStartContainer:
		guests, err := b.readFailedStarts(failure)
		if err != nil {
			return "", err
		}
		if guests != nil {
			return fmt.Sprintf("the start of %s failed on %s", human.ShortList(guests), node), nil
		}
	case pve.TaskBackup:
		return "a backup failed on " + node, nil
	case "replication":
		return "a replication from " + node + " failed", nil
	case "migrate":
		return b.failedMigrationText(failure, migrations)
	}
	return fmt.Sprintf("the task %s failed on %s", kind, node), nil
}

// failedMigrationText returns the text of the event for a failed migration. The counter of failures does not name the guest, so the text
// names the last VM that was migrating from the same node shortly before the failure, if there is one.
func (b *builder) failedMigrationText(failure occurrence, migrations []span) (string, error) {
	node := string(failure.labels["node"])
	text := "a migration from " + node + " failed or was cancelled"
	for _, s := range migrations {
		ranShortlyBefore := s.from.Before(failure.at) && failure.at.Sub(s.to) < detectionDelay
		if !sameNode(s, span{labels: failure.labels}) || !ranShortlyBefore {
			continue
		}
		name, err := b.nameOf(guestOf(s), s)
		if err != nil {
			return "", err
		}
		text = fmt.Sprintf("the migration of %s from %s failed or was cancelled", name, node)
	}
	return text, nil
}

// readFailedStarts returns the names of the guests whose start failed on a node right before its counter of failed tasks rose.
func (b *builder) readFailedStarts(failure occurrence) ([]string, error) {
	failed := fmt.Sprintf("%s{cluster=%q, node=%q}", metricname.GuestStartFailedTimestamp, failure.labels["cluster"], failure.labels["node"])
	// The timestamp of the failure must be recent, and must have changed. A change alone is not enough: after a boot of the node, the
	// series of an old failure appears as new.
	expr := fmt.Sprintf(`group by (cluster, id) (%[1]s > time() - %[2]d unless %[1]s == %[1]s offset %[3]ds)`,
		failed, (detectionDelay+b.step)/time.Second, 2*b.step/time.Second)
	found, err := b.vector(b.ctx, expr, failure.at)
	if err != nil {
		return nil, err
	}

	var guests []span
	for _, g := range found {
		guests = append(guests, span{labels: g.Metric, from: failure.at})
	}
	return b.guestNames(guests)
}
