package pvesim

import (
	"fmt"
	"slices"
	"strings"
)

// Why Proxmox VE does not let a guest move to a node: migrate_vm_precondition and migrate_vm of PVE::API2::Qemu and PVE::API2::LXC,
// and get_resource_motion_info of PVE::HA::Helpers.

// identitySince is the first pve-manager that keeps the identity of a guest in its configuration.
const identitySince = "9.2.33"

// migrateCheck says to which nodes a VM can move. A node without power is allowed, as in the real one.
func migrateCheck(q *call) any {
	g, allowed, refused := q.findTargets()
	running := q.c.runsOn(g, q.n)
	local, mapped := g.devices(running)
	info := obj{}
	for key, name := range mapped {
		info[key] = obj{"name": name}
	}
	return obj{
		"running": bit(running), "allowed_nodes": allowed, "not_allowed_nodes": refused, "local_disks": list{}, "local_resources": toList(local),
		"mapped-resources": toList(sortedKeys(mapped)), "mapped-resource-info": info, "has-dbus-vmstate": 1,
	}
}

// containerMigrateCheck says to which nodes a container can move. It does not look at storages.
func containerMigrateCheck(q *call) any {
	g, allowed, refused := q.findTargets()
	return obj{"running": bit(q.c.runsOn(g, q.n)), "allowed-nodes": allowed, "not-allowed-nodes": refused}
}

// findTargets returns the guest of a request, the nodes to which it can move, and the causes against each node.
func (q *call) findTargets() (g *guestConf, allowed bag, refused obj) {
	q.needQuorum()
	g = q.findGuest()
	g.refuseLocked()

	allowed, refused = bag{}, obj{}
	for _, n := range q.n.mates() {
		if n == q.n {
			continue
		}
		causes := obj{}
		if missing := g.missingStorages(n); missing != nil && !g.lxc {
			causes["unavailable_storages"] = toList(missing)
		}
		if blockers := q.c.haBlockers(g.sid(), n.name); blockers != nil {
			causes["blocking-ha-resources"] = blockers
		}
		if g.losesIdentityOn(n) {
			causes["guest-identity-unsupported"] = obj{"version": n.packages()["pve-manager"], "required-version": identitySince}
		}
		if len(causes) == 0 {
			allowed = append(allowed, n.name)
		}
		if len(causes) > 0 || !g.lxc {
			refused[n.name] = causes
		}
	}
	return g, allowed, refused
}

// missingStorages are the storages of a guest's volumes that are not enabled on a node.
func (g *guestConf) missingStorages(n *node) (missing []string) {
	for _, key := range sortedKeys(g.conf) {
		s, _ := g.node.view().volume(g.conf[key])
		if s != nil && diskKeyRE.MatchString(key) && !n.enables(s) && !slices.Contains(missing, s.id) {
			missing = append(missing, s.id)
		}
	}
	return missing
}

// losesIdentityOn reports whether a node is too old for the identity that 9.3 keeps in the setting meta.
func (g *guestConf) losesIdentityOn(n *node) bool {
	numbers := func(version string) (all []int) {
		for part := range strings.SplitSeq(version, ".") {
			all = append(all, numberOr(part, 0))
		}
		return all
	}
	hasIdentity := g.node.c.opt.Version.since(V93) && properties(g.conf["meta"], "")["uid"] != ""
	return hasIdentity && slices.Compare(numbers(n.packages()["pve-manager"]), numbers(identitySince)) < 0
}

// haBlockers are the HA resources whose rules forbid a requested migration to a node. The moves that the manager decides on itself
// do not ask for them.
func (c *Cluster) haBlockers(sid, node string) (blockers list) {
	h, r := &c.live.ha, c.live.find(haResources, sid)
	if c.opt.Version == V84 || r == nil || r.set["state"] == "ignored" || h.nodes[node] != "online" {
		return nil
	}

	if c.opt.Version.since(V93) {
		candidates := []string{node} // without failback, each node that the rule allows is good enough
		if r.set["failback"] != "0" {
			candidates = slices.DeleteFunc(sortedKeys(h.nodes), func(name string) bool { return h.nodes[name] != "online" })
		}
		if !slices.Contains(c.followNodeAffinity(r, candidates), node) {
			blockers = append(blockers, obj{"sid": sid, "cause": "node-affinity"})
		}
	}

	for _, rule := range c.live.objects[haRules] {
		separates := rule.kind == "resource-affinity" && rule.set["affinity"] == "negative" && !rule.on("disable")
		if !separates || !slices.Contains(rule.list("resources"), sid) {
			continue
		}
		for _, other := range rule.list("resources") {
			if s := h.services[other]; other != sid && s != nil && s.node == node && s.target == "" { // also a stopped one
				blockers = append(blockers, obj{"sid": other, "cause": "resource-affinity"})
			}
		}
	}
	return blockers
}

// refuseMigration makes the checks of a request that come before its task, also for an HA guest. A container has its lock and its
// storages checked only in the task.
func (q *call) refuseMigration(g *guestConf, to *node) {
	running := q.c.runsOn(g, q.n)
	refuseIf(g.losesIdentityOn(to), 500, "node '%s' is too old to keep the guest identity - upgrade the node first", to.name)
	refuseIf(running && !q.flag("online") && !(g.lxc && q.flag("restart")), 500, "can't migrate a running guest without --online")
	if g.lxc {
		return
	}

	g.refuseLocked()
	var replicas []string
	for _, job := range q.view().objects[replications] {
		if strings.HasPrefix(job.id, fmt.Sprint(g.vmid, "-")) {
			replicas = append(replicas, job.set["target"])
		}
	}
	lacksReplica := replicas != nil && !slices.Contains(replicas, to.name)
	refuseIf(running && lacksReplica && !q.flag("force"), 500, "Cannot live-migrate replicated VM to node '%s'", to.name)
	if !q.has("targetstorage") {
		g.refuseMissingStorage(to)
	}
}

func (g *guestConf) refuseMissingStorage(to *node) {
	if missing := g.missingStorages(to); missing != nil {
		refuse(500, "storage '%s' is not available on node '%s'", missing[0], to.name)
	}
}
