package pvesim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The life of OSDs: their volumes, their placement groups, and the commands that take them out and destroy them.

// moveTime is how long Ceph needs to fill or empty an OSD.
const moveTime = time.Minute

// volume is a logical volume of an OSD. It stays on its disk when Ceph forgets the OSD.
type volume struct {
	osd        int
	uuid, kind string
	bytes      int64 // 0: the whole disk

	encrypted, hasDB bool
}

// OSDWork is what a node does with the process or the data of an OSD: start, stop or erase.
type OSDWork struct {
	Node, OSD int
	Verb      string
}

// performOSD lets Options.PerformOSD do something with a real OSD.
func (n *node) performOSD(id int, verb string) {
	if perform := n.c.opt.PerformOSD; perform != nil {
		var err error
		n.c.unlocked(func() { err = perform(OSDWork{Node: n.id, OSD: id, Verb: verb}) })
		refuseIf(err != nil, 1, "%v", err)
	}
}

func osdCommands() (all []command) {
	do := func(work func(*shell)) func(*shell) string {
		return func(s *shell) string {
			work(s)
			return ""
		}
	}
	for _, c := range []struct {
		pattern string
		run     func(*shell) string
	}{
		{`lvs --reportformat json --options lv_uuid,lv_attr,lv_tags,devices`, listVolumes},
		{`pvs --reportformat json --units b --nosuffix --options pv_name,vg_name,lv_count,vg_free`, listPhysicalVolumes},
		{`perl - /etc/pve (/dev/.+)`, probeDisks},
		{`readlink (/etc/ceph/ceph\.conf)`, readCephConfLink},
		{`ip address show to (\S+) up`, func(s *shell) string { return strings.Join(s.addressesIn(s.args[1]), "\n") }},
		{`lvcreate --name (\S+) --size (\S+) (\S+)`, do(createVolume)},
		{`ceph auth get client\.bootstrap-osd -o (\S+)`, viaCeph(do(func(s *shell) { s.writeFile(s.args[1], "0644", "[client.bootstrap-osd]\n") }))},
		{`ceph-volume lvm create --data (\S+)(?: --block\.db (\S+))?(?: --block\.db-size (\d+))?(?: --crush-device-class (\S+))?( --dmcrypt)?`, do(createOSDByHand)},
		{`ceph osd metadata --format json`, askRealCeph(cephAllMetadata)},
		{`vgcreate (\S+) (/dev/\S+)`, do(createVolumeGroup)},
		{`find /dev -xdev -ignore_readdir_race -path /dev/disk/by-id/\* -type l -printf %p %l\\n`, listDiskLinks},
		{`ceph config rm (osd\.\d+) (\S+)`, viaCeph(do(func(s *shell) { delete(s.c.ceph.db[s.args[1]], s.args[2]) }))},
		{`ceph-volume lvm zap --destroy --osd-fsid (\S+)`, do(zapOSD)},
		{`ceph-volume lvm zap --destroy (/dev/\S+)`, do(zapDisk)},
		{`timeout 60 udevadm trigger --settle \S+`, do(func(*shell) {})},
		{`ceph-volume lvm activate (\d+) (\S+)`, do(activateOSD)},
		{`systemctl reset-failed ceph-osd@(\d+)(?:\.service)?`, do(resetOSDUnit)},
		{`ceph pg dump pgs_brief --format json`, askRealCeph(cephPGs)},
		{`ceph osd metadata (\d+) --format json`, askRealCeph(cephOSDMetadata)},
		{`ceph config-key exists dm-crypt/osd/(\S+)/luks`, askRealCeph(do(cephHasKey))},
		{`ceph osd safe-to-destroy ([\d ]+)`, askRealCeph(do(cephSafeToDestroy))},
		{`ceph tell osd\.\* version --format json`, askRealCeph(cephTellOSDs)},
		{`ceph osd out ([\d ]+)`, viaCeph(do(cephOut))},
		{`ceph osd add-noout osd\.(\d+)`, viaCeph(do(func(s *shell) { s.c.ceph.setGroupFlag(s.needOSD(s.args[1]).name(), "noout", true) }))},
		{`ceph osd (destroy|purge) (\d+) --yes-i-really-mean-it`, viaCeph(do(cephDestroy))},
		{`ceph osd crush rm-device-class osd\.(\d+)`, viaCeph(do(func(s *shell) { s.needOSD(s.args[1]).class = "" }))},
		{`ceph osd crush set-device-class (\S+) osd\.(\d+)`, viaCeph(do(cephSetClass))},
		{`ceph osd crush move (\S+) root=default rack=(\S+)`, viaCeph(do(cephMoveHost))},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}

// askRealCeph is viaCeph for a command that only reads. The simulator has no opinion if a real Ceph answers.
func askRealCeph(run func(*shell) string) func(*shell) string {
	return viaCeph(func(s *shell) string {
		if s.real {
			return ""
		}
		return run(s)
	})
}

func (s *shell) needOSD(id string) *cephOSD {
	o := s.c.ceph.osd(numberOr(id, -1))
	refuseIf(o == nil, 2, "Error ENOENT: osd.%s does not exist", id)
	return o
}

// adoptUUIDs gives new OSDs of a node the UUIDs that a real Ceph has for them.
func (n *node) adoptUUIDs() {
	s := n.c.ceph
	if s == nil || !slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.n == n && !o.adopted }) {
		return
	}
	var real struct {
		OSDs []struct {
			OSD  int
			UUID string
		}
	}
	if n.c.opt.Outside != nil {
		n.c.askCeph("osd dump", &real)
	} else if perform := n.c.opt.PerformCommand; perform != nil {
		reply, ok := perform(CephCommand{Node: n.id, Argv: strings.Fields("ceph osd dump --format json")})
		refuseIf(ok && json.Unmarshal([]byte(reply.Stdout), &real) != nil, 5, "the real Ceph does not answer: %s", reply.Stderr)
	}
	for _, r := range real.OSDs {
		o := s.osd(r.OSD)
		if o == nil || o.adopted {
			continue
		}
		for _, d := range o.n.disks {
			for i := range d.volumes {
				if d.volumes[i].uuid == o.uuid {
					d.volumes[i].uuid = r.UUID
				}
			}
		}
		o.uuid, o.adopted = r.UUID, true
	}
}

