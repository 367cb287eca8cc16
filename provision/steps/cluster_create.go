package steps

import (
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// create creates the cluster on the first node.
func create(e *Env) engine.Step {
	return engine.Step{
		Name:   "cluster-create",
		Title:  "new cluster, on the first node",
		Needs:  []string{"hosts", "network", "upgrade"},
		Resume: e.resume("clustercreate"),
		Plan:   e.plan(planCluster),
		Wait:   e.do(waitForQuorum),
	}
}

func planCluster(o *Op) ([]engine.Change, error) {
	m, err := o.cluster()
	if err != nil || m.Name == o.name() {
		return nil, err
	}
	c := engine.Change{Node: m.Node, Path: "cluster/" + o.name(), Text: "create the cluster " + o.name(), Risk: engine.Low}
	if m.Name != "" {
		c.From = m.Name
		c.To = o.name()
		c = forbidden(c, "the node is already in cluster "+m.Name+"; correct metadata.name in the file, or use another machine")
		return []engine.Change{c}, nil
	}
	links := nodeLinks(o.Env, o.want().Nodes[0])
	c.Action = engine.Create
	c.To = linkText(links)
	c = withDetails(c, c.To)
	c.Do = o.do(func(o *Op) error { return createCluster(o, m.Node, links) })
	return []engine.Change{c}, nil
}

func createCluster(o *Op, node string, links map[int]string) error {
	major, minor, err := o.pveRelease(node)
	if err != nil {
		return err
	}
	p := addLinks(pve.Params{"clustername": o.name()}, links)
	if t := o.want().Corosync.TokenCoefficient; t > 0 && (major > 9 || major == 9 && minor >= 1) {
		p["token-coefficient"] = t
	}
	return o.start(node, "POST", "/cluster/config", p)
}

// waitForQuorum is needed because the task ends before corosync has quorum.
func waitForQuorum(o *Op) error {
	err := o.wait("quorum of cluster "+o.name(), quorumLimit, func(o *Op) (bool, string, error) {
		m, err := o.cluster()
		if err != nil {
			return false, "", err
		}
		if m.Name != o.name() {
			return false, m.Node + " is not in a cluster", nil
		}
		return m.Quorate, m.Node + " has no quorum", nil
	})
	return advise(err, o.names()[0], "check `journalctl -u corosync -u pve-cluster` and /etc/pve/corosync.conf on this node")
}
