// Package promcheck finds mistakes in the setup of a Prometheus and an Alertmanager that monitor a cluster. It needs only their APIs, so it
// runs on any machine. It takes a snapshot of Prometheus, and compares it with the rules and routes that this program ships.
package promcheck

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// maxInterval is the longest scrape interval with which the rules work.
	maxInterval = time.Minute
	// discoveryTime is how long Prometheus can still list the old targets after a reload. New targets pass two timers of 5 s each in its
	// service discovery, and the reported time of the reload is rounded down to a second.
	discoveryTime = 11 * time.Second

	runAgain = "run this check again in a minute"
)

// Run checks the Prometheus of p, and the Alertmanagers to which it sends alerts. If p names an Alertmanager, only that one is checked.
// With testAlert, Run also sends an alert through the routes of Alertmanager. While it waits, it calls show with a line of progress.
func Run(ctx context.Context, p prom.Client, testAlert bool, show func(line string)) (check.Report, error) {
	proof, err := Prove(ctx, p, Request{TestAlert: testAlert, Show: show})
	return proof.Report, err
}

// A Request has the arguments of Prove.
type Request struct {
	TestAlert    bool
	TestCluster  string            // if set, only one cluster gets a test alert: this one, or else the first
	TestTeams    []string          // with TestAlert, each of these teams of a notify file gets one too
	Integrations map[string]string // the names to show for integrations that send to another service
	ScrapedSince time.Time         // each exporter with only a token must have a scrape after it; by default, after the start of the check
	Show         func(line string)
}

// A Proof is a report, with the results by which a program can decide.
type Proof struct {
	check.Report
	TargetsUp           int
	SentTests           []check.Item
	TestedTeams         []string
	Doubts              []check.Item // why a message that counts as sent may not have been accepted
	UnreadAlertmanagers int          // each has one unknown item
}

// Prove is Run for a caller that summarizes the report.
func Prove(ctx context.Context, p prom.Client, request Request) (report Proof, _ error) {
	report.Machine = cmp.Or(prom.WithoutLogin(p.Prometheus), "Prometheus")
	shipped, err := shippedRules()
	if err != nil {
		return report, err
	}
	example, err := shippedRouting()
	if err != nil {
		return report, err
	}
	s, err := settledSnapshot(ctx, p, shipped, request.ScrapedSince, request.Show)
	if err != nil {
		report.Items = []check.Item{unreadable("Prometheus", err)}
		return report, nil
	}
	delivery := deliveryCheck{
		example:     example,
		alerts:      alertLabels(shipped),
		sender:      s.sender(),
		lacksRules:  len(s.rules) == 0,
		isCore:      s.core != nil,
		usesBundle:  s.usesBundle(),
		testAlert:   request.TestAlert,
		testCluster: request.TestCluster,
		testTeams:   request.TestTeams,
		names:       request.Integrations,
		unread:      &report.UnreadAlertmanagers,
		show:        request.Show,
	}
	report.TargetsUp = len(s.targetNames(func(t target) bool { return t.Health == v1.HealthGood }))
	report.Items = slices.Concat(s.checkReload(), s.checkTargets(), s.checkRules(ctx, p, shipped), s.checkOverlap(ctx, p),
		s.checkAlertsFiles(ctx, p), s.checkAlertmanagers(ctx, p, delivery))
	for _, team := range request.TestTeams {
		if slices.ContainsFunc(report.Items, func(item check.Item) bool { return item.Name == teamTestItem(team) && item.State == check.OK }) {
			report.TestedTeams = append(report.TestedTeams, team)
		}
	}
	for _, item := range report.Items {
		switch {
		case item.Name == testItem && item.State == check.OK:
			report.SentTests = append(report.SentTests, item)
		case item.Name == refusalsItem && request.TestAlert:
			report.Doubts = append(report.Doubts, item)
		}
	}
	return report, nil
}

// A snapshot is the state of Prometheus at one time. Each part has its own error, because a proxy in front of Prometheus can refuse single
// API paths.
type snapshot struct {
	now time.Time // on the clock of Prometheus

	loadedAt        time.Time // when the configuration was last loaded
	reloadSucceeded bool      // the last reload succeeded
	reloadErr       error

	targets    []target
	cephIn     map[string]bool // the values of the label "cluster" for which the rules get metrics of Ceph
	targetsErr error

	rules        []rule
	core         *coreSetup       // nil unless all rules are core alerts
	otherRules   []rule           // those that this program does not ship
	names        metricname.Names // the job names and the metric prefix that the loaded rules use
	namesKnown   bool             // the loaded rules show their names; otherwise names has only defaults
	readsAllJobs bool             // the rules read metrics of any job: a copy of the core, or those of an older version
	leftOut      map[string]bool  // recording rules that only switched-off alerts read
	rulesErr     error
}

