package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// The core has no recording rules. So its history has the alerts, the times without data, and the outages of nodes and guests that the
// exporters have judged.

const (
	// coreAlerts selects the pending and firing alerts of Quorate.
	coreAlerts = `ALERTS{subject!=""}`
	// anyPrefix begins a selector for a metric of the exporter. With the core, the job can have any name, and a bundle can add a prefix.
	anyPrefix   = `{__name__=~".*`
	coreSources = anyPrefix + metricname.SourceUp + `"}`
	// scrapedNow has a value while an exporter answers. It needs last_over_time, which keeps the names: without them, the series from
	// before and after a change of the prefix would collide.
	scrapedNow = "group(last_over_time(" + coreSources + freshFor + "))"
	// withoutExporter selects the alerts of which one is pending or firing while no exporter answers.
	withoutExporter = `ALERTS{alertname=~"ClusterUnreachable|QuorateNoTargets"}`
	// freshFor is the age up to which a sample is current, at intervals of up to a minute.
	freshFor = "[74s]"
	// minCoreTime is the shortest time without recording rules that is read as one with the core. A shorter one is a start of Prometheus.
	minCoreTime = 10 * time.Minute
)

// withAnyPrefix returns a selector for a metric whose name other exporters have too, so that a bundle may have renamed it. matchers may be "".
func withAnyPrefix(metric, matchers string) string {
	return strings.TrimSuffix(anyPrefix+metric+`", `+matchers, ", ") + "}"
}

// current returns a query for the series of a selector that have a recent sample. A plain selector repeats them for 5 minutes after
// Prometheus has stopped.
func current(selector string) string {
	return fmt.Sprintf("(%s and last_over_time(%[1]s%s))", selector, freshFor)
}

// withQuorum limits a query to the exporters that read a node with quorum.
func withQuorum(expr string) string {
	return fmt.Sprintf("(%s and on (cluster, job, instance) %s == 1)", expr, withAnyPrefix(metricname.PVEClusterQuorum, ""))
}

// readCore returns the events of a Prometheus that has the core, or errNoRules.
func readCore(ctx context.Context, api v1.API, from, to time.Time) ([]Event, error) {
	loaded := loadedRules(ctx, api)
	if loaded == fullSet {
		return nil, errNoRules
	}

	b := &builder{reader: newReader(api, skipEmpty(ctx, api, from, to), to), ctx: ctx, since: from}
	if err := b.addCoreEvents(); err != nil {
		return nil, err
	}

	// Without the rules, an empty list would be a false all-clear.
	hasAlerts := slices.ContainsFunc(b.events, func(e Event) bool { return e.Kind == "alert" })
	if !hasAlerts && loaded == noRules {
		return nil, errNoRules
	}
	return ordered(b.events), nil
}

// A ruleSet says which rules of Quorate a Prometheus lists.
type ruleSet int

const (
	noRules ruleSet = iota // also if the server has no such list
	onlyAlerts
	fullSet
)

func loadedRules(ctx context.Context, api v1.API) ruleSet {
	listed, err := api.Rules(ctx, nil)
	if err != nil {
		return noRules
	}

	found := noRules
	for _, group := range listed.Groups {
		for _, rule := range group.Rules {
			switch rule := rule.(type) {
			case v1.RecordingRule:
				if rule.Name == "quorate:instance_node" {
					return fullSet
				}
			case v1.AlertingRule:
				if prom.IsOwnRule(rule) {
					found = onlyAlerts
				}
			}
		}
	}
	return found
}

// isOwnAlert reports whether Quorate has an alert of this name. A user's own alerts can have the label subject too.
func isOwnAlert(name string) bool { return runbooks.Meaning(name) != "" }

// withCoreTimes replaces the events of the times in which a Prometheus had the core, as after a change of the rules. It
// reports whether there are such times.
func (b *builder) withCoreTimes(events []Event) (_ []Event, hasCore bool, _ error) {
	times, err := b.readCoreTimes()
	if err != nil || times == nil {
		return events, false, err
	}
	core := &builder{reader: b.reader, ctx: b.ctx, since: b.since}
	if err := core.addCoreEvents(); err != nil {
		return events, false, err
	}

	// The data gaps of the core are right for both sets of rules, because they do not depend on the name of a job.
	isOfCore := func(e Event) bool {
		isDuring := func(s span) bool { return !e.Start.Before(s.from) && e.Start.Before(s.to) }
		return e.Kind == "data" || slices.Contains([]string{"alert", "node", "guest"}, e.Kind) && slices.ContainsFunc(times, isDuring)
	}
	all := slices.DeleteFunc(events, isOfCore)
	for _, e := range core.events {
		if isOfCore(e) {
			all = append(all, e)
		}
	}
	return all, true, nil
}

