package pvesim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The requests that run a program in a worker of pvedaemon: PVE::API2::Services, Disks::ZFS and Disks::LVMThin.

// daemonWorkers is max_workers of PVE::Service::pvedaemon.
const daemonWorkers = 3

// A ZFSPool is a row of `zpool list`. Health is ONLINE, DEGRADED, SUSPENDED, ….
type ZFSPool struct{ Name, Health string }

// A ThinPool is a thin pool of LVM.
type ThinPool struct {
	Group, Name     string
	MetadataPercent int
}

// programs is what the programs behind these requests find on a node.
type programs struct {
	zfsPools  []ZFSPool
	lacksZFS  bool
	zfsCache  int64
	thinPools []ThinPool
	hanging   []string // the programs that do not end
	blocked   []string // the program for which each blocked worker waits

	daemonStartsAt time.Time // until then, nothing listens at the port of pvedaemon
}

// SetZFSPools replaces the pools of node i.
func (c *Cluster) SetZFSPools(i int, all ...ZFSPool) { c.update(func() { c.node(i).zfsPools = all }) }

// RemoveZFS removes the programs of ZFS from node i.
func (c *Cluster) RemoveZFS(i int) { c.update(func() { c.node(i).lacksZFS = true }) }

// SetThinPools replaces the thin pools of node i.
func (c *Cluster) SetThinPools(i int, all ...ThinPool) {
	c.update(func() { c.node(i).thinPools = all })
}

// FailService lets a service of node i crash. Only its state changes, and the HA manager no longer works there.
func (c *Cluster) FailService(i int, name string) {
	c.update(func() {
		n := c.node(i)
		n.units[name] = &unit{failed: true}
		n.halt(name)
	})
}

// HangPrograms lets each call of these programs hang on node i: zpool, lvs, smartctl or systemctl. The calls of all others end.
// The name qemu-ga stands for each request to an agent.
func (c *Cluster) HangPrograms(i int, names ...string) {
	c.update(func() {
		n := c.node(i)
		n.hanging = names
		n.blocked = slices.DeleteFunc(n.blocked, func(program string) bool { return !slices.Contains(names, program) })
	})
}

// BlockedWorkers returns how many workers of pvedaemon on node i wait for a program.
func (c *Cluster) BlockedWorkers(i int) int {
	return read(c, func() int { return len(c.node(i).blocked) })
}

// daemonTimeout is the answer of pveproxy after it has waited for pvedaemon.
func daemonTimeout() *refusal {
	return &refusal{status: 596, text: "Connection timed out", noBody: true, after: 30}
}

// restartDaemon is `systemctl restart pvedaemon`. It kills the workers, and the new process opens the port after it has loaded the API.
func (n *node) restartDaemon() {
	n.blocked = nil
	n.daemonStartsAt = n.c.now.Add(2 * time.Second)
}

// needWorker lets a request that pvedaemon answers fail while that starts, and wait in vain if no worker is free.
func (q *call) needWorker() {
	path := q.m.Path
	isOfDaemon := slices.Contains([]string{"/access/ticket", "/cluster/status", "/nodes/{node}/hosts"}, path) ||
		strings.HasPrefix(path, "/nodes/{node}/disks/") || strings.HasPrefix(path, "/nodes/{node}/services/")
	if isOfDaemon && q.c.now.Before(q.n.daemonStartsAt) {
		panic(&refusal{status: 595, text: "Connection refused", noBody: true})
	}
	if isOfDaemon && len(q.n.blocked) >= daemonWorkers {
		panic(daemonTimeout())
	}
}

// runPrograms blocks a worker if one of the programs hangs. The worker stays blocked after the answer of pveproxy.
func (q *call) runPrograms(names ...string) {
	for _, name := range names {
		if slices.Contains(q.n.hanging, name) {
			q.n.blocked = append(q.n.blocked, name)
			panic(daemonTimeout())
		}
	}
}

func serviceCalls() map[string]handler {
	const n = "/nodes/{node}/"
	return map[string]handler{
		"GET " + n + "services/{service}/state":    serviceState,
		"POST " + n + "services/{service}/restart": restartService,
		"GET " + n + "disks/smart":                 smartData,
		"GET " + n + "disks/zfs":                   listZFSPools,
		"GET " + n + "disks/lvmthin":               listThinPools,
	}
}

func serviceState(q *call) any {
	q.runPrograms("systemctl")
	name := q.str("service")
	row := obj{"service": name, "name": name, "desc": name + ".service", "state": "running", "active-state": "active", "unit-state": "enabled"}

	switch u := q.n.units[name]; {
	case u != nil && u.failed:
		return with(row, obj{"state": "failed", "active-state": "failed"})
	case q.n.halted[name] && q.n.disabled[name]:
		return with(row, obj{"state": "dead", "active-state": "inactive", "unit-state": "disabled"})
	case q.n.halted[name]:
		return with(row, obj{"state": "dead", "active-state": "inactive"})
	case u == nil && !slices.Contains(baseUnits, name) && name != "pve-notify-worker": // only the schema of 9.3 has that name
		return with(row, obj{"state": "dead", "active-state": "inactive", "unit-state": "not-found"})
	}
	return row
}

func restartService(q *call) any {
	n, name := q.n, q.str("service")
	return q.start("srvrestart", name, 0, func(*task) {
		delete(n.halted, name)
		delete(n.units, name)
		if name == "pvedaemon" {
			n.blocked = nil
		}
	})
}

// smartData follows PVE::Diskmanage::get_smart_data. An SSD counts as those of Micron do.
func smartData(q *call) any {
	d := q.n.findDisk(q.str("disk"))
	refuseIf(d == nil, 500, "%s is not a valid block device", q.str("disk"))
	q.runPrograms("smartctl")

	if d.Type == "nvme" {
		text := fmt.Sprintf("Critical Warning: %s\nPercentage Used: %d%%\n", choose(d.Health == "PASSED", "0x00", "0x08"), 100-d.Wearout)
		return obj{"type": "text", "health": d.Health, "wearout": d.Wearout, "text": text}
	}
	life := obj{"id": "202", "name": "Percent_Lifetime_Remain", "value": d.Wearout, "normalized": d.Wearout, "raw": fmt.Sprint(100 - d.Wearout)}
	return obj{"type": "ata", "health": d.Health, "attributes": list{life}}
}

func listZFSPools(q *call) any {
	refuseIf(q.n.lacksZFS, 500, "zfsutils-linux not installed")
	q.runPrograms("zpool")

	rows := list{}
	for _, p := range q.n.zfsPools {
		rows = append(rows, obj{"name": p.Name, "health": p.Health, "size": 400 << 30, "alloc": 100 << 30, "free": 300 << 30, "frag": 5, "dedup": 1})
	}
	return rows
}

func listThinPools(q *call) any {
	q.runPrograms("lvs")

	const metadataSize = 1000 << 20
	rows := list{}
	for _, p := range q.n.thinPools {
		rows = append(rows, obj{
			"vg": p.Group, "lv": p.Name, "lv_type": "t", "lv_state": "a", "lv_size": 400 << 30, "used": 100 << 30, "ctime": "1700000000",
			"metadata_size": metadataSize, "metadata_used": metadataSize / 100 * p.MetadataPercent,
		})
	}
	return rows
}
