package collector

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/text/metricname"
)

var updatesPending = NewGauge(metricname.UpdatesPending,
	"Packages of this node with an update, from the daily check of Proxmox VE. "+
		"Absent if packages were changed after the check, or if it is older than three days. "+
		"With only a token, it needs Proxmox VE 9.3, has the label node, and follows the last refresh of the node's package lists.")

// updatesOfNode is the same metric from an exporter that reads all nodes.
var updatesOfNode = NewGauge(updatesPending.Name, updatesPending.Help, "node")

var rebootPending = NewGauge(metricname.RebootPending,
	"1 if a reboot of this node would start another kernel than the running one, else 0. Absent if the kernels cannot be read.")

// UpdatesSpec returns the collector of this node's pending package updates and reboot.
func UpdatesSpec() Spec {
	return Spec{
		Name: "updates", Scope: Node,
		Help:     "Packages of this node with an update.",
		Families: []*Family{updatesPending, rebootPending},
		Has:      func(s Sources) bool { return s.Updates != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			return errors.Join(collectUpdates(ctx, s, m), collectPendingReboot(ctx, s, m))
		},
	}
}

func collectUpdates(ctx context.Context, s Sources, m *Metrics) error {
	n, known, err := s.Updates(ctx)
	if err == nil && known {
		m.Add(updatesPending, float64(n))
	}
	return err
}

func collectPendingReboot(ctx context.Context, s Sources, m *Metrics) error {
	if s.RebootPending == nil {
		return nil
	}

	pending, known, err := s.RebootPending(ctx)
	if err == nil && known {
		m.Add(rebootPending, boolean(pending))
	}
	return err
}
