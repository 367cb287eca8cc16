package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Import reads a running cluster and returns a cluster file that describes it. s.Spec says how to connect to the nodes; its access section,
// endpoints and keys are copied to the result.
func (s *Session) Import(ctx context.Context) (*spec.Cluster, error) {
	defer s.readOnce()()
	ctx, cancel := s.reading(ctx)
	defer cancel()

	c, err := s.describe(ctx)
	if errors.Is(ctx.Err(), context.Canceled) { // the file would lack what was not read
		return nil, operation.ErrInterrupted
	}
	return c, err
}

func (s *Session) describe(ctx context.Context) (*spec.Cluster, error) {
	want := nodes.Want{VMs: nodes.AllVMs, VMFiles: s.BySSH}
	targets := nodes.Targets(s.Spec.NodeNames(), s.nodes())
	found := nodes.TakeInventory(ctx, targets, want)
	for _, n := range found.Nodes {
		if err := n.Version.Err(); err != nil { // the result would lack the disks of this node
			return nil, fmt.Errorf("%s does not answer, but import needs all nodes: %w", n.Name, err)
		}
	}
	if err := found.Members.Err(); err != nil {
		return nil, fmt.Errorf("read the members of the cluster: %w", err)
	}

	found.ReadLayout(ctx, targets)
	c := spec.FromInventory(found)
	c.Spec.Access = s.Spec.Spec.Access
	c.Spec.Access.SSH.KnownHosts = withTilde(c.Spec.Access.SSH.KnownHosts)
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

	switch {
	case c.Spec.PVE.Repository == "enterprise" && lacksSubscription(found):
		c.Spec.PVE.Repository = "" // the members keep theirs, and new packages come from no-subscription
	case s.changesRepositories(ctx, c):
		omitRepository(&c.Spec.PVE)
	}
	if c.Metadata.Name == spec.NoCluster {
		return c, nil
	}
	// Note in the file which preflight checks the running cluster fails, so that `validate` reports their errors only as warnings.
	report, err := preflight.Run(preflight.Input{Spec: c, Now: s.Clock.Now()}, nil)
	c.Spec.KnownErrors = failedChecks(report)
	return c, err
}

// lacksSubscription returns whether a node has no subscription, so that the enterprise repository refuses its downloads.
func lacksSubscription(found nodes.Inventory) bool {
	return slices.ContainsFunc(found.Members.Or(pve.Members{}).Nodes, func(n pve.Member) bool { return n.Level == "" })
}

// changesRepositories returns whether applying c would change a package repository. This can happen although c was just imported: a cluster
// file has one repository setting for Proxmox VE and Ceph on all nodes, but a cluster can use a mix. It also returns true if the
// repositories cannot be read.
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

// omitRepository changes an imported file so that apply does not change the repositories of the existing members.
func omitRepository(p *spec.PVE) {
	if p.Repository == "no-subscription" {
		p.Repository = "" // the default is no-subscription too, but apply uses a default only for new nodes
	} else {
		p.Repository = "leave"
	}
}
