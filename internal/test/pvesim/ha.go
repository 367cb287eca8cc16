package pvesim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Times of the HA manager, as measured on Proxmox VE 9.2.
const (
	crmPeriod     = 10 * time.Second
	fenceDelay    = 60 * time.Second
	oldTimestamp  = 30 // seconds after which a manager counts as dead
	lrmIdleRounds = 60
)

// haState is what the HA managers keep in pmxcfs. The first part is /etc/pve/ha/manager_status.
type haState struct {
	master      string
	nodes       map[string]string // online, unknown, fence, maintenance
	services    map[string]*service
	maintenance map[string]bool // nodes for which it was requested
	disarm      string          // disarming or disarmed; empty while HA is armed
	disarmMode  string          // what happens to services meanwhile: freeze or ignore
	timestamp   int64
	renewed     time.Time // of the manager's lock
	released    bool      // the master was stopped, and has released that lock

	lrm      map[string]*lrmStatus // by node
	commands []crmCommand
}

type service struct {
	sid                 string
	state, node, target string
	running             bool
	failedNodes         []string
	uid                 string
	maintenanceNode     string // that it returns to
	stopsAtOnce         bool   // by the command stop with the timeout 0; it lasts for one state
}

// lrmStatus is /etc/pve/nodes/NODE/lrm_status.
type lrmStatus struct {
	mode, state string // the mode is active, maintenance or disarm
	timestamp   int64
	results     map[string]lrmResult // by uid
	empty       int                  // rounds without a service
	restarts    map[string]int       // failed starts by uid
	busy        map[string]bool      // uids whose worker runs
}

type lrmResult struct {
	sid, state string
	exit       int
}

// crmCommand is a line of /etc/pve/ha/crm_commands.
type crmCommand struct{ verb, sid, node string }

func (f *cfs) command(verb, sid, node string) {
	f.ha.commands = append(slices.Clone(f.ha.commands), crmCommand{verb, sid, node})
}

// HAResource is what AddHAResource puts under HA.
type HAResource struct {
	SID         string // "vm:101"
	State       string // default "started"
	MaxRestart  int    // default 1
	MaxRelocate int    // default 1
}

// AddHAResource puts a guest under HA. The manager takes it up in its next round.
func (c *Cluster) AddHAResource(r HAResource) error {
	return c.attempt(func() {
		refuseIf(c.live.guestBySID(r.SID) == nil, 500, "no guest for HA resource %q", r.SID)
		kind, _, _ := strings.Cut(r.SID, ":")
		c.live.add(haResources, kind, r.SID, map[string]string{
			"state": cmp.Or(r.State, "started"), "max_restart": fmt.Sprint(cmp.Or(r.MaxRestart, 1)), "max_relocate": fmt.Sprint(cmp.Or(r.MaxRelocate, 1)),
		})
		c.wantsHA = true
	})
}

// resource returns what is configured for a service.
func (c *Cluster) resource(sid string) *object {
	r := c.live.find(haResources, sid)
	refuseIf(r == nil, 500, "%q is not under HA", sid)
	return r
}

// SetHAState changes the state that is requested for a resource: started, stopped, disabled, ignored.
func (c *Cluster) SetHAState(sid, state string) error {
	return c.attempt(func() { c.resource(sid).set["state"] = state })
}

// MigrateHA asks the manager to move a service, as `ha-manager migrate` does.
func (c *Cluster) MigrateHA(sid string, to int) error {
	return c.attempt(func() { c.live.command("migrate", c.resource(sid).id, c.node(to).name) })
}

// AddNodeAffinity adds a rule or, on 8.4, a group that the resources name.
func (c *Cluster) AddNodeAffinity(id string, nodes map[string]int, strict bool, sids ...string) {
	where, limited := strings.NewReplacer("map[", "", "]", "", " ", ",").Replace(fmt.Sprint(nodes)), fmt.Sprint(bit(strict))
	c.update(func() {
		if c.opt.Version != V84 {
			c.live.add(haRules, "node-affinity", id, map[string]string{"nodes": where, "strict": limited, "resources": strings.Join(sids, ",")})
			return
		}
		c.live.add(haGroups, "group", id, map[string]string{"nodes": where, "restricted": limited})
		for _, sid := range sids {
			c.resource(sid).set["group"] = id
		}
	})
}

