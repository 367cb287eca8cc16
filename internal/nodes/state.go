package nodes

import (
	"context"
	"maps"
	"slices"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A StateReader reads the state of a cluster from the API of Proxmox VE.
type StateReader struct {
	Nodes Set
	Names []string // of the nodes, in the order of the output
	Now   func() time.Time
	Limit time.Duration // the time limit for each part of the state: HA, nodes, votes and Ceph
	First bool          // stop at the first part that cannot be read
}

// Read reads the state of the cluster from the node m.Node. m is the member list that this node has reported. If a part of the state cannot
// be read, its error is in State.Unread.
func (r StateReader) Read(ctx context.Context, m pve.Members) cluster.State {
	s := cluster.State{At: r.Now(), Name: m.Name, SourceNode: m.Node, Quorate: &m.Quorate, Unread: map[cluster.Part]error{}}
	for _, n := range m.Nodes {
		s.Nodes = append(s.Nodes, cluster.Node{Name: n.Name, Online: n.Online.V})
	}
	slices.SortFunc(s.Nodes, func(a, b cluster.Node) int { return slices.Index(r.Names, a.Name) - slices.Index(r.Names, b.Name) })

	setVotes := func(ctx context.Context, s *cluster.State) error {
		v, err := readVotes(ctx, r.Nodes, m)
		if err != nil {
			return err
		}
		s.SetVotes(&v)
		return nil
	}

	parts := []struct {
		name cluster.Part
		read func(context.Context, *cluster.State) error
	}{
		{cluster.PartHA, r.readHA},
		{cluster.PartNodes, r.readResources},
		{cluster.PartVotes, setVotes},
		{cluster.PartCeph, r.ReadCeph},
	}
	for _, part := range parts {
		ctx, cancel := context.WithTimeout(ctx, r.Limit)
		err := part.read(ctx, &s)
		cancel()
		if err != nil {
			s.Unread[part.name] = err
			if r.First {
				return s
			}
		}
	}
	return s
}

// readHA sets s.HA, and the HA state of each node.
func (r StateReader) readHA(ctx context.Context, s *cluster.State) error {
	ha, err := r.HA(ctx, s.SourceNode)
	if err != nil {
		return err
	}
	s.HA = &ha
	for i := range s.Nodes {
		for _, n := range ha.Nodes {
			if n.Name == s.Nodes[i].Name {
				s.Nodes[i].HA = n.State
			}
		}
	}
	return nil
}

// HA reads the state of HA from a node. After a node was removed from the cluster, the HA manager still lists it as "gone" for an hour.
// Such nodes are left out, so that no command waits for them.
func (r StateReader) HA(ctx context.Context, node string) (pve.HA, error) {
	h, err := r.haByNodeClock(ctx, node)
	h.LRMs = slices.DeleteFunc(h.LRMs, func(l pve.HALRM) bool {
		return slices.Contains(h.Nodes, pve.HANode{Name: l.Node, State: pve.HANodeGone})
	})
	h.Nodes = slices.DeleteFunc(h.Nodes, func(n pve.HANode) bool { return n.State == pve.HANodeGone })
	return h, err
}

// haByNodeClock reads the state of HA. If the HA manager seems to be in standby, it reads the state again, and judges the manager's
// timestamp by the clock of the node instead of the clock of this machine.
func (r StateReader) haByNodeClock(ctx context.Context, node string) (pve.HA, error) {
	api := r.Nodes.API(node)
	h, err := pve.ReadHA(ctx, api, r.Now)
	if err != nil || h.Arming != pve.HAStandby || h.Master == "" {
		return h, err
	}
	// Before Proxmox VE 9.1, only the age of the manager's timestamp shows whether the manager is active. If the clock of this machine
	// differs from that of the cluster, an active manager can seem to be in standby.
	clock, err := pve.Read[proxmox.NodeTime](ctx, api, pve.NodePath(node, "time"))
	if err != nil {
		return pve.HA{}, err
	}
	return pve.ReadHA(ctx, api, func() time.Time { return time.Unix(clock.Time, 0) })
}

// readResources sets the guests, the storages and the resource usage of the nodes from /cluster/resources.
func (r StateReader) readResources(ctx context.Context, s *cluster.State) error {
	rows, err := pve.ReadResources(ctx, r.Nodes.API(s.SourceNode))
	if err != nil {
		return err
	}
	s.SetGuests(pve.Guests(rows))

	for _, row := range rows {
		if row.Type == "storage" {
			s.Storages = append(s.Storages, cluster.Storage{
				Name:      string(row.Storage),
				Node:      row.Node,
				Type:      row.PluginType,
				Content:   string(row.Content),
				Shared:    row.Shared.V,
				Available: row.Status == "available",
			}.WithUsage(row.MaxDisk, row.Disk))
		}

		if row.Type == pve.KindContainer {
			s.Headroom.SetContainerDisk(int(row.VMID.V), row.MaxDisk, row.Disk)
		}

		i := slices.IndexFunc(s.Nodes, func(n cluster.Node) bool { return row.Type == "node" && n.Name == row.Node })
		if i >= 0 {
			n := &s.Nodes[i]
			n.Uptime = row.Uptime.V
			n.Memory, n.MemoryUsed = cluster.Usage(row.MaxMem, row.Mem)
			n.CPUs = int(row.MaxCPU.V)
			n.RootSize, n.RootUsed = cluster.Usage(row.MaxDisk, row.Disk)
			n.Silent = n.Online && row.Status == "unknown"
		}
	}
	return nil
}

// ReadCeph sets s.Ceph. Not every node needs to have Ceph, so it asks s.SourceNode first, and then the other online nodes until one has it.
func (r StateReader) ReadCeph(ctx context.Context, s *cluster.State) error {
	ask := []string{s.SourceNode}
	for _, n := range s.Nodes {
		if n.Online && n.Name != s.SourceNode && slices.Contains(r.Names, n.Name) {
			ask = append(ask, n.Name)
		}
	}

	for _, node := range ask {
		status, err := pve.ReadCephStatus(ctx, r.Nodes.API(node), node)
		switch {
		case pve.CephAbsent(err):
		case pve.CephSilent(err):
			s.Ceph = &cluster.Ceph{Silent: true}
			return err
		case err != nil:
			return err
		default:
			s.Ceph, err = r.readDaemons(ctx, node, status)
			return err
		}
	}
	s.Ceph = &cluster.Ceph{Absent: true}
	return nil
}

// readDaemons converts the status of Ceph, and reads from node what the status lacks: the flags, and the nodes of the monitors and OSDs.
func (r StateReader) readDaemons(ctx context.Context, node string, status pve.CephStatus) (*cluster.Ceph, error) {
	api := r.Nodes.API(node)
	flags, err := pve.ReadCephFlags(ctx, api, status)
	if err != nil {
		return nil, err
	}
	groupFlags, complete, err := pve.ReadGroupFlags(ctx, api, node, status)
	if err != nil {
		return nil, err
	}
	mons, err := pve.ReadCephDaemons(ctx, api, node, "mon")
	if err != nil {
		return nil, err
	}
	osds, err := pve.ReadOSDs(ctx, api, node)
	if err != nil {
		return nil, err
	}

	v := &cluster.Ceph{
		Node:     node,
		Health:   status.Health.Status,
		Monitors: status.Monitors(),
		Quorum:   status.Quorum,
		PGs:      status.PGMap.Num,
		Needed:   map[string]bool{},
	}
	v.SetOSDs(osds)

	// Take the numbers of OSDs from `ceph status`, instead of counting the entries of osds.
	v.Num = status.OSDMap.Num
	v.Up = status.OSDMap.Up
	v.In = status.OSDMap.In
	v.Unclean, v.States = status.Dirty()
	for _, g := range status.PGMap.States {
		v.CountPGs(g.Name, g.Count)
	}
	v.ToRecover = int((status.PGMap.Degraded + status.PGMap.Misplaced).Or(0)) // Ceph omits these counters if they are 0
	v.RecoveryRate = status.PGMap.RecoveryRate.Or(0)

	for _, code := range slices.Sorted(maps.Keys(status.Health.Checks)) {
		check := status.Health.Checks[code]
		v.Checks = append(v.Checks, cluster.Check{
			Code:    code,
			Message: check.Summary.Message,
			Muted:   check.Muted.V,
			Error:   check.Severity == "HEALTH_ERR",
		})
	}
	for _, m := range mons {
		if slices.Contains(status.Quorum, m.Name) {
			v.MonNodes = append(v.MonNodes, m.Host)
		} else if len(status.Quorum) < v.Monitors {
			v.MonsDown = append(v.MonsDown, cluster.Monitor{Name: m.Name, Node: m.Host})
		}
	}

	v.Flags = flags
	v.GroupFlags = groupFlags
	v.GroupFlagsUnread = !complete
	return v, nil
}
