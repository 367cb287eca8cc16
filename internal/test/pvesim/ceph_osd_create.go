package pvesim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The two ways to a new OSD: createosd in PVE::API2::Ceph::OSD, and the commands of an admin for a logical volume.

const bootstrapKeyring = "/var/lib/ceph/bootstrap-osd/ceph.keyring"

// An osdRequest has the settings of a new OSD.
type osdRequest struct {
	data, db  *disk
	bytes     int64 // of its volume; 0: the whole device
	dbBytes   int64
	plainDB   bool // see findDBDevice
	class     string
	encrypted bool
}

func cephCreateOSD(q *call) any {
	s, n, d := q.needCeph(), q.n, q.n.findDisk(q.str("dev"))
	invalidIf(q.has("osds-per-device") && q.has("db_dev"), "db_dev", "cannot use 'osds-per-device' parameter with 'db_dev'")
	network := choose(s.conf["cluster_network"] != "", "cluster_network", "public_network")
	refuseIf(s.conf[network] != "" && n.osdAddress(network) == "", 500, "No address from ceph %s found on node '%s'", network, n.name)
	refuseIf(d != nil && d.under != "", 500, "unable to get device info for '%s'", q.str("dev"))
	refuseIf(d == nil || d.used() != "", 500, "device '%s' does not exist, or is already in use", q.str("dev"))

	db, plain := n.findDBDevice(q.str("db_dev"))
	refuseIf(q.has("db_dev") && (db == nil || db.under != ""), 500, "unable to get device info for '%s' for type db_dev", q.str("db_dev"))
	invalidIf(db == d, "db_dev", "cannot choose a device for more than one type")
	refuseIf(db != nil && !plain && db.Used != "" && db.Used != "LVM", 500, "device '%s' is already in use and has no LVM on it", q.str("db_dev"))

	return q.perform("cephcreateosd", strings.TrimPrefix(d.Dev, "/dev/"), 10*time.Second, func(t *task) {
		t.logf("create OSD on %s (bluestore)", d.Dev)
		refuseIf(d.used() != "", 500, "device '%s' is already in use", d.Dev)
		isBatchOnPartition := q.has("osds-per-device") && d.parent != nil
		refuseIf(d.Fails || isBatchOnPartition, 500, "command 'ceph-volume lvm create --data %s' failed: exit code 1", d.Dev)

		r := osdRequest{data: d, db: db, plainDB: plain, class: q.str("crush-device-class"), encrypted: q.flag("encrypted")}
		r.dbBytes = cmp.Or(sizeBytes(cmp.Or(q.str("db_dev_size"), "0")+"G"), s.defaultDBSize(), d.Bytes/10)
		r.needRoomForDB()
		wal := n.findPhysicalVolume(q.str("wal_dev"))
		refuseIf(q.has("wal_dev") && (wal == nil || wal == db || wal.used() != "" && !wal.hasGroup()), 500, "cannot use '%s' for the WAL", q.str("wal_dev"))

		count := q.num("osds-per-device", 1)
		if count > 1 {
			r.bytes = d.Bytes / int64(count)
		}
		for range count {
			o := n.addOSD(r)
			if wal != nil {
				o.addWAL(wal, cmp.Or(sizeBytes(cmp.Or(q.str("wal_dev_size"), "0")+"G"), d.Bytes/100))
			}
		}
	}).upid()
}

func (s *cephState) defaultDBSize() int64 {
	const option = "bluestore_block_db_size"
	return sizeBytes(cmp.Or(s.db["osd"][option], s.db["global"][option], s.conf[option], "0"))
}

func (r osdRequest) needRoomForDB() {
	switch db := r.db; {
	case db == nil:
	case r.plainDB:
		refuseIf(db.unpartitioned() < r.dbBytes, 500, "error creating partition on '%s'", db.Dev)
		// The kernel does not read the table again while a partition is open. append_partition then finds no new device, and returns no name.
		isOpen := db.claimed() || len(db.plainDBs) > 0
		refuseIf(isOpen, 500, "command 'ceph-volume lvm create --block.db '' --data %s' failed: exit code 2", r.data.Dev)
	default:
		ofCeph := db.hasGroup() && strings.HasPrefix(db.groupName(), "ceph-")
		refuseIf(db.used() != "" && !ofCeph, 500, "no ceph vg found on '%s'", db.physicalVolume())
		refuseIf(db.free()-choose(db.hasGroup(), 0, int64(1<<20)) < r.dbBytes, 500, "vg '%s' has not enough free space", db.groupName())
	}
}

