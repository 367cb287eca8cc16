package drill

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// Shutdown policies of HA; see shutdown_request in LRM.pm of pve-ha-manager. When a node is powered off, as in a drill, "conditional" and
// any unknown policy act like "failover": the guests start on other nodes.
const (
	policyConditional = "conditional"
	policyFreeze      = "freeze"
	policyMigrate     = "migrate"
)

// shutdownLimit is how long a node may take to stop or to migrate its guests.
const shutdownLimit = 30 * time.Minute

func shutdownPolicy(ctx context.Context, c *operation.Cluster, s cluster.State) (string, error) {
	options, err := pve.ClusterOptions().ByName(ctx, c.Nodes.API(s.SourceNode))
	if err != nil {
		return "", fmt.Errorf("cannot read the shutdown policy of HA: %w", err)
	}
	return cmp.Or(options[""].HA["shutdown_policy"], policyConditional), nil
}

func policyEffect(policy string) string {
	switch policy {
	case policyFreeze:
		return "HA stops the guests, and they stay off until the node is back"
	case policyMigrate:
		return "HA moves the guests to other nodes before the node goes off"
	}
	return "HA stops the guests, and starts them on other nodes after the node has gone off"
}

// hasFreezePolicy reports whether the drill is a shutdown under the policy "freeze", so that the HA guests stay off with the node.
func (d *nodeDrill) hasFreezePolicy() bool { return d.report.Policy == policyFreeze }

// shutdownReasons returns the reasons to refuse WayShutdown that come from HA's shutdown policy: with "freeze", guests would stay off; with
// "migrate", the shutdown would wait forever for a guest that cannot move.
func (n NodeDown) shutdownReasons(ctx context.Context, c *operation.Cluster, s cluster.State) (reasons operation.Reasons, err error) {
	policy, err := shutdownPolicy(ctx, c, s)
	if err != nil {
		return nil, err
	}

	guests := slices.DeleteFunc(s.HAGuests(n.Node), isDrillVM)
	switch {
	case policy == policyFreeze && n.VM:
		reasons.Add(operation.GuestsFrozen, "the shutdown policy of HA is freeze, so the test VM would not start on another node; "+
			"use another --way, or `quorate drill node-down` without --vm")
	case policy == policyFreeze && len(guests) > 0 && !n.LoseGuests:
		var names []string
		for _, g := range guests {
			names = append(names, g.String())
		}
		reasons.Add(operation.GuestsFrozen, "the shutdown policy of HA is freeze, so these guests stay off until %s is back: %s; "+
			"change the policy, or use --lose-guests", n.Node, strings.Join(names, ", "))
	case policy == policyMigrate:
		targets := migrate.NewEvacuationFinder(c, s, guests...)
		for _, g := range guests {
			target, why, err := targets.Find(ctx, g, n.Accept)
			if err != nil {
				return nil, err
			}
			if target == "" {
				reasons.Add(operation.GuestCannotMove, "the shutdown policy of HA is migrate, and %s cannot move, so the shutdown would hang: %s", g, why)
			}
		}
	}
	return reasons, nil
}

// shutdownPhases converts the phases of a crash to those of an orderly shutdown. No phase is marked as slow, because the duration of a
// shutdown depends on the guests.
func (d *nodeDrill) shutdownPhases(crash []Phase) (phases []Phase) {
	policy := d.report.Policy
	for _, p := range crash {
		p.Expected = ""
		p.limit = 0
		hasFailover := policy != policyFreeze && policy != policyMigrate
		switch {
		case p.Name == phaseOffline:
			p.Text = "the node has shut down, and left the cluster"
		case p.Name == phaseRecovery && !hasFailover:
			continue
		case p.Name == phaseFence: // too short to be seen: the node has released its HA lock, so HA recovers its guests at once
			continue
		case p.Name == phaseRecovery:
			p.Expected = "60 to 80s after the node has left"
		case p.Name == phaseStarted && policy == policyMigrate:
			p.Text = "all HA guests of the node run on other nodes"
		case p.Name == phaseStarted && policy == policyFreeze:
			p = Phase{Name: phaseFrozen, Text: "HA has frozen all HA guests of the node", Needed: true, seen: d.allFrozen}
		}

		phases = append(phases, p)
	}
	return phases
}

func (d *nodeDrill) allFrozen(v view) bool {
	return !slices.ContainsFunc(d.guests, func(g pve.Guest) bool {
		s, _ := v.ha.Service(g.SID())
		return s.State != pve.HAServiceFreeze
	})
}
