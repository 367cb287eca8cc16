package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
)

// An osdRecord has the settings and disks of the old OSD, from which the new one is created. It is saved in /etc/pve, because Ceph forgets
// them when the old OSD is destroyed.
type osdRecord struct {
	UUID      string     `json:"uuid"`
	Node      string     `json:"node"`
	Class     string     `json:"class,omitempty"`
	Encrypted bool       `json:"encrypted"`
	Data      osdDevice  `json:"data"`
	DB        *osdDevice `json:"db,omitempty"`
	WAL       *osdDevice `json:"wal,omitempty"`
	// Earlier are the UUIDs of the other OSDs that the node had at the start. An OSD with one of these is not the new OSD.
	Earlier []string `json:"earlier,omitempty"`
}

// An osdDevice is a disk that an OSD uses.
type osdDevice struct {
	Name      string `json:"name,omitempty"` // see nodedisk.Inventory.StableName; "" if the disk was gone
	Partition string `json:"partition,omitempty"`
	Model     string `json:"model,omitempty"`
	Serial    string `json:"serial,omitempty"`
	Bytes     int64  `json:"bytes"` // the size of the OSD's part of the disk
	Dev       string `json:"dev,omitempty"`
}

func (d osdDevice) String() string {
	return "model " + cmp.Or(d.Model, "unknown") + ", serial number " + cmp.Or(d.Serial, "unknown")
}

// settings describes the device class, encryption, DB and WAL of the OSD, for a plan.
func (r osdRecord) settings() string {
	parts := []string{"class " + cmp.Or(r.Class, "none"), "not encrypted"}
	if r.Encrypted {
		parts[1] = "encrypted"
	}
	if r.DB != nil {
		parts = append(parts, "DB of "+human.Size(r.DB.Bytes))
	}
	if r.WAL != nil {
		parts = append(parts, "WAL of "+human.Size(r.WAL.Bytes))
	}
	return strings.Join(parts, ", ")
}

// osdMetadata is the output of `ceph osd metadata`: what an OSD has reported to the monitors at its last start. The monitors keep it while
// the OSD is down.
type osdMetadata struct {
	ID        int    `json:"id"`
	Host      string `json:"hostname"`
	DeviceIDs string `json:"device_ids"` // sdb=VENDOR_MODEL_SERIAL,nvme0n1=MODEL_SERIAL

	Devices    string  `json:"bluestore_bdev_devices"` // sdb
	Bytes      pve.Int `json:"bluestore_bdev_size"`
	HasDB      string  `json:"bluefs_dedicated_db"`
	DBDevices  string  `json:"bluefs_db_devices"`
	DBBytes    pve.Int `json:"bluefs_db_size"`
	HasWAL     string  `json:"bluefs_dedicated_wal"`
	WALDevices string  `json:"bluefs_wal_devices"`
	WALBytes   pve.Int `json:"bluefs_wal_size"`
}

func readOSDMetadata(c cephop.Shell, id int) (osdMetadata, error) {
	meta, err := cephop.Ask[osdMetadata](c, "osd", "metadata", strconv.Itoa(id))
	lacksHost := err == nil && meta.Host == ""
	if nodes.ExitedWith(err, cephop.ExitNotFound) || lacksHost {
		return meta, fmt.Errorf("%s has not reported its node and its disk to Ceph; if no task is creating it and `ceph osd safe-to-destroy %d` agrees, "+
			"remove it with `ceph osd purge %[2]d`", cephop.OSDName(id), id)
	}
	meta.Host, _, _ = strings.Cut(meta.Host, ".")
	return meta, err
}

// osdsOnSameDisk returns the other OSDs that have reported the same data disk as the OSD id, whose metadata is own. It is for a dead disk,
// on which the node finds no volumes.
func osdsOnSameDisk(c cephop.Shell, id int, own osdMetadata, m ceph.OSDMap) (ids []int, err error) {
	all, err := cephop.Ask[[]osdMetadata](c, "osd", "metadata")
	if err != nil {
		return nil, err
	}
	for _, other := range all {
		host, _, _ := strings.Cut(other.Host, ".")
		osd, exists := m.OSD(other.ID)
		if other.ID == id || host != own.Host || !exists || osd.Destroyed() {
			continue
		}
		if other.Devices != own.Devices || other.dataDiskID() != own.dataDiskID() {
			continue
		}
		// Without a device ID, only the kernel's name is equal. A disk that works can have got that name at a later boot.
		if own.dataDiskID() != "" || !osd.Up {
			ids = append(ids, other.ID)
		}
	}
	return ids, nil
}