// readCoreTimes returns the times without recording rules in which Prometheus has scraped an exporter for long.
func (b *builder) readCoreTimes() (all []span, err error) {
	for _, gap := range b.gapsBetween(b.withRules) {
		if gap.length() < minCoreTime {
			continue
		}

		scraped, err := b.between(gap.from, gap.to).runs(b.ctx, scrapedNow)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(scraped, func(s span) bool { return s.length() >= minCoreTime }) {
			all = append(all, gap)
		}
	}
	return all, nil
}

// addCoreEvents adds the times without data, the outages of nodes and guests, and an event for each time in which an alert fired.
func (b *builder) addCoreEvents() error {
	ran, err := b.read(scrapedNow + " or group(present_over_time(" + withoutExporter + freshFor + "))")
	if err != nil {
		return err
	}
	b.addGapsBetween(ran)

	outages, err := readOutages(b.ctx, b.reader, scope{hasGuests: true})
	if err != nil {
		return err
	}
	events, err := outages.outageEvents()
	if err != nil {
		return err
	}
	b.events = append(b.events, events...)

	episodes, err := b.readEpisodes(b.gapsBetween(ran))
	if err != nil {
		return err
	}
	for _, group := range groupEpisodes(episodes) {
		if err := b.addCoreAlert(group); err != nil {
			return err
		}
	}
	return nil
}

// groupEpisodes groups the episodes of one alert that have the same start and the same end.
func groupEpisodes(all []episode) (groups [][]episode) {
	for _, e := range all {
		i := slices.IndexFunc(groups, func(g []episode) bool {
			isSameAlert := g[0].label("alertname") == e.label("alertname") && g[0].label("cluster") == e.label("cluster")
			return isSameAlert && g[0].from.Equal(e.from) && g[0].to.Equal(e.to) && g[0].isEndUnseen == e.isEndUnseen
		})
		if i < 0 {
			i = len(groups)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], e)
	}
	return groups
}

// addCoreAlert adds one event for a group of episodes.
func (b *builder) addCoreAlert(group []episode) error {
	const lookedUp = 5 // human.ShortList prints at most 5 names, so further ones need no query
	var spans []span
	var subjects []string
	for i, e := range group {
		a := cluster.AlertOf(e.labels)
		if a.Guest.ID != "" && a.Guest.Name == "" && i < lookedUp {
			name, err := b.coreGuestName(e.span)
			if err != nil {
				return err
			}
			a.Guest.Name = name
		}

		spans = append(spans, e.span)
		if subject := subjectOf(a); subject != "" && !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
	}

	first := group[0]
	text := "alert " + first.label("alertname") + " fired"
	if subjects != nil {
		text += " for " + human.ShortList(subjects)
	}
	switch {
	case first.isEndUnseen && first.lasts:
		text += "; then data was missing, so its end is unknown"
	case first.isEndUnseen:
		text += "; then data was missing, so its fault may have ended earlier"
	}

	b.add("alert", first.span, "%s", text)
	b.lastEvent().Severity = severityOf(spans)
	b.lastEvent().independent = isIndependentAlert(first.span)
	return nil
}

// subjectOf returns what an alert is about, such as "osd.4 on pve3". It is "" for the whole cluster.
func subjectOf(a cluster.Alert) string {
	thing := cluster.JoinObject(a.Guest.String(), a.Daemon, a.Object)
	switch {
	case a.Code == cluster.CorosyncLinkDown && a.Object != "":
		thing = "link " + a.Object
	case a.Code == cluster.NodeRebootedUnexpectedly: // its object is the number of the boot
		thing = ""
	}

	switch {
	case thing == "":
		return a.Node
	case a.Node == "":
		return thing
	case a.Code == cluster.HAFailoverFailed:
		return thing + " from " + a.Node
	}
	return thing + " on " + a.Node
}

// coreGuestName returns the name that the guest of a span had at its start, or "".
func (b *builder) coreGuestName(s span) (string, error) {
	const query = `group by (name) (last_over_time(%spve_guest_info", cluster=%q, id=%q, name!=""}[1h]) and on (job) last_over_time(%s[1h]))`
	found, err := b.vector(b.ctx, fmt.Sprintf(query, anyPrefix, s.label("cluster"), guestOf(s).Label(), coreSources), s.from)
	if err != nil || len(found) == 0 {
		return "", err
	}
	return string(found[0].Metric["name"]), nil
}
