package provisionproof

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/vm"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func TestADBOnADiskWithPartitionsIsRefused(t *testing.T) {
	for disk, osds := range map[string]string{
		"/dev/sda": "{dev: /dev/sdb, db: /dev/sda, dbSize: 100G}",
		"/dev/sdf": "{match: {type: hdd, count: 2}, db: /dev/disk/by-id/ata-FAKE_SSD_SHARED, dbSize: 100G}",
	} {
		w := mixedWorld(t, osds)
		says := []string{"cannot get a DB: it has partitions", "`sgdisk --new 0:0:0 " + disk + " && partx --update " + disk + "`"}
		failsPreflight(t, w, applyChecked, says...)
		refused(t, w, plainApply, says...)
	}
}

func TestADBOnAPartitionThatProxmoxVEHasAddedStays(t *testing.T) {
	w := mixedWorld(t, "{dev: /dev/sdd}")
	apply(t, w)
	for _, request := range []string{"/dev/sdb --db_dev /dev/sda", "/dev/sdb --db_dev /dev/sdf", "/dev/sdc --db_dev /dev/sdf"} {
		w.Fake.RunCommand(1, "pvesh create /nodes/pve1/ceph/osd --db_dev_size 20 --dev "+request, "")
		w.Fake.Advance(5 * time.Minute)
	}

	// The system's partitions and the first DB are open, so only the second request has worked.
	if got, want := osdsOfFirstNode(w), []string{"HDD1 hdd", "SSD ssd"}; !slices.Equal(got, want) {
		t.Errorf("pve1 has the OSDs %q, want %q", got, want)
	}
	wantImport(t, w, "HDD1 db: /dev/disk/by-id/ata-FAKE_SSD_SHARED dbSize: 20G")
}

// TestVMDBBesideAnOpenPartition mounts one partition of the disk for the DB.
func TestVMDBBesideAnOpenPartition(t *testing.T) {
	m := host.Start(t)
	m.Run(t, stopDaemons)
	r := newRealDisks(t, m, oneOSD)
	call := func(script string) string {
		t.Helper()
		out, err := r.inMachine(script, "", false)
		must(t, err)
		return strings.TrimSpace(out)
	}
	data := m.Plug(t, vm.Disk{Serial: "DATA", Bytes: 16 << 30})
	db := m.Plug(t, vm.Disk{Serial: "DB", Bytes: 16 << 30})
	call(fmt.Sprintf("sgdisk -n 1:0:+8M %s && udevadm settle && mkfs.ext4 -q -O ^has_journal %[1]s1 && mount --mkdir %[1]s1 /mnt/files", db))

	planWithDB := func(device string, preflight bool) command {
		for i := range r.w.Spec.Spec.Nodes {
			r.w.Spec.Spec.Nodes[i].OSDs = nil
		}
		r.w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: data, DB: device, DBSize: gib}}
		return r.with(func(ctx context.Context, s *provision.Session) (int, error) {
			s.Preflight = preflight
			s.Ignore = []string{"PoolSize"} // the file has the OSDs of only one node
			s.Options.Target = []string{"ceph-osds"}
			return s.Plan(ctx, "", false)
		})
	}
	const why = "cannot get a DB: it has partitions"
	refused(t, r.w, planWithDB(db, false), why)
	said := expect(t, r.w, planWithDB(db, true), operation.ExitPreflight, why).said

	t.Log("the kernel does not see the partition that Proxmox VE would add")
	script := "sgdisk -n 2:0:+1G %s >/dev/null && udevadm settle && lsblk --list --noheadings --output PATH %[1]s && sgdisk -d 2 %[1]s >/dev/null"
	if devices := call(fmt.Sprintf(script, db)); devices != db+"\n"+db+"1" {
		t.Errorf("the kernel has %q", devices)
	}

	t.Log("the advice gives a partition that is accepted")
	call(regexp.MustCompile("`(sgdisk .*?)`").FindStringSubmatch(said)[1] + " && udevadm settle")
	expect(t, r.w, planWithDB(db+"2", true), operation.ExitOK, "with a DB of 1.0 GiB on "+db+"2")
}
