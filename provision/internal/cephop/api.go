package cephop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// ConfPath is the ceph.conf that all nodes share.
const ConfPath = pve.DefaultFilesRoot + "/ceph.conf"

// Daemons returns the daemons of a kind (mon, mgr or mds) by name. There are none if Ceph is not installed.
func Daemons(o *op.Op, node, kind string) (map[string]pve.CephDaemon, error) {
	all, err := pve.ReadCephDaemons(o.Ctx, o.Nodes.API(node), node, kind)
	if err != nil {
		return nil, err
	}
	out := map[string]pve.CephDaemon{}
	for _, d := range all {
		out[d.Name] = d
	}
	return out, nil
}

// Node returns an online member through which Ceph can be read, and the monitors that it reports. A member without the Ceph packages
// reports no monitors, so Node then asks the next one. It asks only members that have Ceph in the cluster file. If none reports a monitor,
// node is the first of them that is online, or "" if none is.
func Node(o *op.Op) (node string, monitors map[string]pve.CephDaemon, err error) {
	return NodeAmong(o, o.Spec.CephNodes())
}

// NodeAmong is like Node, but asks the named nodes.
func NodeAmong(o *op.Op, names []string) (node string, monitors map[string]pve.CephDaemon, err error) {
	m, err := o.Cluster()
	if err != nil {
		return "", nil, err
	}
	for _, n := range names {
		listed, online := m.Has(n)
		isOtherStandaloneNode := m.Name == "" && n != m.Node
		if !listed || !online || isOtherStandaloneNode {
			continue // this node cannot read the Ceph of the cluster
		}
		if monitors, err = Daemons(o, n, "mon"); err != nil || len(monitors) > 0 {
			return n, monitors, err
		}
		node = cmp.Or(node, n)
	}
	return node, nil, nil
}

// NeedNode is like Node, but returns an error if there is no node. It is for changes and waits.
func NeedNode(o *op.Op) (string, error) {
	node, _, err := Node(o)
	if err == nil && node == "" {
		return "", errors.New("no node with Ceph is online in the cluster: start these nodes, and run apply again")
	}
	return node, err
}

// FindNode returns the first online member, other than except, that reports Ceph monitors. It returns "" if the cluster has no Ceph. Unlike
// Node, it does not need the Ceph section of a cluster file.
func FindNode(o *op.Op, m pve.Members, except string) (string, error) {
	for _, n := range o.Names() {
		if _, online := m.Has(n); !online || n == except {
			continue
		}
		if monitors, err := Daemons(o, n, "mon"); err != nil || len(monitors) > 0 {
			return n, err
		}
	}
	return "", nil
}

// Read reads /nodes/NODE/ceph/WHAT from the API of Proxmox VE. It returns the zero value if Ceph has no monitors yet.
func Read[T any](o *op.Op, what string) (T, error) {
	node, monitors, err := Node(o)
	if err != nil || len(monitors) == 0 {
		var none T
		return none, err
	}
	return pve.ReadCeph[T](o.Ctx, o.Nodes.API(node), node, what)
}

// Start sends a request to /nodes/NODE/ceph/PATH that starts a task, and waits for the task.
func Start(o *op.Op, method, path string, p pve.Params) error {
	node, err := NeedNode(o)
	if err != nil {
		return err
	}
	return o.Start(node, method, "/nodes/"+node+"/ceph/"+path, p)
}

// Run runs a command on a node with Ceph, and returns its output.
func Run(o *op.Op, c nodes.Command) (string, error) {
	node, err := NeedNode(o)
	if err != nil {
		return "", err
	}
	return o.Output(node, c)
}

// WaitForPeering waits until no placement group is being created or peers. It is WaitForPGs for a cluster in use, whose placement groups
// can be unclean for other reasons, such as an OSD that is down.
func WaitForPeering(o *op.Op, _ []engine.Change) error {
	err := o.WaitForNone("the placement groups to peer", op.TaskLimit, "", func(o *op.Op) ([]string, error) {
		node, _, err := Node(o)
		if err != nil || node == "" {
			return []string{"no node with Ceph is online"}, err
		}
		status, err := op.OfNode(o, node, pve.ReadCephStatus)
		_, states := status.Dirty()
		return slices.DeleteFunc(states, func(state string) bool { return !IsPeering(state) }), err
	})
	return op.Advise(err, "", "check `ceph health detail`")
}

// IsPeering returns whether a state of placement groups is one of those that follow a change of pools or OSDs for some seconds.
func IsPeering(state string) bool {
	return slices.ContainsFunc([]string{"peering", "activating", "creating", "unknown"}, func(word string) bool { return strings.Contains(state, word) })
}

// WaitForPGs waits until all placement groups are active and clean, or are active and only move data. It does not wait for the end of a
// recovery or backfill, because that can take hours, and guests work meanwhile.
func WaitForPGs(o *op.Op) error {
	err := o.Wait("all placement groups to be active and clean", op.TaskLimit, func(o *op.Op) (bool, string, error) {
		node, _, err := Node(o)
		if err != nil || node == "" {
			return false, "no node with Ceph is online", err
		}
		status, err := op.OfNode(o, node, pve.ReadCephStatus)
		if err != nil {
			return false, "", err
		}
		n, states := status.Dirty()
		state := fmt.Sprintf("%d of %d placement groups are not active and clean: %s", n, status.PGMap.Num, strings.Join(states, ", "))
		onlyMovesData := status.OSDMap.Up == status.OSDMap.Num && pve.DataMoves(states)
		return n == 0 || onlyMovesData, state, nil
	})
	return op.Advise(err, "", "check `ceph health detail`")
}