func listVolumes(s *shell) string {
	s.adoptUUIDs()
	rows := list{}
	for _, d := range s.disks {
		for _, v := range d.volumes {
			rows = append(rows, obj{
				"lv_uuid": v.uuid + v.kind, "lv_attr": choose(s.runsOSD(v.uuid), "-wi-ao----", "-wi-a-----"), "devices": d.physicalVolume() + "(0)",
				"lv_tags": d.tagsOf(v),
			})
		}
	}
	return string(encode(obj{"report": list{obj{"lv": rows}}})) + "\n"
}

// tagsOf returns some of the tags that ceph-volume gives to a volume.
func (d *disk) tagsOf(v volume) string {
	path := choose(d.under != "", d.Dev, fmt.Sprintf("/dev/%s/osd-%s-%s", d.groupName(), v.kind, v.uuid))
	tags := fmt.Sprintf("ceph.%s_device=%s,ceph.encrypted=%d,", v.kind, path, bit(v.encrypted))
	if v.hasDB {
		tags += "ceph.db_uuid=" + v.uuid + "db,"
	}
	return tags + fmt.Sprintf("ceph.osd_fsid=%s,ceph.osd_id=%d,ceph.type=%s", v.uuid, v.osd, v.kind)
}

func listPhysicalVolumes(s *shell) string {
	rows := list{}
	for _, d := range s.disks {
		if d.Used == "BIOS boot" && !d.hasGroup() {
			rows = append(rows, obj{"pv_name": d.partition(3), "vg_name": "pve", "lv_count": "2", "vg_free": fmt.Sprint(s.freeInInstallersGroup())})
		}
		if d.hasGroup() && d.under == "" {
			count := len(d.volumes) + d.otherVolumes
			rows = append(rows, obj{"pv_name": d.physicalVolume(), "vg_name": d.groupName(), "lv_count": fmt.Sprint(count), "vg_free": fmt.Sprint(d.free())})
		}
	}
	return string(encode(obj{"report": list{obj{"pv": rows}}})) + "\n"
}

