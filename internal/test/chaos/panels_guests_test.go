package chaos

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/internal/test/testkit"
)

// guestViews has what the dashboard Cluster, the status page and the core say about the guests at one time.
type guestViews struct {
	world          *world
	tile           string   // "" for unknown
	listed         []*guest // as down, in the table of guests
	headline, head string
	firing         []coreAlert
}

// readDashboard sends the shipped queries to a Prometheus with one job.
func (v *guestViews) readDashboard(t *testing.T, e *engine, job string) {
	t.Helper()
	panels, err := loadPanels()
	if err != nil {
		t.Fatal(err)
	}
	query := func(title string) (panel, promql.Vector) {
		p := where(panels, func(p panel) bool { return p.Title == title })[0]
		expr := strings.NewReplacer("$cluster", ".*", "$main_job", job, "$job", job).Replace(p.Targets[0].Expr)
		result, err := e.instant(t.Context(), expr, v.world.origin.Add(v.world.now+rulesTime))
		if err != nil {
			t.Fatal(err)
		}
		return p, result
	}

	tile, count := query(guestsTile)
	v.tile = tile.word(count)

	table, rows := query(guestsTable)
	words, err := table.wordsOf("State")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		if !slices.Contains([]string{"running", "stopped", "paused", "unknown"}, words.word(row.F)) {
			v.listed = append(v.listed, where(v.world.guests, func(g *guest) bool { return g.id() == row.Metric.Get("id") })...)
		}
	}
}

func (r *tokenRun) guestViews() guestViews {
	v := guestViews{world: r.world}
	v.readDashboard(r.t, r.engine, r.job.Name)
	v.headline, v.head = r.page()
	for _, a := range r.firing() {
		v.firing = append(v.firing, a.coreAlert)
	}
	return v
}

// guestViews reads the page of the node with the guest without HA, if that has quorum. Only it knows why that guest is off.
func (s *sequence) guestViews(t *testing.T) guestViews {
	t.Helper()
	w, m := s.world, s.monitors[0]
	v := guestViews{world: w}
	v.readDashboard(t, m.prometheus.engine, s.bundle.plain.jobs[0].Name)

	reader := w.nodes[0]
	if n := w.plainGuest().node; n.exporterRuns && w.writes(n) {
		reader = n
	}
	page, err := s.views.page(t.Context(), reader)
	if err != nil {
		t.Fatal(err)
	}
	v.headline = pageHeadline.FindStringSubmatch(page)[1]
	v.head = textOf(pageHead.FindString(page))

	for _, r := range m.coreWatch.rules {
		v.firing = append(v.firing, where(s.coreAlerts, func(a coreAlert) bool {
			_, isActive := r.since[a.labels.String()]
			return a.name == r.Alert && isActive
		})...)
	}
	return v
}

// saysIsDown returns whether an alert says that this guest does not run.
func (a coreAlert) saysIsDown(g *guest) bool {
	isAboutGuest := a.labels.Get("id") == g.id() || a.labels.Get("vmid") == strconv.Itoa(g.vmid)
	return isAboutGuest && slices.Contains([]string{"GuestDown", "HAFailoverFailed", "VMStoppedByError", "VMPausedAfterMigration"}, a.name)
}

// wantAgreement is for a time at which each alert has had its wait.
func (v guestViews) wantAgreement(t *testing.T) {
	t.Helper()
	if count := strconv.Itoa(len(v.listed)); v.tile != count && (v.tile != "" || v.listed != nil) {
		t.Errorf("the tile shows %q, and the table lists %s guests as down", v.tile, count)
	}

	for _, g := range v.world.guests {
		isListed := slices.Contains(v.listed, g)
		hasOwnAlert := slices.ContainsFunc(v.firing, func(a coreAlert) bool { return a.saysIsDown(g) })
		nodeHasAlert := slices.ContainsFunc(v.firing, func(a coreAlert) bool {
			return a.severity == "critical" && a.labels.Get("node") == g.node.name
		})
		isOnPage := v.headline == "NOT HEALTHY" && (strings.Contains(v.head, g.name) || strings.Contains(v.head, g.haID))

		switch {
		case hasOwnAlert && !isListed:
			t.Errorf("the tile shows %q without %s, while the core fires %v", v.tile, g.name, v.firing)
		case isListed && !hasOwnAlert && !nodeHasAlert:
			t.Errorf("the tile counts %s, while the core fires %v", g.name, v.firing)
		case isListed && !isOnPage:
			t.Errorf("the tile counts %s, while the page says: %s", g.name, v.head)
		case v.tile == "0" && !g.running && g.tags == "":
			t.Errorf("the tile is green while %s is off; the page says: %s", g.name, v.head)
		}
	}
}

func TestAGuestWithTheTagNoAlertIsDownOnlyIfTheCoreSaysSo(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := coreAloneBundle(t)
	losesNode := singleFault{part: "node", fault: "loses power", begin: func(w *world) { w.cutPower(w.faultyNode(), never) }}
	for _, c := range []struct {
		row            singleFault
		tile, headline string
	}{
		{rowGuest{}.crashes(), "0", "healthy"},
		{rowGuest{}.doesNotStart(), "0", "healthy"},
		{rowGuest{}.isHalted(), "1", "NOT HEALTHY"},
		{losesNode, "1", "NOT HEALTHY"},
	} {
		row := c.row
		row.begin = func(w *world) {
			w.plainGuest().tags = "lab;no-alert"
			w.changes++
			w.after(time.Minute, func() { c.row.begin(w) })
		}
		end := row.repairAt().Truncate(usualInterval)
		check := func(t *testing.T, v guestViews) {
			v.wantAgreement(t)
			if v.tile != c.tile || v.headline != c.headline {
				t.Errorf("the tile shows %q and the page %q, want %q and %q", v.tile, v.headline, c.tile, c.headline)
			}
		}

		t.Run(row.name()+" with the package", func(t *testing.T) {
			playCoreAlone(t, b, row, func(t *testing.T, s *sequence) {
				if s.world.now == end {
					check(t, s.guestViews(t))
				}
			})
		})
		t.Run(row.name()+" with a token", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startTokenRow(t, b, row)
				r.play(end, r.stepWorld, func() {})
				check(t, r.guestViews())
			})
		})
	}
}
