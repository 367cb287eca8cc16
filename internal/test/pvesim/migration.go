package pvesim

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

func guestMigrate(q *call) any {
	q.needQuorum()
	g, to := q.findGuest(), q.n.mate(q.str("target"))
	invalidIf(to == q.n, "target", "target is local node.")
	refuseIf(to == nil, 500, "no such cluster node '%s'", q.str("target"))
	q.refuseMigration(g, to)
	if q.managed(g) != nil { // its task only asks the HA manager
		return q.start("hamigrate", g.vmid, time.Second, func(t *task) {
			t.logf("Requesting HA migration for VM %d to node %s", g.vmid, to.name)
			s := q.own().ha.services[g.sid()]
			refuseIf(s != nil && s.state == "error", 500, "service '%s' in error state, must be disabled and fixed first", g.sid())
			refuseIf(q.c.haBlockers(g.sid(), to.name) != nil, 500, "cannot migrate resource '%s' to node '%s'", g.sid(), to.name)
			q.own().command("migrate", g.sid(), to.name)
		})
	}
	g.refuseLocked()
	if g.lxc && q.flag("online") && q.c.runsOn(g, q.n) {
		return q.start(g.migrationType(), g.vmid, time.Second, func(*task) { refuse(500, "lxc live migration is currently not implemented") })
	}
	store := q.str("targetstorage")
	refuseIf(store != "" && store != "1" && q.own().find(storages, store) == nil, 500, "storage '%s' does not exist", store)
	network := cmp.Or(q.str("migration_network"), properties(q.own().options["migration"], "type")["network"])
	if network != "" && (to.addressesIn(network) == nil || q.n.addressesIn(network) == nil) {
		return q.start(g.migrationType(), g.vmid, time.Second, func(*task) { refuseTunnel(to) })
	}
	return q.c.migrate(q.n, to, g, q.id.name(), nil).upid()
}

func (g *guestConf) migrationType() string { return choose(g.lxc, "vzmigrate", "qmigrate") }

// migrate starts the task of a migration. The guest's configuration is locked while it runs, and moves at the end. The HA manager
// passes ended, which gets the status of the task.
func (c *Cluster) migrate(from, to *node, g *guestConf, user string, ended func(status string)) *task {
	online, byHA := c.runsOn(g, from), ended != nil
	live, bound := online && !g.lxc, g.boundBy(online, byHA)
	t := c.startMigration(g, user, choose(online && bound == "", 8*time.Second, 5*time.Second), ended)
	bandwidth := migrationBandwidth(from.own().options)
	if c.opt.Migrate != nil && live && c.running[g.vmid].real {
		t.due, t.live = time.Time{}, true
		c.opt.Migrate(MigrationRequest{UPID: t.upid(), VMID: g.vmid, From: from.id, To: to.id, Bandwidth: bandwidth})
		return t
	}
	began := c.now
	t.logAt(c.now, "starting migration of %s %d to node '%s' (%s)", choose(g.lxc, "CT", "VM"), g.vmid, to.name, to.ip)
	var rate float64
	if live && bound == "" {
		rate = c.sendMemory(t, g, to, bandwidth)
	}
	t.work = func(*task) {
		refuseIf(bound != "", 500, "%s", bound)
		if g.lxc || byHA {
			g.refuseMissingStorage(to)
			refuseIf(g.losesIdentityOn(to), 500, "node '%s' is too old to keep the guest identity", to.name)
		}
		if !to.running() || to.group != from.group {
			refuseTunnel(to)
		}
		if live {
			g.refuseIncoming(from, to)
		}
		g.move(to)
		if online && g.lxc {
			stopped := c.running[g.vmid]
			delete(c.running, g.vmid)
			g.refuseProcessor(to) // the container then stays off on the target
			c.running[g.vmid] = stopped
		}
		if online {
			c.running[g.vmid].node = to
			c.plug(g)
		}
		if live {
			t.logAt(c.now, "average migration speed: %s/s - downtime 12 ms", RenderBytes(rate))
		}
		if live && c.opt.Version != V84 { // since 2025-04
			t.logAt(c.now, "migration completed, transferred %s VM-state", RenderBytes(float64(g.maxMem())))
		}
		if live {
			t.logAt(c.now, "migration status: completed")
		}
		t.logAt(c.now, "migration finished successfully (duration %s)", time.Time{}.Add(c.since(began)).Format(time.TimeOnly))
	}
	return t
}

