package pvesim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Guest is a VM or container as created by AddVM or Options.Guests.
type Guest struct {
	VMID        int
	Node        int // counted from 1; default 1
	Name        string
	Cores       int    // default 1
	MemoryBytes int64  // default 64 MiB
	UsedBytes   int64  // of its memory; default half
	DiskBytes   int64  // 0: no disk
	Storage     string // of the disk; default "local"
	Tags        string // as in the configuration: "a;b"
	Pool        string // its resource pool
	Lock        string // "backup", "migrate", …
	OnBoot      bool
	Template    bool
	Stopped     bool    // default: it runs
	CPU         float64 // share of its cores that it uses; default 0.08
	Container   bool
}

// guestConf is a guest's configuration file in pmxcfs. The directory that it is in says on which node the guest is.
type guestConf struct {
	vmid    int
	lxc     bool
	node    *node
	version int
	conf    map[string]string
	pending map[string]string // changes that wait for the next start; never changed in place

	snapshots string // their sections in the configuration file
	cpu       float64
	disk      int64
	pool      string
	used      int64 // memory; 0: half

	fileSystems []FileSystem // nil: the default
}

// process is that of a running guest.
type process struct {
	node    *node
	pid     int
	started time.Time
	real    bool   // SetGuestProcess: it is not simulated
	halted  string // the status of QEMU, unless it is running
	inside  inside

	taps map[string]tap // by key, such as net0
}

func (g *guestConf) typ() string        { return choose(g.lxc, "lxc", "qemu") }
func (g *guestConf) taskPrefix() string { return choose(g.lxc, "vz", "qm") }

// sid is the guest's name in HA, such as "vm:100".
func (g *guestConf) sid() string { return fmt.Sprintf("%s:%d", choose(g.lxc, "ct", "vm"), g.vmid) }

func (g *guestConf) name() string {
	return cmp.Or(g.conf["name"], g.conf["hostname"], fmt.Sprintf("VM %d", g.vmid))
}

func (g *guestConf) cores() int { return numberOr(g.conf["cores"], 1) }

func (g *guestConf) maxMem() int64 { return int64(numberOr(g.conf["memory"], 512)) << 20 }

func (g *guestConf) usedMem() int64 { return cmp.Or(g.used, g.maxMem()/2) }

func (g *guestConf) configPath() string {
	return fmt.Sprintf("nodes/%s/%s/%d.conf", g.node.name, choose(g.lxc, "lxc", "qemu-server"), g.vmid)
}

// text is the configuration file.
func (g *guestConf) text() string {
	text := settingLines("%s: %s\n", g.conf)
	if len(g.pending) > 0 {
		text += "\n[PENDING]\n" + settingLines("%s: %s\n", g.pending)
	}
	text += g.snapshots
	return text
}

// refuseLocked refuses what a lock of the configuration prevents.
func (g *guestConf) refuseLocked() {
	refuseIf(g.conf["lock"] != "", 500, "%s is locked (%s)", choose(g.lxc, "CT", "VM"), g.conf["lock"])
}

// AddVM creates a guest.
func (c *Cluster) AddVM(g Guest) error { return c.attempt(func() { c.addGuest(g) }) }

func (c *Cluster) addGuest(g Guest) {
	n := c.node(cmp.Or(g.Node, 1))
	refuseIf(g.VMID < 100 || n.own().guests[g.VMID] != nil, 500, "guest %d exists, or its id is below 100", g.VMID)
	conf := map[string]string{"cores": fmt.Sprint(cmp.Or(g.Cores, 1)), "memory": fmt.Sprint(cmp.Or(g.MemoryBytes, 64<<20) >> 20)}
	volume, size := cmp.Or(g.Storage, "local")+":", fmt.Sprintf("vm-%d-disk-0,size=%dG", g.VMID, max(1, g.DiskBytes>>30))
	if g.Container {
		conf["ostype"], conf["rootfs"] = "debian", volume+size
		conf["arch"] = n.containerArchitectures()[0]
	} else {
		conf["ostype"], conf["kvm"], conf["smbios1"] = "l26", "0", "uuid="+c.newUUID()
		if g.DiskBytes > 0 {
			conf["boot"], conf["scsi0"] = "order=scsi0", volume+size
		}
	}
	setIf(conf, choose(g.Container, "hostname", "name"), g.Name)
	setIf(conf, "tags", g.Tags)
	setIf(conf, "lock", g.Lock)
	setIf(conf, "template", choose(g.Template, "1", ""))
	setIf(conf, "onboot", choose(g.OnBoot, "1", ""))
	added := n.own().newGuest(g.VMID, n, conf)
	added.lxc, added.cpu, added.disk = g.Container, cmp.Or(g.CPU, added.cpu), g.DiskBytes
	added.used = g.UsedBytes
	added.pool = g.Pool
	if !g.Stopped && !g.Template {
		c.startProcess(added)
	}
}