// FailStart makes every start of a service fail, or lets it start again.
func (c *Cluster) FailStart(sid string, failing bool) { c.update(func() { c.failing[sid] = failing }) }

// SetMaintenance is `ha-manager crm-command node-maintenance enable` or disable.
func (c *Cluster) SetMaintenance(i int, on bool) {
	c.update(func() { c.live.command(choose(on, "enable", "disable"), "", c.node(i).name) })
}

// ServiceState returns the manager's state of a service and its node, "" for an unknown one.
func (c *Cluster) ServiceState(sid string) (state, node string) {
	c.update(func() {
		if s := c.live.ha.services[sid]; s != nil {
			state, node = s.state, s.node
		}
	})
	return state, node
}

// NodeStatus returns the manager's state of a node: online, unknown, fence, maintenance.
func (c *Cluster) NodeStatus(i int) string {
	return read(c, func() string { return c.live.ha.nodes[c.node(i).name] })
}

// guestBySID returns the guest of a resource such as "vm:101", nil if there is none.
func (f *cfs) guestBySID(sid string) *guestConf {
	_, id, _ := strings.Cut(sid, ":")
	if g := f.guests[numberOr(id, 0)]; g != nil && g.sid() == sid {
		return g
	}
	return nil
}

// checkResource refuses a resource that is not a guest. A service in error has to be disabled first.
func checkResource(q *call, r, before *object) {
	r.kind, _, _ = strings.Cut(r.id, ":")
	group, s := r.set["group"], q.own().ha.services[r.id]
	refuseIf(group != "" && q.own().find(haGroups, group) == nil, 500, "invalid parameter 'group': no group '%s'", group)
	refuseIf(q.own().guestBySID(r.id) == nil, 500, "resource '%s' does not exist in cluster", r.id)
	refuseIf(before != nil && s != nil && s.state == "error" && q.str("state") != "disabled", 500, "service '%s' in error state", r.id)
	for key, value := range map[string]string{"state": "started", "max_restart": "1", "max_relocate": "1"} {
		r.set[key] = cmp.Or(r.set[key], value)
	}
	q.c.wantsHA = true
}

// resourceID completes a bare VMID.
func resourceID(q *call) string {
	if g := q.own().guests[q.num("sid", 0)]; g != nil {
		return g.sid()
	}
	return q.str("sid")
}

func dropFromRules(q *call, r *object) { q.own().dropResource(r.id) }

// dropResource takes a resource out of HA and its rules.
func (f *cfs) dropResource(sid string) {
	f.remove(haResources, func(r *object) bool { return r.id == sid })
	for _, rule := range f.objects[haRules] {
		left := slices.DeleteFunc(rule.list("resources"), func(other string) bool { return other == sid })
		rule.set["resources"] = strings.Join(left, ",")
	}
}

const noGroups = "ha groups have been migrated to rules"

func checkGroup(q *call, g, _ *object) {
	refuseIf(q.c.opt.Version != V84, 500, noGroups)
	g.kind = "group"
}

// priorities reads the nodes of a rule or group: "pve1:2,pve2:1"; the default is 0.
func priorities(rule *object) map[string]int {
	out := map[string]int{}
	for _, part := range rule.list("nodes") {
		name, priority, _ := strings.Cut(part, ":")
		out[name] = numberOr(priority, 0)
	}
	return out
}

// ruleOrder adds the place of a rule among all.
func ruleOrder(q *call, r *object, row obj) {
	row["order"] = 1 + slices.IndexFunc(q.view().objects[haRules], func(o *object) bool { return o.id == r.id })
}

