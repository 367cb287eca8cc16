package provision

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Import describes the cluster that the nodes of the file are in. The access section and the endpoints of the file stay.
func (s *Session) Import(ctx context.Context) (*spec.Cluster, error) {
	want := nodes.Want{VMs: nodes.AllVMs, Parallel: s.Options.Parallel}
	found := nodes.TakeInventory(ctx, nodes.Targets(s.Spec.NodeNames(), s.nodes()), want)
	for _, n := range found.Nodes {
		if err := n.Version.Err(); err != nil { // its disks would be missing in the file
			return nil, fmt.Errorf("%s does not answer, but import needs all nodes: %w", n.Name, err)
		}
	}
	if err := found.Members.Err(); err != nil {
		return nil, fmt.Errorf("read the members of the cluster: %w", err)
	}

	c := spec.FromInventory(found)
	c.Spec.Access = s.Spec.Spec.Access
	for i := range c.Spec.Nodes {
		n := &c.Spec.Nodes[i]
		known, ok := s.Spec.Node(n.Name)
		if !ok {
			return nil, fmt.Errorf("%s is in cluster %s, but not in the file: add it to spec.nodes", n.Name, c.Metadata.Name)
		}
		n.Endpoint = known.Endpoint
		n.HostKey = known.HostKey
		n.Fingerprint = known.Fingerprint
	}

	if s.changesRepositories(ctx, c) {
		omitRepository(&c.Spec.PVE)
	}
	if c.Metadata.Name == spec.NoCluster {
		return c, nil
	}
	report, err := preflight.Run(preflight.Input{Spec: c, Now: s.Clock.Now()}, nil)
	c.Spec.KnownErrors = failedChecks(report)
	return c, err
}

// changesRepositories returns whether apply would change a package repository with this file, or whether that is unknown. The
// file names one repository for Proxmox VE and Ceph on all nodes, and a cluster can have a mix.
func (s *Session) changesRepositories(ctx context.Context, c *spec.Cluster) bool {
	e := s.env(nodes.ReadOnly(s.nodes()))
	e.Spec = c
	for _, step := range steps.All(e) {
		if step.Name == "repositories" && !step.Unused {
			changes, err := step.Plan(ctx)
			return err != nil || len(changes) > 0
		}
	}
	return false
}

// omitRepository makes apply leave the repositories of the members as they are.
func omitRepository(p *spec.PVE) {
	if p.Repository == "no-subscription" {
		p.Repository = "" // new nodes still get it, as the default
	} else {
		p.Repository = "leave"
	}
}
