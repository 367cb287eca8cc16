package build

import (
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Options returns the step that sets the migration network and the shutdown policy in datacenter.cfg.
func Options(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "options",
		Title:  "migration network and shutdown policy",
		Needs:  []string{"join"},
		Unused: !e.Spec.MigrationNetwork().IsValid() && e.Want().HA.ShutdownPolicy == "",
		Plan:   e.Plan(planOptions),
	}
}

func planOptions(o *op.Op) ([]engine.Change, error) {
	have, err := op.From(o, "", pve.ClusterOptions().ByName)
	if err != nil {
		return nil, err
	}
	c := engine.Change{Path: "datacenter", Text: "the datacenter options"}
	return op.Object(o.Env, pve.ClusterOptions(), c, "", have, func(options *pve.Options) { editOptions(o.Env, options) }, nil), nil
}

// editOptions sets the migration network and the shutdown policy, if the cluster file has them.
func editOptions(e *op.Env, o *pve.Options) {
	// The networks are compared after parsing, because the web interface writes a network with the address of a node: 10.0.0.11/24.
	if network := e.Spec.MigrationNetwork(); network.IsValid() && network != spec.ParseNetwork(o.Migration["network"]) {
		o.Migration = o.Migration.With(pve.Properties{"network": network.String()})
		if o.Migration.First("type") == "" {
			o.Migration["type"] = "secure" // the default type, which the API requires as soon as another property is set
		}
	}
	if policy := e.Want().HA.ShutdownPolicy; policy != "" {
		o.HA = o.HA.With(pve.Properties{"shutdown_policy": policy})
	}
}