// dataDiskID returns the model and the serial number of the data disk, or "" if Ceph has found none.
func (m osdMetadata) dataDiskID() string { return pve.ParseProperties(m.DeviceIDs)[m.Devices] }

// describeOSD makes the record of an OSD that Ceph still has. It also works if the node no longer sees the OSD's disks.
func describeOSD(c cephop.Shell, osd ceph.OSD, meta osdMetadata, disks nodedisk.Inventory) (osdRecord, error) {
	r := osdRecord{UUID: osd.UUID, Node: meta.Host}
	layout, err := c.Layout()
	if err != nil {
		return r, err
	}
	if i := slices.IndexFunc(layout.OSDs, func(o crush.OSD) bool { return o.ID == osd.ID }); i >= 0 {
		r.Class = layout.OSDs[i].Class
	}
	// The monitors keep the key of an encrypted OSD under this name.
	if r.Encrypted, err = c.ExitsZero([]string{"config-key", "exists", "dm-crypt/osd/" + osd.UUID + "/luks"}, cephop.ExitNotFound); err != nil {
		return r, err
	}

	r.Data = meta.device(disks, osd.UUID, "block", meta.Devices, meta.Bytes.V)
	if meta.HasDB == "1" {
		r.DB = new(meta.device(disks, osd.UUID, "db", meta.DBDevices, meta.DBBytes.V))
	}
	if meta.HasWAL == "1" {
		r.WAL = new(meta.device(disks, osd.UUID, "wal", meta.WALDevices, meta.WALBytes.V))
	}

	for _, v := range disks.Volumes {
		if v.UUID != osd.UUID && !slices.Contains(r.Earlier, v.UUID) {
			r.Earlier = append(r.Earlier, v.UUID)
		}
	}
	return r, nil
}

// device describes the disk with one part of an OSD; kind is block, db or wal. It finds the disk by the OSD's logical volume, or else by
// the device ID in the metadata. name is the kernel name of the disk at the last start of the OSD. Another disk may have that name now, so
// it is not used to find the disk.
func (m osdMetadata) device(disks nodedisk.Inventory, uuid, kind, name string, bytes int64) osdDevice {
	describe := func(d pve.Disk, partition string) osdDevice {
		return osdDevice{Name: disks.StableName(d), Partition: partition, Model: string(d.Model), Serial: nodedisk.SerialOf(d), Bytes: bytes, Dev: d.Dev}
	}

	for _, v := range disks.VolumesOf(uuid) {
		if disk, partition, found := disks.Under(v); found && v.Kind == kind {
			return describe(disk, partition)
		}
	}
	id := pve.ParseProperties(m.DeviceIDs)[name]
	if disk, found := disks.WithDeviceID(id); found {
		return describe(disk, "")
	}

	// The node no longer has the disk. Take its model and serial number from the device ID.
	gone := osdDevice{Bytes: bytes, Dev: "/dev/" + name}
	if i := strings.LastIndex(id, "_"); i >= 0 {
		gone.Model = id[:i]
		gone.Serial = id[i+1:]
	}
	return gone
}

// usesBesideOSD lists what the node would lose apart from the OSD if the OSD's data disk were pulled. That includes other disks with the
// same serial number, such as further namespaces of an NVMe drive.
func usesBesideOSD(u nodedisk.Uses, osd osdRecord) []string {
	own, _ := u.Inventory.Named(osd.Data.Name)
	var uses []string
	for _, disk := range u.Inventory.Disks {
		switch {
		case disk.Dev == own.Dev:
			uses = append(uses, u.Beside(disk, osd.UUID, disk.Dev+osd.Data.Partition)...)
		case osd.Data.Serial != "" && nodedisk.SerialOf(disk) == osd.Data.Serial:
			uses = append(uses, u.Beside(disk, osd.UUID, "")...)
		}
	}
	return uses
}
