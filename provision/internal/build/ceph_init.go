package build

import (
	"fmt"
	"net/netip"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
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

// cephConfNode returns the node through which ceph.conf is read and created.
func cephConfNode(o *op.Op) (string, error) {
	node, _, err := cephop.Node(o)
	if err != nil || node != "" {
		return node, err
	}
	m, err := o.Cluster()
	return m.Node, err
}

// planCephConf plans the creation of ceph.conf. If it exists with other networks than the cluster file has, the change is forbidden.
func planCephConf(o *op.Op) ([]engine.Change, error) {
	node, err := cephConfNode(o)
	if err != nil {
		return nil, err
	}
	conf, err := op.OfNode(o, node, pve.ReadCephConf)
	if err != nil {
		return nil, err
	}

	public, cluster := o.Spec.CephNetworks()
	want := networkText(public, cluster)
	if len(conf) == 0 {
		return []engine.Change{{
			Text: "create ceph.conf (" + want + ")", Path: "ceph.conf", To: want, Action: engine.Create, Risk: engine.Low,
			Summary: "create ceph.conf",
			Do:      o.Do(func(o *op.Op) error { return initCeph(o, node) }),
		}}, nil
	}

	havePublic := spec.ParseNetwork(conf["public_network"])
	haveCluster := spec.ParseNetwork(conf["cluster_network"])
	if !haveCluster.IsValid() {
		haveCluster = havePublic
	}
	if !public.IsValid() || !havePublic.IsValid() {
		return nil, nil // nothing to compare
	}
	clusterMatches := !cluster.IsValid() || haveCluster == cluster
	if havePublic == public && clusterMatches {
		return nil, nil
	}

	is := networkText(havePublic, haveCluster)
	return []engine.Change{{
		Path: "ceph.conf/networks", From: is, To: want, Action: engine.Forbidden, Text: "change the networks of Ceph " + fromTo(is, want),
		Note: "each daemon must be changed by hand; follow the documentation of Ceph, or correct the file",
	}}, nil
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
