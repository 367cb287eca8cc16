package setup

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// undoPager returns the step that removes the services, files and data of the pager.
func undoPager(e *op.Env) engine.Step {
	return engine.Step{
		Name:    "pager",
		Title:   "remove the pager",
		Spread:  -1,
		CarryOn: true,
		Plan:    withClusterFiles(e, planRemoval(e, "pager", removePagerWithAddresses), "the settings of the pager", install.SettingsFile),
	}
}

// RemovePager plans the removal of the units and files of the pager from one node.
func RemovePager(o *op.Op, node string) ([]engine.Change, error) {
	var units []string
	for _, u := range install.Units() {
		units = append(units, unitFile(u))
	}
	found, err := o.Existing(node, append([]string{pager.NotifyFile}, units...)...)
	if err != nil || len(found) == 0 {
		return nil, err
	}

	var commands []nodes.Command
	for _, u := range slices.Backward(install.Units()) {
		if slices.Contains(found, unitFile(u)) {
			commands = append(commands, nodes.Change("systemctl", "disable", "--now", u))
		}
	}
	commands = append(commands,
		nodes.RemoveTree(install.Dirs()...),
		nodes.RemoveFile(slices.Concat(units, []string{install.TargetsUnitFile, install.GrafanaDropIn}, install.GrafanaProvisioning())...),
		nodes.Change("systemctl", "daemon-reload"),
	)
	return []engine.Change{o.Remove(node, "pager", "the pager", func(o *op.Op) error { return o.Run(node, commands...) })}, nil
}

// removePagerWithAddresses is RemovePager with a note that names each address of the pager.
func removePagerWithAddresses(o *op.Op, node string) ([]engine.Change, error) {
	changes, err := RemovePager(o, node)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	removals, err := addressRemovals(o, node, install.Config{})
	changes[0].Note = strings.Join(removals, "; ")
	return changes, err
}