func (f *cfs) newGuest(vmid int, n *node, conf map[string]string) *guestConf {
	f.version++
	f.guests[vmid] = &guestConf{vmid: vmid, node: n, conf: conf, version: f.version, cpu: 0.08}
	return f.guests[vmid]
}

func (c *Cluster) startProcess(g *guestConf) {
	c.nextPID += 3
	c.running[g.vmid] = &process{node: g.node, pid: c.nextPID, started: c.now}
	c.plug(g)
}

// startGuest is the work of a task that starts a guest.
func (c *Cluster) startGuest(g *guestConf, n *node) {
	refuseIf(c.failing[g.sid()], 500, "start failed: QEMU exited with code 1")
	g.refuseProcessor(n)
	g.refuseLocked()
	for key := range g.conf {
		if s, _ := c.live.volume(g.conf[key]); s != nil && s.kind == "rbd" && diskKeyRE.MatchString(key) {
			refuseIf(c.ceph != nil && !c.ceph.serves(c.now), 500, "start failed: rbd: got timeout")
		}
	}
	c.startProcess(g)
}

// runsOn reports whether the guest's process is on a node.
func (c *Cluster) runsOn(g *guestConf, n *node) bool {
	p := c.running[g.vmid]
	return p != nil && p.node == n
}

// SetLock puts a lock such as "backup" into a guest's configuration; "" removes it.
func (c *Cluster) SetLock(vmid int, lock string) { c.SetConfig(vmid, "lock", lock) }

// SetConfig sets or, with "", removes a key of a guest's configuration.
func (c *Cluster) SetConfig(vmid int, key, value string) {
	c.update(func() {
		c.guest(vmid).change(key, value)
		c.plug(c.guest(vmid))
	})
}

// SetPending gives a VM one pending change. The simulator shows it, and never applies it.
func (c *Cluster) SetPending(vmid int, key, value string) {
	c.update(func() {
		g := c.guest(vmid)
		g.pending = map[string]string{key: value}
		g.move(g.node)
	})
}

// guest returns a guest of the cluster.
func (c *Cluster) guest(vmid int) *guestConf {
	g := c.live.guests[vmid]
	refuseIf(g == nil, 500, "no guest %d", vmid)
	return g
}

func (g *guestConf) change(key, value string) {
	delete(g.conf, key)
	setIf(g.conf, key, value)
	g.move(g.node)
}

// move puts the configuration file into the directory of a node.
func (g *guestConf) move(to *node) {
	g.node = to
	to.own().version++
	g.version = to.own().version
}

// KillGuest ends a guest's process as a crash does: without a task or a change of configuration.
func (c *Cluster) KillGuest(vmid int) { c.update(func() { delete(c.running, vmid) }) }

// StartGuest starts a guest with a task of root, unless it runs or its node is off.
func (c *Cluster) StartGuest(vmid int) {
	c.update(func() {
		g := c.live.guests[vmid]
		if g == nil || !g.node.up || c.runsOn(g, g.node) {
			return
		}
		n := g.node
		n.startTask(g.taskPrefix()+"start", g.vmid, "root@pam", time.Second, func(*task) { c.startGuest(g, n) })
	})
}

// GuestNode returns the node of a guest's configuration, and whether its process runs there.
func (c *Cluster) GuestNode(vmid int) (name string, running bool) {
	c.update(func() {
		if g := c.live.guests[vmid]; g != nil {
			name, running = g.node.name, c.runsOn(g, g.node)
		}
	})
	return name, running
}

// usage returns the counters of a guest. They depend on its uptime, so they only grow while it runs.
func (c *Cluster) usage(g *guestConf) obj {
	var up, writing, active int64 // in seconds
	wave := 0.0
	if p := c.running[g.vmid]; p != nil {
		up, wave = int64(c.since(p.started)/time.Second), 1+0.1*math.Sin(float64(c.unix()%600)/95+float64(g.vmid))
		withoutWrites, withoutTraffic := p.inside.pauses(c.now)
		writing = int64((c.since(p.started) - withoutWrites) / time.Second)
		active = int64((c.since(p.started) - withoutTraffic) / time.Second)
	}
	return obj{
		"uptime": up, "cpu": g.cpu * wave, "mem": int64(float64(g.usedMem()) * wave), "disk": 0,
		"netin": up * 1200, "netout": active * 800, "diskread": active * 4096, "diskwrite": writing * 8192,
	}
}

