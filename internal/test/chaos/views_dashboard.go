package chaos

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"
)

// A tile shows one word or number.
type tile struct {
	title, good string
	bad         func(*trouble) bool
}

const (
	guestsTile  = "Guests down"
	guestsTable = "Guests: down first, then the busiest"
)

// couldBe returns a test for the troubles that a tile may count now.
func (t tile) couldBe(s viewer) func(*trouble) bool {
	return func(one *trouble) bool {
		return s.world.now-one.until <= noticeLag+s.slack() && (t.bad(one) || one.kind == nodeOverdue)
	}
}

// checkDashboard reads each time another Prometheus that has run for a while.
func (s *sequence) checkDashboard(ctx context.Context) error {
	m := picked(event{pick: int(s.world.now / tick)}, s.monitors, func(m *monitor) bool {
		return m.hasRunFor(settleTime+s.slack()) && onManagementNetwork(m.node)
	})
	if m == nil || s.hasNeighbour() { // the tiles are about one cluster
		return nil
	}
	return viewer{reporter{s, "dashboard", m.node, m}, true}.checkPanels(ctx)
}

func (s viewer) checkPanels(ctx context.Context) error {
	inDoubt, err := s.lostGuests(ctx)
	if err != nil {
		return err
	}
	for _, tile := range []tile{
		{"Quorum", "yes", func(t *trouble) bool { return t.kind.in(quorumLost, allOff) }},
		{"Nodes down", "0", func(t *trouble) bool { return t.kind == nodeLost }},
		{guestsTile, "0", stopsGuest},
		{"HA guests", "OK", func(t *trouble) bool { return stopsGuest(t) && t.guest.ha }},
		{"Ceph", "OK", func(t *trouble) bool { return t.kind.in(dataBlocked, monsLost, osdDown, monDown) }},
	} {
		p, result, err := s.queryPanel(ctx, tile.title)
		if err != nil {
			return err
		}
		word, name := p.word(result), "dashboard: "+tile.title
		if strings.HasSuffix(word, " shut down") { // no node has failed
			word = tile.good
		}
		troubles := where(s.settled(), tile.bad)
		most := len(where(s.truth.all, tile.couldBe(s)))
		if tile.title == guestsTile {
			most += len(where(inDoubt, func(g *guest) bool {
				return !slices.ContainsFunc(s.truth.all, func(t *trouble) bool { return t.guest == g && tile.couldBe(s)(t) })
			}))
		}
		least := len(troubles)
		if tile.title == guestsTile { // only its own node reports a guest that is off; checkGuests demands the others
			least -= len(where(troubles, func(t *trouble) bool { return t.kind != guestLost && !s.isScraped(t.guest.node) }))
		}

		count, err := strconv.Atoi(word)
		switch {
		case word == tile.good && troubles != nil:
			s.report(falseAllClear, name+" is "+word+" with "+troubles[0].code(), "in spite of: %s", troubles)
		case word != tile.good && word != "" && s.quiet():
			s.report(falseView, name+" is bad without a trouble", "it shows %q", word)
		case err == nil && count < least:
			s.report(falseView, name+" is too low", "it shows %d, in spite of: %s", count, troubles)
		case err == nil && count > most:
			s.report(falseView, name+" is too high"+s.whyTooHigh(), "it shows %d, and %s", count, s.situation())
		case word == "LOST" && !s.truth.lacked(subject{kind: hasQuorum}, s.truth.last(noticeLag+s.slack())):
			s.report(falseView, name+" is LOST", "%s", s.situation())
		}
	}
	return s.checkTables(ctx)
}

func stopsGuest(t *trouble) bool { return t.kind.in(guestLost, guestOff, guestHalted) }

func (s viewer) isScraped(n *node) bool { return n.exporterRuns && onManagementNetwork(n) }

// lostGuests returns the guests that guestsTile counts only because their node is lost. They may still run.
func (s viewer) lostGuests(ctx context.Context) (lost []*guest, err error) {
	table, rows, err := s.queryPanel(ctx, guestsTable)
	if err != nil {
		return nil, err
	}

	words, err := table.wordsOf("State")
	for _, row := range rows {
		if slices.Contains([]string{"to be restarted by HA", "restart unknown", "may not restart", "stays off"}, words.word(row.F)) {
			lost = append(lost, s.about(row, "").guests...)
		}
	}
	return lost, err
}

// checkGuests checks the table of guests of the full set.
func (s viewer) checkGuests(ctx context.Context) error {
	table, rows, err := s.queryPanel(ctx, "Restarts of guests")
	if err != nil {
		return err
	}
	words, err := table.wordsOf("State")
	if err != nil {
		return err
	}

	// Only without quorum, an empty table can mean that the guests are unknown.
	quorum, err := s.queryDashboard(ctx, `quorate:cluster_quorate == 1 and on (cluster) up{job="$main_job"} == 1`)
	if err != nil {
		return err
	}
	off := where(rows, func(row promql.Sample) bool { return words.word(row.F) != "moved" })
	if troubles := where(s.settled(), stopsGuest); len(off)+len(quorum) > 0 && len(off) < len(troubles) {
		s.report(incompleteView, "dashboard: "+table.Title+" lacks guests", "it has %d, in spite of: %s", len(off), troubles)
	}

	for _, row := range rows {
		state := words.word(row.F)
		about := s.about(row, row.Metric.String()+" has the state "+state)
		if state == "moved" { // the label node is the one that the guest has left
			about.nodes = where(s.world.nodes, func(n *node) bool { return n.name == row.Metric.Get("node") })
			nodesLack(nodeInCluster)(&about)
			continue
		}

		guestsShouldRun(&about)
		if state != "node offline" {
			guestsAreOff(&about)
			continue
		}
		guestsMayBeOff(&about)
		guestsAreOfLostNodes(&about)
	}
	return s.checkOutlook(ctx, table, "Restart in")
}