// checkRule refuses a rule that names unknown nodes or resources, or that conflicts with another rule.
func checkRule(q *call, r, before *object) {
	refuseIf(before != nil && r.kind != q.str("type"), 500, "the type of a rule cannot be changed")
	f, resources := q.own(), r.list("resources")
	for name := range priorities(r) {
		refuseIf(q.n.mate(name) == nil, 500, "cannot use non-existent node(s) %s.", name)
	}
	for _, sid := range resources {
		refuseIf(f.find(haResources, sid) == nil, 500, "cannot use unmanaged resource(s) %s.", sid)
	}
	if r.on("disable") {
		return
	}
	invalid := func(condition bool, why string) { refuseIf(condition, 500, "400 Rule '%s' is invalid.\n%s", r.id, why) }
	invalid(r.kind == "resource-affinity" && len(resources) < 2, "a rule needs two resources")
	separates := r.kind == "resource-affinity" && r.set["affinity"] == "negative"
	invalid(separates && len(resources) > len(f.ha.nodes), "more resources than nodes") // none before the first round
	avoids := r.kind == "node-affinity" && r.set["affinity"] == "negative"
	invalid(avoids && len(priorities(r)) == len(q.n.mates()), "it avoids all nodes")
	invalid(avoids && strings.Contains(r.set["nodes"], ":"), "nodes to avoid have no priority")
	for _, other := range f.objects[haRules] {
		shared := 0
		for _, sid := range resources {
			shared += bit(slices.Contains(other.list("resources"), sid))
		}
		if other.id == r.id || other.on("disable") || shared == 0 {
			continue
		}
		invalid(r.kind == "node-affinity" && other.kind == r.kind, "a resource is already used in rule "+other.id)
		invalid(shared > 1 && r.kind == other.kind && other.set["affinity"] != r.set["affinity"], "rule "+other.id+" says the opposite")
		invalid(r.kind != other.kind && (severalPriorities(r) || severalPriorities(other)), "a node affinity rule has several priorities")
	}
}

func severalPriorities(r *object) bool {
	return len(slices.Compact(slices.Sorted(maps.Values(priorities(r))))) > 1
}

func haCalls() map[string]handler {
	return map[string]handler{
		"GET /cluster/ha/status/current": haCurrent, "GET /cluster/ha/status/manager_status": haManagerStatus,
		"POST /cluster/ha/status/disarm-ha": haCommand("disarm"), "POST /cluster/ha/status/arm-ha": haCommand("arm"),
	}
}

func haCommand(verb string) handler {
	return func(q *call) any {
		q.waitForLock("domain-ha")
		q.own().command(verb, q.str("resource-mode"), "")
		return nil
	}
}

// ageOr returns the state of a daemon, unless it has not written its timestamp for too long.
func (c *Cluster) ageOr(timestamp int64, state string) string {
	return choose(c.unix()-timestamp > oldTimestamp, "old timestamp - dead?", state)
}

func (c *Cluster) ctime(unix int64) string {
	return time.Unix(unix, 0).In(c.opt.Zone).Format(time.ANSIC)
}

func haCurrent(q *call) any {
	h, name := &q.view().ha, q.n.name
	row := func(typ, id, node, status string, more obj) obj {
		return with(obj{"id": id, "type": typ, "node": node, "status": status}, more)
	}
	rows := list{row("quorum", "quorum", name, choose(q.n.quorate, "OK", "No quorum on node '"+name+"'!"), obj{"quorate": bit(q.n.quorate)})}
	if h.master != "" {
		status := fmt.Sprintf("%s (%s, %s)", h.master, q.c.ageOr(h.timestamp, "active"), q.c.ctime(h.timestamp))
		rows = append(rows, row("master", "master", h.master, status, obj{"timestamp": h.timestamp}))
	}
	watchdogs := q.c.opt.Version != V84 // 9 reports fencing and watchdogs
	if watchdogs {
		state := choose(h.master != "" && q.c.ageOr(h.timestamp, "") == "", "armed", "standby")
		more := obj{}
		if h.disarm != "" {
			state, more["resource_mode"] = h.disarm, h.disarmMode
		}
		more["armed-state"] = state
		rows = append(rows, row("fencing", "fencing", cmp.Or(h.master, name), state, more))
	}
	for _, name := range sortedKeys(h.lrm) {
		if h.master == "" { // no CRM has looked for LRMs yet
			break
		}
		l := h.lrm[name]
		state := q.c.ageOr(l.timestamp, choose(l.mode == "active", l.state, l.mode+" mode"))
		if watchdogs {
			if l.mode == "maintenance" || l.mode == "disarm" { // also with an old timestamp
				state = l.mode + " mode"
			}
			isArmed := q.c.ageOr(l.timestamp, "") == "" && (l.state == "active" || l.state == "maintenance")
			state += ", watchdog " + choose(isArmed, "active", choose(l.mode == "disarm", "released", "standby"))
		}
		rows = append(rows, row("lrm", "lrm:"+name, name, fmt.Sprintf("%s (%s, %s)", name, state, q.c.ctime(l.timestamp)), obj{"timestamp": l.timestamp}))
	}
	for _, r := range q.view().objects[haResources] {
		node, state, more := q.serviceState(r)
		rows = append(rows, row("service", "service:"+r.id, node, fmt.Sprintf("%s (%s, %s)", r.id, node, state), with(more, obj{"state": state})))
	}
	return rows
}

