package build

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// A storageMerge plans the storages of the cluster for the nodes that join, in the order of their joins.
//
// The cluster is changed before a join, while the node still has its own storage.cfg. So an interrupted run loses nothing and needs no
// record. Proxmox VE accepts any name in the node list of a storage, and activates a storage only on the nodes in that list.
//
// The changes for one node do not depend on those for another, because the user can select single nodes.
type storageMerge struct {
	current     map[string]pve.Storage // the storages of the cluster
	planned     map[string]pve.Storage // also those that the cluster file or an earlier join adds
	reinstalled bool
}

func newStorageMerge(o *op.Op, member string, reinstalled bool) (*storageMerge, error) {
	current, err := op.From(o, member, pve.Storages().ByName)
	if err != nil {
		return nil, err
	}

	planned := maps.Clone(current)
	for i, want := range o.Want().Storage {
		planned[want.ID], _ = pve.Edit(current[want.ID], func(s *pve.Storage) { editStorage(o.Env, s, want, fmt.Sprintf("spec.storage[%d]", i)) })
	}
	return &storageMerge{current: current, planned: planned, reinstalled: reinstalled}, nil
}

// plan returns the changes to make before a node joins, and notices about the storages and settings that the node loses.
func (m *storageMerge) plan(o *op.Op, node string) (changes, lost []engine.Change, err error) {
	own, err := op.From(o, node, pve.Storages().ByName)
	if err != nil {
		return nil, nil, err
	}

	for _, id := range slices.Sorted(maps.Keys(own)) {
		s := own[id]
		if why := m.whyLost(o, node, s); why != "" {
			lost = append(lost, joinNotice(node, "lost/storage/"+id, "the join removes its "+storageText(s)+", but not the data: "+why))
			continue
		}

		ofCluster, exists := m.planned[id]
		if !exists || !ofCluster.IsFor(node) {
			changes = append(changes, keepStorage(o.Env, node, s))
		}
		if !exists {
			s.Nodes = pve.List{node}
			m.planned[id] = s
		} else if settings := replacedSettings(s, ofCluster); len(settings) > 0 {
			lost = append(lost, joinNotice(node, "lost/storage/"+id, "the join replaces settings of its storage "+id+": "+strings.Join(settings, ", ")))
		}
	}

	inherited, err := m.planInherited(o, node, own)
	return append(changes, inherited...), lost, err
}

// whyLost returns why a node does not have its storage s after the join, or "" if it keeps the storage.
func (m *storageMerge) whyLost(o *op.Op, node string, s pve.Storage) string {
	ofCluster, exists := m.planned[s.ID]
	want, inFile := o.Spec.Storage(s.ID)
	switch {
	case exists && !sameLocation(s, ofCluster):
		return "the cluster has another " + storageText(ofCluster) + "; add it again with another ID"
	case exists && ofCluster.IsFor(node):
		return ""
	case !s.IsFor(node):
		return "it is only for other nodes"
	case inFile && len(want.Nodes) > 0:
		return "the cluster file limits it to other nodes"
	case exists && (!s.IsOnLocalDisks() || !ofCluster.IsOnLocalDisks()):
		return "the cluster limits it to other nodes"
	case !s.IsOnLocalDisks():
		return "it is not a local storage; add it to the cluster if you need it"
	}

	// With two IDs for the same volumes, the removal of an unused disk can destroy a disk that is in use.
	for _, id := range slices.Sorted(maps.Keys(m.current)) {
		other := m.current[id]
		sharesContent := slices.ContainsFunc(s.Content, func(kind string) bool { return slices.Contains(other.Content, kind) })
		if sameLocation(s, other) && sharesContent && other.IsFor(node) && !other.Disabled.V {
			return "the cluster has it as storage " + id
		}
	}
	return ""
}

