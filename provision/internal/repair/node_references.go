package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file removes the references to a node that `pvecm delnode` leaves behind: in HA rules, SSH keys, /etc/pve/nodes, storages and
// /etc/hosts.

// planRules plans to remove the node from HA rules and groups. This must happen before its guests move, or HA would move them back.
func (r *NodeRemoval) planRules(o *op.Op, v nodeView) ([]engine.Change, error) {
	major, _, err := o.PVERelease(v.state.SourceNode)
	if err != nil {
		return nil, err
	}

	// Proxmox VE 9 answers with this error once it has converted the HA groups to rules. There are no groups then.
	groups, err := op.From(o, v.state.SourceNode, pve.HAGroups().ByName)
	if err != nil && !pve.Says(err, "migrated to rules") {
		return nil, err
	}
	var changes []engine.Change
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		g := groups[name]
		c := engine.Change{Path: "ha-group/" + name, Text: "HA group " + name, Risk: engine.Low}
		left, why := r.weightsWithout(v, g.Nodes, g.Restricted.V)
		edit := func(g *pve.HAGroup) { g.Nodes = left }
		update := op.Object(o.Env, pve.HAGroups(), c, name, groups, edit, nil)
		changes = append(changes, refusedIf(why, update)...)
	}

	if major < 9 {
		return changes, nil
	}
	rules, err := op.From(o, v.state.SourceNode, pve.HARules().ByName)
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		rule := rules[name]
		left, why := r.weightsWithout(v, rule.Nodes, rule.Strict.V || rule.Avoids())
		edit := func(rule *pve.HARule) { rule.Nodes = left }
		update := op.Object(o.Env, pve.HARules(), build.RuleChange(name), name, rules, edit, nil)
		changes = append(changes, refusedIf(why, update)...)
	}
	return changes, err
}

// refusedIf marks all changes as forbidden if why has a reason.
func refusedIf(why operation.Reasons, changes []engine.Change) []engine.Change {
	for i := range changes {
		if len(why) > 0 {
			changes[i] = op.Refused(changes[i], why)
		}
	}
	return changes
}

// weightsWithout returns the nodes and priorities of an HA rule or group without the node that leaves. If it was the only node, the result
// depends on strict. For a strict rule, why has a reason against the change. Any other rule gets all members with the same priority, so
// that it prefers none.
func (r *NodeRemoval) weightsWithout(v nodeView, have pve.Weights, strict bool) (left pve.Weights, why operation.Reasons) {
	if _, names := have[r.Node]; !names {
		return have, nil
	}
	left = maps.Clone(have)
	members := slices.DeleteFunc(v.state.NodeNames(), func(n string) bool { return n == r.Node })
	// Also drop the nodes that were removed earlier, because Proxmox VE refuses a rule that names a node outside the cluster.
	maps.DeleteFunc(left, func(n string, _ int) bool { return !slices.Contains(members, n) })
	switch {
	case len(left) > 0:
	case strict:
		why = operation.Because(onlyNodeOfRule, "%s is its only node; give it another node, or remove it", r.Node)
	default:
		for _, n := range members {
			left[n] = 0
		}
	}
	return left, why
}

// planKeys plans to remove two SSH keys of the node from /etc/pve. The key of root is removed from authorized_keys, so that the old system
// cannot log in any more. The host key is removed from known_hosts.
func (d *departure) planKeys(o *op.Op, v nodeView) ([]engine.Change, error) {
	const private = pve.DefaultFilesRoot + "/priv/"
	keys, err := planSharedFile(o, v.state.SourceNode, private+"authorized_keys", "remove the SSH key of root@"+d.node, func(text string) string {
		return withoutLines(text, func(words []string) bool { return words[len(words)-1] == "root@"+d.node })
	})
	if err != nil {
		return nil, err
	}

	hosts, err := planSharedFile(o, v.state.SourceNode, private+"known_hosts", "remove the SSH host key of "+d.node, func(text string) string {
		return v.withoutHostKeys(text, d.node)
	})
	return append(keys, hosts...), err
}

// withoutHostKeys returns the text of known_hosts without the lines for the name and the addresses of the node that leaves.
func (v nodeView) withoutHostKeys(text, node string) string {
	var names []string
	if v.memberWithHostName(node) == "" {
		names = append(names, node)
	}
	for _, a := range v.Addresses {
		names = append(names, a.String())
	}

	return withoutLines(text, func(words []string) bool {
		isWildcard := strings.ContainsAny(words[0], "*?") // such a line also applies to other hosts
		return !isWildcard && slices.ContainsFunc(names, nodes.KnownHostsField(words[0]).Matches)
	})
}

// memberWithHostName returns another member whose name differs from node only in case, or "". That member still needs the entries for the
// name in /etc/hosts and known_hosts.
func (v nodeView) memberWithHostName(node string) string {
	for _, n := range v.state.Nodes {
		if nodes.DifferOnlyInCase(n.Name, node) {
			return n.Name
		}
	}
	return ""
}

// withoutLines removes the lines whose words match. Comments stay.
func withoutLines(text string, match func(words []string) bool) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) == 0 || strings.HasPrefix(words[0], "#") || !match(words) {
			out.WriteString(line)
		}
	}
	return out.String()
}

func nodeDir(node string) string { return pve.DefaultFilesRoot + "/nodes/" + node }

