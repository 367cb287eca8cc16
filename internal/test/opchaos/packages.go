package opchaos

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// packages is the state of apt on a node.
type packages struct {
	installed  map[string]string // versions
	updates    []update
	kernel     string   // that runs
	kernels    []string // in /boot, the newest last
	upgrading  bool     // apt has its lock
	unfinished bool     // dpkg was interrupted

	// Faults.
	repositoryFails, upgradeFails bool
}

type update struct{ name, version string }

const (
	oldKernel   = "6.14.8-2-pve"
	newKernel   = "6.14.11-3-pve"
	upgradeTime = 40 * time.Second
)

func newPackages(version string, withKernel bool) packages {
	p := packages{
		installed: map[string]string{"pve-manager": version + ".1"},
		updates:   []update{{"pve-manager", version + ".2"}},
		kernel:    oldKernel,
		kernels:   []string{oldKernel},
	}
	if withKernel {
		p.updates = append(p.updates, update{"proxmox-kernel-" + newKernel + "-signed", "6.14.11-3"})
	}
	return p
}

func (w *world) refreshPackages(n *node) *task {
	return w.startTask(n, "aptupdate", "", func(a *activity, _ *task) error {
		a.sleep(3 * time.Second)
		if n.repositoryFails {
			return errors.New("command 'apt-get update' failed: exit code 100")
		}
		return nil
	})
}

// aptGet plays dist-upgrade.
func (s *shell) aptGet(args []string) (string, error) {
	n := s.n
	if args[len(args)-1] != "dist-upgrade" {
		return "", errUnknown
	}
	var plan strings.Builder
	for _, u := range n.updates {
		from := ""
		if old := n.installed[u.name]; old != "" {
			from = "[" + old + "] "
		}
		fmt.Fprintf(&plan, "Inst %s %s(%s Proxmox:stable [amd64])\n", u.name, from, u.version)
	}
	switch {
	case slices.Contains(args, "--simulate"):
		return plan.String(), nil
	case n.upgrading:
		return "", exitStatus{100, "E: Could not get lock /var/lib/dpkg/lock-frontend"}
	case n.unfinished:
		return "", exitStatus{100, "E: dpkg was interrupted, you must manually run 'dpkg --configure -a' to correct the problem."}
	case n.repositoryFails:
		return "", exitStatus{100, "E: Failed to fetch http://download.proxmox.com/debian/pve"}
	case slices.Contains(args, "--download-only"):
		return plan.String(), nil
	}
	s.note("%s: apt-get dist-upgrade", n.name)
	n.upgrading = true
	n.unfinished = true
	s.a.sleep(upgradeTime)
	n.upgrading = false
	if n.upgradeFails {
		return "", exitStatus{100, "E: Sub-process /usr/bin/dpkg returned an error code (1)"}
	}
	n.unfinished = false
	for _, u := range n.updates {
		n.installed[u.name] = u.version
		if strings.HasPrefix(u.name, "proxmox-kernel") {
			n.kernels = append(n.kernels, newKernel)
		}
	}
	n.updates = nil
	return plan.String(), nil
}

// dpkg plays --configure -a.
func (s *shell) dpkg(args []string) (string, error) {
	switch {
	case !slices.Contains(args, "--configure"):
		return "", errUnknown
	case s.n.upgrading:
		return "", exitStatus{2, "dpkg: error: dpkg frontend lock was locked by another process"}
	case s.n.unfinished && s.n.upgradeFails:
		return "", exitStatus{1, "Errors were encountered while processing: pve-manager"}
	}
	s.n.unfinished = false
	return "", nil
}
