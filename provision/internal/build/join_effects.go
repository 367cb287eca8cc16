package build

import (
	"slices"

	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// WithJoinEffects completes a plan of PlanMembers or PlanJoin. A join replaces all of /etc/pve on the new node. So each join is preceded by
// the changes that keep the local storages of the node, and followed by a line for everything else that the node loses. reinstalled is
// true if the node replaces an old installation with its name.
func WithJoinEffects(o *op.Op, changes []engine.Change, reinstalled bool) ([]engine.Change, error) {
	if !slices.ContainsFunc(changes, isNewJoin) {
		return changes, nil
	}
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}
	storages, err := newStorageMerge(o, m.Node, reinstalled)
	if err != nil {
		return nil, err
	}

	var all []engine.Change
	for _, c := range changes {
		if !isNewJoin(c) {
			all = append(all, c)
			continue
		}

		before, lostStorages, err := storages.plan(o, c.Node)
		if err != nil {
			return nil, err
		}
		lostFiles, err := lostConfiguration(o, m.Node, c.Node)
		if err != nil {
			return nil, err
		}

		lost := slices.Concat(lostStorages, lostFiles.notices(c.Node))
		c = lostFiles.forbidKeyLoss(o.Env, c)
		if len(lost) > 0 && c.Writes() {
			c.Text += "; the node loses settings: read the next lines" // a terminal shows those lines dimmed
		}
		if len(lost) > 0 {
			const advice = "copy what you still need before the join; afterwards the old /etc/pve is only in a database dump in /var/lib/pve-cluster/backup"
			lost = append(lost, joinNotice(c.Node, "backup", advice))
		}
		all = slices.Concat(all, before, []engine.Change{c}, lost)
	}
	return all, nil
}

// isNewJoin returns whether a change joins a node that the cluster does not list yet.
func isNewJoin(c engine.Change) bool { return c.Action == engine.Create && c.Path == "member/"+c.Node }

// joinNotice returns a line of the plan that states an effect of the join of a node.
func joinNotice(node, object, text string) engine.Change {
	return engine.Change{Node: node, Path: "member/" + node + "/" + object, Action: engine.Noop, Text: text}
}
