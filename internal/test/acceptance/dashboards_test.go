package acceptance

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/dashboards"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A boardState is a state of the lab, and what the dashboards must show in it: all panels that always
// have data, but those that are made of what nobody can tell, and those that have data at such times.
type boardState struct {
	name   string
	enter  []string // as on the command line of quorate-lab; "until CLAIM" waits
	begin  []func(t *testing.T, b *boards)
	gone   []string // patterns of names
	shows  []dashboards.When
	says   map[string]string // values of tiles by PAGE / TITLE, "" for none
	stays  bool              // is healed with the state after it, which is looked at as one with it
	choose bool              // then the variables are proven
	sound  bool              // nothing has happened yet: the others must be empty
	passes bool              // is over by itself, so that not all need be right in one look
}

// boards are the queries of all pages in a lab's Prometheus, and what they gave in each state.
type boards struct {
	*paging
	queries []shown
	states  []string
	ends    []time.Time       // of the states, before they are healed
	got     map[string][]int  // number of results by key of the query, a state each
	broken  map[string]string // what was wrong with a result, and in which state last
	begun   time.Time         // of the state
	going   bool              // the state before has stayed
	after   []func()          // ends what begin left running
}

func (s shown) key() string { return s.page + "\t" + s.panel + "\t" + s.expr }

func (s shown) String() string { return s.page + " / " + s.panel }

// A duty is what a state asks of a query.
type duty int

const (
	may duty = iota
	must
	mustNot
)

func (st boardState) duty(s shown) duty {
	isGone := slices.ContainsFunc(s.reads, func(name string) bool {
		return slices.ContainsFunc(st.gone, func(pattern string) bool {
			ok, _ := path.Match(pattern, name)
			return ok
		})
	})
	value, hasValue := st.says[s.String()]
	switch {
	case s.kind == dashboards.Tile && hasValue && value == "":
		return mustNot
	case isGone:
		return may
	case s.shows == dashboards.Always, slices.Contains(st.shows, s.shows):
		return must
	case st.sound:
		return mustNot
	}
	return may
}

