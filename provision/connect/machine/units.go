package machine

import (
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/provision/engine"
)

func markPath(name string) string { return StateDir + "/pending-" + name }

// Mark stores that some work is still to do, such as the reload of the unit with this name.
func (m *Machine) Mark(names ...string) error {
	for _, name := range names {
		if err := m.Write(File{Path: markPath(name), Mode: 0o600}); err != nil {
			return err
		}
	}
	return nil
}

// IsMarked reports whether this run or an earlier one has set a mark, and has not done the work.
func (m *Machine) IsMarked(name string) bool { return m.Exists(markPath(name)) }

// Unmark stores that the work is done.
func (m *Machine) Unmark(name string) error { return m.Remove(markPath(name)) }

// SystemdVersion returns the release of the systemd that runs, such as 252.
func (m *Machine) SystemdVersion(ctx context.Context) (version int, _ error) {
	out, err := m.Run(ctx, "systemctl", "show", "--property=Version", "--value")
	if err != nil {
		return 0, err
	}
	if _, err := fmt.Sscanf(strings.TrimPrefix(out, "v"), "%d", &version); err != nil {
		return 0, fmt.Errorf("systemd reports the version %q, which does not begin with a number", strings.TrimSpace(out))
	}
	return version, nil
}

// A UnitState is the state of a systemd unit. For a unit that does not exist, all fields are false.
type UnitState struct{ Exists, Enabled, Active bool }

// Unit reads the state of a unit.
func (m *Machine) Unit(ctx context.Context, unit string) (UnitState, error) {
	out, err := m.Run(ctx, "systemctl", "show", "--property=LoadState,UnitFileState,ActiveState", unit)
	if err != nil {
		return UnitState{}, err
	}

	var s UnitState
	for _, line := range strings.Fields(out) {
		switch line {
		case "LoadState=loaded":
			s.Exists = true
		case "UnitFileState=enabled":
			s.Enabled = true
		case "ActiveState=active":
			s.Active = true
		}
	}
	return s, nil
}

// PlanService returns the change that makes a unit enabled, running, and up to date with its files. verb is "reload" or "restart".
// The unit's name is its mark. filesChange says that an earlier change of the plan will set that mark.
func (m *Machine) PlanService(ctx context.Context, unit, verb string, filesChange bool) ([]engine.Change, error) {
	state, err := m.Unit(ctx, unit)
	if err != nil {
		return nil, err
	}
	isOutdated := filesChange || m.IsMarked(unit)
	if state.Enabled && state.Active && !isOutdated {
		return nil, nil
	}

	text := verb + " " + unit
	if !state.Active {
		text = "start " + unit
		verb = "restart"
	}
	verbs := []string{DaemonReload, verb}
	if !state.Enabled {
		text = "enable and " + text
		verbs = []string{DaemonReload, "enable", verb}
	}
	return []engine.Change{m.UnitChange(unit, text, verbs, unit)}, nil
}

// Verbs of systemctl.
const (
	DaemonReload = "daemon-reload"
	// Hangup reloads a service whose unit may have no ExecReload.
	Hangup = "kill --signal=HUP --kill-who=main"
)

// UnitChange returns the change that runs systemctl with each verb for a unit, and then removes the marks.
func (m *Machine) UnitChange(unit, text string, verbs []string, marks ...string) engine.Change {
	return Change("unit/"+unit, text, func(ctx context.Context) error {
		for _, verb := range verbs {
			argv := strings.Fields("systemctl " + verb)
			if verb != DaemonReload {
				argv = append(argv, unit)
			}
			if _, err := m.Run(ctx, argv...); err != nil {
				return fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, unit)
			}
		}
		for _, mark := range marks {
			if err := m.Unmark(mark); err != nil {
				return err
			}
		}
		return nil
	})
}
