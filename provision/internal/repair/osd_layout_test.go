package repair

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/provision/internal/nodedisk"
)

// viewWithDB is an OSD that is down, on /dev/sdb, with its DB on /dev/sdc.
func viewWithDB() osdView {
	v := osdView{old: &ceph.OSD{}}
	v.osdRecord = osdRecord{UUID: "u", Data: osdDevice{Name: "DATA"}, DB: &osdDevice{Name: "DB", Dev: "/dev/sdc", Bytes: 20 << 30}}
	v.disks.Disks = []pve.Disk{diskOfSize("/dev/sdb", "DATA", 1000), diskOfSize("/dev/sdc", "DB", 100)}
	v.disks.Disks[1].Used = "LVM"
	v.disks.Volumes = []nodes.OSDVolume{
		{UUID: "u", Kind: "block", Devices: []string{"/dev/sdb"}}, {UUID: "u", Kind: "db", Devices: []string{"/dev/sdc"}},
	}
	v.uses.Physical = []nodes.PhysicalVolume{{Device: "/dev/sdb", Group: "ceph-1", Volumes: 1}, {Device: "/dev/sdc", Group: "ceph-2", Volumes: 2}}
	return v
}

func TestReasonsAgainstALayout(t *testing.T) {
	plainDB := func(v *osdView) {
		v.disks.Volumes = v.disks.Volumes[:1]
		v.disks.Disks[1].GPT.V = true
		v.uses.Partitions = []pve.Disk{{Dev: "/dev/sdc1", Parent: "/dev/sdc"}}
	}
	for _, tt := range []struct {
		name   string
		change func(*osdView)
		want   cluster.Code
	}{
		{"a full shared group", func(*osdView) {}, ""},
		{"a DB that must grow in a full group", func(v *osdView) { v.DB.Bytes = 1 << 29 }, volumeGroupFull},
		{"both disks are gone", func(v *osdView) { v.disks = nodedisk.Inventory{} }, ""},
		{"multipath", func(v *osdView) { v.disks.Volumes[1].Devices[0] = "/dev/mapper/mpatha" }, layoutUnsupported},
		{"a group on two disks", func(v *osdView) { v.uses.Physical[1].Group = "ceph-1" }, layoutUnsupported},
		{"the DB beside the data", func(v *osdView) { v.DB.Name = "DATA" }, layoutUnsupported},
		{"the disk of the WAL is gone", func(v *osdView) { v.WAL = &osdDevice{Dev: "/dev/sdd"} }, layoutUnsupported},
		{"a DB without LVM", plainDB, layoutUnsupported},
		{"a DB without LVM, begun by an earlier release", func(v *osdView) { plainDB(v); v.saved = true }, ""},
	} {
		v := viewWithDB()
		tt.change(&v)
		v.uses.Inventory = v.disks
		r := OSDReplacement{}
		why := r.whyUnsupported(v)
		if len(why) == 0 {
			why = r.whyNoDB(v)
		}
		wantReason(t, tt.name, why, tt.want)
	}
}

func TestADBDiskWithoutAStableNameIsRefused(t *testing.T) {
	var v osdView
	v.disks.Disks = []pve.Disk{{Dev: "/dev/vdc"}}
	db := dbDevice{kind: "db"}
	db.Name = v.disks.StableName(v.disks.Disks[0])
	if why := fmt.Sprint(new(OSDReplacement).whyNotInGroup(v, db)); !strings.Contains(why, "(/dev/vdc) has no serial number") {
		t.Errorf("the reason is %s", why)
	}
}
