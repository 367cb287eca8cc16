package steps

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

const cephConfPath = pve.DefaultFilesRoot + "/ceph.conf"

// daemons returns the daemons of a kind (mon, mgr or mds) by name. There are none if Ceph is not installed.
func daemons(o *Op, node, kind string) (map[string]pve.CephDaemon, error) {
	all, err := pve.ReadCephDaemons(o.ctx, o.Nodes.API(node), node, kind)
	if err != nil {
		return nil, err
	}
	out := map[string]pve.CephDaemon{}
	for _, d := range all {
		out[d.Name] = d
	}
	return out, nil
}

// cephNode returns a member of the cluster that can answer for Ceph, and the monitors. A member without the packages of Ceph reports
// no monitors, so the next one is asked. Before Ceph has monitors, node is the first member that is to have Ceph, or "".
func cephNode(o *Op) (node string, monitors map[string]pve.CephDaemon, err error) {
	m, err := o.cluster()
	if err != nil {
		return "", nil, err
	}
	for _, n := range o.Spec.CephNodes() {
		if listed, online := m.Has(n); !listed || !online || m.Name == "" && n != m.Node {
			continue // it does not see the Ceph of the cluster
		}
		if monitors, err = daemons(o, n, "mon"); err != nil || len(monitors) > 0 {
			return n, monitors, err
		}
		node = cmp.Or(node, n)
	}
	return node, nil, nil
}

// needCephNode is cephNode for a change or a wait, which need a node.
func needCephNode(o *Op) (string, error) {
	node, _, err := cephNode(o)
	if err == nil && node == "" {
		return "", errors.New("no node with Ceph is online in the cluster: start these nodes, and run apply again")
	}
	return node, err
}

// findCeph returns an online member that can answer for Ceph, or "" if the cluster has no Ceph. It needs no cluster file.
func findCeph(o *Op, m pve.Members, except string) (string, error) {
	for _, n := range o.names() {
		if _, online := m.Has(n); !online || n == except {
			continue
		}
		if monitors, err := daemons(o, n, "mon"); err != nil || len(monitors) > 0 {
			return n, err
		}
	}
	return "", nil
}

// readCeph reads from the API of Ceph. There is no data before Ceph has monitors.
func readCeph[T any](o *Op, what string) (T, error) {
	node, monitors, err := cephNode(o)
	if err != nil || len(monitors) == 0 {
		var none T
		return none, err
	}
	return pve.ReadCeph[T](o.ctx, o.Nodes.API(node), node, what)
}

// startOnCeph sends a request below /ceph/ that starts a task, and waits for the task.
func startOnCeph(o *Op, method, path string, p pve.Params) error {
	node, err := needCephNode(o)
	if err != nil {
		return err
	}
	return o.start(node, method, "/nodes/"+node+"/ceph/"+path, p)
}

// runOnCeph runs a command on a node with Ceph, and returns its output.
func runOnCeph(o *Op, c nodes.Command) (string, error) {
	node, err := needCephNode(o)
	if err != nil {
		return "", err
	}
	return o.output(node, c)
}

// waitForPGs waits until all placement groups are active and clean, or move their data. That can take hours, and guests work meanwhile.
func waitForPGs(o *Op) error {
	err := o.wait("all placement groups to be active and clean", taskLimit, func(o *Op) (bool, string, error) {
		node, _, err := cephNode(o)
		if err != nil || node == "" {
			return false, "no node with Ceph is online", err
		}
		status, err := ofNode(o, node, pve.ReadCephStatus)
		if err != nil {
			return false, "", err
		}
		n, states := status.Dirty()
		state := fmt.Sprintf("%d of %d placement groups are not active and clean: %s", n, status.PGMap.Num, strings.Join(states, ", "))
		return n == 0 || status.OSDMap.Up == status.OSDMap.Num && pve.DataMoves(states), state, nil
	})
	return advise(err, "", "check `ceph health detail`")
}