// serviceState returns where a service is, its verbose state, and the other keys of its row.
func (q *call) serviceState(r *object) (node, state string, row obj) {
	requested, s := r.set["state"], q.view().ha.services[r.id]
	node, state = "unknown", "queued"
	if g := q.view().guestBySID(r.id); g != nil {
		node = g.node.name
	}
	row = obj{"sid": r.id, "request_state": requested, "max_restart": r.num("max_restart", 1), "max_relocate": r.num("max_relocate", 1)}
	for _, key := range []string{"comment", "group"} {
		if v := r.set[key]; v != "" {
			row[key] = v
		}
	}
	if q.c.opt.Version != V84 {
		row["failback"] = r.num("failback", 1)
	}
	if requested == "ignored" {
		return node, requested, row
	}
	if s != nil {
		node, state, row["crm_state"] = s.node, s.state, s.state
	}
	switch {
	case q.view().ha.disarmMode == "ignore":
		state = "ignore"
	case state == "started" && !wantsRunning(r):
		state = "stopping"
	case state == "started" && !s.running: // the LRM has not confirmed it yet
		state = "starting"
	case state == "stopped" && requested == "disabled":
		state = "disabled"
	}
	return node, state, row
}

func haManagerStatus(q *call) any {
	h := &q.view().ha
	out := obj{"quorum": obj{"node": q.n.name, "quorate": choose(q.n.quorate, "1", "")}, "manager_status": h.managerStatus()}
	if h.master != "" {
		lrm := obj{}
		for name, l := range h.lrm {
			lrm[name] = l.answer()
		}
		out["lrm_status"] = lrm
	}
	return out
}

// managerStatus is the content of /etc/pve/ha/manager_status.
func (h *haState) managerStatus() obj {
	if h.master == "" {
		return obj{"node_status": h.nodes}
	}
	services, requests := obj{}, obj{}
	for sid, s := range h.services {
		row := obj{"state": s.state, "node": s.node, "uid": s.uid}
		if s.running {
			row["running"] = 1
		}
		if s.target != "" {
			row["target"] = s.target
		}
		if s.maintenanceNode != "" {
			row["maintenance_node"] = s.maintenanceNode
		}
		if len(s.failedNodes) > 0 {
			row["failed_nodes"] = s.failedNodes
		}
		services[sid] = row
	}
	for node, on := range h.maintenance {
		requests[node] = obj{"maintenance": bit(on)}
	}
	out := obj{"master_node": h.master, "timestamp": h.timestamp, "node_status": h.nodes, "service_status": services, "node_request": requests}
	if h.disarm != "" {
		out["disarm"] = obj{"mode": h.disarmMode, "state": h.disarm}
	}
	return out
}

// answer is the content of /etc/pve/nodes/NODE/lrm_status.
func (l *lrmStatus) answer() obj {
	results := obj{}
	for uid, r := range l.results {
		results[uid] = obj{"sid": r.sid, "state": r.state, "exit_code": r.exit}
	}
	return obj{"mode": l.mode, "state": l.state, "timestamp": l.timestamp, "results": results}
}
