package build

import (
	"cmp"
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

// chooseCeph returns the Ceph release to install on new nodes. If Ceph has monitors, it is the release that they run. Without monitors, it
// is the first of these that exists: the release in the cluster file, the one that some nodes have installed, the default. The default
// changes with new versions of quorate, so it is never used for a running cluster.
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

	var found []string
	for _, d := range monitors {
		if d.Version != "" {
			found = append(found, cmp.Or(spec.ReleaseOfDaemon(d), releaseOf(string(d.Version))))
		}
	}
	slices.Sort(found)
	found = slices.Compact(found)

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

// chooseFromPackages chooses the release if Ceph has no monitors and the cluster file names none. It takes the release of the installed
// packages, or the default if no node has any.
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

// releaseOf returns the name of the Ceph release of a version, such as "squid" for 19.2.1. For an unknown release, it returns the major
// number.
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
	_, isLater := spec.LaterCeph(name)
	return isLater || slices.ContainsFunc(spec.CephReleases(), func(r spec.CephRelease) bool { return r.Name == name })
}
