package provisionproof

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func replaceWithDB(id int, disk, db string) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		return s.ReplaceOSD(ctx, &steps.OSDReplacement{ID: id, Disk: disk, DBDisk: db})
	}
}

func TestADiskThatCannotGetTheDBIsRefusedBeforeTheOSDIsDestroyed(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd, dbSize: 60G}, {byId: ata-FAKE_SSD_S00N02, db: /dev/sdd, dbSize: 60G}")
	w.Fake.RenameVolumeGroup(1, "/dev/sdd", "nvme")
	for _, d := range []pvesim.Disk{
		{Dev: "/dev/sde", Serial: "NEW1"}, {Dev: "/dev/sdf", Serial: "NEW2"}, {Dev: "/dev/sdg", Serial: "DB", Bytes: 100 << 30},
		{Dev: "/dev/sdh", Serial: "FILES", Used: "ext4"}, {Dev: "/dev/sdi", Serial: "TINY", Bytes: 10 << 30},
	} {
		w.Fake.AddDisk(1, d)
	}
	const foreign = "the name of its volume group (nvme) does not begin with ceph-; name another disk with --db-disk"
	refused(t, w, replace(0, ""), foreign)
	refused(t, w, replace(0, "NEW1"), foreign)
	refused(t, w, replaceWithDB(0, "NEW1", "FILES"), "it is in use (ext4)")
	refused(t, w, replaceWithDB(0, "NEW1", "TINY"), "it is smaller than 60.0 GiB")
	expect(t, w, replaceWithDB(0, "NEW1", "DB"), operation.ExitOK)

	refused(t, w, replaceWithDB(1, "NEW2", "DB"), "its volume group has 40.0 GiB free, but needs 60.0 GiB")
	expect(t, w, replace(1, "NEW2"), operation.ExitOK) // the group ends with its last volume
	if first, second := osdOn(t, w, "NEW1"), osdOn(t, w, "NEW2"); first.DBSerial != "DB" || second.DBSerial != "S00103" {
		t.Errorf("the new OSDs are %+v and %+v", first, second)
	}
}