func (d *disk) groupName() string {
	return cmp.Or(d.group, choose(d.under != "", "pve", "ceph-"+d.Serial))
}

// free is the room for more volumes.
func (d *disk) free() int64 {
	size := choose(len(d.otherPartitions) > 0, d.partitionBytes(), d.Bytes)
	free := size
	for _, v := range d.volumes {
		free -= cmp.Or(v.bytes, size)
	}
	return free
}

// RenameVolumeGroup gives the volume group on a disk of node i a name, as an admin who has made it by hand.
func (c *Cluster) RenameVolumeGroup(i int, dev, name string) {
	c.update(func() { c.node(i).findDisk(dev).group = name })
}

func (n *node) runsOSD(uuid string) bool {
	return n.c.ceph != nil && slices.ContainsFunc(n.c.ceph.osds, func(o *cephOSD) bool { return o.uuid == uuid && o.n == n && o.up() })
}

func readCephConfLink(s *shell) string {
	f, written := s.files[s.args[1]]
	refuseIf(!s.exists(s.args[1]) || written && f.mode != "link", 1, "")
	return cmp.Or(f.content, "/etc/pve/ceph.conf") + "\n"
}

const cephVolumePath = "/usr/sbin/ceph-volume"

// RemoveCephVolume removes the package ceph-volume from node i.
func (c *Cluster) RemoveCephVolume(i int) { c.update(func() { c.node(i).noCephVolume = true }) }

func (s *shell) needCephVolume() {
	refuseIf(!s.exists(cephVolumePath), 127, "bash: line 1: ceph-volume: command not found")
}

func zapOSD(s *shell) {
	s.needCephVolume()
	found := false
	for _, d := range s.disks {
		found = s.zap(d, func(v volume) bool { return v.uuid == s.args[1] }) || found
	}
	refuseIf(!found, 1, "RuntimeError: Unable to find any LV for zapping OSD")
	for _, d := range s.disks {
		d.plainDBs = slices.DeleteFunc(d.plainDBs, func(db plainDB) bool { return db.uuid == s.args[1] })
	}
}

func zapDisk(s *shell) {
	s.needCephVolume()
	d := s.findDisk(s.args[1])
	refuseIf(d == nil, 2, "Error: device not found: %s", s.args[1])
	s.zap(d, func(volume) bool { return true })
	d.Used = ""
	d.otherVolumes = 0 // ceph-volume erases each volume on the disk, whatever its tags
}

// zap removes volumes from a disk, and reports whether there were any.
func (n *node) zap(d *disk, selects func(volume) bool) (found bool) {
	for _, v := range slices.Clone(d.volumes) {
		if !selects(v) {
			continue
		}
		refuseIf(n.runsOSD(v.uuid), 1, "wipefs: error: probing initialization failed: Device or resource busy")
		refuseIf(d.Fails, 1, "wipefs: error: Input/output error")
		if v.kind == "block" {
			n.performOSD(v.osd, "erase")
			d.osd = -1
		}
		d.volumes = slices.DeleteFunc(d.volumes, func(other volume) bool { return other == v })
		found = true
	}
	if found && len(d.volumes) == 0 {
		d.group = ""
	}
	return found
}

// osdDir exists for an OSD that was activated since the installation of its node.
func osdDir(id int) string { return fmt.Sprintf("/var/lib/ceph/osd/ceph-%d/whoami", id) }

