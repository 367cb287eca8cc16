package server

import (
	"net/url"

	"github.com/quorate/quorate/internal/cluster"
)

// A place is the fragment of a URL in the web interface of Proxmox VE. The script of the page adds the host.
//
// PVE.StateProvider of pve-manager defines its fields: the version, the view, the selected resource, and then the tab of the log, of a
// node, a storage, an SDN zone, a pool, a VM and a container. A text begins with "=". 0 is the server view, and 4 the list of tasks.
type place string

// Tabs of a place.
const (
	anyTab    = ""
	poolsTab  = ":4:=ceph-pools"
	osdsTab   = ":4:=ceph-osdtree"
	backupTab = ":4:::::=backup:=backup"
)

// placeOf returns the place of a resource, such as qemu/100. It is "" if its node is offline: the interface would only wait for it.
func placeOf(s cluster.State, node, resource, tab string) place {
	if n, _ := s.Node(node); !n.Online {
		return ""
	}
	return place("v1:0:=" + url.PathEscape(resource) + tab)
}

func placeOfNode(s cluster.State, node, tab string) place { return placeOf(s, node, "node/"+node, tab) }
