package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

// A Node is a node of the cluster.
type Node struct {
	Name       string `json:"name"`
	Online     bool   `json:"online"`       // in corosync and in the cluster file system
	HA         string `json:"ha,omitempty"` // state in the HA manager, "" if HA was never used
	Uptime     int64  `json:"uptimeSeconds"`
	Memory     int64  `json:"memoryBytes"` // 0 if the node is offline
	MemoryUsed int64  `json:"memoryUsedBytes"`
	RootSize   int64  `json:"rootBytes,omitempty"` // of the root file system
	RootUsed   int64  `json:"rootUsedBytes,omitempty"`
	CPUs       int    `json:"cpus,omitempty"` // threads
	Guests     int    `json:"guests"`
	Running    int    `json:"runningGuests"` // guests with a process, also paused ones; see verdict.GuestsOnNode
	// Silent is true if the node is online, but its pvestatd reports nothing. An exporter finds that within a minute. A single read
	// shows it only after five minutes, when Proxmox VE drops the last values.
	Silent bool `json:"silent,omitempty"`
	// ShutsDown is true for a silent node whose shutdown has stopped pvestatd.
	ShutsDown bool `json:"-"`
	// WaitsForStorage is true for a silent node whose pvestatd probably waits for a storage: it still runs, or other nodes are silent too.
	WaitsForStorage bool `json:"-"`
	// OnlyInCorosync is true if the node is not online, but a member of corosync: it runs and votes, and its pve-cluster does not work.
	OnlyInCorosync bool `json:"onlyInCorosync,omitempty"`
}

// Usable reports whether guests can be moved to the node.
func (n Node) Usable() bool {
	haAllowsGuests := n.HA == "" || n.HA == pve.HANodeOnline
	return n.Online && haAllowsGuests
}

// UpFor returns Uptime as a duration.
func (n Node) UpFor() time.Duration { return time.Duration(n.Uptime) * time.Second }

// SilenceText says what is unknown about a node that is Silent.
func (n Node) SilenceText() string {
	return "pvestatd on " + n.Name + " reports nothing, so the state of its guests and storages is unknown"
}

// Problem says why the node is not usable.
func (n Node) Problem() Problem {
	p := Problem{Severity: Warning, Subject: n.Name, Accept: AcceptNodes}
	switch {
	case n.OnlyInCorosync:
		p.Code = NodeOffline
		p.Severity = Critical
		p.Text = n.Name + " is offline in Proxmox VE, but a member of corosync"
		p.Fix = "start pve-cluster there first"
	case !n.Online:
		p.Code = NodeOffline
		p.Severity = Critical
		p.Text = n.Name + " is offline"
		p.Fix = "start it first"
	case n.HA == pve.HANodeMaintenance:
		p.Code = NodeInMaintenance
		p.Text = n.Name + " is in maintenance mode"
		p.Fix = "end that first with `quorate maintenance disable " + n.Name + "`"
	default:
		p.Code = NodeNotOnlineInHA
		p.Text = fmt.Sprintf("the HA state of %s is %q", n.Name, n.HA)
		p.Fix = "wait until it is online"
	}
	return p
}

// An Answer is what a node reports about itself.
type Answer struct {
	Node    string   `json:"node"`
	API     bool     `json:"api"`             // its API answers
	SSH     bool     `json:"ssh,omitempty"`   // SSH works; tried only if the API does not answer
	Error   string   `json:"error,omitempty"` // of the API
	Quorate *bool    `json:"quorate,omitempty"`
	Reaches []string `json:"hears,omitempty"`         // the nodes that it sees as online
	Guests  *int     `json:"runningGuests,omitempty"` // running guests on the node; read only if no node has quorum
	Cluster string   `json:"-"`                       // name of its cluster, "" if it is in none
}

// Node returns the node with a name, and whether the cluster has it.
func (s State) Node(name string) (Node, bool) {
	return lookup.First(s.Nodes, func(n Node) bool { return n.Name == name })
}

// NodeNames returns the names of all nodes, also of those that are offline.
func (s State) NodeNames() (names []string) {
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// IsOffline reports whether the cluster has lost a node.
func (s State) IsOffline(name string) bool {
	n, known := s.Node(name)
	return known && !n.Online
}

// IsKnownOffline reports whether a node is known to be offline. That needs quorum: without it, SourceNode may be the node that is cut off.
func (s State) IsKnownOffline(node string) bool { return s.HasQuorum() && s.IsOffline(node) }

// SilentNode returns the first node that is online, but whose pvestatd reports nothing.
func (s State) SilentNode() (Node, bool) {
	return lookup.First(s.Nodes, func(n Node) bool { return n.Silent })
}

// Unreachable reports whether neither the API of a node nor SSH answers. Further requests to that node would only time out.
func (s State) Unreachable(node string) bool {
	return slices.ContainsFunc(s.Answers, func(a Answer) bool { return a.Node == node && !a.API && !a.SSH })
}

// Answering returns the names of the online nodes that are not Unreachable.
func (s State) Answering() (names []string) {
	for _, n := range s.Nodes {
		if n.Online && !s.Unreachable(n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}
