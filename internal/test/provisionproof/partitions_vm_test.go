package provisionproof

import (
	"context"
	_ "embed"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/vm"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

//go:embed testdata/partitions.sh
var partitionFunctions string

// TestVMOSDOnAPartition creates OSDs with the real ceph-volume, beside partitions that have data.
func TestVMOSDOnAPartition(t *testing.T) {
	m := host.Start(t)
	m.Run(t, stopDaemons)
	r := newRealDisks(t, m, oneOSD)
	call := func(script string) string {
		t.Helper()
		out, err := r.forOSD(false, useFunctions+partitionFunctions+script)
		must(t, err)
		return out
	}
	data := m.Plug(t, vm.Disk{Serial: "DATA", Bytes: 16 << 30})
	db := m.Plug(t, vm.Disk{Serial: "DB", Bytes: 16 << 30, Bus: vm.NVMe})
	call(fmt.Sprintf("start_monitor; lay_out %s %s", data, db))

	use := func(osd spec.OSD) {
		for i := range r.w.Spec.Spec.Nodes {
			r.w.Spec.Spec.Nodes[i].OSDs = nil
		}
		r.w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{osd}
	}
	run := r.with(func(ctx context.Context, s *provision.Session) (int, error) {
		s.Preflight = true
		s.Ignore = []string{"PoolSize"} // the file has the OSDs of only one node
		return applyOSDs(nil)(ctx, s)
	})
	fingerprint := fmt.Sprintf("fingerprint %s %s", data, db)
	before := call(fingerprint)

	for partition, why := range map[string]string{
		"p2": `it has data of the program "sleep"`,
		"p3": "it has swap",
		"p4": "it has data of guest 900",
	} {
		use(spec.OSD{Dev: data + "2", DB: db + partition, DBSize: gib})
		refused(t, r.w, run, db+partition+" cannot get a DB", why)
	}
	use(spec.OSD{Dev: data + "2", DB: db + "p1", DBSize: gib})
	failsPreflight(t, r.w, run, db+"p1 cannot get a DB: it is not empty (ext4)")
	use(spec.OSD{Dev: data + "2", DB: db + "p5", DBSize: 2 * gib})
	failsPreflight(t, r.w, run, "write dbSize: 1G")
	use(spec.OSD{Dev: db + "p1", Wipe: true})
	failsPreflight(t, r.w, run, "contains the operating system")
	use(spec.OSD{Dev: data + "4", Wipe: true})
	refused(t, r.w, run, "the disk is in use (LVM)")

	t.Log("the OSD goes between two partitions with data")
	r.create = func(p pve.Params) string {
		return fmt.Sprintf("%screate_osd %s %s %v", partitionFunctions, p["dev"], p["db_dev"], p["db_dev_size"])
	}
	use(spec.OSD{Dev: data + "2", DB: db + "p5", DBSize: gib})
	expect(t, r.w, run, operation.ExitOK, "create an OSD on the partition "+data+"2", "with a DB of 1.0 GiB on "+db+"p5")
	expect(t, r.w, run, operation.ExitOK, "Nothing to change")
	if after := call(fingerprint); after != before {
		t.Errorf("the other partitions were\n%s\nand are\n%s", before, after)
	}
	if label := call("head -c 22 /dev/ceph-*/osd-block-$uuid"); label != "bluestore block device" {
		t.Errorf("the volume begins with %q", label)
	}

	t.Log("the commands for a logical volume give an OSD that the next run accepts")
	use(spec.OSD{Dev: "/dev/pve/root"})
	refused(t, r.w, run, "/dev/pve/root is not empty (ext4)")
	use(spec.OSD{Dev: "/dev/pve/ceph", DeviceClass: "small"})
	advice := regexp.MustCompile("run `(lvcreate .*?) && ceph auth .* && (.*?)`").FindStringSubmatch(expect(t, r.w, run, operation.ExitError).said)
	byHand(t, r.w, "POST /nodes/pve1/ceph/osd dev=/dev/sdd")
	r.w.Fake.Advance(time.Minute)
	call(advice[1] + " && " + strings.Replace(advice[2], "create", "prepare --osd-fsid $uuid", 1)) // the machine runs no OSD
	expect(t, r.w, run, operation.ExitOK, "Nothing to change")

	volumes, err := nodes.ReadOSDVolumes(t.Context(), r)
	if err != nil || len(volumes) != 3 {
		t.Errorf("the volumes are %+v: %v", volumes, err)
	}
}
