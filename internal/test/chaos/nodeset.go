package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// A nodeSet is the API and the shell of the nodes, as far as `quorate status` reads them. Other requests get the status 501.
type nodeSet struct {
	world *world
	from  *node // on which the command runs
}

// API implements nodes.Set.
func (s nodeSet) API(name string) pve.API {
	if n := s.world.nodeNamed(name); reaches(s.from, n) {
		return viewpoint{s.world, n}
	}
	return unreachable{}
}

// unreachable is a node behind a broken network.
type unreachable struct{}

func (unreachable) Do(context.Context, string, string, pve.Params, any) error { return errNoAnswer }

func (unreachable) Run(context.Context, nodes.Command) (nodes.Output, error) {
	return nodes.Output{}, errNoAnswer
}

func (s nodeSet) Now() time.Time { return s.world.clock(s.world.now) }

func (nodeSet) Sleep(ctx context.Context, _ time.Duration) error { return ctx.Err() }

// An object is a part of an answer of the API.
type object = map[string]any

// Do implements pve.API.
func (v viewpoint) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	if !v.self.apiAnswers() {
		return errNoAnswer
	}
	u, err := url.Parse(path)
	if err != nil {
		return err
	}
	data, err := v.clusterAnswer(u)
	if rest, ok := strings.CutPrefix(u.Path, "/nodes/"); ok {
		name, what, _ := strings.Cut(rest, "/")
		if n := v.nodeNamed(name); !n.apiAnswers() || !reaches(v.self, n) {
			return refusal(595, "Connection refused")
		}
		data, err = viewpoint{v.world, v.nodeNamed(name)}.nodeAnswer(what, u.Query())
	}
	if err != nil {
		return err
	}
	if data == nil || method != http.MethodGet {
		return &pve.Error{Kind: pve.NotImplemented, Status: http.StatusNotImplemented, Method: method, Path: path, Text: "not in the model"}
	}
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

func (v viewpoint) clusterAnswer(u *url.URL) (any, error) {
	rows := []object{}
	switch u.Path {
	case "/cluster/status":
		rows = append(rows, object{"type": "cluster", "id": "cluster", "name": clusterName, "quorate": v.quorate()})
		for _, n := range v.members() {
			online := v.listsOnline(n)
			rows = append(rows, object{"type": "node", "id": "node/" + n.name, "name": n.name, "nodeid": n.id, "ip": addressOf(n), "online": online, "local": n == v.self})
		}
	case "/cluster/resources":
		return resourceRows(v.resources(), u.Query()), nil
	case "/cluster/config/nodes":
		for _, n := range v.members() {
			rows = append(rows, object{"name": n.name, "nodeid": strconv.Itoa(n.id), "quorum_votes": "1"})
		}
	case "/cluster/config/qdevice":
		return v.qdeviceAnswer(), nil
	case "/cluster/ha/status/current":
		h := v.haStatus()
		rows = append(rows, object{"type": "quorum", "node": v.self.name, "quorate": h.Quorate})
		rows = append(rows, object{"type": "fencing", "armed-state": h.Arming})
		for _, s := range h.Services {
			rows = append(rows, object{"type": "service", "sid": s.SID, "request_state": s.Requested, "max_restart": 1, "max_relocate": 1})
		}
	case "/cluster/ha/status/manager_status":
		return v.managerAnswer(), nil
	case "/cluster/ceph/flags":
		rows = append(rows, object{"name": "noout", "value": v.ceph != nil && v.ceph.noout})
		rows = append(rows, object{"name": "pause", "value": v.has(cephPaused)})
	case "/cluster/tasks":
		for _, n := range v.members() {
			rows = append(rows, viewpoint{v.world, n}.taskRows("")...)
		}
	default:
		return v.configAnswer(u.Path), nil
	}
	return rows, nil
}

// configAnswer returns what the forecast reads, and nil for another path.
func (v viewpoint) configAnswer(path string) any {
	rows := []object{}
	switch path {
	case "/version":
		return object{"version": "9.2.11", "release": "9.2"}
	case "/cluster/options":
		return object{}
	case "/storage":
		name, kind := v.guestStorage()
		rows = append(rows, object{"storage": "local", "type": "dir", "content": "images,rootdir"},
			object{"storage": name, "type": kind, "content": "images,rootdir"})
	case "/cluster/ha/groups":
	case "/cluster/ha/resources":
		for _, g := range where(v.guests, func(g *guest) bool { return g.ha }) {
			rows = append(rows, object{"sid": g.haID, "state": g.haRequested})
		}
	case "/cluster/ha/rules":
		for _, g := range where(v.guests, func(g *guest) bool { return v.hasFor(g, pinned) }) {
			rows = append(rows, object{"rule": "only-here", "type": "node-affinity", "resources": g.haID, "nodes": g.node.name, "strict": 1})
		}
	default:
		return nil
	}
	return rows
}

