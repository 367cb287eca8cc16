package nodefacts

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Node is a member of the cluster, as a scrape with quorum has seen it.
type Node struct {
	Name   string
	Online bool
	Silent bool  // it is online, and its pvestatd reports nothing
	Uptime int64 // in seconds; 0 if it is unknown
	UsesHA bool  // its cluster has a guest under HA
	// IsEndpoint is set for the node that gets the requests, and forwards those for the other nodes.
	IsEndpoint bool
	// Storages has the types of its storages, such as lvmthin. A value is true if a storage of that type is available.
	Storages map[string]bool
	LVM      []LVMStorage
	// HasOtherServer is set if it has a shared storage for guests that is not on a SAN, such as NFS or RBD.
	HasOtherServer bool

	client       *pve.Client // for its own URL; nil if none works
	listedAt     time.Time   // the time of that scrape
	hasNewReport bool        // its uptime has changed since the scrape before
}

// hasURL reports whether a request can reach the node without being forwarded.
func (n Node) hasURL() bool { return n.IsEndpoint || n.client != nil }

// Nodes returns the members of a cluster with quorum. silent has a key for each node whose pvestatd reports nothing.
func Nodes(members pve.Members, resources []pve.Resource, silent map[string]bool) []Node {
	usesHA := slices.ContainsFunc(resources, func(r pve.Resource) bool { return r.Type != "node" && r.HAState != "" })
	all := make([]Node, len(members.Nodes))
	byName := make(map[string]*Node, len(all))
	for i, m := range members.Nodes {
		_, isSilent := silent[m.Name]
		all[i] = Node{Name: m.Name, Online: m.Online.V, Silent: isSilent, UsesHA: usesHA, Storages: map[string]bool{}}
		all[i].IsEndpoint = m.Name == members.Node
		byName[m.Name] = &all[i]
	}

	for i := range resources {
		r := &resources[i]
		switch n := byName[r.Node]; {
		case n == nil:
		case r.Type == "storage":
			n.Storages[r.PluginType] = n.Storages[r.PluginType] || r.Status == "available"
			if pve.IsLVM(r.PluginType) {
				n.LVM = append(n.LVM, LVMStorage{Name: string(r.Storage), Shared: r.Shared.V, Available: r.Status == "available"})
			} else if r.Shared.V && r.PluginType != "iscsi" && pve.ParseContent(string(r.Content)).MayHoldGuests() {
				n.HasOtherServer = true
			}
		case r.Type == "node" && n.Online:
			n.Uptime = r.Uptime.V
		}
	}
	return all
}

// A moment is a time in one boot of a node.
type moment struct {
	At       time.Time `json:"at"`                  // by our clock
	Uptime   int64     `json:"uptime"`              // of the node's last report; 0 if it was unknown
	HasEnded bool      `json:"bootEnded,omitempty"` // a later boot was seen
}

const (
	// maxUptimeAge is a little longer than the five minutes for which Proxmox VE repeats the last report of a node.
	maxUptimeAge = 6 * time.Minute
	// maxReportSkew is how much older a report can be at another node that has quorum.
	maxReportSkew = 30 * time.Second
)

// hasBootedSince reports whether the node has certainly booted after m: its uptime has fallen, or is shorter than the time since m.
func (n Node) hasBootedSince(m moment) bool {
	if m.HasEnded {
		return true
	}
	if n.Uptime <= 0 || m.At.IsZero() {
		return false
	}

	uptime := time.Duration(n.Uptime) * time.Second
	return uptime+maxReportSkew < time.Duration(m.Uptime)*time.Second || uptime+maxUptimeAge < n.listedAt.Sub(m.At)
}
