package verdict

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestWhichStorageWithoutGuestsExplainsASilentNode(t *testing.T) {
	const (
		nas    = "nfs: vms\n\tserver 10.0.0.8\n\n"
		san    = "lvm: vms\n\tvgname vms\n\tbase target:0.0.0.scsi-1\n\tshared 1\n\niscsi: target\n\tportal 10.0.0.8\n\n"
		backup = "nfs: other\n\tserver 10.0.0.9\n"
	)
	for _, tt := range []struct {
		name, config string
		worksOnPVE2  []string
		want         bool
	}{
		{"a second NAS", nas + backup, nil, true},
		{"a NAS beside a SAN", san + backup, nil, true},
		{"a share of the SAN's own server", san + "nfs: other\n\tserver 10.0.0.8\n", nil, false},
		{"the share that holds the guests' directory", "dir: vms\n\tpath /mnt/pve/other/vms\n\tshared 1\n\n" + backup, nil, false},
		{"a directory in the guests' share", nas + "dir: other\n\tpath /mnt/pve/vms/dump\n\tshared 1\n", nil, false},
		{"the cluster's own CephFS", nas + "cephfs: other\n", nil, false},
		{"an external CephFS", nas + "cephfs: other\n\tmonhost 10.0.0.9\n", nil, true},
		{"it alone works on a node that reports", nas + backup, []string{"other"}, false},
		{"both work on a node that reports", nas + backup, []string{"other", "vms"}, true},
	} {
		config := pve.ParseFailoverConfig(map[string]string{"storage.cfg": tt.config},
			map[pve.GuestID]pve.GuestNeeds{pve.IDOfVM(100): pve.NeedsOf("qemu", "pve1", pve.Settings{"scsi0": "vms:a"})})
		s := cluster.State{
			Nodes:    []cluster.Node{{Name: "pve1", Online: true, Silent: true, WaitsForStorage: true}, {Name: "pve2", Online: true}},
			Guests:   []pve.Guest{{Kind: pve.KindVM, VMID: 100, Node: "pve1", Status: "running"}},
			Failover: &pve.Failover{FailoverConfig: config},
		}
		for name, v := range config.Storages {
			s.Storages = append(s.Storages, cluster.Storage{Name: name, Node: "pve1", Type: v.Type, Shared: name != "local"})
			if slices.Contains(tt.worksOnPVE2, name) {
				s.Storages = append(s.Storages, cluster.Storage{Name: name, Node: "pve2", Type: v.Type, Shared: true, Available: true})
			}
		}

		withToken := cluster.State{Remote: true, Nodes: s.Nodes, Guests: s.Guests, DisksOn: config.DisksOn}
		for _, v := range s.Storages {
			v.Config = new(config.Storages[v.Name])
			withToken.Storages = append(withToken.Storages, v)
		}

		for way, s := range map[string]cluster.State{"the package": s, "a token": withToken} {
			isSuspected := suspicionOn(s, s.Nodes[0]).guests != nil
			isCritical := slices.ContainsFunc(StorageConditions(s), func(c StorageCondition) bool { return c.hangsOn != nil })
			if isSuspected != tt.want || isCritical == tt.want {
				t.Errorf("%s, with %s: the guests' storage is suspected: %t, and probably hangs: %t", tt.name, way, isSuspected, isCritical)
			}
		}
	}
}