func activateOSD(s *shell) {
	s.needCephVolume()
	_, configured := s.readFile("/etc/ceph/ceph.conf")
	refuseIf(!configured, 1, "Unable to load expected Ceph config at: /etc/ceph/ceph.conf")
	o := s.c.ceph.osd(numberOr(s.args[1], -1))
	refuseIf(o == nil || o.uuid != s.args[2] || s.diskWith(o.uuid, "block") == nil, 1, "RuntimeError: could not find osd.%s with osd_fsid %s", s.args[1], s.args[2])
	s.files[osdDir(o.id)] = nodeFile{"0600", s.args[1] + "\n"}
	s.performOSD(o.id, "start")
	o.since, o.stopped, o.broken = s.c.now.Add(2*time.Second), false, false
}

func (n *node) diskWith(uuid, kind string) *disk {
	return first(n.disks, func(d *disk) bool {
		return slices.ContainsFunc(d.volumes, func(v volume) bool { return v.uuid == uuid && v.kind == kind })
	})
}

// resetOSDUnit fails for a unit that is neither active nor failed, because systemd has unloaded it.
func resetOSDUnit(s *shell) {
	name := "ceph-osd@" + s.args[1]
	if o := s.osdOf(name); o != nil {
		o.starts = nil
		if !o.stopped {
			delete(s.units, name)
			return
		}
	}
	refuseIf(s.units[name] == nil, 1, "Failed to reset failed state of unit %s.service: Unit %[1]s.service not loaded.", name)
	delete(s.units, name)
}

// countStart applies the limit of ceph-osd@.service: 3 starts in 30 minutes.
func (o *cephOSD) countStart(now time.Time) {
	o.starts = slices.DeleteFunc(o.starts, func(at time.Time) bool { return now.Sub(at) > 30*time.Minute || at.Before(o.n.booted) })
	refuseIf(len(o.starts) >= 3, 1, "Job for ceph-osd@%d.service failed because start of the service was attempted too often.", o.id)
	o.starts = append(o.starts, now)
}

// CrashOSD ends the process of an OSD so often that systemd gives up. With dead, its disk is gone too.
func (c *Cluster) CrashOSD(id int, dead bool) error {
	return c.attempt(func() {
		o := c.ceph.osd(id)
		refuseIf(o == nil, 500, "no osd.%d", id)
		o.n.adoptUUIDs()
		o.stopped, o.broken = true, dead
		o.n.units[fmt.Sprint("ceph-osd@", id)] = &unit{failed: true, transient: true}
		if gone := o.n.diskWith(o.uuid, "block"); dead {
			o.n.disks = slices.DeleteFunc(o.n.disks, func(d *disk) bool { return d == gone })
		}
	})
}

// ForgetOSDMetadata makes an OSD look like one that has never started, so that Ceph knows neither its node nor its disk.
func (c *Cluster) ForgetOSDMetadata(id int) { c.update(func() { c.ceph.osd(id).metadata = obj{} }) }

// AddDisk puts a disk into node i.
func (c *Cluster) AddDisk(i int, d Disk) {
	c.update(func() { c.node(i).addDisk(d) })
}

// PullDisk takes the disk with a serial number out of node i. OSDs that use it die.
func (c *Cluster) PullDisk(i int, serial string) error {
	return c.attempt(func() {
		n := c.node(i)
		gone := first(n.disks, func(d *disk) bool { return d.Serial == serial })
		refuseIf(gone == nil, 500, "no disk %s on node %d", serial, i)
		for _, v := range gone.volumes {
			if o := c.ceph.osd(v.osd); o != nil && o.uuid == v.uuid {
				o.stopped, o.broken = true, true
			}
		}
		n.disks = slices.DeleteFunc(n.disks, func(d *disk) bool { return d == gone })
	})
}

// SwapDiskNames exchanges the device names of two disks of node i, as a boot can.
func (c *Cluster) SwapDiskNames(i int, a, b string) {
	c.update(func() {
		x, y := c.node(i).findDisk(a), c.node(i).findDisk(b)
		x.Dev, y.Dev = y.Dev, x.Dev
	})
}

