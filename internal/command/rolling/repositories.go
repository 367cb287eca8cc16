package rolling

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A repositoryError means that `apt-get update` has run, and has not read all repositories.
type repositoryError struct{ node, cause string }

func (e *repositoryError) Error() string {
	return fmt.Sprintf("cannot refresh the package lists of %s: %s; check its repositories and its network", e.node, e.cause)
}

func isRepositoryError(err error) bool {
	_, is := errors.AsType[*repositoryError](err)
	return is
}

// refreshLists runs `apt-get update` on a node, and searches its log for errors. The exit status is not enough: apt exits with 0 if
// it cannot reach a repository, and keeps the old list. The node would then seem up to date, or get only the packages of the other
// repositories.
func refreshLists(ctx context.Context, c *operation.Cluster, node string, report operation.Reporter) error {
	tasks := c.Tasks(operation.TaskLimit)
	var upid string
	err := c.Nodes.API(node).Do(ctx, "POST", pve.NodePath(node, "apt/update"), nil, &upid)
	if err == nil {
		report.Task(node, upid)
		err = tasks.Wait(ctx, upid, report)
	}
	_, failed := errors.AsType[*operation.TaskError](err)
	if err != nil && !failed {
		return fmt.Errorf("cannot refresh the package lists of %s: %w", node, err)
	}

	log, logErr := tasks.Log(upid, 500).Read(ctx)
	switch causes := aptErrors(log); {
	case len(causes) > 0:
		return &repositoryError{node, strings.Join(causes, "; ")}
	case failed:
		return &repositoryError{node, err.Error()}
	case logErr != nil:
		return fmt.Errorf("cannot read whether %s has reached all repositories: %w", node, logErr)
	}
	return nil
}

// aptErrors returns the first errors in the output of `apt-get update`.
func aptErrors(log []string) (causes []string) {
	const maxCauses = 3
	prefixes := []string{"E: ", "W: Failed to fetch ", "W: Some index files failed"}
	for _, line := range log {
		isError := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
		if isError && len(causes) < maxCauses {
			message := line[len("E: "):] // "W: " has the same length
			causes = append(causes, strings.Join(strings.Fields(message), " "))
		}
	}
	return causes
}

// majorReasons returns a reason for each upgrade to a new major version of Proxmox VE, Debian or Ceph among the pending updates.
// Such an upgrade needs its own procedure, which a rolling update does not follow.
func (h Host) majorReasons(node string) (reasons operation.Reasons) {
	if p, from, to, found := h.newMajor("pve-manager", "proxmox-ve"); found {
		reasons.Add(operation.NewMajorVersion, "apt would upgrade Proxmox VE on %s from %s to %s; a new major version needs the upgrade "+
			"guide of Proxmox VE and `pve%sto%s`; follow that guide, or restore the repositories of version %[4]s", node, p.From, p.To, from, to)
	} else if p, _, _, found := h.newMajor("base-files"); found {
		reasons.Add(operation.NewMajorVersion, "apt would upgrade Debian on %s to a new release (base-files from %s to %s); "+
			"restore the repositories of the installed release", node, p.From, p.To)
	}
	if p, from, _, found := h.newMajor("ceph", "ceph-base", "ceph-mon", "ceph-mgr", "ceph-osd", "ceph-mds"); found {
		reasons.Add(operation.NewMajorVersion, "apt would upgrade Ceph on %s from %s to %s; a new major version needs the Ceph upgrade "+
			"guide of Proxmox VE; follow that guide, or restore the repository of Ceph %s", node, p.From, p.To, from)
	}
	return reasons
}

var digits = regexp.MustCompile(`\d+`)

// newMajor returns the first update of one of the named packages that changes its major version, with the old and the new major version.
func (h Host) newMajor(names ...string) (_ Package, from, to string, found bool) {
	major := func(version string) string {
		return digits.FindString(version[strings.Index(version, ":")+1:]) // the first number after the epoch, as 19 in 2:19.2.1
	}
	for _, p := range h.Updates {
		from, to := major(p.From), major(p.To)
		if slices.Contains(names, p.Name) && from != "" && from != to {
			return p, from, to, true
		}
	}
	return Package{}, "", "", false
}
