package chaos

import (
	"context"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/operate"
)

// A viewSource is the product, as far as people look at it.
type viewSource interface {
	page(context.Context, *node) (string, error)
	status(context.Context) (*operate.Status, error)
	instant(ctx context.Context, expr string) (promql.Vector, error)
}

const (
	// settleTime is the age at which each view must show a trouble.
	settleTime = 100 * time.Second
	// quietTime is the time after the last trouble at which each view must be healthy again. Some alerts count events of 15 minutes.
	quietTime = 17 * time.Minute
)

// lookTimes returns when somebody looks at the views: before the first event, 2 or 7 minutes after each one, and at the end.
func (s *sequence) lookTimes() map[time.Duration]bool {
	all := map[time.Duration]bool{}
	all[warmUp-tick] = true
	all[s.plan.end()] = true
	for _, e := range s.plan.events {
		wait := 2 * time.Minute
		if e.lasts > 8*time.Minute && e.pick%2 == 1 {
			wait = 7 * time.Minute
		}
		all[e.at+wait] = true
	}
	return all
}

func (s *sequence) look(ctx context.Context) error {
	time.Sleep(time.Second)
	if err := s.checkPage(ctx); err != nil {
		return err
	}
	s.checkStatus(ctx)
	return s.checkDashboard(ctx)
}

// settled returns the troubles that each view must show now.
func (s *sequence) settled() []*trouble {
	return where(s.truth.open, func(t *trouble) bool {
		return s.world.now-max(t.changedAt, t.seenSince) >= settleTime && !t.kind.in(votesAtRisk, monsAtRisk, copyMissing, linkFlaps, noCephNetwork)
	})
}

// quiet returns whether each view must show a healthy cluster now.
func (s *sequence) quiet() bool {
	now := s.world.now
	recent := func(t *trouble) bool { return now-t.until < quietTime || t.kind == taskFailed }
	return now-s.truth.workAt > 3*time.Minute && now-s.prometheusOffAt > settleTime && !slices.ContainsFunc(s.truth.all, recent)
}

// steady returns whether a node has been in a cluster with quorum for long enough that no view may say otherwise.
func (s *sequence) steady(n *node) bool {
	return s.world.writes(n) && s.world.now-n.joinedAt > settleTime && !s.truth.has(settleTime, quorumLost, allOff)
}

var (
	isOffline     = regexp.MustCompile(`(pve\d) is (offline|down)`)
	namesOnlySome = regexp.MustCompile(` and \d+ more`)
	dataIsBlocked = regexp.MustCompile(`(?i)cannot read or write|inactive`)
)

// checkVerdict checks the head of the page or of `quorate status`: healthy or not, and the list of problems.
func (s *sequence) checkVerdict(view string, healthy bool, head string) {
	if !healthy && s.quiet() {
		s.report(views, view+": not healthy without a trouble", "%q", head)
	}
	for _, t := range s.settled() {
		switch {
		case healthy:
			s.report(allClear, view+": healthy with "+t.code(), "in spite of: %s", t)
		case t.kind == dataBlocked && !dataIsBlocked.MatchString(head),
			t.kind.in(nodeLost, nodeOverdue, guestLost, guestOff, osdDown) && !names(head, t) && !namesOnlySome.MatchString(head),
			t.kind == guestHalted && !strings.Contains(head, t.label("vmid")):
			s.report(views, view+": does not name "+t.code(), "%s is not in %q", t, head)
		}
	}
	for _, found := range isOffline.FindAllStringSubmatchIndex(head, -1) {
		sentence, before := head[found[0]:found[1]], head[:found[0]]
		isPart := strings.HasSuffix(before, " on ") || strings.HasSuffix(before, " to ") || strings.HasSuffix(before, " of ") || strings.HasSuffix(before, " of node ")
		if !isPart && s.steady(s.world.nodeNamed(head[found[2]:found[3]])) {
			s.report(noise, view+": blames a good node"+s.afterPrometheusRestart(), "%q", sentence)
		}
	}
	if strings.Contains(head, "no guest fails over") && s.world.quorate {
		s.report(views, view+": no failover while HA elects a master", "%q", head)
	}
}

// names returns whether a text names the subject of a trouble. Proxmox VE forgets the names of the guests of a lost node.
func names(text string, t *trouble) bool {
	return strings.Contains(text, t.name()) || t.guest != nil && strings.Contains(text, t.guest.haID) && !t.guest.node.reports
}

var (
	pageHead = regexp.MustCompile(`(?s)<header.*</header>`)
	pageRow  = regexp.MustCompile(`(?s)<tr.*?</tr>`)
	pageTags = regexp.MustCompile(`\s*(<[^>]*>\s*)+`)
)

// textOf returns the text of HTML, with | for tags.
func textOf(markup string) string { return html.UnescapeString(pageTags.ReplaceAllString(markup, "|")) }

// pageNode returns a node whose page knows the most, each time another one. It is nil if no node has a page.
func (s *sequence) pageNode() *node {
	w := s.world
	e := event{pick: int(w.now / tick)}
	readsAPI := func(n *node) bool { return n.exporterRuns && w.writes(n) && !n.apiOff }
	if n := picked(e, w.nodes, func(n *node) bool { return readsAPI(n) && w.onCephNetwork(n) }); n != nil {
		return n
	}
	if n := picked(e, w.nodes, readsAPI); n != nil {
		return n
	}
	return picked(e, w.nodes, func(n *node) bool { return n.exporterRuns })
}

func (s *sequence) checkPage(ctx context.Context) error {
	n := s.pageNode()
	if n == nil {
		return nil
	}
	page, err := s.views.page(ctx, n)
	if err != nil {
		return err
	}
	_, body, _ := strings.Cut(page, "<body")
	head := textOf(pageHead.FindString(body))
	if !strings.Contains(strings.ToLower(head), "healthy") {
		return fmt.Errorf("the page of %s has no verdict in its <header>: %.300s", n.name, page)
	}
	s.checkVerdict("page", !strings.Contains(head, "NOT HEALTHY"), head)
	for _, row := range pageRow.FindAllString(body, -1) {
		s.checkRow(textOf(row))
		s.checkBootOnPage(textOf(row))
	}
	return nil
}

// checkRow checks a row of a table of the page.
func (s *sequence) checkRow(row string) {
	isStorage := strings.HasPrefix(row, "|rbd|")
	for _, t := range s.settled() {
		if t.guest != nil && strings.Contains(row, t.guest.name) && strings.Contains(row, "|running|") {
			s.report(allClear, "page: running with "+t.code(), "%q in spite of: %s", row, t)
		}
		if isStorage && t.kind.in(dataBlocked, monsLost) && strings.Contains(row, "|available|") {
			s.report(allClear, "page: storage available with "+t.code(), "%q in spite of: %s", row, t)
		}
	}
	if isStorage && strings.Contains(row, "|not available|") && s.world.quorate && !s.truth.has(5*time.Minute, dataBlocked, monsLost, quorumLost, allOff, cephNetworkDown) {
		s.report(views, "page: a storage that works is not available", "%q", row)
	}
}

func (s *sequence) checkStatus(ctx context.Context) {
	w := s.world
	if w.standalone() {
		return // the command is for clusters
	}
	status, err := s.views.status(ctx)
	if err != nil {
		if slices.ContainsFunc(w.members(), func(n *node) bool { return n.on }) {
			s.report(views, "status: fails", "%v", err)
		}
		return
	}
	s.checkVerdict("status", len(status.Details) == 0, strings.Join(slices.Concat(status.Problems, status.Unknown), "|"))
}