// sortedGuests returns the guests by id.
func (f *cfs) sortedGuests() []*guestConf {
	return slices.SortedFunc(maps.Values(f.guests), func(a, b *guestConf) int { return a.vmid - b.vmid })
}

func guestCalls() map[string]handler {
	const vm = "/nodes/{node}/qemu/{vmid}"
	all := map[string]handler{
		"GET " + vm + "/migrate": migrateCheck, "POST /nodes/{node}/qemu": guestCreate, "DELETE " + vm: guestDelete, "PUT " + vm + "/config": guestConfigure,
		"PUT " + vm + "/resize": guestResize, "POST " + vm + "/status/stop": guestStop, "POST " + vm + "/status/resume": guestResume, "GET /cluster/nextid": nextID,
		"POST /nodes/{node}/startall": guestsStart, "POST " + vm + "/monitor": guestMonitor,
		"GET /nodes/{node}/lxc/{vmid}/migrate": containerMigrateCheck,
	}
	for _, typ := range []string{"qemu", "lxc"} {
		base := "/nodes/{node}/" + typ
		all["GET "+base] = guestList
		all["GET "+base+"/{vmid}/config"] = guestConfig
		all["GET "+base+"/{vmid}/status/current"] = guestCurrent
		all["POST "+base+"/{vmid}/migrate"] = guestMigrate
		all["POST "+base+"/{vmid}/status/shutdown"] = guestShutdown
	}
	return all
}

func (q *call) seesGuest(g *guestConf) bool { return q.may(fmt.Sprintf("/vms/%d", g.vmid), "VM.Audit") }

// findGuest returns the guest in the path. It has to be on the answering node.
func (q *call) findGuest() *guestConf {
	g, isLXC := q.view().guests[q.num("vmid", 0)], q.m.segments[2] == "lxc"
	if g == nil || g.node != q.n || g.lxc != isLXC {
		missing := &guestConf{vmid: q.num("vmid", 0), lxc: isLXC, node: q.n}
		refuse(500, "Configuration file '%s' does not exist", missing.configPath())
	}
	return g
}

func guestConfig(q *call) any {
	g := q.findGuest()
	row := obj{"digest": sha1hex(g.text())}
	for k, v := range g.conf {
		row[k] = q.c.schema.typed("/nodes/{node}/qemu", k, v)
	}
	if !q.flag("current") {
		for k, v := range g.pending {
			row[k] = q.c.schema.typed("/nodes/{node}/qemu", k, v)
		}
	}
	return row
}

// guestRow is a guest as its own node sees it.
func (q *call) guestRow(g *guestConf) obj {
	row := with(obj{"vmid": g.vmid, "name": g.name(), "status": "stopped", "cpus": g.cores(), "maxmem": g.maxMem(), "maxdisk": g.disk}, q.c.usage(g))
	if q.c.runsOn(g, q.n) {
		row["status"], row["pid"] = "running", q.c.running[g.vmid].pid
		row = with(row, q.c.pressure())
	}
	for _, k := range []string{"lock", "tags"} {
		if v := g.conf[k]; v != "" {
			row[k] = v
		}
	}
	if g.lxc {
		row["type"] = "lxc"
	}
	if g.conf["template"] == "1" {
		row["template"] = 1
	}
	return row
}

func guestList(q *call) any {
	rows := bag{}
	for _, g := range q.view().guests {
		if g.node == q.n && g.typ() == q.m.segments[2] && q.seesGuest(g) {
			rows = append(rows, q.guestRow(g))
		}
	}
	return rows
}

func guestCurrent(q *call) any {
	g := q.findGuest()
	row, ha := q.guestRow(g), obj{"managed": 0}
	if r := q.view().find(haResources, g.sid()); r != nil {
		ha = obj{"managed": 1, "state": r.set["state"]}
	}
	return with(with(row, q.balloonInfo(g)), obj{"ha": ha, "qmpstatus": q.c.qemuStatus(g, q.n)})
}

func nextID(q *call) any {
	lower, _, _ := q.view().idRange()
	id := q.num("vmid", lower)
	invalidIf(q.has("vmid") && q.view().guests[id] != nil, "vmid", "VM already exists")
	for q.view().guests[id] != nil {
		id++
	}
	return fmt.Sprint(id)
}