// SetForeignOSD gives a disk of node i the volume of an OSD of another Ceph cluster.
func (c *Cluster) SetForeignOSD(i int, dev string, id int) {
	c.update(func() {
		d := c.node(i).findDisk(dev)
		d.osd, d.volumes = id, []volume{{osd: id, uuid: c.newUUID(), kind: "block"}}
	})
}

// OSD describes an OSD for tests.
type OSD struct {
	ID                       int
	Node, Class              string
	Serial, DBSerial         string // of the disks with its volumes
	Up, In, Noout, Encrypted bool
	Destroyed                bool
}

// OSDs lists the OSDs of the cluster.
func (c *Cluster) OSDs() (all []OSD) {
	c.update(func() {
		for _, o := range c.ceph.osds {
			osd := OSD{ID: o.id, Node: o.n.name, Class: o.class, Up: o.up(), In: o.in, Noout: slices.Contains(c.ceph.groupFlags[o.name()], "noout"), Encrypted: o.encrypted, Destroyed: o.destroyed}
			if d := o.n.diskWith(o.uuid, "block"); d != nil {
				osd.Serial = d.Serial
			}
			if d := o.n.diskWith(o.uuid, "db"); d != nil {
				osd.DBSerial = d.Serial
			}
			all = append(all, osd)
		}
	})
	return all
}

func (o *cephOSD) dump() obj {
	state := list{"exists"}
	for flag, set := range map[string]bool{"up": o.listedUp(), "destroyed": o.destroyed} {
		if set {
			state = append(state, flag)
		}
	}
	for _, flag := range o.n.c.ceph.groupFlags[o.name()] {
		state = append(state, flag)
	}
	uuid := choose(o.destroyed, "00000000-0000-0000-0000-000000000000", o.uuid)
	return obj{
		"osd": o.id, "uuid": uuid, "up": bit(o.listedUp()), "in": bit(o.in), "weight": bit(o.in), "state": state,
		"public_addr": o.publicAddr, "cluster_addr": o.clusterAddr,
	}
}

// osdAddress returns where an OSD of the node listens, in the first of these networks of ceph.conf that is set.
func (n *node) osdAddress(networks ...string) string {
	for _, option := range networks {
		for _, network := range listFields(n.c.ceph.conf[option]) {
			if found := n.addressesIn(network); len(found) > 0 {
				return net.JoinHostPort(found[0], "6801") + "/1234"
			}
		}
	}
	return ""
}

// deviceID is the name of a disk in Ceph.
func (d *disk) deviceID() string {
	d = cmp.Or(d.parent, d)
	return d.kernelName() + "=" + strings.ReplaceAll(d.Model, " ", "_") + "_" + d.Serial
}

// kernelName is the name of a disk, or of the disk of a partition.
func (d *disk) kernelName() string { return strings.TrimPrefix(cmp.Or(d.parent, d).Dev, "/dev/") }

// metadataOf is what an OSD reports at its start. db can be nil.
func metadataOf(n *node, data, db *disk, dbBytes int64) obj {
	meta := obj{
		"hostname": n.name, "device_ids": data.deviceID(), "bluestore_bdev_devices": data.kernelName(),
		"bluestore_bdev_size": fmt.Sprint(data.Bytes), "bluefs_dedicated_db": "0", "bluefs_dedicated_wal": "0",
	}
	if db == nil {
		return meta
	}
	return with(meta, obj{
		"device_ids": data.deviceID() + "," + db.deviceID(), "bluefs_dedicated_db": "1",
		"bluefs_db_devices": db.kernelName(), "bluefs_db_size": fmt.Sprint(dbBytes),
	})
}