// planInherited plans for the local storages that a node would get from the cluster, but does not have.
func (m *storageMerge) planInherited(o *op.Op, node string, own map[string]pve.Storage) (changes []engine.Change, err error) {
	for _, id := range slices.Sorted(maps.Keys(m.current)) {
		s := m.current[id]
		if !s.IsOnLocalDisks() || !s.IsFor(node) || s.Disabled.V {
			continue
		}

		has, err := hasStorage(o, node, s, own)
		switch {
		case err != nil:
			return nil, err
		case has:
			continue
		case m.isExpectedOn(o, node, s, own):
			text := storageText(s) + " stays enabled for this node, which does not have " + s.Location() + " now: import, mount or create it"
			changes = append(changes, joinNotice(node, "storage/"+id, text))
		default:
			jobs, err := backupJobsTo(o, node, id)
			if err != nil {
				return nil, err
			}
			changes = append(changes, limitStorage(o.Env, node, s, jobs))
		}
	}
	return changes, nil
}

// isExpectedOn returns whether the storage s of the cluster must stay enabled on a node that lacks its location.
func (m *storageMerge) isExpectedOn(o *op.Op, node string, s pve.Storage, own map[string]pve.Storage) bool {
	if m.reinstalled {
		// The data disks of the old installation are not imported yet, and guests and replication jobs need them. Only the storage on the
		// boot disk is gone, if the new installation has another file system.
		onBootDisk := []string{"local-lvm", "local-zfs", "local-btrfs"}
		isReplaced := slices.Contains(onBootDisk, s.ID) && slices.ContainsFunc(onBootDisk, func(id string) bool { return own[id].ID != "" })
		return !isReplaced || slices.Equal(s.Nodes, pve.List{node})
	}

	if slices.Contains(s.Nodes, node) {
		return true
	}
	want, inFile := o.Spec.Storage(s.ID)
	return inFile && (len(want.Nodes) == 0 || slices.Contains(want.Nodes, node))
}

// keepStorage plans to create the storage s in the cluster for one node. If the storage exists by then, the node is added to its list.
func keepStorage(e *op.Env, node string, s pve.Storage) engine.Change {
	c := engine.Change{Node: node, Path: "member/" + node + "/storage/" + s.ID, To: s.Type + " " + s.Location(), Action: engine.Update}
	c.Text = "keep its " + storageText(s) + " in the cluster"
	c.Do = e.Do(func(o *op.Op) error {
		have, err := op.From(o, "", pve.Storages().ByName)
		if err != nil {
			return err
		}

		ofCluster, exists := have[s.ID]
		switch {
		case !exists:
			return createStorageFor(o, node, s)
		case !sameLocation(s, ofCluster):
			return fmt.Errorf("the cluster now has another %s: run the command again", storageText(ofCluster))
		}
		return updateStorage(o, s.ID, func(s *pve.Storage) {
			if !s.IsFor(node) {
				s.Nodes = s.Nodes.With(node)
			}
		})
	})
	return c
}

func createStorageFor(o *op.Op, node string, s pve.Storage) error {
	s, _ = pve.Edit(s, func(s *pve.Storage) {
		s.Nodes = pve.List{node}
		delete(s.Rest, "digest")
	})
	return o.Write("", func(ctx context.Context, api pve.API) (string, error) { return pve.Storages().Create(ctx, api, s, nil) })
}