// managed returns the HA resource of a guest, nil if HA is not responsible for it.
func (q *call) managed(g *guestConf) *object {
	if r := q.own().find(haResources, g.sid()); r != nil && r.set["state"] != "ignored" && q.own().ha.disarmMode != "ignore" {
		return r
	}
	return nil
}

// guestStop works without quorum, because the process is local. What is wrong is seen by the task.
func guestStop(q *call) any {
	return q.perform("qmstop", q.str("vmid"), 2*time.Second, func(*task) {
		g := q.findGuest()
		if r := q.managed(g); r != nil && q.n.quorate {
			q.c.live.command("stop", r.id, "")
			return
		}
		g.refuseLocked()
		delete(q.c.running, g.vmid)
	}).upid()
}

// IgnoreShutdown makes a guest not react to a request to shut down.
func (c *Cluster) IgnoreShutdown(vmid int) { c.update(func() { c.deaf[vmid] = true }) }

// guestShutdown waits for the guest. With forceStop, it stops a guest that does not react, and a paused VM at once. Without it,
// a slow guest goes off after the task has failed. A lock ends the task at once.
func guestShutdown(q *call) any {
	g, limit := q.findGuest(), time.Duration(q.num("timeout", 60))*time.Second
	invalidIf(q.flag("skiplock") && q.id.name() != rootUser, "skiplock", "Only root may use this option.")
	refuseIf(g.lxc && !q.c.runsOn(g, q.n), 500, "CT %d not running", g.vmid)
	needs, slow := q.c.slow[g.vmid]
	if !slow {
		needs = 4 * time.Second
	}
	paused := q.c.isPaused(g, q.n)
	refuseIf(paused && !q.flag("forceStop"), 500, "VM is paused - cannot shutdown")
	lasts := min(limit, needs)
	deaf := q.c.deaf[g.vmid] || q.c.isHalted(g)
	late := deaf || needs > limit && slow
	switch {
	case paused:
		lasts = time.Second
	case late:
		lasts = limit + time.Second
	}
	locked := g.conf["lock"] != "" && !q.flag("skiplock")
	if locked || q.managed(g) != nil {
		lasts = min(lasts, time.Second)
	}
	t := q.perform(g.taskPrefix()+"shutdown", q.str("vmid"), lasts, func(*task) {
		if r := q.managed(g); r != nil && q.n.quorate {
			r.set["state"] = "stopped"
			return
		}
		if locked {
			g.refuseLocked()
		}
		if late && !q.flag("forceStop") {
			if !deaf {
				q.c.endLater(g, needs-lasts)
			}
			refuseIf(true, 500, "%s", choose(g.lxc, "container did not stop", "VM quit/powerdown failed - got timeout"))
		}
		if paused {
			q.c.powerCuts = append(q.c.powerCuts, g.vmid)
		}
		delete(q.c.running, g.vmid)
	})
	return t.upid()
}

// endLater ends the present process of a guest after some time, without a task.
func (c *Cluster) endLater(g *guestConf, after time.Duration) {
	p := c.running[g.vmid]
	c.later(after, func() {
		if c.running[g.vmid] == p {
			delete(c.running, g.vmid)
		}
	})
}

// guestsStart starts guests of a node with a task for each. A guest that does not start is no failure of this task.
func guestsStart(q *call) any {
	all := q.n.startTask("startall", "", q.id.name(), 0, func(*task) {})
	all.due = time.Time{}
	left := 1
	ended := func() {
		if left--; left == 0 {
			all.due = q.c.now
		}
	}
	wanted := listFields(q.str("vms"))
	backup := slices.ContainsFunc(q.c.tasks, func(t *task) bool { return t.typ == "vzdump" && t.node == q.n && t.running() })
	for _, g := range q.view().sortedGuests() {
		if g.node == q.n && g.conf["lock"] == "backup" && !backup { // left over
			g.change("lock", "")
		}
		named := len(wanted) == 0 || slices.Contains(wanted, fmt.Sprint(g.vmid))
		if g.node != q.n || !named || !q.flag("force") && g.conf["onboot"] != "1" || q.c.runsOn(g, q.n) {
			continue
		}
		left++
		t := q.n.startTask(g.taskPrefix()+"start", g.vmid, q.id.name(), time.Second, func(*task) { q.c.startGuest(g, q.n) })
		t.ended = ended
		q.c.offer(t, Work{UPID: t.upid(), Type: t.typ, ID: t.id, Node: q.n.id})
	}
	ended()
	return all.upid()
}