func (o *cephOSD) addWAL(d *disk, bytes int64) {
	d.volumes = append(d.volumes, volume{osd: o.id, uuid: o.uuid, kind: "wal", bytes: bytes})
	o.metadata = with(o.metadata, obj{
		"device_ids": fmt.Sprint(o.metadata["device_ids"], ",", d.deviceID()), "bluefs_dedicated_wal": "1",
		"bluefs_wal_devices": strings.TrimPrefix(d.Dev, "/dev/"), "bluefs_wal_size": fmt.Sprint(bytes),
	})
}

func cephOSDMetadata(s *shell) string {
	return string(encode(with(obj{"id": numberOr(s.args[1], 0)}, s.needOSD(s.args[1]).metadata))) + "\n"
}

func cephAllMetadata(s *shell) string {
	return string(encode(rows(s.c.ceph.osds, func(o *cephOSD) obj { return with(obj{"id": o.id}, o.metadata) }))) + "\n"
}

func cephHasKey(s *shell) {
	has := slices.ContainsFunc(s.c.ceph.osds, func(o *cephOSD) bool { return o.uuid == s.args[1] && o.encrypted && !o.destroyed })
	refuseIf(!has, 2, "Error ENOENT: key doesn't exist")
}

func cephTellOSDs(s *shell) string {
	text, failed := "", ""
	for _, o := range s.c.ceph.osds {
		if o.up() {
			text += fmt.Sprintf("osd.%d: {\"version\":%q}\n", o.id, cephVersions[s.cephRelease])
		} else {
			failed += fmt.Sprintf("Error ENXIO: problem getting command descriptions from osd.%d\n", o.id)
		}
	}
	return s.end(text, choose(failed == "", 0, 6), failed)
}

func cephOut(s *shell) {
	for _, id := range strings.Fields(s.args[1]) {
		if o := s.needOSD(id); o.in {
			o.in, o.moved = false, s.c.now.Add(moveTime)
			s.c.absurdUntil = s.c.now.Add(15 * time.Second)
		}
	}
}

// cephDestroy takes no care of the data, like the real command with this flag.
func cephDestroy(s *shell) {
	ceph := s.c.ceph
	o := ceph.osd(numberOr(s.args[2], -1))
	if o == nil {
		return
	}
	refuseIf(o.listedUp() && !s.real, 16, "Error EBUSY: osd.%d is not `down`.", o.id)
	o.destroyed, o.stopped, o.broken = true, true, true
	if s.args[1] == "purge" {
		ceph.osds = slices.DeleteFunc(ceph.osds, func(other *cephOSD) bool { return other == o })
		ceph.emptyHosts[o.n.name] = true
		delete(ceph.groupFlags, o.name())
	}
}

func cephSetClass(s *shell) {
	o, class := s.needOSD(s.args[2]), s.args[1]
	refuseIf(o.class != "" && o.class != class, 16, "Error EBUSY: osd.%d has already bound to class '%s'", o.id, o.class)
	o.class = class
}

func cephMoveHost(s *shell) {
	known := slices.ContainsFunc(s.c.ceph.osds, func(o *cephOSD) bool { return o.n.name == s.args[1] })
	refuseIf(!known, 2, "Error ENOENT: item %s does not exist", s.args[1])
	s.c.ceph.racks[s.args[1]] = s.args[2]
}

// shownPGs is the number of placement groups of each pool in `ceph pg dump`.
const shownPGs = 12

// place returns the OSDs for the copies of a placement group, each on another host.
func (s *cephState) place(p *cephPool, pg int, counts func(*cephOSD) bool) (all []*cephOSD) {
	byHost := map[string][]*cephOSD{}
	for _, o := range s.osds {
		if counts(o) {
			byHost[o.n.name] = append(byHost[o.n.name], o)
		}
	}
	hosts := sortedKeys(byHost)
	for i := range min(p.size, len(hosts)) {
		osds := byHost[hosts[(pg+i)%len(hosts)]]
		all = append(all, osds[(pg/(i+1))%len(osds)])
	}
	return all
}

