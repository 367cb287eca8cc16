package opchaos

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An object is one of JSON.
type object map[string]any

// lines formats each key with its value.
func (o object) lines(format string, except ...string) string {
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if !slices.Contains(except, key) {
			fmt.Fprintf(&b, format, key, o[key])
		}
	}
	return b.String()
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// A refusal is an answer with another status than 500, or one that takes time.
type refusal struct {
	status int
	text   string
	after  time.Duration
}

func (r *refusal) Error() string { return r.text }

// A request is one of the API that has reached its node.
type request struct {
	*world
	n      *node
	guest  *guest // in the path
	name   string // last part of the path, for routes that end with *
	params map[string]string
	by     actor
}

func (q request) flag(name string) bool { return q.params[name] == "1" }

func (q request) seconds(name string, otherwise time.Duration) time.Duration {
	if n, err := strconv.Atoi(q.params[name]); err == nil {
		return time.Duration(n) * time.Second
	}
	return otherwise
}

// A route plays the requests "METHOD /path". In the path, NODE is a node, GUEST is qemu/VMID or lxc/VMID, and * is a name.
type route func(request) (any, error)

func newRoutes() map[string]route {
	all := clusterRoutes()
	maps.Copy(all, guestRoutes())
	maps.Copy(all, haRoutes())
	maps.Copy(all, cephRoutes())
	return all
}

// answer plays a request that a node has received.
func (w *world) answer(via *node, method, target string, params map[string]string, by actor) (any, error) {
	path, query, _ := strings.Cut(target, "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		return nil, err
	}
	for name := range values {
		params[name] = values.Get(name)
	}
	q := request{world: w, n: via, params: params, by: by}
	parts := strings.Split(path, "/")[1:]
	if len(parts) > 2 && parts[0] == "nodes" {
		if parts[1] != "localhost" {
			q.n = w.node(parts[1])
		}
		if err := q.proxy(via); err != nil {
			return nil, err
		}
		parts[1] = "NODE"
		if parts, err = q.resolve(parts); err != nil {
			return nil, err
		}
	}
	play := w.routes[method+" /"+strings.Join(parts, "/")]
	if play == nil {
		q.name = parts[len(parts)-1]
		play = w.routes[method+" /"+strings.Join(parts[:len(parts)-1], "/")+"/*"]
	}
	if play == nil {
		w.violate(violation{check: "model", code: "unknown request", text: method + " " + target})
		return nil, notImplemented()
	}
	return play(q)
}

func notImplemented() error { return &refusal{status: 501, text: "Method not implemented"} }

// proxy returns the error of pveproxy if it cannot pass a request to its node.
func (q *request) proxy(via *node) error {
	switch {
	case q.n == nil:
		return errors.New("hostname lookup failed")
	case q.n == via:
		return nil
	case !q.n.powered:
		return &refusal{status: 595, text: "No route to host", after: noRouteTime}
	case !q.n.api || q.n.apiFault == apiRefuses:
		return &refusal{status: 595, text: "Connection refused"}
	case q.n.apiFault == apiHangs:
		return &refusal{status: 596, text: "Connection timed out", after: 30 * time.Second}
	}
	return nil
}

// resolve replaces the guest or the task in a path below /nodes.
func (q *request) resolve(parts []string) ([]string, error) {
	if len(parts) < 4 {
		return parts, nil
	}
	switch parts[2] {
	case "tasks":
		q.name, _ = url.PathUnescape(parts[3]) // a wrong one names no task
		parts[3] = "UPID"
	case "qemu", "lxc":
		vmid, _ := strconv.Atoi(parts[3]) // no guest has the ID 0
		q.guest = q.world.guest(vmid)
		if q.guest == nil || q.guest.node != q.n || q.guest.kind() != parts[2] {
			return nil, fmt.Errorf("Configuration file 'nodes/%s/%s/%d.conf' does not exist", q.n.name, parts[2], vmid) //lint:ignore ST1005 the text of Proxmox VE
		}
		parts = slices.Replace(parts, 2, 4, "GUEST")
	}
	return parts, nil
}

func constant(answer any) route { return func(request) (any, error) { return answer, nil } }

func read(get func(request) any) route { return func(q request) (any, error) { return get(q), nil } }

