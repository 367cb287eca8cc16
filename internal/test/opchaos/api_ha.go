package opchaos

import (
	"errors"
	"fmt"
	"time"
)

func haRoutes() map[string]route {
	const ha = "/cluster/ha/"
	return map[string]route{
		"GET " + ha + "status/current":        read(haCurrent),
		"GET " + ha + "status/manager_status": read(haManagerStatus),
		"POST " + ha + "status/disarm-ha":     onVersion9(func(q request) (any, error) { return nil, q.command("disarm") }),
		"POST " + ha + "status/arm-ha":        onVersion9(func(q request) (any, error) { return nil, q.command("arm") }),
		"GET " + ha + "resources": read(func(q request) any {
			return q.rowsOf(func(g *guest) bool { return g.haState != "" }, q.haResource)
		}),
		"PUT " + ha + "resources/*": putHAResource,
		"GET " + ha + "rules":       onVersion9(read(func(q request) any { return q.rowsOf(isPinned, (*guest).haRule) })),
		"GET " + ha + "groups": func(q request) (any, error) {
			if q.shape.version != version8 {
				return nil, errors.New("cannot index groups: ha groups have been migrated to rules")
			}
			return q.rowsOf(isPinned, (*guest).haGroup), nil
		},
	}
}

func onVersion9(play route) route {
	return func(q request) (any, error) {
		if q.shape.version == version8 {
			return nil, notImplemented()
		}
		return play(q)
	}
}

func (q request) command(verb string) error {
	return q.queueCommand(q.n, crmCommand{verb: verb, mode: q.params["resource-mode"]})
}

func (q request) rowsOf(is func(*guest) bool, row func(*guest) object) []object {
	rows := []object{}
	for _, g := range q.guests {
		if is(g) {
			rows = append(rows, row(g))
		}
	}
	return rows
}

func isPinned(g *guest) bool { return g.only != nil }

func (g *guest) ruleName() string { return fmt.Sprintf("only%d", g.vmid) }

func (g *guest) haRule() object {
	return object{"rule": g.ruleName(), "type": "node-affinity", "resources": g.sid(), "nodes": g.only.name, "strict": 1}
}

func (g *guest) haGroup() object {
	return object{"group": g.ruleName(), "type": "group", "nodes": g.only.name, "restricted": 1}
}

func (w *world) haResource(g *guest) object {
	row := object{"sid": g.sid(), "type": g.sidType(), "state": g.haState}
	if g.only != nil && w.shape.version == version8 {
		row["group"] = g.ruleName()
	}
	return row
}

func putHAResource(q request) (any, error) {
	g := find(q.guests, func(g *guest) bool { return g.sid() == q.name && g.haState != "" })
	if g == nil {
		return nil, fmt.Errorf("no such resource '%s'", q.name)
	}
	return nil, q.setHAState(q.n, g, q.params["state"])
}

func haCurrent(q request) any {
	rows := []object{{"id": "quorum", "type": "quorum", "node": q.n.name, "quorate": bit(q.quorate(q.n))}}
	if q.shape.version != version8 {
		row := object{"id": "fencing", "type": "fencing", "armed-state": q.armedState()}
		if q.ha.disarm != "" {
			row["resource_mode"] = q.ha.disarmMode
		}
		rows = append(rows, row)
	}
	for _, g := range q.guests {
		if g.haState == "" {
			continue
		}
		row := object{"id": "service:" + g.sid(), "type": "service", "sid": g.sid(), "node": g.node.name, "request_state": g.haState}
		if s := q.ha.services[g]; s != nil {
			row["node"], row["crm_state"] = s.node.name, s.state
		}
		rows = append(rows, row)
	}
	return rows
}

func (w *world) armedState() string {
	switch {
	case w.ha.disarm != "":
		return w.ha.disarm
	case w.ha.master != nil && w.now-w.ha.written <= 30*time.Second:
		return "armed"
	}
	return "standby"
}

func haManagerStatus(q request) any {
	lrms := object{}
	for n := range q.ha.nodes {
		lrms[n.name] = q.lrmFile(n)
	}
	return object{"quorum": object{"node": q.n.name, "quorate": bit(q.quorate(q.n))}, "manager_status": q.managerFile(), "lrm_status": lrms}
}

func (w *world) lrmFile(n *node) object {
	l := w.ha.lrms[n]
	results := object{}
	for uid, r := range l.results {
		results[fmt.Sprint("uid", uid)] = object{"sid": r.guest.sid(), "state": r.state, "exit_code": r.exit}
	}
	return object{"mode": l.mode, "state": l.state, "timestamp": w.unix(l.written), "results": results}
}

func (w *world) managerFile() object {
	h := w.ha
	if h.master == nil {
		return object{}
	}
	nodes, requests, services := object{}, object{}, object{}
	for n, state := range h.nodes {
		nodes[n.name] = state
	}
	for n := range h.maintenance {
		requests[n.name] = object{"maintenance": 1}
	}
	for g, s := range h.services {
		row := object{"state": s.state, "node": s.node.name, "uid": fmt.Sprint("uid", s.uid)}
		if s.running {
			row["running"] = 1
		}
		if s.target != nil {
			row["target"] = s.target.name
		}
		if c := s.command; c != nil && c.verb == "stop" {
			row["cmd"] = []string{c.verb, fmt.Sprint(c.timeout.Seconds())}
		}
		if s.home != nil {
			row["maintenance_node"] = s.home.name
		}
		services[g.sid()] = row
	}
	status := object{
		"master_node": h.master.name, "timestamp": w.unix(h.written), "node_status": nodes, "node_request": requests, "service_status": services,
	}
	if h.disarm != "" {
		status["disarm"] = object{"state": h.disarm, "mode": h.disarmMode}
	}
	return status
}

// queuedStops returns the lines of the file crm_commands that stop a guest.
func (w *world) queuedStops() (text string) {
	for _, c := range w.ha.commands {
		if c.verb == "stop" {
			text += fmt.Sprintf("stop %s %.0f\n", c.guest.sid(), c.timeout.Seconds())
		}
	}
	return text
}