// addOSD creates the volumes of an OSD, and starts it.
func (n *node) addOSD(r osdRequest) *cephOSD {
	s, d, now := n.c.ceph, r.data, n.c.now
	for d.osd = 0; s.osd(d.osd) != nil; {
		d.osd++
	}

	s.created++
	o := &cephOSD{id: d.osd, n: n, bytes: cmp.Or(r.bytes, d.Bytes), class: cmp.Or(r.class, d.Type), in: true, since: now.Add(2 * time.Second)}
	o.bind()
	o.uuid = fmt.Sprintf("00000001-0000-4000-8000-%012x", s.created)
	o.encrypted = r.encrypted
	o.metadata = metadataOf(n, d, r.db, r.dbBytes)
	if slices.ContainsFunc(s.pools, func(p *cephPool) bool { return p.name != ".mgr" }) {
		o.moved = o.since.Add(s.fillTime)
	}

	v := volume{osd: o.id, uuid: o.uuid, kind: "block", bytes: r.bytes, encrypted: r.encrypted, hasDB: r.db != nil}
	d.volumes = append(d.volumes, v)
	if r.plainDB {
		r.db.plainDBs = append(r.db.plainDBs, plainDB{uuid: o.uuid, bytes: r.dbBytes})
	} else if r.db != nil {
		v.kind = "db"
		v.bytes = r.dbBytes
		r.db.volumes = append(r.db.volumes, v)
	}

	n.files[osdDir(o.id)] = nodeFile{"0600", fmt.Sprintln(o.id)}
	s.osds = append(s.osds, o)
	if u := n.units[fmt.Sprint("ceph-osd@", o.id)]; u != nil && u.failed { // the start limit of the old OSD with this ID
		o.stopped = true
		refuse(500, "command 'ceph-volume lvm create --data %s' failed: exit code 1", d.Dev)
	}
	slices.SortFunc(s.osds, func(a, b *cephOSD) int { return a.id - b.id })
	if s.pool(".mgr") == nil {
		s.add(&cephPool{name: ".mgr", pgs: 1, app: "mgr"}, now)
	}
	return o
}

// createVolume is lvcreate. It knows only the group pve, which the installer makes on the third partition of the first disk.
func createVolume(s *shell) {
	name, size, group := s.args[1], s.args[2], s.args[3]
	refuseIf(group != "pve", 5, "Volume group %q not found", group)
	path := "/dev/pve/" + name
	refuseIf(s.findDisk(path) != nil, 5, "Logical Volume %q already exists in volume group %q", name, group)

	refuseIf(sizeBytes(size) > s.freeInInstallersGroup(), 5, "Volume group %q has insufficient free space", group)

	system := s.disks[0]
	v := newDiskOf(Disk{Dev: path, Type: system.Type, Bytes: sizeBytes(size)})
	v.under = system.partition(3)
	s.disks = append(s.disks, v)
}

// freeInInstallersGroup returns the free bytes of the group pve. The admin has left half of it empty.
func (n *node) freeInInstallersGroup() int64 {
	free := n.disks[0].partitionBytes() / 2
	for _, d := range n.disks {
		if d.under != "" {
			free -= d.Bytes
		}
	}
	return free
}

// createOSDByHand is `ceph-volume lvm create`.
func createOSDByHand(s *shell) {
	s.needCephVolume()
	refuseIf(!s.exists(bootstrapKeyring) || !s.exists("/etc/ceph/ceph.conf"), 1, "RuntimeError: Unable to create a new OSD id")
	find := func(name string) *disk {
		d := s.findDisk("/dev/" + strings.TrimPrefix(name, "/dev/"))
		refuseIf(name != "" && d == nil, 2, "error: argument: invalid device: %s", name)
		return d
	}

	r := osdRequest{data: find(s.args[1]), db: find(s.args[2]), class: s.args[4], encrypted: s.args[5] != ""}
	refuseIf(r.data.used() != "", 1, "RuntimeError: Device %s is already prepared, or has a filesystem", s.args[1])
	if r.db != nil {
		r.dbBytes = cmp.Or(sizeBytes(s.args[3]), r.db.Bytes)
	}
	s.addOSD(r)
}