// configOf returns the configuration of a guest.
func (w *world) configOf(g *guest) object {
	storage, _ := w.guestStorage()
	disk := map[string]string{"qemu": "scsi0", "lxc": "rootfs"}[g.kind]
	return object{"name": g.name, "onboot": g.onBoot, disk: fmt.Sprintf("%s:vm-%d-disk-0,size=8G", storage, g.vmid)}
}

func resourceRows(all []pve.Resource, query url.Values) []object {
	rows := []object{}
	for _, r := range all {
		if query.Get("type") != "vm" || r.VMID.Known {
			rows = append(rows, resourceRow(r))
		}
	}
	return rows
}

func resourceRow(r pve.Resource) object {
	row := object{
		"id": r.ID, "type": r.Type, "node": r.Node, "name": r.Name, "status": r.Status, "lock": r.Lock, "hastate": r.HAState,
		"storage": r.Storage, "plugintype": r.PluginType, "content": r.Content, "shared": r.Shared.V, "tags": r.Tags,
	}
	for name, n := range map[string]pve.Int{"vmid": r.VMID, "uptime": r.Uptime, "mem": r.Mem, "maxmem": r.MaxMem, "disk": r.Disk, "maxdisk": r.MaxDisk} {
		if n.Known {
			row[name] = n.V
		}
	}
	return row
}

func (v viewpoint) qdeviceAnswer() object {
	switch {
	case !v.shape.qdevice:
		return object{}
	case v.qdeviceOff:
		return object{"Algorithm": "Fifty-Fifty split", "State": "Connect failed"}
	}
	return object{"Algorithm": "Fifty-Fifty split", "State": "Connected"}
}

func (v viewpoint) managerAnswer() object {
	h := v.haStatus()
	states, services, lrms := object{}, object{}, object{}
	for _, n := range h.Nodes {
		states[n.Name] = n.State
	}
	for _, s := range where(h.Services, func(s pve.HAService) bool { return s.Known }) {
		failed := slices.Repeat([]string{s.Node}, s.FailedNodes)
		services[s.SID] = object{"state": s.State, "node": s.Node, "target": s.Target, "running": s.Running, "failed_nodes": failed}
	}
	for _, l := range h.LRMs {
		lrms[l.Node] = object{"state": l.State, "mode": l.Mode, "timestamp": l.Updated.Unix()}
	}
	manager := object{"master_node": h.Master, "node_status": states, "service_status": services}
	if v.master == nil {
		lrms = nil // the API lists the agents of the nodes that the manager knows
	}
	if h.Master != "" {
		manager["timestamp"] = h.Updated.Unix()
	}
	return object{"manager_status": manager, "lrm_status": lrms, "quorum": object{"quorate": h.Quorate}}
}

func (v viewpoint) taskRows(vmid string) []object {
	rows := []object{}
	for _, t := range slices.Backward(v.self.tasks) {
		row := object{"upid": v.upid(t), "node": v.self.name, "type": t.kind, "id": strconv.Itoa(t.vmid), "starttime": v.clock(t.start).Unix()}
		if t.status != "" {
			row["status"] = t.status
			row["endtime"] = v.clock(t.end).Unix()
		}
		if vmid == "" || vmid == row["id"] {
			rows = append(rows, row)
		}
	}
	return rows
}

func refusal(status int, text string) error { return &pve.Error{Status: status, Text: text} }

func (v viewpoint) nodeAnswer(what string, query url.Values) (any, error) {
	switch {
	case strings.HasPrefix(what, "ceph/"):
		return v.cephAnswer(what)
	case what == "services/pve-ha-crm/state":
		return v.self.serviceAnswer(unitCRM), nil
	case what == "time":
		return object{"time": v.clock(v.now).Unix(), "localtime": v.clock(v.now).Unix(), "timezone": "UTC"}, nil
	case what == "tasks":
		rows := v.taskRows(query.Get("vmid"))
		return slices.DeleteFunc(rows, func(row object) bool { return query.Has("typefilter") && row["type"] != query.Get("typefilter") }), nil
	case strings.HasPrefix(what, "tasks/"):
		return []object{{"t": v.taskLog(what)}}, nil
	case what == "qemu" || what == "lxc":
		rows := []object{}
		for _, r := range where(v.resources(), func(r pve.Resource) bool { return r.Type == what && r.Node == v.self.name }) {
			rows = append(rows, resourceRow(r))
		}
		return rows, nil
	}
	for _, g := range v.ownGuests() {
		if what == g.id()+"/config" {
			return v.configOf(g), nil
		}
	}
	return nil, nil
}