// prove brings the lab into the state and holds all queries against it.
func (st boardState) prove(t *testing.T, b *boards) {
	entered := time.Now()
	if !b.going {
		b.begun = entered
	}
	b.going = st.stays
	for _, fault := range st.enter {
		if text, is := strings.CutPrefix(fault, "until "); is {
			settle(t, b.exporters, claims(t, []string{text}), nil)
			continue
		}
		words := strings.Fields(fault)
		if err := b.l.Inject(t.Context(), words[0], words[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	for _, begin := range st.begin {
		begin(t, b)
	}
	injected := time.Since(entered)
	now, wrong := b.look(t, st)
	for ; len(wrong) > 0 && time.Since(entered) < patience; time.Sleep(time.Second) {
		next, still := b.look(t, st)
		if st.passes {
			for key, n := range now {
				next[key] = max(n, next[key])
			}
			still = slices.DeleteFunc(still, func(f flaw) bool {
				return !slices.ContainsFunc(wrong, func(before flaw) bool { return before.about == f.about })
			})
		}
		now, wrong = next, still
	}
	for _, f := range wrong {
		t.Error(f.text)
	}
	b.states, b.ends = append(b.states, st.name), append(b.ends, time.Now())
	for key, n := range now {
		b.got[key] = append(b.got[key], n)
	}
	t.Logf("%-20s injected in %4.1f s, all shown after %4.1f s", st.name, injected.Seconds(), time.Since(entered).Seconds())
	if st.stays {
		return
	}
	if err := b.l.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, end := range b.after {
		end()
	}
	b.after = nil
	t.Logf("%-20s over after %4.1f s", st.name, time.Since(entered).Seconds())
}

// A flaw is what is wrong with a query in one look.
type flaw struct{ about, text string }

// look runs all queries: how many results each has, and which have none and must, or the reverse, or
// say something else than they must.
func (b *boards) look(t *testing.T, st boardState) (now map[string]int, wrong []flaw) {
	t.Helper()
	now = map[string]int{}
	for _, s := range b.queries {
		have, err := b.show(t, s, everything, b.begun)
		if err != nil {
			b.broken[fmt.Sprintf("%s: %v", s, err)] = st.name
		}
		n := len(have)
		if n == 1 && have[0].Metric[allClearLabel] != "" && s.shows != dashboards.Always {
			n = 0
		}
		now[s.key()] = n
		if want, ok := st.says[s.String()]; ok && s.kind == dashboards.Tile && have.said() != want {
			wrong = append(wrong, flaw{"value of " + s.key(), fmt.Sprintf("%s: %s says %q, not %q: %s", st.name, s, have.said(), want, s.expr)})
		}
		switch d := st.duty(s); {
		case d == must && n == 0:
			wrong = append(wrong, flaw{s.key(), fmt.Sprintf("%s: %s is empty: %s", st.name, s, s.expr)})
		case d == mustNot && n > 0:
			wrong = append(wrong, flaw{s.key(), fmt.Sprintf("%s: %s has data, which is to come %s: %v from %s", st.name, s, s.shows, have, s.expr)})
		}
	}
	return now, wrong
}

// String is a table: for each query the number of its results in each state.
func (b *boards) String() string {
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\npage\tpanel\t%s\tquery\n", strings.Join(b.states, "\t"))
	for _, s := range b.queries {
		cells := []string{s.page, s.panel}
		for _, n := range b.got[s.key()] {
			cell := fmt.Sprint(n)
			if n == 0 {
				cell = "-"
			}
			cells = append(cells, cell)
		}
		fmt.Fprintf(w, "%s\t%.60s\n", strings.Join(cells, "\t"), strings.ReplaceAll(s.expr, "\n", " "))
	}
	w.Flush()
	return out.String()
}

// boardsVM writes faster than its migration may send, so that QEMU slows it down.
var boardsVM = lab.VMOptions{ID: 150, Name: "busy", MemoryMiB: 96, WorkingSetPages: 16384, DirtyPagesPerMs: 4}

// migrate moves the VM to another node, as slowly as needed to see it. Multifd switches XBZRLE off, with which the transfer ends
// right after QEMU has begun to throttle the VM.
func migrate(t *testing.T, b *boards) {
	done := make(chan error, 1)
	go func() {
		r, err := b.l.Migrate(context.WithoutCancel(t.Context()), boardsVM.ID, 2, lab.MigrateOptions{Bandwidth: 8 << 20, Multifd: true})
		if err == nil && r.Error != "" {
			err = fmt.Errorf("%s: %s", r.Status, r.Error)
		}
		done <- err
	}()
	b.after = append(b.after, func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// backUp runs a backup of the guests of one node to its end.
func backUp(t *testing.T, b *boards) {
	injectFault(t, b.l, "backup", "1")
	settle(t, b.exporters, claims(t, []string{`pve1: sum pve_lock_state{state="backup"} > 0`}), nil)
	if err := b.l.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// rebalance takes an OSD out, so that its data move, and slowly enough to see it.
func rebalance(t *testing.T, b *boards) {
	ceph := func(command string) {
		if _, err := b.l.CephCLI(t.Context(), strings.Fields(command)...); err != nil {
			t.Error(err)
		}
	}
	ceph("config set osd osd_recovery_sleep 0.2")
	ceph("osd out 0")
	b.after = append(b.after, func() {
		ceph("config rm osd osd_recovery_sleep")
		ceph("osd in 0")
		if err := b.l.WaitCephHealthy(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// judge is about all states together.
func (b *boards) judge(t *testing.T) {
	for what, state := range b.broken {
		t.Errorf("%s: %s", state, what)
	}
	for _, s := range b.queries {
		if slices.Contains([]dashboards.When{dashboards.WithQDevice, dashboards.WithReplication, dashboards.WithHardware}, s.shows) {
			continue // not in this lab
		}
		if len(b.got[s.key()]) > 0 && slices.Max(b.got[s.key()]) == 0 {
			t.Errorf("%s is empty in all states: %s", s, s.expr)
		}
	}
}

// proveVariables demands values for each choice at the top of a page, and that the page has data
// with one of them chosen.
func (b *boards) proveVariables(t *testing.T) {
	for _, d := range dashboards.All() {
		v := view{}
		for name, value := range everything {
			v[name] = value
		}
		for _, choice := range d.Variables {
			if choice.Label == "" { // hidden, and no choice of the user
				continue
			}
			expr, label := menuQuery(t, choice)
			have, err := b.ask(t, b.fill(t, expr, v), time.Time{})
			if err != nil {
				t.Fatal(err)
			}
			if len(have) == 0 {
				t.Errorf("%s: there is nothing to choose as %s: %s", d.Title, choice.Label, choice.Query)
				continue
			}
			v[choice.Name] = have[0].Metric[label]
		}
		for _, s := range b.queries {
			if s.page != d.Title || s.shows != dashboards.Always {
				continue
			}
			if have, err := b.show(t, s, v, b.begun); err != nil || len(have) == 0 {
				t.Errorf("%s with %v: %d results, %v: %s", s, v, len(have), err, s.expr)
			}
		}
	}
}

// menuQuery returns the expression for the entries of a menu, and the label with their values.
func menuQuery(t *testing.T, menu dashboards.Variable) (expr, label string) {
	t.Helper()
	query := dashboards.Resolve(menu.Query)
	if m := labelValues.FindStringSubmatch(query); m != nil {
		// Grafana offers all that were there in the time shown.
		return "group by (" + m[2] + ") (last_over_time(" + m[1] + "[$__range]))", m[2]
	}
	expr, isResult := strings.CutPrefix(query, "query_result")
	label, _, hasValue := strings.Cut(strings.TrimPrefix(menu.Regex, "/"), `="(?<value>`)
	if !isResult || !hasValue {
		t.Fatalf("%s is neither label_values(…, …) nor query_result(…) with a regex for the value", menu.Query)
	}
	return expr, label
}

func TestTheStatesOfTheDashboardsNameTilesThatExist(t *testing.T) {
	all := allShown(t)
	for _, st := range boardStates {
		for name := range st.says {
			if !slices.ContainsFunc(all, func(s shown) bool { return s.String() == name && s.kind == dashboards.Tile }) {
				t.Errorf("%s: no tile is called %q", st.name, name)
			}
		}
	}
}

func TestLabDashboards(t *testing.T) {
	testkit.ReleaseOnly(t)
	if err := lab.VMRequirements(); err != nil && os.Getenv("QUORATE_LAB") != "required" {
		t.Skip(err)
	}
	t.Parallel()
	begun := time.Now()
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, PVE: true, HAPace: rulePace, Token: time.Second, Prometheus: []lab.Pace{rulePace}})
	if err := l.StartVM(t.Context(), 1, boardsVM); err != nil {
		t.Fatal(err)
	}
	p := startPagingOf(t, l, rulePace, rulesForGuestsWithoutBackup(t))
	b := &boards{paging: p, queries: slices.DeleteFunc(allShown(t), needsBackupServer), got: map[string][]int{}, broken: map[string]string{}}
	defer func() { t.Log(b) }()
	walk := time.Now()
	for _, st := range boardStates {
		st.prove(t, b)
		if st.choose {
			b.proveVariables(t)
		}
	}
	b.judge(t)
	b.rulesEvaluated(t)
	if *recordWalk != "" {
		b.record(t, *recordWalk, walk)
	}
	t.Logf("%d queries in %d states, all in %s", len(b.queries), len(b.states), time.Since(begun).Round(time.Second))
}

// needsBackupServer reports whether a query is for a column that only Proxmox Backup Server fills, which the lab does not have.
func needsBackupServer(s shown) bool {
	fromServer := []string{"quorate_guest_backup_newest_timestamp_seconds", "quorate_guest_backup_oldest_timestamp_seconds", "quorate_guest_backups_stored"}
	return s.panel == "Stored backups" && slices.ContainsFunc(s.reads, func(name string) bool { return slices.Contains(fromServer, name) })
}

// rulesForGuestsWithoutBackup returns the rules of a user who has switched GuestNotBackedUp off. Two guests of the lab are in no backup
// job, so with that alert the table of alerts is empty only until the first evaluation.
func rulesForGuestsWithoutBackup(t *testing.T) fs.FS {
	t.Helper()
	config, err := alertconfig.Parse([]byte("alerts: {GuestNotBackedUp: {enabled: false}}"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := config.Apply(metricname.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}

	rules := fstest.MapFS{}
	for name, text := range files {
		rules[name] = &fstest.MapFile{Data: text}
	}
	return rules
}

var labelValues = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)

// What follows from a lost quorum or from lost monitors is not known any more.
var (
	withoutQuorum = []string{"pve_cluster_quorum", "pve_ha_quorate", "corosync_quorate", "quorate_guest_failover_*", "pve_ha_failover_failed_total", "quorate_node_not_joined"}
	withoutCeph   = []string{"ceph_*", "quorate_ceph_*"}
)

// withoutAnExporter adds the tiles that must be empty while an exporter does not answer: their 0 would be a false all-clear.
func withoutAnExporter(says map[string]string) map[string]string {
	for _, tile := range []string{
		"Live migration / Without progress",
		"Exporters / Sources down", "Exporters / Collectors failed", "Exporters / Hanging request",
	} {
		says[tile] = ""
	}
	return says
}

// boardStates are walked in this order by one lab.
var boardStates = []boardState{
	{name: "healthy", sound: true, begin: []func(*testing.T, *boards){backUp}, shows: []dashboards.When{dashboards.WithUnseenVM}, says: map[string]string{
		"Cluster / Quorum": "1", "Cluster / Can lose a node": "2", "Cluster / Nodes down": "0", "Cluster / HA guests": "0", "Cluster / Ceph": "0",
		"Cluster / Guests down": "0", "Ceph / Monitors down": "0", "Exporters / Exporters down": "0",
		"Quorum and links / Votes": "3", "Quorum and links / Split brain": "1", "Quorum and links / Links down": "0",
		"Live migration / Migrations": "0", "Exporters / Exporters down, total": "3", "Exporters / Sources down": "0"}},
	{name: "migration, OSD out", begin: []func(*testing.T, *boards){rebalance, migrate}, shows: []dashboards.When{dashboards.WhileMigrating},
		says: map[string]string{"Live migration / Migrations": "1"}, stays: true, passes: true},
	{name: "migrated", choose: true, shows: []dashboards.When{dashboards.AfterMigration, dashboards.WhileRecovering},
		says: map[string]string{"Live migration / Migrations": "0"}},
	{name: "link, OSD, HA, tasks", enter: []string{"backup-fail 2", "ha-error 102", "link-down 3 1", "osd-down 0"},
		shows: []dashboards.When{dashboards.WhilePaging, dashboards.WhileAlerting, dashboards.WhileWarned, dashboards.WhileLinkDown, dashboards.AfterTaskFailure},
		says:  map[string]string{"Quorum and links / Links down": "4", "Cluster / Ceph": "1", "Cluster / Guests down": "1", "Cluster / HA guests": "6", "HA and failover / Guests in error": "1"}},
	{name: "monitors down", enter: []string{"mon-quorum-lost"}, gone: withoutCeph, shows: []dashboards.When{dashboards.AfterErrors},
		says: map[string]string{"Cluster / Ceph": "3", "Ceph / Monitors down": "", "Ceph / Space used": ""}},
	{name: "node down", enter: []string{"node-down 3"}, shows: []dashboards.When{dashboards.WhileFailingOver}, stays: true,
		says: withoutAnExporter(map[string]string{"Cluster / Nodes down": "1", "Cluster / Can lose a node": "0", "Cluster / Quorum": "1"})},
	{name: "failed over", shows: []dashboards.When{dashboards.AfterFailover},
		says: withoutAnExporter(map[string]string{"Cluster / HA guests": "0", "Exporters / Exporters down": "1"})},
	{name: "quorum lost", enter: []string{"partition-links 1 2 3"}, gone: withoutQuorum,
		says: map[string]string{"Cluster / Quorum": "0", "Cluster / Can lose a node": "0", "Cluster / Nodes down": "", "Cluster / HA guests": ""}},
	{name: "corosync hung", enter: []string{"corosync-hang 2", `until pve1: corosync_member_up{node="pve2"} == 0`},
		says: map[string]string{"Cluster / Nodes down": "1", "Cluster / Quorum": "1"}},
	{name: "corosync back", shows: []dashboards.When{dashboards.AfterStarvation}, says: map[string]string{"Cluster / Nodes down": "0"}},
}