func (s viewer) checkTables(ctx context.Context) error {
	if err := s.checkGuests(ctx); err != nil {
		return err
	}

	table, problems, err := s.queryPanel(ctx, "What is wrong")
	if err != nil {
		return err
	}
	s.checkProblems(s.withoutEvents(problems))
	if err := s.checkWitnessedStarts(ctx); err != nil {
		return err
	}
	return s.checkOutlook(ctx, table, "What happens next")
}

// checkWitnessedStarts checks those times in the table of problems that the other views call a start.
func (s viewer) checkWitnessedStarts(ctx context.Context) error {
	rows, err := s.queryDashboard(ctx, "quorate:problem and ignoring (what) quorate:problem:start")
	for _, row := range rows {
		labels := labelsOfRow(row)
		troubles := where(s.truth.all, func(t *trouble) bool { return s.world.now-t.until <= noticeLag+s.slack() && about(labels, t) })
		s.checkStart(s.withOwnOutage(labels["alertname"], troubles), time.Unix(int64(row.F), 0).Sub(s.start), time.Second, row.Metric.String())
	}
	return err
}

// checkOutlook checks each cell of a column as a sentence. A value without a word is the time until a restart.
func (s viewer) checkOutlook(ctx context.Context, table panel, column string) error {
	query, err := table.queryOf(column)
	if err != nil {
		return err
	}
	words, err := table.wordsOf(column)
	if err != nil {
		return err
	}
	rows, err := s.queryDashboard(ctx, query)
	for _, row := range rows {
		text := words.word(row.F)
		if _, err := strconv.Atoi(text); err == nil {
			text = "restart in " + text + " s"
		}
		about := s.about(row, text)
		about.nodes = where(s.world.nodes, func(n *node) bool { return n.name == row.Metric.Get("node") })
		about.view += " (" + shapeOf(text, nil) + ")"
		about.check(text)
	}
	return err
}

// whyTooHigh returns a part of the code of a violation.
func (s viewer) whyTooHigh() string {
	if slices.ContainsFunc(s.world.nodes, func(n *node) bool { return s.truth.held(subject{kind: nodeAlone, node: n}, s.truth.last(noticeLag)) }) {
		return ", beside a node that is cut off"
	}
	for _, n := range s.world.nodes {
		if unseen := s.afterUnseenShutdown(n.name, s.world.now); unseen != "" {
			return unseen
		}
	}
	return ""
}

// about returns a sentence with the subject of a row.
func (s viewer) about(row promql.Sample, text string) sentence {
	return sentence{
		reporter: s.reporter, text: text, in: s.truth.last(noticeLag + s.slack()),
		guests: where(s.world.guests, func(g *guest) bool { return g.id() == row.Metric.Get("id") }),
	}
}

// labelsOfRow returns the labels that the alert of a row has.
func labelsOfRow(row promql.Sample) map[string]string {
	labels := row.Metric.Map()
	labels["vmid"] = strings.TrimPrefix(labels["id"], "qemu/")
	return labels
}

// checkProblems checks the table of problems. The value of a row is the time since which it is seen, in milliseconds.
func (s viewer) checkProblems(rows promql.Vector) {
	const name = "dashboard: What is wrong"
	if len(rows) > 0 && s.quiet() {
		s.report(falseView, name+" has a row without a trouble", "%s", rows)
	}
	for _, t := range where(s.settled(), func(t *trouble) bool {
		return t.kind.in(quorumLost, nodeLost, guestHalted, dataBlocked, monsLost, osdDown)
	}) {
		i := slices.IndexFunc(rows, func(row promql.Sample) bool {
			return about(labelsOfRow(row), t) || isCause(labelsOfRow(row), t)
		})
		if i < 0 {
			s.report(incompleteView, name+" lacks "+t.code(), "%s is not in %s", t, rows)
		}
	}
	for _, row := range rows {
		labels := labelsOfRow(row)
		alert := labels["alertname"]
		lag := noticeLag + s.slack() + claims[alert].past
		troubles := where(s.truth.all, func(t *trouble) bool { return s.world.now-t.until <= lag && aboutRow(labels, t) })
		switch {
		case troubles == nil && !s.linksAreUnclear(alert):
			s.report(falseView, "dashboard: "+alert+" without its fault"+s.afterUnseenShutdown(labels["node"], s.world.now), "%s, and %s", row, s.situation())
		case claims[alert].past == 0:
			s.checkSeen(s.withOwnOutage(alert, troubles), time.UnixMilli(int64(row.F)).Sub(s.start), time.Second, row.Metric.String())
		}
	}
}

// aboutRow is about for a row, which shows what is down before its alert fires, also as the effect of another trouble.
func aboutRow(labels map[string]string, t *trouble) bool {
	isCause := t.kind.in(claims[labels["alertname"]].causes...) && (t.isOfCluster() || t.node.name == labels["node"])
	return isCause || about(labels, t)
}