// settings are the parameters of a request that go into the guest's configuration.
func (q *call) guestSettings() map[string]string {
	conf := maps.Clone(q.params)
	for _, k := range []string{"node", "vmid", "digest", "delete", "skiplock", "storage", "start", "unique", "pool"} {
		delete(conf, k)
	}
	return conf
}

// guestCreate makes the guest at once, locked. Its task makes the disks.
func guestCreate(q *call) any {
	id, conf, f := q.num("vmid", 0), q.guestSettings(), q.own()
	refuseIf(!q.may(fmt.Sprintf("/vms/%d", id), "VM.Allocate"), 403, "Permission check failed (VM.Allocate)")
	checkSSHKeys(conf["sshkeys"])
	q.checkDisks(conf)
	q.needQuorum()
	refuseIf(f.guests[id] != nil, 500, "unable to create VM %d - it already exists", id)
	f.checkNewID(id)
	g := f.newGuest(id, q.n, map[string]string{"lock": "create"})
	var images []Image
	for _, d := range q.newDisks(g, conf) {
		if d.on.kind == "rbd" {
			images = append(images, Image{Pool: imagePlace(d.on), Name: d.name, Bytes: d.bytes})
		}
	}
	t := q.perform("qmcreate", fmt.Sprint(id), 2*time.Second, func(t *task) {
		q.allocate(g, conf, t)
		g.conf = conf
		conf["smbios1"] = "uuid=" + q.c.newUUID()
		if q.flag("start") {
			q.c.startProcess(g)
		}
	}, images...)
	t.ended = func() {
		if t.failed() {
			delete(f.guests, id)
		}
	}
	return t.upid()
}

func guestDelete(q *call) any {
	g, f := q.findGuest(), q.own()
	q.needQuorum()
	refuseIf(truth(g.conf["protection"]), 500, "can't remove VM - protection mode enabled")
	refuseIf(f.find(haResources, g.sid()) != nil && !q.flag("purge"), 500, "unable to remove VM - used in HA resources")
	refuseIf(q.c.runsOn(g, q.n), 500, "VM is running - destroy failed")
	return q.perform("qmdestroy", fmt.Sprint(g.vmid), time.Second, func(*task) {
		g.refuseLocked()
		for key := range g.conf {
			if s, name := f.volume(g.conf[key]); s != nil && diskKeyRE.MatchString(key) {
				q.c.keepImage(s, name, 0)
			}
		}
		delete(f.guests, g.vmid)
		f.version++
		if !q.flag("purge") {
			return
		}
		f.dropResource(g.sid())
		for _, j := range f.objects[backupJobs] {
			left := slices.DeleteFunc(j.list("vmid"), func(id string) bool { return id == fmt.Sprint(g.vmid) })
			j.set["vmid"] = strings.Join(left, ",")
		}
	}, f.rbdImages(g)...).upid()
}

// guestConfigure changes a guest at once. The real one keeps some changes of a running guest until it was stopped, but its answers
// show them too.
func guestConfigure(q *call) any {
	g, conf := q.findGuest(), q.guestSettings()
	for _, key := range listFields(q.str("delete")) {
		invalidIf(findParam(q.m.Params, key) == nil || q.has(key), "delete", "cannot delete %s", key)
		conf[key] = ""
	}
	checkSSHKeys(conf["sshkeys"])
	q.checkDisks(conf)
	if !q.n.quorate { // the write into pmxcfs blocks, and pveproxy gives up
		panic(&refusal{status: 596, text: "Connection timed out", noBody: true, after: 30})
	}
	refuseIf(len(conf) == 0, 500, "no options specified")
	q.checkDigest(g.text())
	g.refuseLocked()
	q.checkChanges(g, conf)
	q.allocate(g, conf, &task{})
	for k, v := range conf {
		g.change(k, v)
	}
	return nil
}

// guestResize grows a disk. What is wrong is seen by the task.
func guestResize(q *call) any {
	g, key := q.findGuest(), q.str("disk")
	return q.start("resize", g.vmid, time.Second, func(*task) {
		old := properties(g.conf[key], "file")["size"]
		asked, grows := strings.CutPrefix(q.str("size"), "+")
		size := sizeBytes(asked) + choose(grows, sizeBytes(old), 0)
		g.refuseLocked()
		refuseIf(g.conf[key] == "", 500, "disk '%s' does not exist", key)
		if s, _ := q.view().volume(g.conf[key]); s != nil {
			refuseIf(!q.n.usable(s), 500, "storage '%s' is not available on node '%s'", s.id, q.n.name)
		}
		refuseIf(size < sizeBytes(old), 500, "shrinking disks is not supported")
		g.change(key, strings.Replace(g.conf[key], "size="+old, "size="+diskSize(size), 1))
		g.disk = size
	})
}