// planDirectories plans to remove the node's directory in /etc/pve/nodes, which has its keys, and the lock of its HA agent.
func (r *NodeRemoval) planDirectories(o *op.Op, v nodeView) ([]engine.Change, error) {
	lock := pve.DefaultFilesRoot + "/priv/lock/ha_agent_" + r.Node + "_lock"
	exist, err := nodes.PathsExist(o.Ctx, o.Nodes.Shell(v.state.SourceNode), nodeDir(r.Node), lock)
	if err != nil {
		return nil, err
	}

	hasDirectory, hasLock := exist[0], exist[1]
	var changes []engine.Change
	if hasDirectory {
		changes = append(changes, o.Remove("", nodeDir(r.Node), "the directory "+nodeDir(r.Node), r.removeDirectory))
	}
	if hasLock {
		changes = append(changes, o.Remove("", lock, "the lock of its HA agent", func(o *op.Op) error {
			if _, err := r.checkEmpty(o); err != nil {
				return err
			}
			return o.Run(v.state.SourceNode, nodes.RemoveClusterLock(lock))
		}))
	}
	return changes, nil
}

// checkEmpty returns an error unless the node is off, and has no guests and no OSDs.
func (r *NodeRemoval) checkEmpty(o *op.Op) (nodeView, error) {
	v, err := r.checkGone(o)
	if err != nil {
		return v, err
	}
	return v, r.checkUnused(v)
}

// checkUnused returns an error if the node has guests or OSDs.
func (r *NodeRemoval) checkUnused(v nodeView) error {
	if guests := v.guests(r.Node); len(guests) > 0 {
		return fmt.Errorf("%s has the guest %s again", r.Node, guests[0])
	}
	if len(v.ceph.osds) > 0 {
		return fmt.Errorf("%s has %s again", r.Node, cephop.OSDNames(v.ceph.osds))
	}
	return nil
}

func (r *NodeRemoval) removeDirectory(o *op.Op) error {
	v, err := r.checkEmpty(o)
	if err != nil {
		return err
	}
	if v.listed {
		return fmt.Errorf("%s is a member of the cluster again", r.Node)
	}
	return o.Run(v.state.SourceNode, nodes.RemoveTree(nodeDir(r.Node)))
}

// planStorages plans to remove the node from the node lists of storages. A storage or a backup job that is restricted to this node alone is
// not changed: the user gets advice about it.
func (r *NodeRemoval) planStorages(o *op.Op, v nodeView) ([]engine.Change, error) {
	storages, err := op.From(o, v.state.SourceNode, pve.Storages().ByName)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for _, id := range slices.Sorted(maps.Keys(storages)) {
		if slices.Equal(storages[id].Nodes, pve.List{r.Node}) { // an empty list would enable the storage on all nodes
			r.addAdvice("remove the storage " + id + ", which only " + r.Node + " had")
			changes = append(changes, engine.Change{
				Path: "storage/" + id, Action: engine.Noop, Text: "storage " + id + " is only on " + r.Node + ", so no node has it afterwards",
			})
			continue
		}
		edit := func(s *pve.Storage) { s.Nodes = slices.DeleteFunc(s.Nodes, func(n string) bool { return n == r.Node }) }
		c := engine.Change{Path: "storage/" + id, Text: "storage " + id}
		changes = append(changes, op.Object(o.Env, pve.Storages(), c, id, storages, edit, nil)...)
	}

	jobs, err := op.From(o, v.state.SourceNode, pve.BackupJobs().List)
	for _, job := range jobs {
		if job.Node == r.Node {
			r.addAdvice("give the backup job " + job.ID + " another node: it runs only on " + r.Node + ", so its guests get no backup")
			changes = append(changes, engine.Change{
				Path: "backup-job/" + job.ID, Action: engine.Noop, Note: "give it another node",
				Text: "backup job " + job.ID + " runs only on " + r.Node + ", so its guests get no backup from it afterwards",
			})
		}
	}
	return changes, err
}

func (r *NodeRemoval) planHostNames(o *op.Op, v nodeView) ([]engine.Change, error) {
	if member := v.memberWithHostName(r.Node); member != "" {
		r.addAdvice("remove the address of " + r.Node + " from /etc/hosts of each node: the member " + member + " has the same host name")
		return nil, nil
	}

	for _, node := range r.offlineMembers(v) {
		r.addAdvice("run this command again when " + node + " is online")
	}
	return op.OnNodes(o, v.others, func(o *op.Op, node string) ([]engine.Change, error) {
		path := "/nodes/" + node + "/hosts"
		hosts, err := op.Read[nodes.Hosts](o, node, path)
		text := withoutHost(hosts.Data, r.Node)
		if err != nil || text == hosts.Data {
			return nil, err
		}
		return []engine.Change{o.Remove(node, "/etc/hosts", r.Node+" from /etc/hosts", func(o *op.Op) error {
			if err := o.Keep(node+"-hosts", hosts.Data); err != nil {
				return err
			}
			return o.Send(node, "POST", path, pve.Params{"data": text, "digest": hosts.Digest})
		})}, nil
	})
}

// withoutHost returns the text of /etc/hosts without the short and the full name of a node. A line that has other names too is kept with
// those.
func withoutHost(text, node string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		entry, comment, commented := strings.Cut(strings.TrimSuffix(line, "\n"), "#")
		words := strings.Fields(entry)
		if len(words) < 2 || !nodes.ContainsHostName(words[1:], node) {
			out.WriteString(line)
			continue
		}
		names := slices.DeleteFunc(words[1:], func(name string) bool { return strings.EqualFold(name, node) || nodes.IsFullNameOf(name, node) })
		if commented && len(names) > 0 {
			names = append(names, "#"+comment)
		}
		if len(names) > 0 {
			out.WriteString(words[0] + " " + strings.Join(names, " ") + "\n")
		}
	}
	return out.String()
}
