package pvesim

import (
	"fmt"
	"maps"
	"strings"
	"time"
)

func clusterCalls() map[string]handler {
	return map[string]handler{
		"GET /version": version, "GET /cluster/status": clusterStatus, "GET /cluster/resources": clusterResources,
		"GET /cluster/options": clusterOptions, "PUT /cluster/options": setClusterOptions,
		"GET /cluster/replication":            replicationJobs,
		"DELETE /cluster/replication/{id}":    removeReplicationJob,
		"POST /cluster/config":                configCreate,
		"GET /cluster/config/join":            joinInfo,
		"POST /cluster/config/join":           joinCluster,
		"GET /cluster/config/nodes":           configNodes,
		"DELETE /cluster/config/nodes/{node}": configDeleteNode,
		"GET /cluster/config/totem":           configTotem,
		"GET /cluster/config/qdevice":         configQDevice,
	}
}

// release returns the version of pve-manager.
func (v Version) release() string {
	return map[Version]string{V84: "8.4.14", V92: "9.2.11", V93: "9.3.1"}[v]
}

func version(q *call) any {
	return obj{"version": q.c.opt.Version.release(), "release": string(q.c.opt.Version), "repoid": "b502d23c55afcba1"}
}

func clusterStatus(q *call) any {
	rows, clustered := bag{}, q.n.inCluster()
	if clustered {
		rows = append(rows, obj{
			"id": "cluster", "type": "cluster", "name": q.c.clusterName, "nodes": len(q.n.mates()), "quorate": bit(q.n.quorate), "version": q.c.confVersion,
		})
	}
	for _, n := range q.n.mates() {
		row := obj{
			"id": "node/" + n.name, "type": "node", "name": n.name, "nodeid": choose(clustered, n.nodeID, 0), "ip": n.ip.String(),
			"online": bit(q.n.members[n.id]), "local": bit(n == q.n), "level": "",
		}
		if !q.n.hasAddressOf(n) {
			delete(row, "ip")
		}
		rows = append(rows, row)
	}
	return rows
}

// sample is what pvestatd of a node sends to the others every ten seconds. It is not changed after that.
type sample struct {
	at     time.Time
	node   obj
	guests map[int]guestSample
	spaces map[string]spaceSample // by storage
}

// spaceSample is the last report of a node about a storage. pvestatd sends none for a storage that is not active.
type spaceSample struct {
	at time.Time
	space
}

// guestSample is the last report of a node about a guest. pmxcfs keeps it after the guest has left the node, until it expires.
type guestSample struct {
	at  time.Time
	row obj
}

// sampleLifetime is the time for which pmxcfs keeps a report of pvestatd.
const sampleLifetime = 5 * time.Minute

// sampleNode is a round of pvestatd.
func (c *Cluster) sampleNode(n *node) {
	if n.halted["pvestatd"] || n.waitsForStorage && c.hangingStorage != "" {
		return
	}
	s := &sample{at: c.now, node: n.numbers(), guests: map[int]guestSample{}, spaces: map[string]spaceSample{}}
	if n.stats != nil {
		maps.Copy(s.guests, n.stats.guests)
		maps.DeleteFunc(s.guests, func(_ int, g guestSample) bool { return c.since(g.at) > sampleLifetime })
		maps.Copy(s.spaces, n.stats.spaces)
		maps.DeleteFunc(s.spaces, func(_ string, u spaceSample) bool { return c.since(u.at) > sampleLifetime })
	}

	for _, g := range n.view().guests {
		if g.node == n {
			status := c.qemuStatus(g, n)
			row := obj{"name": g.name(), "status": status, "maxcpu": g.cores(), "maxmem": g.maxMem(), "maxdisk": g.disk}
			s.guests[g.vmid] = guestSample{c.now, with(row, c.usage(g))}
		}
	}

	// pvestatd sends the node and its guests first, and the storages only after it has read all of them.
	hanging := n.view().find(storages, c.hangingStorage)
	n.waitsForStorage = hanging != nil && n.enables(hanging)
	for _, o := range n.view().objects[storages] {
		if n.enables(o) && !c.lostStorages[o.id] && !n.waitsForStorage {
			s.spaces[o.id] = spaceSample{c.now, c.space(o)}
		}
	}
	n.stats, n.seen[n.id] = s, s
}

