package opchaos

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

func guestRoutes() map[string]route {
	const guest = "/nodes/NODE/GUEST/"
	return map[string]route{
		"GET /nodes/NODE/qemu":              read(func(q request) any { return q.guestList("qemu") }),
		"GET /nodes/NODE/lxc":               read(func(q request) any { return q.guestList("lxc") }),
		"GET " + guest + "config":           read(func(q request) any { return q.guest.config() }),
		"GET " + guest + "snapshot":         constant([]object{{"name": "current"}}),
		"GET " + guest + "status/current":   read(currentStatus),
		"GET " + guest + "migrate":          migrationCheck,
		"POST " + guest + "migrate":         postMigrate,
		"POST " + guest + "status/start":    postStart,
		"POST " + guest + "status/shutdown": postShutdown,
		"POST " + guest + "monitor": read(func(q request) any { // with system_powerdown
			q.pressPowerButton(q.guest, q.by)
			return ""
		}),
		"POST " + guest + "status/stop": postStop,
		"POST /nodes/NODE/startall": read(func(q request) any {
			return q.startAll(q.n, q.vmids(), q.flag("force"), q.by).upid
		}),
		"POST /nodes/NODE/stopall": read(func(q request) any {
			r := stopRequest{timeout: q.seconds("timeout", stopallTimeout), force: q.params["force-stop"] != "0", by: q.by}
			return q.stopAll(q.n, q.vmids(), r).upid
		}),
	}
}

func (q request) vmids() (all []int) {
	for word := range strings.SplitSeq(q.params["vms"], ",") {
		if vmid, err := strconv.Atoi(word); err == nil {
			all = append(all, vmid)
		}
	}
	return all
}

func (g *guest) name() string { return fmt.Sprintf("guest%d", g.vmid) }

func (g *guest) config() object {
	disk := fmt.Sprintf("%s:vm-%d-disk-0,size=8G", g.storage, g.vmid)
	c := object{"memory": g.memory() >> 20, "name": g.name(), "scsi0": disk}
	if g.container {
		c = object{"memory": g.memory() >> 20, "hostname": g.name(), "rootfs": disk}
	}
	var startup []string
	if g.order > 0 {
		startup = append(startup, fmt.Sprintf("order=%d", g.order))
	}
	if g.up > 0 {
		startup = append(startup, fmt.Sprintf("up=%.0f", g.up.Seconds()))
	}
	if g.down > 0 {
		startup = append(startup, fmt.Sprintf("down=%.0f", g.down.Seconds()))
	}
	if startup != nil {
		c["startup"] = strings.Join(startup, ",")
	}
	if g.onBoot {
		c["onboot"] = 1
	}
	if g.lock != "" {
		c["lock"] = g.lock
	}
	if g.passthrough {
		c["hostpci0"] = "0000:01:00.0"
	}
	return c
}

func (q request) guestRow(g *guest) object {
	row := object{"vmid": g.vmid, "name": g.name(), "status": g.status(), "maxmem": g.memory()}
	if g.lock != "" {
		row["lock"] = g.lock
	}
	if g.status() == "running" {
		row["uptime"] = int((q.now - g.startedAt).Seconds())
	}
	return row
}

func (g *guest) qemuStatus() string {
	if g.prelaunch {
		return "prelaunch"
	}
	return g.status()
}

func (q request) guestList(kind string) []object {
	rows := []object{}
	for _, g := range q.guests {
		if g.node != q.n || g.kind() != kind {
			continue
		}
		row := q.guestRow(g)
		if q.flag("full") {
			row["qmpstatus"] = g.qemuStatus()
		}
		rows = append(rows, row)
	}
	return rows
}

func currentStatus(q request) any {
	row := q.guestRow(q.guest)
	row["ha"] = object{"managed": bit(q.guest.haState != "")}
	if !q.guest.container {
		row["qmpstatus"] = q.guest.qemuStatus()
	}
	return row
}

func migrationCheck(q request) (any, error) {
	g := q.guest
	if g.lock != "" {
		return nil, g.checkLock()
	}
	allowed, devices, disks := []string{}, []string{}, []object{}
	for _, n := range q.nodes {
		if n != q.n {
			allowed = append(allowed, n.name)
		}
	}
	if g.passthrough {
		devices = append(devices, "hostpci0")
	}
	if g.storage == localStorage {
		disks = append(disks, object{"volid": fmt.Sprintf("%s:vm-%d-disk-0", g.storage, g.vmid), "is_attached": 1})
	}
	if g.container {
		return object{"running": bit(g.status() == "running"), "allowed-nodes": allowed}, nil
	}
	return object{"running": bit(g.status() == "running"), "allowed_nodes": allowed, "local_resources": devices, "local_disks": disks}, nil
}

func postMigrate(q request) (any, error) {
	g, to := q.guest, q.node(q.params["target"])
	switch {
	case !q.quorate(q.n):
		return nil, errNoQuorum
	case to == nil || to == q.n || !to.member:
		return nil, errors.New("the target is not another node that is online")
	case q.haManages(g):
		return q.startTask(q.n, "hamigrate", fmt.Sprint(g.vmid), func(*activity, *task) error {
			return q.queueCommand(q.n, crmCommand{verb: "migrate", guest: g, node: to})
		}).upid, nil
	case g.lock != "":
		return nil, g.checkLock()
	case g.running && !q.flag("online") && !q.flag("restart"):
		return nil, errors.New("can't migrate running VM without --online")
	}
	return q.migrateGuest(g, to, q.seconds("timeout", stopallTimeout), q.by).upid, nil
}

func postStart(q request) (any, error) {
	switch {
	case q.guest.container && q.guest.running:
		return nil, fmt.Errorf("CT %d already running", q.guest.vmid)
	case !q.quorate(q.n):
		return nil, errNoQuorum
	}
	return q.requestStart(q.guest, q.by).upid, nil
}

func postShutdown(q request) (any, error) {
	g := q.guest
	_, hasSkipLock := q.params["skiplock"]
	switch {
	case g.container && hasSkipLock:
		return nil, &refusal{status: 400, text: "Parameter verification failed. skiplock: property is not defined in schema"}
	case g.container && !g.running:
		return nil, fmt.Errorf("CT %d not running", g.vmid)
	}
	r := stopRequest{timeout: q.seconds("timeout", apiStopTimeout), force: q.flag("forceStop"), skipLock: q.flag("skiplock"), by: q.by}
	return q.requestShutdown(g, r).upid, nil
}

func postStop(q request) (any, error) {
	g := q.guest
	switch {
	case g.container && !g.running:
		return nil, fmt.Errorf("CT %d not running", g.vmid)
	case q.haManages(g) && q.flag("overrule-shutdown"):
		return nil, &refusal{status: 400, text: "Parameter verification failed. overrule-shutdown: Not applicable for HA resources."}
	case q.haManages(g):
		return q.requestShutdown(g, stopRequest{}).upid, nil
	}
	return q.stopGuest(g, q.flag("skiplock"), q.flag("overrule-shutdown"), q.by).upid, nil
}