// MakeHostsUnequal makes CRUSH give up on some placement groups of an OSD that is out, as it does if hosts differ much in size. That
// ends when its host has two other OSDs.
func (c *Cluster) MakeHostsUnequal() { c.update(func() { c.ceph.unequal = true }) }

// chosen returns the OSDs that CRUSH chooses for a placement group.
func (s *cephState) chosen(p *cephPool, pg int) []*cephOSD {
	if s.unequal && pg == 0 && slices.ContainsFunc(s.osds, s.leavesSmallHost) {
		return slices.DeleteFunc(s.place(p, pg, func(*cephOSD) bool { return true }), func(o *cephOSD) bool { return !o.in })
	}
	return s.place(p, pg, func(o *cephOSD) bool { return o.in })
}

func (s *cephState) leavesSmallHost(o *cephOSD) bool {
	staying := slices.DeleteFunc(slices.Clone(s.osds), func(other *cephOSD) bool { return other.n != o.n || !other.in })
	return !o.in && len(staying) < 2
}

func upIDs(osds []*cephOSD) []int {
	ids := []int{}
	for _, o := range osds {
		if o.listedUp() {
			ids = append(ids, o.id)
		}
	}
	return ids
}

// pg returns the state of a placement group, and the OSDs with a complete copy of it.
func (s *cephState) pg(p *cephPool, pg int, now time.Time) (state string, acting []int) {
	wanted := s.chosen(p, pg)
	moves := slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return now.Before(o.moved) })
	has := wanted
	if moves {
		has = s.place(p, pg, func(o *cephOSD) bool { return o.in != now.Before(o.moved) }) // as before the change
	} else if len(wanted) < p.size {
		has = s.place(p, pg, func(*cephOSD) bool { return true }) // an OSD that is out keeps a copy that has no other place
	}
	acting = upIDs(has)
	switch {
	case len(acting) < p.minSize:
		return "undersized+degraded+peered", acting
	case len(acting) < p.size:
		return "active+undersized+degraded" + choose(moves, "+remapped+backfilling", ""), acting
	case moves:
		return "active+remapped+backfilling", acting
	}
	return "active+clean", acting
}

func cephPGs(s *shell) string {
	rows := list{}
	for _, p := range s.c.ceph.pools {
		for i := range min(p.pgs, shownPGs) {
			state, acting := s.c.ceph.pg(p, i, s.c.now)
			rows = append(rows, obj{"pgid": fmt.Sprintf("%d.%x", p.id, i), "state": state, "acting": acting, "up": upIDs(s.c.ceph.chosen(p, i))})
		}
	}
	return string(encode(obj{"pg_ready": true, "pg_stats": rows})) + "\n"
}

func cephSafeToDestroy(s *shell) {
	for _, id := range strings.Fields(s.args[1]) {
		o := s.needOSD(id)
		for _, p := range s.c.ceph.pools {
			for i := range min(p.pgs, shownPGs) {
				state, acting := s.c.ceph.pg(p, i, s.c.now)
				refuseIf(slices.Contains(acting, o.id), 16, "Error EBUSY: OSD(s) %d have pgs currently mapped to them.", o.id)
				refuseIf(!o.up() && state != "active+clean", 11, "Error EAGAIN: OSD(s) %d have no reported stats, and not all PGs are active+clean", o.id)
			}
		}
	}
}

// SlowBackfill makes each OSD that is created from now on take this time to be filled.
func (c *Cluster) SlowBackfill(d time.Duration) { c.update(func() { c.ceph.fillTime = d }) }

// fillState is the state of placement groups while a new OSD gets its data, or "".
func (s *cephState) fillState(now time.Time) string {
	state := ""
	for _, o := range s.osds {
		if o.in && now.Before(o.moved) && now.Before(o.since.Add(2*peeringTime)) {
			return "peering"
		} else if o.in && now.Before(o.moved) {
			state = "active+remapped+backfilling"
		}
	}
	return state
}