// backupJobsTo returns the sorted IDs of the backup jobs that run on a node and write to a storage, after the cluster file is applied.
func backupJobsTo(o *op.Op, node, storage string) (ids []string, err error) {
	jobs, err := op.From(o, "", pve.BackupJobs().ByName)
	if err != nil {
		return nil, err
	}

	usesStorage := map[string]bool{}
	for id, job := range jobs {
		isEnabled := !job.Enabled.Known || job.Enabled.V
		usesStorage[id] = isEnabled && job.Storage == storage
	}
	for _, job := range o.Want().Backup.Jobs {
		usesStorage[job.ID] = job.Enabled && job.Storage == storage
	}

	for _, id := range slices.Sorted(maps.Keys(usesStorage)) {
		runsOnNode := jobs[id].Node == "" || jobs[id].Node == node
		if usesStorage[id] && runsOnNode {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// limitStorage plans to exclude a node from the storage s of the cluster. jobs are the backup jobs that need s on that node.
func limitStorage(e *op.Env, node string, s pve.Storage, jobs []string) engine.Change {
	c := engine.Change{Node: node, Path: "member/" + node + "/storage/" + s.ID, From: "enabled", To: "excluded", Action: engine.Update}
	c.Text = "exclude this node from " + storageText(s) + ", which it does not have"
	if len(jobs) > 0 {
		c.Text += "; these backup jobs use it, and cannot back up guests on this node: " + strings.Join(jobs, ", ")
	}
	c.Do = e.Do(func(o *op.Op) error {
		have, err := op.From(o, "", pve.Storages().ByName)
		if err != nil || !have[s.ID].IsFor(node) { // the change for an earlier node can have excluded this one too
			return err
		}
		owners, err := nodesWithStorage(o, s)
		if err != nil {
			return err
		}

		return updateStorage(o, s.ID, func(s *pve.Storage) {
			if len(s.Nodes) == 0 {
				s.Nodes = owners
			}
			s.Nodes = slices.DeleteFunc(s.Nodes, func(n string) bool { return n == node })
		})
	})
	return c
}

// nodesWithStorage returns the node list for a storage that has none yet: the members, and the nodes that join later and have the storage.
func nodesWithStorage(o *op.Op, s pve.Storage) (names pve.List, err error) {
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}
	for _, n := range m.Nodes {
		names = append(names, n.Name)
	}

	for _, node := range o.Names() {
		if slices.Contains(names, node) {
			continue
		}
		own, err := op.From(o, node, pve.Storages().ByName)
		if err != nil {
			return nil, err
		}
		has, err := hasStorage(o, node, s, own)
		if err != nil {
			return nil, err
		}
		if has {
			names = append(names, node)
		}
	}

	slices.Sort(names)
	return names, nil
}

// hasStorage returns whether the local storage s can work on a node with the storages own. It also looks at the disks, because it is usual
// to create only the pool on a new node, and to get the storage from the cluster.
func hasStorage(o *op.Op, node string, s pve.Storage, own map[string]pve.Storage) (bool, error) {
	if sameLocation(s, own[s.ID]) {
		return true, nil
	}
	return nodes.HasStorageLocation(o.Ctx, o.Nodes.Shell(node), s)
}

func updateStorage(o *op.Op, id string, edit func(*pve.Storage)) error {
	return o.Write("", func(ctx context.Context, api pve.API) (string, error) {
		return pve.Storages().Update(ctx, api, id, edit)
	})
}

// replacedSettings returns the names of the settings of a node's storage that the same storage of the cluster does not have. It returns no
// values, because mount options can contain a password.
func replacedSettings(own, ofCluster pve.Storage) (names []string) {
	for _, d := range pve.Differences(own, ofCluster) {
		switch d.Field {
		case "digest", "nodes", "path", "priority":
			continue
		case "content":
			for _, kind := range slices.Sorted(slices.Values(own.Content)) {
				if !slices.Contains(ofCluster.Content, kind) {
					names = append(names, "content "+kind)
				}
			}
		case "shared":
			if own.IsShared() != ofCluster.IsShared() {
				names = append(names, d.Field)
			}
		case "disable", "prune-backups": // these also take something away if only the cluster has them
			names = append(names, d.Field)
		default:
			if d.From != "" {
				names = append(names, d.Field)
			}
		}
	}
	return names
}

func sameLocation(a, b pve.Storage) bool { return a.Type == b.Type && a.Location() == b.Location() }

// storageText returns "storage local-zfs (zfspool rpool/data)".
func storageText(s pve.Storage) string {
	return fmt.Sprintf("storage %s (%s)", s.ID, strings.TrimSpace(s.Type+" "+s.Location()))
}
