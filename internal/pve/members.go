package pve

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
)

// Members are the nodes of a cluster as pmxcfs on one of them sees them, from the file .members or the API.
type Members struct {
	Node    string // the node whose view this is
	Name    string // of the cluster, "" outside of a cluster
	Quorate bool
	Version Int // of corosync.conf
	Nodes   []Member
}

// A Member is a node of the cluster.
type Member struct {
	Name string
	ID   Int
	IP   string
	// Online is unknown without quorum: when the local corosync stops, pmxcfs still shows each node as online.
	Online Bool
	Level  string // of its subscription, only from the API
}

// Serves returns whether the node can write the configuration. A standalone node needs no quorum.
func (m Members) Serves() bool { return m.Name == "" || m.Quorate }

// Offline returns the names of the nodes that are known to be offline.
func (m Members) Offline() (names []string) {
	for _, n := range m.Nodes {
		if n.Online.Known && !n.Online.V {
			names = append(names, n.Name)
		}
	}
	return names
}

// Has returns whether the cluster has a node of this name, and whether that node is online.
func (m Members) Has(name string) (listed, online bool) {
	for _, n := range m.Nodes {
		if n.Name == name {
			return true, n.Online.V
		}
	}
	return false, false
}

// OnlineNodes returns for each node whether it is online.
func (m Members) OnlineNodes() map[string]bool {
	online := make(map[string]bool, len(m.Nodes))
	for _, n := range m.Nodes {
		online[n.Name] = n.Online.V
	}
	return online
}

// OnlineNodesOf returns for each node among the resources whether it is online. They have the same list of pmxcfs as /cluster/status.
// An online node has the status "unknown" there if its pvestatd reports nothing. A node with any other word is left out.
func OnlineNodesOf(resources []Resource) map[string]bool {
	online := map[string]bool{}
	for i := range resources {
		switch r := &resources[i]; {
		case r.Type != "node":
		case r.Status == "online", r.Status == "unknown":
			online[r.Node] = true
		case r.Status == "offline":
			online[r.Node] = false
		}
	}
	return online
}

// ReadMembers reads the members from the API. Unlike Client.ClusterStatus, it returns no members if a row cannot be read.
func ReadMembers(ctx context.Context, api API) (Members, error) {
	rows, err := readAllRows(ctx, api, "/cluster/status", (*statusRow).complete)
	return membersOf(rows), err
}

// A statusRow is a row of /cluster/status: the cluster itself, or a node.
type statusRow struct {
	Type    string `json:"type"`
	Name    Text   `json:"name"`
	Quorate Bool   `json:"quorate"`
	Version Int    `json:"version"`
	NodeID  Int    `json:"nodeid"` // 0 on a standalone node
	Online  Bool   `json:"online"`
	Local   Bool   `json:"local"` // this node answered
	IP      string `json:"ip"`
	Level   string `json:"level"`
}

func (*statusRow) optionalFields() []string { return []string{"version", "level"} }

// complete reports whether the row has the fields that its type requires.
func (r *statusRow) complete() bool {
	switch {
	case r.Type == "", r.Name == "":
		return false
	case r.Type == "cluster":
		return r.Quorate.Known
	case r.Type == "node":
		return r.Online.Known
	}
	return true
}

func membersOf(rows []statusRow) (m Members) {
	for _, r := range rows {
		switch r.Type {
		case "cluster":
			m.Name = string(r.Name)
			m.Quorate = r.Quorate.V
			m.Version = r.Version
		case "node":
			m.Nodes = append(m.Nodes, Member{Name: string(r.Name), ID: r.NodeID, IP: r.IP, Online: r.Online, Level: r.Level})
			if r.Local.V || len(rows) == 1 {
				m.Node = string(r.Name)
			}
		}
	}
	return m
}

// ReadMembersFile reads the file .members once.
func ReadMembersFile(fsys fs.FS) (Members, error) { return new(MembersFile).Read(fsys) }

// A MembersFile reads the file .members repeatedly, and parses it only if its text has changed. It is not safe for concurrent use.
type MembersFile struct{ last parsedFile[Members] }

// Read returns the members. The caller must not change them.
func (f *MembersFile) Read(fsys fs.FS) (Members, error) {
	const name = ".members"
	b, err := ReadFile(fsys, name)
	if err != nil {
		return Members{}, err
	}
	if len(b) > 0 && bytes.Equal(b, f.last.text) {
		return f.last.value, nil
	}
	m, err := ParseMembers(b)
	if err != nil {
		return m, fileError(Type, name, err)
	}
	f.last = parsedFile[Members]{b, m}
	return m, nil
}

// ParseMembers reads the text of the file .members.
func ParseMembers(b []byte) (Members, error) {
	var file struct {
		NodeName Text `json:"nodename"`
		Cluster  *struct {
			Name    Text `json:"name"`
			Version Int  `json:"version" allow:"wrong"`
			Quorate Bool `json:"quorate"`
		} `json:"cluster"`
		Nodes map[string]struct {
			ID     Int    `json:"id" allow:"wrong"`
			Online Bool   `json:"online"`
			IP     string `json:"ip" allow:"wrong"`
		} `json:"nodelist"`
	}
	if err := UnmarshalStrict(b, &file); err != nil {
		return Members{}, err
	}
	if file.NodeName == "" {
		return Members{}, errors.New("no nodename")
	}

	m := Members{Node: string(file.NodeName)}
	if c := file.Cluster; c != nil {
		if c.Name == "" || !c.Quorate.Known {
			return Members{}, errors.New("cluster: no name or no quorate")
		}
		m.Name = string(c.Name)
		m.Version = c.Version
		m.Quorate = c.Quorate.V
	}

	for _, name := range slices.Sorted(maps.Keys(file.Nodes)) {
		n := file.Nodes[name]
		if !m.Serves() {
			n.Online = Bool{}
		}
		m.Nodes = append(m.Nodes, Member{Name: name, ID: n.ID, IP: n.IP, Online: n.Online})
	}
	return m, nil
}