func readSnapshot(ctx context.Context, p prom.Client, shipped []rule) (s snapshot, err error) {
	clock, err := p.Query(ctx, "vector(1)", time.Time{})
	if err != nil {
		return s, err
	}
	if len(clock) == 0 {
		return s, errors.New("the answer is not from Prometheus: it is empty")
	}
	s.now = clock[0].Timestamp.Time()
	s.loadedAt, s.reloadSucceeded, s.reloadErr = p.LastReload(ctx)

	groups, err := p.RuleGroups(ctx)
	s.rulesErr = err
	s.rules, s.otherRules = splitRules(groups, shipped)
	if core, full := s.filesOfSets(); core != nil && full == nil {
		err = s.readCoreSetup(ctx, p, groups)
		return s, err
	}

	s.names, s.readsAllJobs = namesIn(s.rules)
	s.namesKnown = selectsNodeJob(s.rules, s.names)
	if recorded, found := recordedNames(groups); found && len(recorded.Beside) > 0 {
		s.names.Prefix = recorded.Prefix
		s.names.Beside = recorded.Beside
	}
	if s.leftOut, err = recordsLeftOut(groups); err != nil {
		return s, err
	}

	s.targets, s.cephIn, s.targetsErr = s.readTargets(ctx, p)
	return s, nil
}

func (s snapshot) hasRulesAndTargets() bool { return s.namesKnown && len(s.targets) > 0 }

// settledSnapshot returns a snapshot in which the last reload of Prometheus has taken effect. Reaching the time limit is not an error:
// it then returns the last snapshot, and the report shows what is still pending as unknown.
func settledSnapshot(ctx context.Context, p prom.Client, shipped []rule, began time.Time, show func(string)) (s snapshot, err error) {
	poll := wait.Poll{
		What:  "Prometheus",
		Limit: discoveryTime + maxInterval + 15*time.Second,
		Again: func(err error) bool { return prom.HasStatus(err, http.StatusServiceUnavailable) }, // Prometheus is starting
		Show:  show,
	}
	var readErr error
	wasSettled := false
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		s, readErr = readSnapshot(ctx, p, shipped)
		began = cmp.Or(began, s.now) // on the clock of Prometheus
		pending := cmp.Or(s.pending(), s.pendingRemote(began))
		isSettled := pending == ""

		// Prometheus shows a target as up before it has stored its samples. So after a recent reload or a new scrape, two
		// snapshots in a row must be settled.
		isReloadOld := s.now.Sub(s.loadedAt) > poll.Limit
		hasSamples := wasSettled || isReloadOld && !cluster(s.targets).hasRemote()
		wasSettled = isSettled
		return isSettled && hasSamples, cmp.Or(pending, "the samples of the first scrapes"), readErr
	})
	if readErr != nil || errors.Is(err, wait.ErrTimeout) {
		return s, readErr
	}
	return s, err
}

// pending says what Prometheus has yet to do after its last reload: discover targets, scrape them, or evaluate rules. It returns "" if
// nothing is worth waiting for.
func (s snapshot) pending() string {
	if s.now.Sub(s.loadedAt) < discoveryTime {
		return "the targets of the new configuration"
	}

	// If the time of the reload is unknown, any scrape counts. The fallback is a time in 1970, because a target that was never scraped
	// has an earlier one.
	since := cmp.Or(s.loadedAt, time.Unix(1, 0))
	var unscraped []string
	for _, t := range s.targets {
		if t.ScrapeInterval <= model.Duration(maxInterval) && t.LastScrape.Before(since) {
			unscraped = append(unscraped, t.instance)
		}
	}
	if unscraped != nil {
		return "the first scrape of " + list(unscraped)
	}
	if slices.ContainsFunc(s.rules, func(r rule) bool { return r.frequent && r.Health == v1.RuleHealthUnknown }) {
		return "the first evaluation of the rules"
	}
	return ""
}

func (s snapshot) checkReload() []check.Item {
	const name = "configuration"
	switch {
	case s.reloadErr != nil:
		return []check.Item{unreadable(name, s.reloadErr)}
	case !s.reloadSucceeded:
		return []check.Item{failed(name, "the last reload failed, so Prometheus uses an older configuration",
			"correct what `promtool check config /etc/prometheus/prometheus.yml` shows, and reload Prometheus; "+
				"a key such as rule_files or scrape_configs may be in the file only once")}
	}
	return []check.Item{good(name, "loaded")}
}

func good(name, found string) check.Item {
	return check.Item{Name: name, State: check.OK, Found: found}
}

func failed(name, found, repair string) check.Item {
	return check.Item{Name: name, State: check.Failed, Found: found, Repair: repair}
}

func unknown(name, found, repair string) check.Item {
	return check.Item{Name: name, State: check.Unknown, Found: found, Repair: repair}
}

func untested(name, found, repair string) check.Item {
	return check.Item{Name: name, State: check.Untested, Found: found, Repair: repair}
}

func warning(name, found, repair string) check.Item {
	return check.Item{Name: name, State: check.Warning, Found: found, Repair: repair}
}

// notChecked returns the items of checks that lack their input. They have no repair, because the item of that input has it.
func notChecked(names ...string) (items []check.Item) {
	for _, name := range names {
		items = append(items, unknown(name, "not checked: needs the rules and the targets of Quorate", ""))
	}
	return items
}

// unreadable returns the item for a failed request to Prometheus.
func unreadable(name string, err error) check.Item {
	repair := "check that Prometheus runs, and that --prometheus is its own URL, such as http://localhost:9090"
	if prom.NeedsLogin(err) {
		repair = "give a login that may read the whole API: --prometheus https://USER:PASSWORD@HOST:PORT"
	}
	return unknown(name, "cannot be read: "+err.Error(), repair)
}

// orGood returns the problems, or a good item if there are none.
func orGood(problems []check.Item, name, found string) []check.Item {
	if len(problems) > 0 {
		return problems
	}
	return []check.Item{good(name, found)}
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

func list(names []string) string { return human.ShortList(distinct(names)) }

func sortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }
