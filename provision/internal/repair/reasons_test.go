package repair

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
)

// wantReason checks that code is the only reason, or that there is none if code is "".
func wantReason(t *testing.T, name string, why operation.Reasons, code cluster.Code) {
	t.Helper()
	var want []cluster.Code
	if code != "" {
		want = []cluster.Code{code}
	}
	if !slices.Equal(why.Codes(), want) {
		t.Errorf("%s: the reasons are %q (%s), want %q", name, why.Codes(), why, want)
	}
}

func diskOfSize(dev, serial string, gigabytes int) pve.Disk {
	return pve.Disk{Dev: dev, Serial: pve.Text(serial), Size: pve.Int{V: int64(gigabytes) * 1e9, Known: true}}
}

func TestReasonsAgainstANewDisk(t *testing.T) {
	used := diskOfSize("/dev/sdd", "USED", 1000)
	used.Used = "ext4"
	disks := nodedisk.Inventory{Node: "pve1", Disks: []pve.Disk{
		diskOfSize("/dev/sdb", "NEW", 1000), diskOfSize("/dev/sdc", "SMALL", 500), used,
		diskOfSize("/dev/sde", "TWIN", 1000), diskOfSize("/dev/sdf", "TWIN", 1000),
	}}
	for _, tt := range []struct {
		name, disk, dbDisk string
		oldDB              *osdDevice
		want               cluster.Code
	}{
		{name: "an empty disk", disk: "NEW"},
		{name: "an unknown disk", disk: "OTHER", want: nodedisk.NoSuchDisk},
		{name: "two disks with the serial number", disk: "TWIN", want: nodedisk.DiskNameNotUnique},
		{name: "a disk with a file system", disk: "USED", want: diskNotEmpty},
		{name: "half the size", disk: "SMALL", want: diskTooSmall},
		{name: "--db-disk without an old DB", disk: "NEW", dbDisk: "SMALL", want: osdHadNoDB},
		{name: "the disk of the DB is gone", disk: "NEW", oldDB: &osdDevice{Name: "GONE"}, want: dbDiskMissing},
		{name: "one disk for data and DB", disk: "NEW", dbDisk: "NEW", oldDB: &osdDevice{Name: "GONE"}, want: dbDiskIsDataDisk},
	} {
		v := osdView{disks: disks, uses: nodedisk.Uses{Inventory: disks}}
		v.osdRecord = osdRecord{Node: "pve1", Data: osdDevice{Bytes: 1000e9}, DB: tt.oldDB}
		r := OSDReplacement{Disk: tt.disk, DBDisk: tt.dbDisk}
		found, err := r.findNewDisk(&op.Op{Env: &op.Env{Nodes: idleNodes{}}, Ctx: t.Context()}, v)
		if err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		wantReason(t, tt.name, found.refusal, tt.want)
	}
}

// idleNodes answer that pve1 runs no task. Other requests fail.
type idleNodes struct{ nodes.Set }

func (n idleNodes) API(string) pve.API { return n }

func (idleNodes) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	if method != "GET" || path != "/nodes/pve1/tasks?source=active" {
		return fmt.Errorf("%s %s: no reply", method, path)
	}
	return json.Unmarshal([]byte(`[]`), out)
}

func TestReasonsAgainstTheDiskOfADB(t *testing.T) {
	for _, tt := range []struct {
		name      string
		used      pve.Text
		gigabytes int
		physical  []nodes.PhysicalVolume
		want      cluster.Code
	}{
		{"an empty disk", "", 100, nil, ""},
		{"a small disk", "", 10, nil, diskTooSmall},
		{"a file system", "ext4", 100, nil, diskNotEmpty},
		{"a group of Ceph with room", "LVM", 100, []nodes.PhysicalVolume{{Device: "/dev/sdb", Group: "ceph-1", Free: 50e9}}, ""},
		{"a full group of Ceph", "LVM", 100, []nodes.PhysicalVolume{{Device: "/dev/sdb", Group: "ceph-1", Free: 1e9}}, volumeGroupFull},
		{"another group", "LVM", 100, []nodes.PhysicalVolume{{Device: "/dev/sdb", Group: "pve", Free: 50e9}}, volumeGroupNotOfCeph},
	} {
		disk := diskOfSize("/dev/sdb", "DB", tt.gigabytes)
		disk.Used = tt.used
		v := osdView{disks: nodedisk.Inventory{Disks: []pve.Disk{disk}}, uses: nodedisk.Uses{Physical: tt.physical}}
		v.DB = &osdDevice{Name: "DB", Bytes: 20e9}
		r := OSDReplacement{Disk: "NEW"}
		wantReason(t, tt.name, r.whyNoDB(v), tt.want)
	}
}

func TestReasonsAgainstTheRemovalOfANode(t *testing.T) {
	r := NewNodeRemoval("pve3", "", false)
	withVotes := func(present int) nodeView {
		v := &pve.Votes{Expected: 3, Majority: 2}
		v.SetNodes([]votequorum.Node{
			{Name: "pve1", Votes: 1, Online: true}, {Name: "pve2", Votes: 1, Online: present == 3}, {Name: "pve3", Votes: 1, Online: true},
		})
		return nodeView{state: cluster.State{Votes: v}}
	}
	wantReason(t, "all votes", r.whyVoteIsNeeded(withVotes(3)), "")
	wantReason(t, "another node is offline", r.whyVoteIsNeeded(withVotes(2)), cluster.QuorumWouldBeLost)

	ceph := nodeCeph{monitors: []string{"pve1", "pve2", "pve3"}, quorum: []string{"pve1", "pve3"}, own: map[string][]string{"mon": {"pve3"}}}
	wantReason(t, "another monitor is down", ceph.whyMonitorsStay(0), cluster.MonitorQuorumWouldBeLost)
	wantReason(t, "a new monitor comes first", ceph.whyMonitorsStay(1), "")

	_, why := r.weightsWithout(nodeView{}, pve.Weights{"pve3": 0}, true)
	wantReason(t, "a strict rule", why, onlyNodeOfRule)
	_, why = r.weightsWithout(nodeView{}, pve.Weights{"pve3": 0}, false)
	wantReason(t, "a preference", why, "")
}