func (v viewpoint) cephAnswer(what string) (any, error) {
	c := v.ceph
	switch {
	case c == nil:
		return nil, refusal(http.StatusInternalServerError, "binary not installed: /usr/bin/ceph-mon")
	case !c.answers || !v.reachesCeph(v.self):
		return nil, refusal(http.StatusInternalServerError, "got timeout")
	}
	rows := []object{}
	switch what {
	case "ceph/status":
		return c.statusAnswer(), nil
	case "ceph/mon":
		for _, m := range c.mons {
			rows = append(rows, object{"name": m.node.name, "host": m.node.name, "quorum": m.up})
		}
		return rows, nil
	case "ceph/osd":
		for _, o := range c.existingOSDs() {
			row := object{"id": o.number, "type": "osd", "host": o.node.name, "status": "down", "in": o.in}
			if o.up {
				row["status"] = "up"
			}
			rows = append(rows, row)
		}
		return object{"root": object{"children": rows}}, nil
	}
	return nil, nil
}

func (c *cephCluster) statusAnswer() object {
	checks, states, quorum := object{}, []object{}, []string{}
	health := c.health()
	for name, check := range health.Checks {
		checks[name] = object{"severity": check.Severity, "summary": object{"message": check.Summary.Message}}
	}
	manager := c.mgrPart()
	for state, n := range manager.PoolPGs[1] {
		states = append(states, object{"state_name": state, "count": n})
	}
	for _, m := range where(c.mons, isUp) {
		quorum = append(quorum, m.node.name)
	}
	in := where(c.osds, func(o *daemon) bool { return o.in })
	return object{
		"health":       object{"status": health.Status, "checks": checks},
		"quorum_names": quorum,
		"monmap":       object{"num_mons": len(c.mons)},
		"mgrmap":       object{"available": c.mgr.up},
		"osdmap":       object{"num_osds": len(c.existingOSDs()), "num_up_osds": len(where(c.osds, isUp)), "num_in_osds": len(in)},
		"pgmap":        object{"num_pgs": pgCount, "degraded_objects": manager.PGs.Degraded, "unfound_objects": manager.PGs.Unfound, "pgs_by_state": states},
	}
}

// Run implements nodes.Shell.
func (v viewpoint) Run(_ context.Context, c nodes.Command) (out nodes.Output, err error) {
	line := c.String()
	fails := func(code int, text string) error {
		return &nodes.CommandError{Node: v.self.name, Command: line, Code: code, Stderr: text}
	}
	switch {
	case !v.self.on:
		return out, errNoAnswer
	case line == nodes.QuorumStatus().String():
		out.Stdout = v.quorumStatus()
		if !v.quorate() {
			return out, fails(2, "")
		}
	case line == nodes.QuorumSettings().String():
		if v.shape.qdevice {
			out.Stdout = "quorum.device.model (str) = net\n"
		}
	case line == "corosync-cfgtool -s":
		out.Stdout = v.linkStatus()
	case strings.Contains(line, "ok-to-stop"):
		number, _ := strconv.Atoi(c.Argv[slices.Index(c.Argv, "ok-to-stop")+1])
		if v.ceph.needs(v.ceph.osds[number].node) {
			return out, fails(16, "Error EBUSY: unsafe to stop osd(s) at this time")
		}
	default:
		return out, fails(127, "not in the model")
	}
	return out, nil
}

func (v viewpoint) linkStatus() (text string) {
	for number := range v.shape.links {
		text += fmt.Sprintf("LINK ID %d udp\n", number)
		for _, peer := range where(v.members(), func(n *node) bool { return n != v.self }) {
			state := "disconnected"
			if v.links(peer)[number].Connected.V {
				state = "connected"
			}
			text += fmt.Sprintf("\t\tnodeid: %d:\t%s\n", peer.id, state)
		}
	}
	return text
}

func (v viewpoint) quorumStatus() string {
	if !v.quorate() {
		return "Quorate: No\n"
	}
	present, expected := v.partitionVotes()
	if v.self.forced {
		expected = 1
	}
	text := fmt.Sprintf("Quorate: Yes\nExpected votes: %d\nTotal votes: %d\nQuorum: %d\n", expected, present, expected/2+1)
	members, device := where(v.members(), v.sees), ""
	if present > len(members) {
		device = "A,V,NMW "
		text += "0x00000000 1 Qdevice\n"
	}
	for _, n := range members {
		text += fmt.Sprintf("0x%08x 1 %s%s\n", n.id, device, n.name)
	}
	return text
}
