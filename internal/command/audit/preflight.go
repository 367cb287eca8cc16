package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
)

// importCluster returns the cluster file that `quorate provision import` would write. If a part of the inventory that the file needs could
// not be read, it notes that in the report and returns nil.
func (r *Report) importCluster(inventory nodes.Inventory) *spec.Cluster {
	if err := inventory.Members.Err(); err != nil {
		r.notRead("the nodes of the cluster: %v", err)
		return nil
	}
	for _, err := range []error{inventory.Ring.Err(), inventory.Options.Err(), inventory.Ceph.Global.Err(), inventory.Ceph.Pools.Err()} {
		if err != nil {
			r.notRead("the configuration of corosync and Ceph: %v", err)
			return nil
		}
	}
	if err := cmp.Or(inventory.Ceph.Mons.Err(), inventory.Ceph.OSDAddresses.Err()); err != nil {
		r.notRead("the addresses of Ceph's daemons: %v", err)
	}
	return spec.FromInventory(inventory)
}

// checkPreflight runs the preflight checks that apply to a running cluster.
func (r *Report) checkPreflight(ctx context.Context, c *operation.Cluster, inventory nodes.Inventory, file *spec.Cluster) {
	// Keep only the probes that test the MTU, and do not measure latency: a single sample says little, and the exporter measures latency
	// continuously.
	probes := slices.DeleteFunc(preflight.Probes(file), func(p nodes.Probe) bool { return p.MTU == 0 })
	for i := range probes {
		probes[i].Latency = false
	}
	inventory.Measure(ctx, c.Nodes, probes)

	complete := len(r.NotRead) == 0
	for _, check := range preflight.Checks() {
		risk, known := findRisk(cluster.Code(check.Name))
		switch {
		case !known || !risk.ofPreflight:
			continue
		case check.Name == "MTUEqual" && len(probes) == 0:
			continue
		case check.Name == "PoolSize" && !complete: // the OSDs of an unread node are missing in file, so the check could be wrong
			continue
		}

		for _, f := range check.Findings(preflight.Input{Spec: file, Facts: &inventory, Now: r.At}) {
			isReportedWarning := f.Level == preflight.Warning && !risk.onlyErrors
			switch {
			case f.PingBlocked:
				r.NotChecked = append(r.NotChecked, withNode(f.Node, f.Found))
			case f.Unknown:
				r.notRead("%s", withNode(f.Node, f.Found))
			case f.Level == preflight.Error || isReportedWarning:
				found, _, _ := strings.Cut(f.Found, ": ") // drop the explanation, which is written for a cluster that is not built yet
				r.add(risk.Name, subjectOf(f, file), "%s", withNode(f.Node, found))
			}
		}
	}
}

func withNode(node, text string) string {
	if node == "" {
		return text
	}
	return node + ": " + text
}

// subjectOf returns the node or the pool that a finding is about, "" for the cluster.
func subjectOf(f preflight.Finding, file *spec.Cluster) string {
	var i int
	if _, err := fmt.Sscanf(f.Path, "spec.nodes[%d]", &i); err == nil {
		return file.Spec.Nodes[i].Name
	}
	if _, err := fmt.Sscanf(f.Path, "spec.ceph.pools[%d]", &i); err == nil {
		return "pool " + file.Spec.Ceph.Pools[i].Name
	}
	return f.Node
}