func clusterRoutes() map[string]route {
	return map[string]route{
		"GET /version": read(func(q request) any {
			return object{"version": q.n.installed["pve-manager"], "release": q.shape.version}
		}),
		"GET /cluster/status":                                 read(clusterStatus),
		"GET /cluster/resources":                              read(clusterResources),
		"GET /cluster/config/nodes":                           read(configNodes),
		"GET /cluster/config/qdevice":                         constant(object{}),
		"GET /cluster/replication":                            constant([]object{}),
		"GET /cluster/options":                                read(func(q request) any { return object{"ha": object{"shutdown_policy": q.shape.policy}} }),
		"GET /storage":                                        read(func(q request) any { return q.storages() }),
		"GET /nodes/NODE/hardware/pci":                        constant([]object{{"id": "0000:01:00.0", "vendor": "0x10de", "device": "0x1eb8", "iommugroup": 1}}),
		"GET /nodes/NODE/capabilities/qemu/machines":          constant([]object{{"id": "pc-q35-9.2", "type": "q35", "version": "9.2"}}),
		"GET /nodes/NODE/services/pve-ha-crm/state":           constant(object{"active-state": "active", "unit-state": "enabled"}),
		"GET /nodes/NODE/config":                              constant(object{}),
		"GET /nodes/NODE/time":                                read(func(q request) any { return object{"time": q.unix(q.now), "timezone": "UTC"} }),
		"GET /nodes/NODE/storage":                             read(nodeStorages),
		"GET /nodes/NODE/storage/" + nfsStorage + "/status":   constant(object{"active": 1}),
		"GET /nodes/NODE/storage/" + cephStorage + "/rrddata": constant([]object{}),
		"GET /nodes/NODE/apt/repositories":                    constant(object{"files": []object{}, "errors": []object{}}),
		"POST /nodes/NODE/apt/update":                         read(func(q request) any { return q.refreshPackages(q.n).upid }),
		"GET /nodes/NODE/status":                              read(nodeStatus),
		"POST /nodes/NODE/status": read(func(q request) any {
			q.after(q.n, 2*time.Second, func() { q.halt(q.n, q.params["command"] == "reboot", q.by) })
			return nil
		}),

		"GET /cluster/tasks":    read(func(q request) any { return q.taskRows(nil) }),
		"GET /nodes/NODE/tasks": read(func(q request) any { return q.taskRows(q.n) }),
		"GET /nodes/NODE/tasks/UPID/status": withTask(func(q request, t *task) any {
			row := q.taskRow(t)
			row["status"] = "running"
			if t.ended() {
				row["status"], row["exitstatus"] = "stopped", t.status
			}
			return row
		}),
		"GET /nodes/NODE/tasks/UPID/log": withTask(taskLog),
		"DELETE /nodes/NODE/tasks/UPID": withTask(func(q request, t *task) any {
			q.cancelTask(t)
			return nil
		}),
	}
}

func nodeStatus(q request) any {
	return object{"uptime": int((q.now - q.n.bootedAt).Seconds()), "current-kernel": object{"machine": "x86_64"}}
}

func clusterStatus(q request) any {
	rows := []object{{"id": "cluster", "type": "cluster", "name": clusterName, "quorate": bit(q.quorate(q.n)), "version": 3}}
	for _, n := range q.nodes {
		rows = append(rows, object{
			"id": "node/" + n.name, "type": "node", "name": n.name, "nodeid": n.id, "ip": n.address(),
			"online": bit(q.n.sees(n)), "local": bit(n == q.n),
		})
	}
	return rows
}

func configNodes(q request) any {
	var rows []object
	for _, n := range q.nodes {
		rows = append(rows, object{"name": n.name, "nodeid": fmt.Sprint(n.id), "quorum_votes": "1", "ring0_addr": n.address()})
	}
	return rows
}

// The hardware.
const (
	nodeMemory  = 128 << 30
	guestMemory = 1 << 30
	largeMemory = 90 << 30 // of a large guest
	storageSize = 1 << 40
)

func (g *guest) memory() int64 {
	if g.large {
		return largeMemory
	}
	return guestMemory
}

// usedMemory is what a node and its large guests use. The other guests do not matter.
func (w *world) usedMemory(n *node) int64 {
	large := count(w.guests, func(g *guest) bool { return g.large && g.running && g.node == n })
	return min(nodeMemory/8+int64(large)*largeMemory, nodeMemory)
}

// Names of storages.
const (
	localStorage = "local"
	cephStorage  = "rbd"
	nfsStorage   = "nas"
)

