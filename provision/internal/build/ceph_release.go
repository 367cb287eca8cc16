package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// A cephChoice is the release of Ceph for nodes that do not have it yet.
type cephChoice struct {
	release  string
	running  bool   // Ceph has monitors
	conflict string // why no release can be chosen, and what to do; or ""
}

// chooseCeph returns the release that the monitors run. Before there are monitors, it is the one in the file, or else the one that
// some nodes have already, or else the default. The default changes with new versions of quorate, so it never counts for a
// running cluster.
func chooseCeph(o *op.Op) (cephChoice, error) {
	_, monitors, err := cephop.Node(o)
	if err != nil {
		return cephChoice{}, fmt.Errorf("read the release of Ceph in the cluster: %w", err)
	}

	want := o.Want().Ceph.Release
	given := isGiven(o.Env, want, "spec.ceph.release")
	if len(monitors) == 0 && given {
		return cephChoice{release: want}, nil
	}
	if len(monitors) == 0 {
		return chooseFromPackages(o)
	}

	var versions []string
	for _, d := range monitors {
		versions = append(versions, string(d.Version))
	}
	found := releasesOf(versions)

	choice := cephChoice{release: strings.Join(found, " and "), running: true}
	switch {
	case len(found) == 0:
		choice.conflict = "no monitor reports its version, so the release of the cluster is unknown; check `ceph versions`, and start the monitors"
	case len(found) > 1:
		choice.conflict = "the monitors run Ceph " + choice.release + "; first finish the upgrade of Ceph"
	case given && choice.release != want:
		choice.conflict = fmt.Sprintf("the file has release: %s, but the cluster runs Ceph %s; "+
			"write release: %[2]s, or first finish the upgrade of Ceph", want, choice.release)
	case !isRelease(choice.release):
		choice.conflict = "the cluster runs Ceph " + choice.release + ", which this quorate does not know; upgrade quorate"
	}
	return choice, nil
}

// chooseFromPackages is chooseCeph for a file without a release, before Ceph has monitors.
func chooseFromPackages(o *op.Op) (cephChoice, error) {
	versions, err := op.OnNodes(o, o.Spec.CephNodes(), func(o *op.Op, node string) ([]string, error) {
		version, err := CephPackage(o, node)
		return []string{version}, err
	})
	if err != nil {
		return cephChoice{}, err
	}
	found := releasesOf(versions)
	if len(found) == 0 {
		return cephChoice{release: o.Want().Ceph.Release}, nil
	}
	choice := cephChoice{release: strings.Join(found, " and ")}
	if len(found) > 1 {
		choice.conflict = "the nodes have packages of Ceph " + choice.release + "; install the same release on all of them"
	}
	return choice, nil
}

// releaseOf returns the name of the release of a version. For a release that is not known, it is the major number.
func releaseOf(version string) string {
	if r, ok := spec.CephReleaseOf(version); ok {
		return r.Name
	}
	major, _, _ := strings.Cut(version, ".")
	return major
}

// releasesOf returns the different releases of some versions, sorted. Empty versions are ignored.
func releasesOf(versions []string) []string {
	var names []string
	for _, v := range versions {
		if v != "" {
			names = append(names, releaseOf(v))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func isRelease(name string) bool {
	return slices.ContainsFunc(spec.CephReleases(), func(r spec.CephRelease) bool { return r.Name == name })
}
