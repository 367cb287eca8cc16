package collector

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

// twoRoots has a directory on the root file system of each node. Proxmox VE has kept only that of the offline node pve5.
type twoRoots struct{ judgedCluster }

func (*twoRoots) ClusterStatus(context.Context) (pve.Members, error) {
	nodes := []pve.Member{{Name: "pve5", Online: pve.Bool{Known: true}}, {Name: "pve6", Online: pve.Bool{V: true, Known: true}}}
	return pve.Members{Name: "home", Quorate: true, Nodes: nodes}, nil
}

func (*twoRoots) Resources(context.Context) ([]pve.Resource, error) {
	used := pve.Int{V: 95, Known: true}
	size := pve.Int{V: 100, Known: true}
	rows := []pve.Resource{
		{ID: "node/pve5", Type: "node", Node: "pve5", Status: "offline"},
		{ID: "node/pve6", Type: "node", Node: "pve6", Status: "online", Disk: used, MaxDisk: size},
	}
	for _, node := range []string{"pve5", "pve6"} {
		rows = append(rows, pve.Resource{
			ID: "storage/" + node + "/local", Type: "storage", Node: node, Storage: "local", Status: "available",
			PluginType: "dir", Content: "backup", Disk: used, MaxDisk: size,
		})
	}
	return rows, nil
}

func TestTheRootOfAnOfflineNodeGetsNoOtherName(t *testing.T) {
	// A node that sends no copy of the cluster omits the storages of the others in any case.
	c := &twoRoots{judgedCluster{sixNodes: sixNodes{self: 1, lost: []int{5}, monitors: []int{1, 2, 3}}}}
	c.api = c
	f := c.start(t)(Filter{})
	wantJudged(t, f, storageUsed, "storage", map[string]float64{"/": 0.95})
	wantJudged(t, f, storageUsed, "storage_node", map[string]float64{"pve6": 0.95})
}
