package build

import (
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// ClusterCreate returns the step that creates the cluster on the first node.
func ClusterCreate(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "cluster-create",
		Title:  "new cluster, on the first node",
		Needs:  []string{"hosts", "network", "upgrade"},
		Resume: e.Resume("clustercreate"),
		Plan:   e.Plan(planCluster),
		Wait:   e.Do(waitForQuorum),
	}
}

func planCluster(o *op.Op) ([]engine.Change, error) {
	m, err := o.Cluster()
	if err != nil || m.Name == o.Name() {
		return nil, err
	}
	c := engine.Change{Node: m.Node, Path: "cluster/" + o.Name(), Text: "create the cluster " + o.Name(), Risk: engine.Low}
	if m.Name != "" {
		c.From = m.Name
		c.To = o.Name()
		c = op.Forbidden(c, "the node is already in cluster "+m.Name+"; correct metadata.name in the file, or use another machine")
		return []engine.Change{c}, nil
	}
	links := nodeLinks(o.Env, o.Want().Nodes[0])
	c.Action = engine.Create
	c.To = linkText(links)
	c = op.WithDetails(c, c.To)
	c.Do = o.Do(func(o *op.Op) error { return createCluster(o, m.Node, links) })
	return []engine.Change{c}, nil
}

func createCluster(o *op.Op, node string, links map[int]string) error {
	major, minor, err := o.PVERelease(node)
	if err != nil {
		return err
	}
	p := addLinks(pve.Params{"clustername": o.Name()}, links)
	if t := o.Want().Corosync.TokenCoefficient; t > 0 && isAtLeastPVE91(major, minor) {
		p["token-coefficient"] = t
	}
	return o.Start(node, "POST", "/cluster/config", p)
}

// waitForQuorum waits until the new cluster has quorum. The task that creates the cluster ends before that.
func waitForQuorum(o *op.Op) error {
	err := o.Wait("quorum of cluster "+o.Name(), op.QuorumLimit, func(o *op.Op) (bool, string, error) {
		m, err := o.Cluster()
		if err != nil {
			return false, "", err
		}
		if m.Name != o.Name() {
			return false, m.Node + " is not in a cluster", nil
		}
		return m.Quorate, m.Node + " has no quorum", nil
	})
	return op.Advise(err, o.Names()[0], "check `journalctl -u corosync -u pve-cluster` and /etc/pve/corosync.conf on this node")
}