func (w *world) storages() []object {
	const content = "images,rootdir"
	shared := object{"storage": nfsStorage, "type": "nfs", "content": content, "shared": 1, "server": "192.0.2.100", "export": "/vm", "path": "/mnt/pve/nas"}
	if w.shape.ceph {
		shared = object{"storage": cephStorage, "type": "rbd", "content": content, "shared": 1, "pool": "rbd"}
	}
	return []object{{"storage": localStorage, "type": "dir", "content": content, "path": "/var/lib/vz"}, shared}
}

func nodeStorages(q request) any {
	rows := q.storages()
	for _, row := range rows {
		row["enabled"] = 1
		row["active"] = bit(row["storage"] != cephStorage || q.ceph.hasQuorum())
	}
	return rows
}

// clusterResources has what pvestatd of each node has sent in the last five minutes.
func clusterResources(q request) any {
	known := func(n *node) bool { return q.now-n.reportedAt <= 5*time.Minute && n.reportedAt >= q.n.bootedAt }
	wanted := q.params["type"]
	rows := []object{}
	for _, g := range q.guests {
		row := q.guestRow(g)
		row["id"], row["type"], row["node"] = fmt.Sprintf("%s/%d", g.kind(), g.vmid), g.kind(), g.node.name
		row["status"] = "unknown"
		if known(g.node) {
			row["status"] = g.reported
		}
		if wanted == "" || wanted == "vm" {
			rows = append(rows, row)
		}
	}
	for _, n := range q.nodes {
		row := object{"id": "node/" + n.name, "type": "node", "node": n.name, "status": "offline", "maxmem": nodeMemory, "maxcpu": 32}
		switch {
		case q.n.sees(n) && known(n):
			row["status"], row["mem"], row["uptime"] = "online", q.usedMemory(n), int((q.now - n.bootedAt).Seconds())
		case q.n.sees(n):
			row["status"] = "unknown"
		}
		if wanted == "" || wanted == "node" {
			rows = append(rows, row)
		}
		for _, s := range q.storages() {
			row := object{
				"id": fmt.Sprintf("storage/%s/%s", n.name, s["storage"]), "type": "storage", "storage": s["storage"], "node": n.name,
				"plugintype": s["type"], "shared": bit(s["shared"] != nil), "content": s["content"], "status": "unknown",
			}
			if known(n) && (s["storage"] != cephStorage || q.ceph.hasQuorum()) {
				row["status"], row["maxdisk"], row["disk"] = "available", storageSize, storageSize/10
			}
			if wanted == "" || wanted == "storage" {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (q request) taskRow(t *task) object {
	row := object{"upid": t.upid, "node": t.node.name, "type": t.kind, "id": t.id, "user": "root@pam", "starttime": q.unix(t.start)}
	if t.ended() {
		row["endtime"], row["status"] = q.unix(t.end), t.status
	}
	return row
}

// taskRows lists the tasks of a node, or with nil the newest ones of all nodes. The last list of a lost node stays.
func (q request) taskRows(of *node) []object {
	const kept = 25
	rows := []object{}
	listed := map[*node]int{}
	all := q.tasks
	if q.params["vmid"] != "" {
		all = slices.Concat(q.oldTasks, all)
	}
	for _, t := range slices.Backward(all) {
		source := q.params["source"]
		switch {
		case of == nil && t.ended() && listed[t.node] >= kept:
		case of == nil && !t.node.member && t.node.memberSince < q.n.bootedAt:
		case of != nil && (t.node != of || source == "active" && t.ended() || source == "" && !t.ended()):
		case q.params["typefilter"] != "" && q.params["typefilter"] != t.kind, q.params["vmid"] != "" && q.params["vmid"] != t.id:
		default:
			listed[t.node]++
			rows = append(rows, q.taskRow(t))
		}
	}
	return rows
}

func withTask(play func(request, *task) any) route {
	return func(q request) (any, error) {
		t := find(q.tasks, func(t *task) bool { return t.upid == q.name && t.node == q.n })
		if t == nil {
			return nil, &refusal{status: 400, text: "Parameter verification failed. upid: no such task"}
		}
		return play(q, t), nil
	}
}

func taskLog(q request, t *task) any {
	lines := []string{"starting " + t.kind}
	switch t.status {
	case "":
	case "OK":
		lines = append(lines, "TASK OK")
	default:
		lines = append(lines, "TASK ERROR: "+t.status)
	}
	start, _ := strconv.Atoi(q.params["start"]) // the default is 0
	rows := []object{}
	for i := start; i < len(lines); i++ {
		rows = append(rows, object{"n": i + 1, "t": lines[i]})
	}
	return rows
}
