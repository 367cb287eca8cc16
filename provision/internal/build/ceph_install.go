package build

import (
	"cmp"
	"context"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// InstallCeph returns the step that installs the Ceph packages on the named nodes. It runs `pveceph install`, because the API cannot
// install them. That command restarts pvedaemon and pveproxy at its end.
func InstallCeph(e *op.Env, names []string) engine.Step {
	return engine.Step{
		Name:   "ceph-install",
		Title:  "Ceph packages",
		Needs:  []string{"join", "repositories"},
		Spread: 2,
		Unused: len(e.Spec.CephNodes()) == 0,
		Plan:   e.Plan(func(o *op.Op) ([]engine.Change, error) { return planCephPackages(o, names) }),
		Wait: e.WaitUntilNone("the Ceph packages", op.AnswerLimit, "missing on ", func(o *op.Op) ([]string, error) {
			return nodesWithoutCeph(o, names)
		}),
	}
}

// CephPackage returns the version of the package ceph on a node, or "" if it is not installed.
func CephPackage(o *op.Op, node string) (string, error) {
	return op.OfNode(o, node, pve.ReadCephPackage)
}

// nodesWithoutCeph lists the nodes that need Ceph and do not have its packages.
func nodesWithoutCeph(o *op.Op, names []string) ([]string, error) {
	return op.OnNodes(o, names, func(o *op.Op, node string) ([]string, error) {
		if installed, err := CephPackage(o, node); err != nil || installed != "" {
			return nil, err
		}
		return []string{node}, nil
	})
}

func planCephPackages(o *op.Op, names []string) ([]engine.Change, error) {
	choice, err := chooseCeph(o)
	if err != nil {
		return nil, err
	}
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}

	return op.OnNodes(o, names, func(o *op.Op, node string) ([]engine.Change, error) {
		installed, err := CephPackage(o, node)
		if err != nil {
			return nil, err
		}
		if installed == "" {
			return planNewCeph(o, node, choice)
		}
		member, _ := m.Has(node)
		return checkInstalledCeph(o.Env, node, installed, member, choice), nil
	})
}

// planNewCeph plans the installation of Ceph on a node that has no Ceph packages.
func planNewCeph(o *op.Op, node string, choice cephChoice) ([]engine.Change, error) {
	c := engine.Change{Node: node, Text: "install Ceph", Path: "packages/ceph", To: choice.release, Action: engine.Create, Risk: engine.Low}
	if choice.conflict != "" {
		return []engine.Change{op.Forbidden(c, choice.conflict)}, nil
	}
	c.Text += " " + choice.release
	repo, err := cephRepository(o, node, choice.release)
	if err != nil {
		return nil, err
	}
	if repo == "" {
		return []engine.Change{op.Forbidden(c, "the file has repository: leave, and no repository of this release is enabled; "+
			"enable one, or install the packages of Ceph by hand")}, nil
	}
	if repo == "enterprise" {
		subscription, err := op.Read[pve.Subscription](o, node, "/nodes/"+node+"/subscription")
		if err != nil {
			return nil, err
		}
		if !strings.EqualFold(subscription.Status, "active") {
			return []engine.Change{op.Forbidden(c, "the node has no active subscription, so the enterprise repository refuses the download; "+
				"add its key, or write repository: no-subscription under pve: in the file")}, nil
		}
	}
	c.Do = o.Do(func(o *op.Op) error { return installCephOn(o, node, repo, choice.release) })
	return []engine.Change{c}, nil
}

// cephRepository returns the value for `pveceph install --repository`. That command also writes this repository to the sources of apt, but
// with `repository: leave` in the cluster file the sources must not change. In that case, Proxmox VE 9.1 and later get the value "manual",
// which exists since 9.0.11. An older release gets the Ceph repository that is enabled already, or "" if none is enabled.
func cephRepository(o *op.Op, node, release string) (string, error) {
	if repo := o.Want().PVE.Repository; repo != "leave" {
		return cmp.Or(repo, "no-subscription"), nil
	}
	if major, minor, err := o.PVERelease(node); err != nil || isAtLeastPVE91(major, minor) {
		return "manual", err
	}
	found, err := op.Read[nodes.Repositories](o, node, "/nodes/"+node+"/apt/repositories")
	for _, r := range found.Standard {
		if repo, ofCeph := strings.CutPrefix(r.Handle, "ceph-"+release+"-"); ofCeph && r.Status.V {
			return repo, err
		}
	}
	return "", err
}

// checkInstalledCeph compares the Ceph version that is installed on a node with the release of the cluster file and of the cluster. apply
// does not change installed packages of Ceph, so a difference becomes a forbidden change or a note. member is true if the node is in the
// cluster.
func checkInstalledCeph(e *op.Env, node, installed string, member bool, choice cephChoice) []engine.Change {
	has := releaseOf(installed)
	want := e.Want().Ceph.Release
	c := engine.Change{Node: node, Text: "use Ceph " + installed, Path: "packages/ceph", From: installed, To: choice.release, Risk: engine.Low}

	switch {
	case isGiven(e, want, "spec.ceph.release") && isRelease(want) && has != want:
		c.To = want
		c.Text = "change the release of Ceph " + fromTo(installed, want)
		c = op.Forbidden(c, "apply does not upgrade Ceph; follow the upgrade guide of Proxmox VE, or correct spec.ceph.release")
	case has == choice.release:
		return nil
	case !choice.running && choice.conflict == "":
		return nil // the cluster file names an unknown release, which the preflight checks report
	case !choice.running || !member: // Ceph has no monitors yet, or the node has not joined: refuse before releases get mixed
		c = op.Forbidden(c, cmp.Or(choice.conflict, "the cluster runs Ceph "+choice.release+"; install this release on the node"))
	case choice.release == "":
		return nil // no monitor reports its version; the step ceph-mons reports monitors that are down
	default: // an upgrade of Ceph has begun
		c.Action = engine.Noop
		c.Differs = true
		c.Text = "the packages are of Ceph " + has + ", but the monitors run " + choice.release
		c.Note = "new daemons on this node run " + has + "; finish the upgrade of Ceph"
	}
	return []engine.Change{c}
}

// installCephOn runs `pveceph install` on a node, up to three times. Many failures are temporary: a mirror does not answer, another apt has
// the lock, or pveproxy needs more than 90 s to reload on a busy node (seen on 8.4). A further attempt is quick, because it skips the
// packages that are installed already.
func installCephOn(o *op.Op, node, repo, release string) error {
	o.Report.Progress(node, "installing Ceph")
	policy := wait.Policy{
		Clock:  o.Clock,
		Tries:  3,
		Again:  op.CommandFailed,
		Report: func(error) { o.Report.Progress(node, "pveceph install failed, trying again") },
	}
	err := wait.Retry(o.Ctx, policy, func(context.Context) error { return o.Run(node, nodes.InstallCeph(repo, release)) })
	return op.Advise(err, node, "run `pveceph install` on this node by hand, then run apply again")
}
