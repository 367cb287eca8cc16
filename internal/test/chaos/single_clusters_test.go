package chaos

import (
	"context"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// A rowCluster is the cluster of a single fault. The zero value has three nodes, HA with its master on pve1, and no Ceph.
// The fault is on pve2, which has the HA guest srv-aa and the guest srv-ab with "Start at boot". pve1 has the HA guest srv-ac.
type rowCluster struct {
	idle       bool // srv-aa is on pve1, so the watchdog of pve2 is not armed
	master     bool // pve2 is the HA master
	ceph       bool // pve2 has the active manager
	qdevice    bool // with two nodes
	containers bool // in place of VMs
	replicates bool // srv-ab has a replication job
	quickBoot  bool // 45 s, as on a mini PC
	large      bool // with seven nodes
	withoutHA  bool // the cluster has never had HA, so all its guests have "Start at boot"
	backsUp    bool // the exporter of pve2 tracks failed backups
}

const (
	haGuestName    = "srv-aa"
	plainGuestName = "srv-ab"
)

func (w *world) faultyNode() *node  { return w.nodes[1] }
func (w *world) haGuest() *guest    { return w.guests[0] }
func (w *world) plainGuest() *guest { return w.guests[1] }

func (c rowCluster) shape(s setup) shape {
	made := shape{nodes: 3, links: 1, ha: !c.withoutHA, qdevice: c.qdevice, bootTime: 2 * time.Minute, setup: s}
	if c.qdevice {
		made.nodes = 2
	}
	if c.large {
		made.nodes = 7
	}
	if c.quickBoot {
		made.bootTime = 45 * time.Second
	}
	if c.ceph {
		made.osdsPerNode = 2
	}
	return made
}

// populate adds the guests, and places the HA master and the Ceph manager.
func (c rowCluster) populate(w *world) {
	if c.idle {
		c.addGuest(w, w.nodes[0], true)
	} else {
		c.addGuest(w, w.faultyNode(), true)
	}
	c.addGuest(w, w.faultyNode(), false)
	c.addGuest(w, w.nodes[0], true)

	switch {
	case c.master:
		w.master = w.faultyNode()
	case !c.withoutHA:
		w.master = w.nodes[0]
	}
	if c.ceph {
		w.ceph.mgr = w.ceph.mgrs[1]
	}

	for _, n := range w.nodes {
		w.newJournal(n, 0)
		n.journal.Volatile = false
		n.journal.neverPanics = true
	}
}

func (c rowCluster) addGuest(w *world, n *node, ha bool) {
	ha = ha && !c.withoutHA
	kind := "qemu"
	if c.containers {
		kind = "lxc"
	}

	g := w.addGuest(n, kind)
	g.wanted = true
	g.running = true
	g.startedAt = longAgo
	g.onBoot = !ha
	if ha {
		g.ha = true
		g.haState = "started"
		g.haRequested = "started"
	}
	n.tasks = append(n.tasks, task{kind: g.taskPrefix() + "start", status: "OK", vmid: g.vmid, start: longAgo, end: longAgo + time.Minute})
}

func (c rowCluster) equip(e *exporter, all *collector.Sources) error {
	if c.replicates && e.self == e.faultyNode() {
		all.PVENode.API = replicationAPI{exporterAPI{viewpoint: e.viewpoint}}
	}
	if c.backsUp {
		return trackBackups(e, all, e.backupSetup)
	}
	return nil
}

// backupSetup returns the guests of a cluster without backup jobs.
func (v viewpoint) backupSetup(ctx context.Context) (s watch.BackupSetup, err error) {
	s.Guests = map[int]pve.PlacedGuest{}
	for _, g := range v.guests {
		s.Guests[g.vmid] = pve.PlacedGuest{ID: g.id(), Node: g.node.name}
	}
	s.Members, err = v.membersFile(ctx)
	return s, err
}

// replicationAPI has one job, which pvescheduler runs each minute.
type replicationAPI struct{ exporterAPI }

func (a replicationAPI) Replication(context.Context, string) ([]pve.ReplicationJob, error) {
	v := a.viewpoint
	ranAt := v.now
	if !v.self.serves(unitScheduler) {
		ranAt = v.self.brokenAt
	}

	last := v.clock(ranAt).Unix()
	return []pve.ReplicationJob{{
		ID: "101-0", Guest: known(101), Source: v.self.name, Target: "pve3",
		LastSync: known(last), LastTry: known(last), NextSync: known(last + 60), FailCount: known(0),
	}}, nil
}
