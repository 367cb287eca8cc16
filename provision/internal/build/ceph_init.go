package build

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// CephInit returns the step that creates /etc/pve/ceph.conf. It does not change an existing file, because new networks in that file would
// affect running daemons.
func CephInit(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ceph-init",
		Title:  "Ceph configuration file",
		Needs:  []string{"ceph-install"},
		Unused: !e.Want().Ceph.Declared(),
		Plan:   e.Plan(planCephConf),
	}
}

// planCephConf plans the creation of ceph.conf. If it exists, it compares the networks of the cluster file with it and with the daemons.
func planCephConf(o *op.Op) ([]engine.Change, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil {
		return nil, err
	}
	if node == "" {
		m, err := o.Cluster()
		if err != nil {
			return nil, err
		}
		node = m.Node
	}
	conf, err := op.OfNode(o, node, pve.ReadCephConf)
	if err != nil {
		return nil, err
	}

	if len(conf) == 0 {
		want := networkText(o.Spec.CephNetworks())
		return []engine.Change{{
			Text: "create ceph.conf (" + want + ")", Path: "ceph.conf", To: want, Action: engine.Create, Risk: engine.Low,
			Summary: "create ceph.conf",
			Do:      o.Do(func(o *op.Op) error { return initCeph(o, node) }),
		}}, nil
	}

	changes := compareCephConf(o.Spec, conf)
	if len(monitors) == 0 {
		return changes, nil
	}
	osds, err := op.OfNode(o, node, pve.ReadOSDAddresses)
	if err != nil {
		return nil, err
	}
	daemons := slices.Concat(pve.MonitorAddresses(slices.Collect(maps.Values(monitors))), osds)
	return slices.Concat(changes, noteStrayDaemons(o.Spec, daemons)), nil
}

// networkText describes the networks of Ceph in a plan.
func networkText(public, cluster netip.Prefix) string {
	switch {
	case !public.IsValid():
		return "the network of the monitors' addresses"
	case !cluster.IsValid() || cluster == public:
		return fmt.Sprintf("network %s", public)
	}
	return fmt.Sprintf("public network %s, cluster network %s", public, cluster)
}

func initCeph(o *op.Op, node string) error {
	p := pve.Params{}
	public, cluster := o.Spec.CephNetworks()
	if public.IsValid() {
		p["network"] = public.String()
		if cluster.IsValid() && cluster != public {
			p["cluster-network"] = cluster.String()
		}
	}
	return o.Send(node, "POST", "/nodes/"+node+"/ceph/init", p)
}
