package collector

import (
	"context"

	"github.com/quorate/quorate/internal/text/metricname"
)

var updatesPending = NewGauge(metricname.UpdatesPending,
	"Packages of this node with an update, from the daily check of Proxmox VE. Absent if packages were changed after the check.")

// UpdatesSpec returns the collector of this node's pending package updates.
func UpdatesSpec() Spec {
	return Spec{
		Name: "updates", Scope: Node, On: true,
		Help:     "Packages of this node with an update.",
		Families: []*Family{updatesPending},
		Has:      func(s Sources) bool { return s.Updates != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			n, known, err := s.Updates(ctx)
			if err == nil && known {
				m.Add(updatesPending, float64(n))
			}
			return err
		},
	}
}