// spreadSamples carries samples to the nodes that hear the sender.
func (c *Cluster) spreadSamples() {
	for _, viewer := range c.nodes {
		for _, sender := range c.nodes {
			if viewer.up && sender.up && viewer.members[sender.id] && sender.members[viewer.id] && sender.stats != nil {
				viewer.seen[sender.id] = sender.stats
			}
		}
	}
}

// stat returns what n knows of another node. That is nothing if the last sample is five minutes old.
func (n *node) stat(of *node) sample {
	if s := n.seen[of.id]; s != nil && n.c.since(s.at) <= sampleLifetime {
		return *s
	}
	return sample{}
}

// clusterResources is what pvestatd of each node has sent.
func clusterResources(q *call) any {
	rows, all := list{}, q.view()
	want := q.str("type")
	add := func(typ string, row, more obj) {
		if want == "" || want == typ || want == "vm" && (typ == "qemu" || typ == "lxc") {
			rows = append(rows, with(with(obj{"type": typ}, row), more))
		}
	}
	for _, g := range all.sortedGuests() {
		if !q.seesGuest(g) {
			continue
		}
		row, newest := obj{"status": "unknown"}, time.Time{} // after a failover the newest numbers may be those of the lost node
		for _, m := range q.n.mates() {
			if s := q.n.stat(m).guests[g.vmid]; s.at.After(newest) {
				row, newest = maps.Clone(s.row), s.at
			}
		}
		for _, key := range []string{"tags", "lock"} {
			if v := g.conf[key]; v != "" {
				row[key] = v
			}
		}
		if g.pool != "" {
			row["pool"] = g.pool
		}
		if s := all.ha.services[g.sid()]; s != nil {
			row["hastate"] = s.state
		}
		add(g.typ(), row, obj{"id": fmt.Sprintf("%s/%d", g.typ(), g.vmid), "vmid": g.vmid, "node": g.node.name, "template": numberOr(g.conf["template"], 0)})
	}
	for _, n := range q.n.mates() {
		node := q.nodeResource(n)
		if n.spec.Architecture != x86 && q.c.opt.Version != V84 { // also of a node that is offline
			node["host-arch"] = n.spec.Architecture
		}
		add("node", node, nil)
		for _, s := range all.objects[storages] {
			if !seesStorage(q, s) || !n.enables(s) {
				continue
			}
			row := obj{"status": "unknown"}
			if u, known := q.n.stat(n).spaces[s.id]; known && q.c.since(u.at) <= sampleLifetime {
				row = obj{"status": "available", "disk": u.used, "maxdisk": u.total}
				if s.kind == "rbd" && q.c.real(RealAbsurdSizes) && q.c.now.Before(q.c.absurdUntil) {
					row["disk"], row["maxdisk"] = -24123, uint64(18446744054835569093)
				}
			}
			add("storage", row, obj{
				"id": "storage/" + n.name + "/" + s.id, "storage": s.id, "node": n.name, "shared": bit(s.on("shared")), "content": s.set["content"], "plugintype": s.kind,
			})
		}
	}
	return rows
}

func (q *call) nodeResource(n *node) obj {
	numbers, online := q.n.stat(n).node, q.n.members[n.id]
	row := obj{"id": "node/" + n.name, "node": n.name, "status": "offline", "level": ""}
	if state := q.view().ha.nodes[n.name]; state != "" {
		row["hastate"] = state
	}
	if online {
		row["status"] = choose(numbers != nil, "online", "unknown")
	}
	for key, value := range numbers {
		if q.may("/nodes/"+n.name, "Sys.Audit") && (online || strings.HasPrefix(key, "max")) {
			row[key] = value
		}
	}
	return row
}

// optionObjects are the keys of datacenter.cfg that the API returns as objects, each with its default key.
var optionObjects = map[string]string{"migration": "type", "replication": "type", "ha": "", "crs": "", "next-id": "", "bwlimit": "", "token-policy": ""}

func clusterOptions(q *call) any {
	row := obj{"allowed-tags": list{}}
	for k, v := range q.view().options {
		if !q.may("/", "Sys.Audit") {
			break
		}
		row[k] = v
		if first, ok := optionObjects[k]; ok {
			row[k] = properties(v, first)
		}
	}
	return row
}

// setClusterOptions writes the keys that are sent and leaves the others.
func setClusterOptions(q *call) any {
	q.waitForLock("file-datacenter_cfg")
	options := q.own().options
	for _, key := range listFields(q.str("delete")) {
		delete(options, key)
	}
	for k, v := range q.params {
		if k != "delete" {
			options[k] = strings.TrimSpace(v)
		}
	}
	return nil
}