// startMigration locks a guest until its migration has ended. A failed migration leaves the guest where it was.
func (c *Cluster) startMigration(g *guestConf, user string, lasts time.Duration, ended func(status string)) *task {
	g.change("lock", "migrate")
	t := g.node.startTask(g.migrationType(), g.vmid, user, lasts, func(*task) {})
	t.ended = func() {
		g.change("lock", "")
		if ended != nil {
			ended(t.status)
		}
	}
	return t
}

// refuseTunnel is the end of a migration that cannot reach its target.
func refuseTunnel(to *node) {
	refuse(500, "command '/usr/bin/ssh root@%s pvecm mtunnel -get_migration_ip' failed: exit code 255", to.ip)
}

var deviceKey = regexp.MustCompile(`^(?:usb|hostpci|serial|parallel|virtiofs)\d+$`)

// devices are the settings that bind a VM to its node, and the names of those devices that are mapped. Some are both.
func (g *guestConf) devices(running bool) (local []string, mapped map[string]string) {
	mapped = map[string]string{}
	for _, key := range sortedKeys(g.conf) {
		value := properties(g.conf[key], "host")
		if g.lxc || !deviceKey.MatchString(key) || value["host"] == "spice" || value["host"] == "socket" {
			continue
		}
		setIf(mapped, key, value["mapping"])
		if mapped[key] == "" || !strings.HasPrefix(key, "hostpci") || running {
			local = append(local, key)
		}
	}
	return local, mapped
}

// boundBy is why the task of a migration fails at once, "" if it does not.
func (g *guestConf) boundBy(running, forced bool) string {
	local, mapped := g.devices(running)
	local = slices.DeleteFunc(local, func(key string) bool { return mapped[key] != "" })
	switch {
	case len(local) > 0 && !forced:
		return "can't migrate VM which uses local devices: " + strings.Join(local, ", ")
	case running && len(mapped) > 0:
		return "can't live migrate running VM which uses following mapped devices: " + strings.Join(sortedKeys(mapped), ", ")
	}
	return ""
}

// Guests whose process is real: another program runs it, reports where it is, and does the work of its migrations.
// The cluster keeps configuration, lock and task.

// MigrationRequest is a migration that a request or the HA manager has started.
type MigrationRequest struct {
	UPID      string
	VMID      int
	From, To  int   // nodes
	Bandwidth int64 // bytes per second; 0: no limit
}

// BeginMigration starts the qmigrate task of a running VM and locks its configuration. Its worker calls LogTask, MoveGuest and
// at last FinishTask with "" for success or the exit status of the task.
func (c *Cluster) BeginMigration(vmid, to int, user string) (upid string, err error) {
	err = c.attempt(func() {
		g := c.guest(vmid)
		refuseIf(c.node(to) == g.node, 500, "guest %d is on node %d", vmid, to)
		refuseIf(!g.node.quorate, 500, "cluster not ready - no quorum?")
		g.refuseLocked()
		t := c.startMigration(g, user, 0, nil)
		t.due, t.live = time.Time{}, true
		upid = t.upid()
	})
	return upid, err
}

// MoveGuest puts a guest's configuration into another node's directory. Its process stays where SetGuestProcess said.
func (c *Cluster) MoveGuest(vmid, to int) error {
	return c.attempt(func() {
		g := c.guest(vmid)
		refuseIf(!g.node.quorate, 500, "cluster not ready - no quorum?")
		g.move(c.node(to))
	})
}

// SetGuestProcess says on which node a guest's real process is, and its pid. With pid 0 there is no process.
func (c *Cluster) SetGuestProcess(vmid, i, pid int) error {
	return c.attempt(func() {
		n, p := c.node(i), c.running[c.guest(vmid).vmid]
		switch {
		case pid == 0:
			delete(c.running, vmid)
		case p == nil || p.pid != pid || p.node != n:
			c.running[vmid] = &process{node: n, pid: pid, started: c.now, real: true}
		}
	})
}
