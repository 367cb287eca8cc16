package stack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// coreHistory is how much data a rule of the core needs to keep its alert. QuorateSourceDown needs the most: 19 steps of 15 s.
const coreHistory = 5 * time.Minute

// A coreInUse is what Prometheus says about an existing copy of the core, before the first change of a run.
type coreInUse struct {
	tooOld    []string // the other exporters that lack metrics of our core
	hasAlerts bool     // an alert could end, because its exporter lacks coreHistory
}

// readCoreInUse returns nil if there is no copy of the core yet, or if Prometheus does not answer. The core is then written at once.
func (s *Stack) readCoreInUse(ctx context.Context) *coreInUse {
	if s.prometheus.owner == elsewhere || s.want.CoreFile == "" || !s.m.Exists(s.want.CoreFile) {
		return nil
	}
	tooOld, tooOldErr := s.instances(ctx, tooOldExporters())
	young, youngErr := s.instances(ctx, exportersWithoutHistory()+` and on () ALERTS{subject!=""}`)
	if err := errors.Join(tooOldErr, youngErr); err != nil {
		s.m.Log.Debug("an older core is replaced at once, because Prometheus does not answer", "err", err)
		return nil
	}

	ours := s.targetsOf(cluster{Port: s.settings.Port})
	for _, port := range s.settings.UpgradedPorts {
		ours = append(ours, s.targetsOf(cluster{Port: port})...)
	}
	isOurs := func(instance string) bool { return slices.Contains(ours, instance) }
	return &coreInUse{tooOld: slices.DeleteFunc(tooOld, isOurs), hasAlerts: len(young) > 0}
}

// planCoreUpgrade replaces an older core. The new one can read metrics that older exporters lack, and without them it would report the end
// of faults that still last. An older core works with a new exporter, so it stays until Prometheus has these metrics.
func (s *Stack) planCoreUpgrade(ctx context.Context) ([]engine.Change, error) {
	if s.core == nil {
		return nil, nil
	}
	files, notes, err := s.coreFile(ctx)
	if len(files) == 0 || err != nil {
		return notes, err
	}
	if len(s.core.tooOld) > 0 {
		note := s.want.CoreFile + " stays, because most alerts of the new one could not fire for " + strings.Join(s.core.tooOld, ", ") +
			": upgrade Quorate there too, and then run this command again"
		return []engine.Change{machine.Note(s.want.CoreFile, note)}, nil
	}

	await := engine.Change{Path: "metrics", Action: engine.Update, Text: "wait until Prometheus scrapes the exporter", Do: s.awaitMetrics}
	if s.core.hasAlerts {
		await.Text = "keep the old rules for up to " + human.Duration(coreHistory) + ", so that no alert ends for lack of data"
	}
	writes, err := s.planWrites(prometheusStep, files)
	reload := s.loadChange(s.prometheus, "reload ", machine.Hangup)
	return slices.Concat([]engine.Change{await}, writes, []engine.Change{reload}), err
}

// tooOldExporters returns a query for the exporters that lack metrics of the core.
func tooOldExporters() string {
	return fmt.Sprintf("%s unless on (instance) %s >= %d", metricname.SourceUp, metricname.CoreMetricsVersion, collector.CoreMetricsVersion)
}

// exportersWithoutHistory returns a query for the exporters whose metrics for the core are younger than coreHistory. It also finds one
// that has no value now, because its job is being replaced.
func exportersWithoutHistory() string {
	history := model.Duration(coreHistory)
	return fmt.Sprintf("(last_over_time(%s[%s]) unless on (instance) %s offset %s >= %d)",
		metricname.SourceUp, history, metricname.CoreMetricsVersion, history, collector.CoreMetricsVersion)
}

// instances returns the sorted values of the label instance in the result of a query.
func (s *Stack) instances(ctx context.Context, query string) (all []string, _ error) {
	samples, err := prom.Direct(s.prometheus.url, "").Query(ctx, "group by (instance) ("+query+")", time.Time{})
	for _, sample := range samples {
		all = append(all, string(sample.Metric["instance"]))
	}
	slices.Sort(all)
	return all, err
}

// awaitMetrics returns when the new core can be loaded. The scrape also shows that a Prometheus that was restarted takes a reload.
func (s *Stack) awaitMetrics(ctx context.Context, report operation.Reporter) error {
	ctx, cancel := engine.UntilStop(ctx, s.settings.Stop)
	defer cancel()
	show := report.ShowWait("")
	if err := s.awaitScrape(ctx, prom.Direct(s.prometheus.url, ""), show); err != nil || !s.core.hasAlerts {
		return err
	}

	poll := wait.Poll{
		Clock: s.m.Clock,
		What:  human.Duration(coreHistory) + " of metrics",
		Limit: coreHistory + startTime,
		Again: func(error) bool { return true },
		Show:  show,
	}
	return poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		young, err := s.instances(ctx, exportersWithoutHistory())
		return len(young) == 0, "from " + strings.Join(young, ", "), err
	})
}
