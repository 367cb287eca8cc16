package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/wait"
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
	case svc.isReplaced:
		return []engine.Change{s.loadChange(svc, "leave it to you to reload ")}, nil
	case !state.Active:
		return []engine.Change{s.loadChange(svc, "skip the reload of the stopped ", first...)}, nil
	case needsRestart:
		return []engine.Change{s.loadChange(svc, "restart ", append(first, "restart")...)}, nil
	}
	return []engine.Change{s.loadChange(svc, "reload ", append(first, machine.Hangup)...)}, nil
}

// loadChange returns the change that runs systemctl with each verb, and then removes the marks of the service.
func (s *Stack) loadChange(svc service, what string, verbs ...string) engine.Change {
	c := s.m.UnitChange(svc.unit, what+svc.unit, verbs, svc.unit, restartMark(svc.unit))
	run := c.Do
	c.Do = func(ctx context.Context, report operation.Reporter) error {
		if isRestart := slices.Contains(verbs, "restart"); isRestart || slices.Contains(verbs, machine.Hangup) {
			s.loads[svc.unit] = load{at: s.m.Clock.Now().Truncate(time.Second), isRestart: isRestart}
		}
		return run(ctx, report)
	}
	return c
}

// A load is a reload or a restart of a service.
type load struct {
	at        time.Time
	isRestart bool
}

// reloadTime is how long a service may take to accept or refuse its files. Prometheus first waits for the scrapes that run.
const reloadTime = 15 * time.Second

var errRefused = errors.New("it has refused its files")

// awaitLoad returns the Wait of a step, which fails if a service does not accept the files that the step made it read. A signal has no
// answer, and after a failed reload, the service goes on with its older configuration.
func (s *Stack) awaitLoad(svc service) func(context.Context, operation.Reporter) error {
	return func(ctx context.Context, report operation.Reporter) error {
		l, isLoaded := s.loads[svc.unit]
		if !isLoaded {
			return nil
		}
		ctx, cancel := engine.UntilStop(ctx, s.settings.Stop)
		defer cancel()

		hasLoaded := s.hasLoadedByAPI
		if svc.url == "" {
			hasLoaded = s.hasLoadedByLog
		}
		poll := wait.Poll{Clock: s.m.Clock, What: svc.title, Every: time.Second, Limit: startTime, Show: report.ShowWait("")}
		err := poll.Until(ctx, func(ctx context.Context) (bool, string, error) { return hasLoaded(ctx, svc, l) })
		if err == nil {
			delete(s.loads, svc.unit)
			return nil
		}
		// With the mark, the next run reloads the service again.
		return errors.Join(fmt.Errorf("%w; `journalctl -e -u %s` shows the cause", err, svc.unit), s.m.Mark(svc.unit))
	}
}

const notLoaded = "it has not loaded its files yet"

func (s *Stack) hasLoadedByAPI(ctx context.Context, svc service, l load) (done bool, state string, _ error) {
	lastSuccess, succeeded, err := s.lastReload(ctx, svc)
	switch {
	case err != nil:
		return false, err.Error(), nil
	case !succeeded && s.m.Clock.Now().Sub(l.at) > reloadTime && !l.isRestart: // until then, the failure can be an earlier one
		return false, "", errRefused
	}
	return succeeded && !lastSuccess.Before(l.at), notLoaded, nil
}

func (s *Stack) lastReload(ctx context.Context, svc service) (lastSuccess time.Time, succeeded bool, _ error) {
	if svc.title == s.prometheus.title {
		return s.client(svc.url, "").LastReload(ctx)
	}
	metrics, err := s.client("", svc.url).AlertmanagerMetrics(ctx)
	seconds, _ := metrics.One("alertmanager_config_last_reload_success_timestamp_seconds")
	return time.Unix(int64(seconds), 0), metrics.Is("alertmanager_config_last_reload_successful", 1), err
}

// The lines that Prometheus 2 and 3, and Alertmanager, write after a reload. With a higher log level, that of a success is missing.
var (
	loggedFailure = lazyregexp.New(`Error (re)?loading config|Loading configuration file failed|failed to apply new config`)
	loggedSuccess = lazyregexp.New(`Completed loading of configuration file`)
)

// hasLoadedByLog is for a service whose API needs a login of the user.
func (s *Stack) hasLoadedByLog(ctx context.Context, svc service, l load) (done bool, state string, _ error) {
	log, err := s.m.Run(ctx, "journalctl", "--output=cat", "--since=@"+strconv.FormatInt(l.at.Unix(), 10), "--unit="+svc.unit)
	unit, unitErr := s.m.Unit(ctx, svc.unit)
	if err := cmp.Or(err, unitErr); err != nil {
		return false, "", err
	}
	if loggedFailure.MatchString(log) || !unit.Active {
		return false, "", errRefused
	}

	const templatesTime = 3 * time.Second // Alertmanager reads its templates after it has logged the success
	waited := s.m.Clock.Now().Sub(l.at)
	return waited > reloadTime || waited > templatesTime && loggedSuccess.MatchString(log), notLoaded, nil
}
