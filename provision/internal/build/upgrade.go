package build

import (
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Upgrade returns the step that installs all updates on nodes that are not in a cluster yet. Members of a cluster are skipped, because they
// need maintenance mode for an update; see `quorate rolling-update`.
func Upgrade(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "upgrade",
		Title:  "package updates before the nodes join",
		Needs:  []string{"repositories"},
		Unused: !e.Want().PVE.Upgrade,
		Plan:   e.PlanEach(e.Names(), planUpgrade),
	}
}

func planUpgrade(o *op.Op, node string) ([]engine.Change, error) {
	m, err := o.ClusterAt(node)
	if err != nil || m.Name != "" {
		return nil, err
	}
	pending, err := op.Read[[]struct{}](o, node, "/nodes/"+node+"/apt/update")
	if err != nil || len(pending) == 0 {
		return nil, err
	}

	return []engine.Change{{
		Node: node, Text: "install " + human.Count(len(pending), "package update"), Path: "packages",
		From: fmt.Sprintf("%d updates pending", len(pending)), To: "up to date",
		Action: engine.Update, Risk: engine.Low, Note: "a new kernel is used after the next boot",
		Do: o.Do(func(o *op.Op) error {
			o.Report.Progress(node, "running apt-get dist-upgrade")
			if err := o.Run(node, nodes.InstallPackages()); err != nil { // without names, it upgrades all packages
				return err
			}
			return updatePackageLists(o, node)
		}),
	}}, nil
}
