package stack

import (
	"context"

	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// restartMark is the mark of a unit that needs a restart instead of a reload.
func restartMark(unit string) string { return unit + "-restart" }

// planStart is planReload for a service that must run afterwards.
func (s *Stack) planStart(ctx context.Context, svc service, isChanged, needsRestart bool) ([]engine.Change, error) {
	state, err := s.m.Unit(ctx, svc.unit)
	if err != nil {
		return nil, err
	}
	// apt starts a new service, and leaves it marked for a restart. The run then shows the same words as its plan.
	if svc.owner == ours && (needsRestart || s.m.IsMarked(restartMark(svc.unit)) || !state.Active || !state.Enabled) {
		return []engine.Change{s.loadChange(svc, "enable and start ", "enable", "restart")}, nil
	}
	return s.planReload(ctx, svc, isChanged, needsRestart)
}

// planReload returns the change that makes a service read its files. isChanged says that earlier changes of the plan write one of them.
// first has verbs of systemctl that come before.
func (s *Stack) planReload(ctx context.Context, svc service, isChanged, needsRestart bool, first ...string) ([]engine.Change, error) {
	state, err := s.m.Unit(ctx, svc.unit)
	needsRestart = needsRestart || s.m.IsMarked(restartMark(svc.unit))
	switch {
	case err != nil, !isChanged && !needsRestart && !s.m.IsMarked(svc.unit):
		return nil, err
	case !state.Active:
		return []engine.Change{s.loadChange(svc, "skip the reload of the stopped ", first...)}, nil
	case needsRestart:
		return []engine.Change{s.loadChange(svc, "restart ", append(first, "restart")...)}, nil
	}
	return []engine.Change{s.loadChange(svc, "reload ", append(first, machine.Hangup)...)}, nil
}

// loadChange returns the change that runs systemctl with each verb, and then removes the marks of the service.
func (s *Stack) loadChange(svc service, what string, verbs ...string) engine.Change {
	return s.m.UnitChange(svc.unit, what+svc.unit, verbs, svc.unit, restartMark(svc.unit))
}
