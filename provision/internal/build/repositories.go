package build

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Repositories returns the step that enables the package repositories of Proxmox VE and Ceph. If the cluster file asks for other
// repositories than enterprise, it disables the enterprise ones: without a subscription, they make every `apt update` fail.
func Repositories(e *op.Env) engine.Step {
	repo := e.Want().PVE.Repository
	return engine.Step{
		Name:   "repositories",
		Title:  "package repositories",
		Spread: -1,
		Unused: repo == "" || repo == "leave",
		Resume: e.Resume("aptupdate"),
		Plan:   e.PlanEach(e.Names(), PlanRepositories),

		PartialPlan: true,
	}
}

// wantedRepositories returns the names of the repositories that a node is to have. A member of a cluster gets only those that the cluster
// file names explicitly, because with a default repository, its next update could install another release of Ceph. A new node gets the Ceph
// repository of the release that the cluster runs.
func wantedRepositories(o *op.Op, node string) ([]string, error) {
	m, err := o.ClusterAt(node)
	if err != nil {
		return nil, err
	}
	member := m.Name != ""
	repo := o.Want().PVE.Repository
	if member && !isGiven(o.Env, repo, "spec.pve.repository") {
		return nil, nil
	}

	release := o.Want().Ceph.Release
	given := isGiven(o.Env, release, "spec.ceph.release")
	keepsCephRepository := member && !given
	if release == "" || keepsCephRepository {
		return []string{repo}, nil
	}
	if !given {
		choice, err := chooseCeph(o)
		if err != nil {
			return nil, err
		}
		if choice.conflict != "" {
			return []string{repo}, nil // the step ceph-install reports the conflict
		}
		release = choice.release
	}
	return []string{repo, "ceph-" + release + "-" + repo}, nil
}

// PlanRepositories plans the changes of the package repositories of one node.
func PlanRepositories(o *op.Op, node string) ([]engine.Change, error) {
	wanted, err := wantedRepositories(o, node)
	if err != nil || len(wanted) == 0 {
		return nil, err
	}
	path := "/nodes/" + node + "/apt/repositories"
	found, err := op.Read[nodes.Repositories](o, node, path)
	if err != nil {
		return nil, err
	}

	changes := planDisableEnterprise(o.Env, node, path, found)
	changes = append(changes, planEnable(o.Env, node, path, found, wanted)...)

	// The last change also updates the package lists.
	if len(changes) > 0 {
		last := &changes[len(changes)-1]
		write := last.Do
		last.Do = o.Do(func(o *op.Op) error {
			if err := write(o.Ctx, o.Report); err != nil {
				return err
			}
			return updatePackageLists(o, node)
		})
	}
	return changes, nil
}

// planDisableEnterprise plans to disable the enterprise repositories of a node, unless the cluster file asks for them. path is the API path
// of the repositories of the node.
func planDisableEnterprise(e *op.Env, node, path string, found nodes.Repositories) []engine.Change {
	if e.Want().PVE.Repository == "enterprise" {
		return nil
	}

	var changes []engine.Change
	for _, f := range found.Files {
		for i, r := range f.Repositories {
			if !r.Enabled.V || !r.Enterprise() {
				continue
			}
			changes = append(changes, engine.Change{
				Node: node, Text: "disable the enterprise repository in " + f.Path, Path: "repository" + f.Path,
				From: "on", To: "off", Action: engine.Update, Note: "it needs a subscription",
				Do: e.Do(func(o *op.Op) error {
					return o.Send(node, "POST", path, pve.Params{"path": f.Path, "index": i, "enabled": false})
				}),
			})
		}
	}
	return changes
}

// planEnable plans to enable the wanted repositories of a node. path is the API path of its repositories.
func planEnable(e *op.Env, node, path string, found nodes.Repositories, wanted []string) []engine.Change {
	enabled := map[string]bool{}
	for _, r := range found.Standard {
		enabled[r.Handle] = r.Status.V
	}

	var changes []engine.Change
	for _, name := range wanted {
		on, known := enabled[name]
		if on {
			continue
		}
		c := engine.Change{
			Node: node, Text: "enable the repository " + name, Path: "repository/" + name, From: "off", To: "on", Action: engine.Update,
			Effect: &engine.Effect{ReliesOn: []string{"ceph-install"}}, // that step refuses another release of Ceph
			Do:     e.Do(func(o *op.Op) error { return o.Send(node, "PUT", path, pve.Params{"handle": name}) }),
		}
		if !known {
			names := strings.Join(slices.Sorted(maps.Keys(enabled)), ", ")
			c = op.Forbidden(c, "this version of Proxmox VE does not know the repository; use one of "+names)
		}
		changes = append(changes, c)
	}
	return changes
}

// updatePackageLists runs `apt update` through the API, which also refreshes the list of updates that the API shows.
func updatePackageLists(o *op.Op, node string) error {
	return o.Start(node, "POST", "/nodes/"+node+"/apt/update", nil)
}
