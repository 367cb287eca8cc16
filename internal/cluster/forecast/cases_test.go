package forecast

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestAnAcceptedReasonHidesNothingUnknown(t *testing.T) {
	for name, tt := range map[string]struct {
		config string
		unsure bool // Ceph
		want   bool
	}{
		"all is known":     {"", false, true},
		"Ceph is unsure":   {"", true, false},
		"a file is unread": {"hookscript: local:snippets/a", false, false},
	} {
		s := clustertest.WithGuest(tt.config, map[string]string{pve.AcceptedFile: "QuorumWouldBeLost"})
		s.Votes.Majority = 3
		if tt.unsure {
			delete(s.Ceph.Needed, "pve2")
		}
		risks := LossRisks(s, Losses(s))
		if got := slices.ContainsFunc(risks, func(p cluster.Problem) bool { return p.Accepted }); got != tt.want || len(risks) != 1 {
			t.Errorf("%s: got %+v", name, risks)
		}
	}
}

func TestAnAcceptedIssueOnOneNodeHidesNoneOnAnother(t *testing.T) {
	s := clustertest.WithGuest("mp0: /srv,mp=/srv\nscsi0: zfs:a", map[string]string{
		"datacenter.cfg": "crs: ha=static\n",
		pve.AcceptedFile: "LocalPath vm:100",
	})
	has("/srv", false, "pve2")(&s)
	replicas(1_000_000, "pve2")(&s)
	s.Failover.Nodes["pve1"].Replicas[100] = append(s.Failover.Nodes["pve1"].Replicas[100], pve.Replica{Target: "pve3"})
	if l := NodeLoss(s, "pve1"); len(l.Reasons) != 1 {
		t.Errorf("pve3 has no finished replica, but the guest %s", l.Guests[0].Result())
	}
}

// wantResults checks the forecast for each configuration of vm:100.
func wantResults(t *testing.T, files map[string]string, change func(*cluster.State), results map[string]string) {
	t.Helper()
	for config, want := range results {
		s := clustertest.WithGuest(config, files)
		if change != nil {
			change(&s)
		}
		if got := NodeLoss(s, "pve1").Guests[0].Result(); got != want {
			t.Errorf("%q:\ngot  %s\nwant %s", config, got, want)
		}
	}
}

// The bridge vmbr3 is missing on pve2, so the guest starts only if it can be migrated from there.
func TestWhatPreventsARelocation(t *testing.T) {
	const (
		net     = "net0: bridge=vmbr3\n"
		missing = "the bridge vmbr3 (net0) does not exist on pve2"
		late    = "starts on pve3: it starts late, because HA tries pve2 first and " + missing
	)
	images := func(s *cluster.State) {
		has("local:iso/a.iso", true, "pve2", "pve3")(s)
		has("nas:iso/a.iso", true, "pve2", "pve3")(s)
	}
	wantResults(t, nil, images, map[string]string{
		net + "ide2: local:iso/a.iso,media=cdrom": "stays off: " + missing,
		net + "ide2: nas:iso/a.iso,media=cdrom":   late,
		net + "hostpci0: 01:00":                   late,
		net + "unused0: thin:vm-100-disk-0":       "may not start: " + missing,
		net + "unused0: ceph:vm-100-disk-0":       late,
	})
}

func TestPathsOfContainers(t *testing.T) {
	files := map[string]string{"storage.cfg": clustertest.StorageFile + "\ncephfs: fs\n\tpath /mnt/pve/fs\n\ndir: below\n\tpath /mnt/pve/fs/own\n"}
	wantResults(t, files, nil, map[string]string{
		"dev0: /dev/net/tun\ndev1: path=/dev/fuse,mode=0666": "starts on pve2",
		"dev0: /dev/ttyUSB0":                           "unknown: it is not known whether pve2 has /dev/ttyUSB0",
		"mp0: /mnt/pve/fs/media,mp=/srv":               "starts on pve2",
		"mp0: /mnt/pve/fs2,mp=/srv":                    "unknown: it is not known whether pve2 has /mnt/pve/fs2",
		"mp0: /mnt/pve/fs/own/a,mp=/srv":               "unknown: it is not known whether pve2 has /mnt/pve/fs/own/a",
		"mp0: /mnt/only3/a,mp=/srv,shared=1":           "may not start: storage only3 (mp0) is not enabled on pve2",
		"mp0: /mnt/pve/fs,mp=/srv\nnet0: bridge=vmbr3": "stays off: the bridge vmbr3 (net0) does not exist on pve2",
	})
	wantResults(t, files, has("/mnt/only3/a", true, "pve2"), map[string]string{
		"mp0: /mnt/only3/a,mp=/srv,shared=1": "may not start: storage only3 (mp0) is not enabled on pve2",
	})
	wantResults(t, files, func(s *cluster.State) { s.Ceph.Needed["pve1"] = true }, map[string]string{
		"mp0: /mnt/pve/fs,mp=/srv,shared=1": "may not start: Ceph cannot lose the OSDs of pve1 (0): placement groups would go offline",
	})
}

func TestAGuestWithTwoDevicesOfOneMapping(t *testing.T) {
	const (
		config = "hostpci0: mapping=gpu\nhostpci1: mapping=gpu"
		one    = "gpu\n\tmap node=pve2,path=0000:01:00\n"
	)
	wantResults(t, map[string]string{"mapping/pci.cfg": one}, nil, map[string]string{
		config: "stays off: the mapping pci/gpu (hostpci1) has too few devices on pve2",
	})
	wantResults(t, map[string]string{"mapping/pci.cfg": one + "\tmap node=pve2,path=0000:02:00,iommugroup=7\n"}, nil, map[string]string{
		config: "starts on pve2",
	})
}

// If HA recovers the guest of pve4 first, that one takes pve2, and the large guest gets the small pve3.
func TestTheOrderOfTwoLostNodesDecidesOnMemory(t *testing.T) {
	s := clustertest.WithGuest("", nil)
	s.Ceph = &cluster.Ceph{Absent: true}
	s.Votes = clustertest.VotesOf("pve1", "pve2", "pve3", "pve4", "pve5")
	s.Nodes[1].Memory = 128 << 30
	s.Nodes = append(s.Nodes, cluster.Node{Name: "pve4", Online: true, Memory: 32 << 30})
	s.Guests[0].Memory = 40 << 30
	s.SetGuests(append(s.Guests, pve.Guest{VMID: 101, Kind: "qemu", Node: "pve4", Status: "running", Memory: 1 << 30}))
	s.HA.Services = append(s.HA.Services, pve.HAService{SID: "vm:101", State: "started", Node: "pve4", Requested: "started"})
	s.Failover.Guests[101] = pve.GuestNeeds{}
	if got := NodeLoss(s, "pve1").Guests[0].Result(); got != "starts on pve2" {
		t.Errorf("one node: %s", got)
	}
	l := Of(s, Failure{Nodes: []string{"pve1", "pve4"}})
	want := "may not start: HA can choose pve3, which does not have 40.0 GiB of free memory"
	if got := l.Guests[0].Result(); got != want || len(l.Reasons) != 1 || l.Guests[1].Outcome != Starts {
		t.Errorf("two nodes: %s; %+v", got, l)
	}
}
