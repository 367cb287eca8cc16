package statuspage

import (
	"net/url"

	"github.com/quorate/quorate/internal/cluster"
)

// A place is the URL fragment that opens a resource in the web interface of Proxmox VE. The script of the status page adds the host.
//
// PVE.StateProvider in pve-manager defines the fields, which are separated by colons: the version, the view, the selected resource, and
// then the selected tab of each panel: log, node, storage, SDN zone, pool, VM and container. A field is either a number that stands for a
// known name, or "=" and the name. View 0 is the server view, and log tab 4 is the task list.
type place string

// Suffixes of a place that select a tab of the resource.
const (
	anyTab    = ""
	poolsTab  = ":4:=ceph-pools"
	osdsTab   = ":4:=ceph-osdtree"
	backupTab = ":4:::::=backup:=backup"
)

// placeOf returns the place of a resource, such as qemu/100. It returns "" if the resource's node is offline, because the web interface
// would hang while it waits for that node.
func placeOf(s cluster.State, node, resource, tab string) place {
	if n, _ := s.Node(node); !n.Online {
		return ""
	}
	return place("v1:0:=" + url.PathEscape(resource) + tab)
}

// anyOnlineNode returns a node for the place of something that all nodes share.
func anyOnlineNode(s cluster.State) string {
	for _, n := range s.Nodes {
		if s.SourceNode == "" && n.Online {
			return n.Name
		}
	}
	return s.SourceNode
}

func placeOfNode(s cluster.State, node, tab string) place { return placeOf(s, node, "node/"+node, tab) }