// volume returns the storage of "STORAGE:NAME,option=value" and the name, nil if it names no storage.
func (f *cfs) volume(value string) (s *object, name string) {
	file, _, _ := strings.Cut(value, ",")
	store, name, _ := strings.Cut(file, ":")
	return f.find(storages, store), name
}

// checkDisks refuses disks on storages that do not exist or hold no images.
func (q *call) checkDisks(conf map[string]string) {
	for key, value := range conf {
		store, _, isVolume := strings.Cut(properties(value, "file")["file"], ":")
		if !diskKeyRE.MatchString(key) || !isVolume {
			continue
		}
		s := q.own().find(storages, store)
		refuseIf(s == nil, 500, "storage '%s' does not exist", store)
		holds := slices.Contains(s.list("content"), "images") || slices.Contains(s.list("content"), "vm-vol") || strings.Contains(value, "media=cdrom")
		invalidIf(!holds, "storage", "storage '%s' does not support vm images", store)
	}
}

// imageBytes is the size of every image that can be imported: the names of a storage's files are not simulated.
const imageBytes = 3 << 30

var importRE = regexp.MustCompile(`^\S+:import/\S+\.(?:qcow2|raw|vmdk)$`)

// A newDisk is asked for as "STORAGE:GIB,option=value".
type newDisk struct {
	key     string
	on      *object
	name    string // that it gets
	bytes   int64
	options string
}

// newDisks are those that a configuration asks for.
func (q *call) newDisks(g *guestConf, conf map[string]string) (out []newDisk) {
	prefix := fmt.Sprintf("vm-%d-disk-", g.vmid)
	taken := strings.Count(g.text(), prefix)
	for _, key := range sortedKeys(conf) {
		s, size := q.own().volume(conf[key])
		if s == nil || !diskKeyRE.MatchString(key) || !matches(`\d+(\.\d+)?`, size) {
			continue
		}
		name := fmt.Sprint(prefix, taken)
		if s.kind != "rbd" {
			name = fmt.Sprintf("%d/%s.raw", g.vmid, name)
		}
		_, options, _ := strings.Cut(conf[key], ",")
		out = append(out, newDisk{key, s, name, sizeBytes(size + "G"), options})
		taken++
	}
	return out
}

// allocate makes the new disks of a configuration and writes their names into it.
func (q *call) allocate(g *guestConf, conf map[string]string, t *task) {
	q.allocateCloudInit(g, conf)
	for _, d := range q.newDisks(g, conf) {
		if image := properties(conf[d.key], "file")["import-from"]; image != "" {
			refuseIf(!importRE.MatchString(image), 500, "unable to parse volume ID '%s'", image)
			d.bytes, d.options = imageBytes, strings.TrimPrefix(strings.ReplaceAll(","+d.options, ",import-from="+image, ""), ",")
		}
		refuseIf(!q.n.usable(d.on), 500, "storage '%s' is not available on node '%s'", d.on.id, q.n.name)
		options := choose(d.options == "", "", ","+d.options)
		conf[d.key] = fmt.Sprintf("%s:%s%s,size=%s", d.on.id, d.name, options, diskSize(d.bytes))
		q.c.keepImage(d.on, d.name, d.bytes)
		g.disk += d.bytes
		t.logf("%s: successfully created disk '%s'", d.key, conf[d.key])
	}
}

// diskSize writes a size with the largest unit that needs no fraction, as format_size of PVE::JSONSchema does.
func diskSize(bytes int64) string {
	unit := ""
	for _, next := range []string{"K", "M", "G", "T"} {
		if bytes == 0 || bytes%1024 != 0 {
			break
		}
		bytes, unit = bytes/1024, next
	}
	return fmt.Sprintf("%d%s", bytes, unit)
}

// keepImage notes an image in its pool, and with 0 bytes removes it.
func (c *Cluster) keepImage(s *object, name string, bytes int64) {
	if s.kind == "rbd" && c.ceph != nil && c.ceph.pool(poolOf(s)) != nil {
		p := c.ceph.pool(poolOf(s))
		name = path.Join(s.set["namespace"], name)
		p.images[name] = bytes
		delete(p.written, name)
	}
}
