package dashboards

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// These rules make each dashboard fit a cluster of five to twenty nodes.

// phoneScreen is the width in pixels of a panel on a phone of 390.
const phoneScreen = 374

// contentHeight returns the pixels of a panel below its title.
func (d drawn) contentHeight() int { return 38*d.GridPos.H - 8 - 32 }

func eachTable(t *testing.T, do func(where string, d drawn)) {
	t.Helper()
	eachDrawn(t, func(where string, d drawn) {
		if d.Type == string(Table) {
			do(where, d)
		}
	})
}

// convert reads a part of a panel's JSON into a type.
func convert[To, From any](t *testing.T, from From) (to To) {
	t.Helper()
	text, err := json.Marshal(from)
	if err == nil {
		err = json.Unmarshal(text, &to)
	}
	if err != nil {
		t.Fatal(err)
	}
	return to
}

type shownWord struct{ Text, Color string }

// A drawnColumn is a column of a table, as Grafana gets it.
type drawnColumn struct {
	title        string
	pixels       int                  // at least
	words        map[string]shownWord // by value
	hasThreshold bool
}

// columns returns the columns that have settings.
func (d drawn) columns(t *testing.T) (all []drawnColumn) {
	t.Helper()
	for _, o := range d.FieldConfig.Overrides {
		if o.Matcher.ID != "byName" {
			continue
		}
		name := o.Matcher.Options
		c := drawnColumn{
			title:  cmp.Or(convert[string](t, d.property(name, "displayName")), name),
			pixels: max(convert[int](t, d.property(name, "custom.width")), convert[int](t, d.property(name, "custom.minWidth"))),
			words:  map[string]shownWord{},
		}
		c.hasThreshold = d.property(name, "thresholds") != nil

		type mapping struct {
			Type    string
			Options json.RawMessage
		}
		for _, m := range convert[[]mapping](t, d.property(name, "mappings")) {
			if m.Type == "value" {
				maps.Copy(c.words, convert[map[string]shownWord](t, m.Options))
			}
		}
		all = append(all, c)
	}
	return all
}

func isAlarm(w shownWord) bool { return w.Color == red || w.Color == orange }

func (c drawnColumn) showsFaults() bool {
	return c.hasThreshold || slices.ContainsFunc(slices.Collect(maps.Values(c.words)), isAlarm)
}

type drawnSorting struct {
	DisplayName string
	Desc        bool
}

func (d drawn) sortings(t *testing.T) []drawnSorting {
	return convert[[]drawnSorting](t, d.Options["sortBy"])
}

func (s drawnSorting) precedes(a, b string) bool {
	order := strings.Compare(a, b)
	x, errA := strconv.Atoi(a)
	y, errB := strconv.Atoi(b)
	if errA == nil && errB == nil {
		order = cmp.Compare(x, y)
	}
	return order < 0 != s.Desc
}

func TestEachTableShowsFiveRows(t *testing.T) {
	const header, row = 36, 36
	eachTable(t, func(where string, d drawn) {
		if rows := (d.contentHeight() - header) / row; rows < 5 {
			t.Errorf("%s shows %d rows", where, rows)
		}
	})
}

func TestATimelineOfNodesOrGuestsHasRoomForTwenty(t *testing.T) {
	const paddingAxisAndLegend, label = 16 + 20 + 22, 13
	hasABarForEach := regexp.MustCompile(`{{(node|peer|hostname|instance|id)}}`)
	eachDrawn(t, func(where string, d drawn) {
		if d.Type != string(Timeline) || !hasABarForEach.MatchString(d.Targets[0].LegendFormat) {
			return
		}
		if bars := (d.contentHeight() - paddingAxisAndLegend) / label; bars < 20 {
			t.Errorf("%s has room for %d bars", where, bars)
		}
	})
}

func TestWhatIsWrongComesFirstInEachTable(t *testing.T) {
	// These columns have a colour, but add only a detail to the fault of their row, or are about an event that is over.
	details := []string{
		uidCluster + ": What is wrong: What happens next",
		uidCluster + ": Restarts of guests: Restart in",
		uidCluster + ": Alerts of this time range and the day before: Severity",
		uidMigration + ": Finished migrations: Pause, at least",
	}

	eachTable(t, func(where string, d drawn) {
		order := d.sortings(t)
		if len(order) == 0 && !strings.HasPrefix(d.Targets[0].Expr, "sort(") {
			t.Errorf("%s is not sorted", where)
		}

		faults := slices.DeleteFunc(d.columns(t), func(c drawnColumn) bool { return !c.showsFaults() || slices.Contains(details, where+": "+c.title) })
		for _, c := range faults {
			i := slices.IndexFunc(order, func(s drawnSorting) bool { return s.DisplayName == c.title })
			if i < 0 || i >= len(faults) {
				t.Errorf("%s: the faults of the column %s do not come first; the order is %v", where, c.title, order)
				continue
			}
			if c.hasThreshold && !order[i].Desc {
				t.Errorf("%s: the lowest values of %s come first", where, c.title)
			}
			checkWordOrder(t, where, c, order[i])
		}
	})
}

func checkWordOrder(t *testing.T, where string, c drawnColumn, s drawnSorting) {
	t.Helper()
	// The good value of a label has no colour.
	good := map[string][]string{uidHA + ": HA guests": {"started"}, uidMigration + ": Finished migrations": {"completed"}}[where]
	for value, w := range c.words {
		isSummary := value == strconv.Itoa(allClearValue) || value == strconv.Itoa(noteValue)
		if !isSummary && (w.Color == green || w.Color == transparent) {
			good = append(good, value)
		}
	}

	for value, w := range c.words {
		for _, other := range good {
			if (isAlarm(w) || w.Text == "shut down") && !s.precedes(value, other) {
				t.Errorf("%s: %q comes after %q", where, w.Text, cmp.Or(c.words[other].Text, other))
			}
		}
	}
}

func TestNoTitleOrWordOfATableIsCut(t *testing.T) {
	eachTable(t, func(where string, d drawn) {
		for _, c := range d.columns(t) {
			needs := map[string]int{c.title: textPixels(c.title) + titleMargin}
			if slices.ContainsFunc(d.sortings(t), func(s drawnSorting) bool { return s.DisplayName == c.title }) {
				needs[c.title] += sortArrow
			}
			for _, w := range c.words {
				needs[w.Text] = max(needs[w.Text], textPixels(w.Text))
			}

			for text, pixels := range needs {
				if pixels+cellPadding > c.pixels {
					t.Errorf("%s: %q needs %d pixels, and the column %s has %d", where, text, pixels+cellPadding, c.title, c.pixels)
				}
			}
		}
	})
}

// A phone shows the first columns of a table, and scrolls to the others.
func TestAPhoneShowsTheStateOfEachRow(t *testing.T) {
	eachTable(t, func(where string, d drawn) {
		order := d.sortings(t)
		columns := d.columns(t)
		state := slices.IndexFunc(columns, func(c drawnColumn) bool { return len(order) > 0 && c.title == order[0].DisplayName })
		if state < 0 || !slices.ContainsFunc(slices.Collect(maps.Values(columns[state].words)), isAlarm) {
			return
		}

		positions := map[string]int{}
		for _, step := range d.Transformations {
			for field, title := range step.Options.RenameByName {
				positions[title] = step.Options.IndexByName[field]
			}
		}
		end := 0
		for _, c := range columns {
			if c.title != "Summary" && positions[c.title] <= positions[columns[state].title] {
				end += c.pixels
			}
		}
		if end > phoneScreen {
			t.Errorf("%s: the column %s ends at %d of %d pixels", where, columns[state].title, end, phoneScreen)
		}
	})
}

// sharedStorage returns the series of the storage nas, which three nodes share. up has its state on each of them.
func sharedStorage(up ...string) []input {
	series := map[string]string{`up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1"}
	for i, value := range up {
		node := fmt.Sprint("pve", i+1)
		id := `cluster="a",id="storage/` + node + `/nas"`
		series[`pve_up{cluster="a",id="node/`+node+`"}`] = "1"
		series[`pve_storage_info{`+id+`,node="`+node+`",storage="nas",plugintype="nfs",content="backup"}`] = "1"
		series[`pve_storage_shared{`+id+`}`] = "1"
		series[`pve_disk_size_bytes{`+id+`}`] = "0"
		series[`pve_disk_usage_bytes{`+id+`}`] = "0"

		if value != "" {
			series[`pve_up{`+id+`}`] = value
		}
		if value == "1" {
			series[`pve_disk_size_bytes{`+id+`}`] = "100"
			series[`pve_disk_usage_bytes{`+id+`}`] = "40"
		}
	}
	return constant(series)
}

func TestASharedStorageHasOneRowInEachTable(t *testing.T) {
	var tests []exprTest
	for _, d := range All() {
		for _, p := range d.Panels() {
			if !slices.ContainsFunc(p.Keys, func(k Key) bool { return k.Title == "Storage" }) {
				continue
			}
			for _, c := range p.Columns {
				tests = append(tests, exprTest{Expr: "count(" + of(c.Expr, "a") + ") > 1", At: at(5)})
			}
		}
	}
	if len(tests) < 10 {
		t.Fatalf("only %d columns are about storages", len(tests))
	}

	recorded := map[string]string{`quorate:storage_unmeasured{cluster="a",storage="nas"}`: "1"}
	for _, node := range []string{"pve1", "pve2", "pve3"} {
		recorded[`quorate:storage_unmeasured{cluster="a",storage="nas",node="`+node+`"}`] = "1"
		recorded[`quorate:storage_listed{cluster="a",storage="nas",node="`+node+`"}`] = "1"
	}
	withoutRules(t, sharedStorage("1", "1", "1"), tests...)
	withoutRules(t, append(sharedStorage("0", "0", "0"), constant(recorded)...),
		append(tests, columnTest(fullFirstTable(), 0, sample{`{place="nas"}`, notMeasured}))...)
}

func TestASharedStorageHasTheWorstStateOfItsOnlineNodes(t *testing.T) {
	const row = `{node="(shared)",storage="nas"}`
	const offline, unknown, available = 0, 1, 2
	const offlineOnColumn = 6
	check := func(inputs []input, state, offlineOn float64) {
		withoutRules(t, inputs, columnTest(storageTable(), 0, sample{row, state}), columnTest(storageTable(), offlineOnColumn, sample{row, offlineOn}))
	}

	check(sharedStorage("1", "1", "1"), available, 0)
	check(sharedStorage("1", "0", ""), offline, 1)
	check(sharedStorage("0", "0", "0"), offline, 3)
	check(sharedStorage("1", "1", ""), unknown, 0)

	withoutNode := slices.DeleteFunc(sharedStorage("1", "1", "0"), func(in input) bool { return strings.Contains(in.Series, "node/pve3") })
	check(withoutNode, available, 0)
}

// entriesOf returns the query of a variable, for the cluster "a".
func entriesOf(v Variable) string {
	return "group by (id) (" + of(queryResult.ReplaceAllString(v.Query, "$1"), "a") + ")"
}

// entriesIn is entriesOf for a time range of this length.
func entriesIn(span string, v Variable) string {
	v.Query = strings.ReplaceAll(v.Query, "$__range", span)
	return entriesOf(v)
}

func TestWithManyHAGuestsOnlyThoseWithAFaultHaveABar(t *testing.T) {
	// vm:100 has the state error now. The next guests had a fault that is over.
	cluster := func(guests, recovered int) []input {
		inputs := []input{{`pve_ha_state{cluster="a",id="qemu/100",state="error"}`, "1x10"}}
		for i := range guests {
			id := fmt.Sprintf(`cluster="a",id="qemu/%d"`, 100+i)
			inputs = append(inputs, input{`pve_ha_requested_state{` + id + `,state="started"}`, "1x10"})
			if 0 < i && i <= recovered {
				inputs = append(inputs, input{`quorate_ha_condition_seconds{` + id + `,condition="lost"}`, "_ 9 0 stale"})
			}
		}
		return inputs
	}
	bars := entriesOf(haBarsVariable())
	count := func(want float64) exprTest { return exprTest{"count(" + bars + ")", at(5), []sample{{"{}", want}}} }
	hasTheWorst := exprTest{bars + ` and on (id) pve_ha_state`, at(5), []sample{{`{id="qemu/100"}`, 1}}}

	withoutRules(t, cluster(20, 0), count(20))
	withoutRules(t, cluster(21, 1), count(2), hasTheWorst)
	withoutRules(t, cluster(60, 50), count(20), hasTheWorst)
}

// haGuestsWith returns the series of these many HA guests, from vm:100.
func haGuestsWith(count int, values string) (inputs []input) {
	for i := range count {
		inputs = append(inputs, input{fmt.Sprintf(`pve_ha_service_node_info{cluster="a",id="qemu/%d"}`, 100+i), values})
	}
	return inputs
}

func TestTheGuestsThatWereOffForLongestHaveABar(t *testing.T) {
	// HA has restarted 60 guests of a lost node. Three of them were off for much longer, and one is off now.
	inputs := haGuestsWith(60, "1x10")
	var want []sample
	for i := range 60 {
		id := fmt.Sprintf(`id="qemu/%d"`, 100+i)
		values, isWorst := map[int]string{7: "1x7 stale", 33: "1x7 stale", 58: "1x7 stale", 41: "_x10 1"}[i]
		if isWorst {
			want = append(want, sample{"{" + id + "}", 1})
		}
		inputs = append(inputs, input{`quorate_guest_outage_info{cluster="a",` + id + `}`, cmp.Or(values, "1 1 stale")})
	}
	worst := entriesOf(haBarsVariable()) + ` and on (id) pve_ha_service_node_info{id=~"qemu/(107|133|141|158)"}`
	withoutRules(t, inputs, exprTest{worst, at(10), want})
}

func TestAGuestThatHARestartedAtOnceHasABar(t *testing.T) {
	inputs := append(haGuestsWith(21, "1x10"), input{`quorate_guest_down{cluster="a",id="qemu/105"}`, "_ 0 0 stale"})
	withoutRules(t, inputs, exprTest{entriesOf(haBarsVariable()), at(10), []sample{{`{id="qemu/105"}`, 1}}})
}

// The time range starts before the first scrape.
func TestHAGuestsKeepTheirBarsWhileTheClusterIsDown(t *testing.T) {
	withoutRules(t, haGuestsWith(3, "1x4 stale"), exprTest{"count(" + entriesOf(haBarsVariable()) + ")", at(10), []sample{{"{}", 3}}})
}

func TestTheGraphsOfGuestsChooseAmongTheBusiestOfTheLastHourAndDay(t *testing.T) {
	inputs := []input{{`up{cluster="a"}`, "1x31"}}
	var want []sample
	for i := range 30 {
		id := fmt.Sprintf(`id="qemu/%d"`, 100+i)
		// There is a sample each 10 minutes. The guests are busy in the night, busy now, or idle.
		load := []string{"9x10 1x20", "1x10 5x20", "2x31"}[i/10]
		inputs = append(inputs, guestInfo(`cluster="a",`+id, "1x31"), input{`pve_cpu_usage_limit{cluster="a",` + id + `}`, "2x31"},
			input{`pve_cpu_usage_ratio{cluster="a",` + id + `}`, load}, input{`pve_memory_usage_bytes{cluster="a",` + id + `}`, load})
		if i < 20 {
			want = append(want, sample{"{" + id + "}", 1})
		}
	}

	var tests []exprTest
	for _, v := range []Variable{topCPUVariable(), topMemoryVariable()} {
		tests = append(tests,
			exprTest{entriesIn("5h", v), "5h", want},
			exprTest{entriesIn("2h", v), "5h", want[10:]}, // the night is over
			exprTest{entriesIn("20s", v), "5h30s", want},  // shorter than a step
			exprTest{entriesIn("6h", v), "5h40m", want})   // no data at either end
	}
	runPromtool(t, nil, "10m", inputs, tests)
}

func TestAFailingDiskComesBeforeThoseWithLesserFaults(t *testing.T) {
	p := diskTable()
	inputs := constant(map[string]string{
		`quorate_disk_failing{cluster="a",device="failing"}`:                      "1",
		`quorate_disk_state{cluster="a",device="lost",state="missing"}`:           "1",
		`quorate_disk_io_errors{cluster="a",device="I/O errors"}`:                 "7",
		`quorate_disk_state{cluster="a",device="no health data",state="no_data"}`: "1",
		`quorate_disk_failing{cluster="a",device="OK"}`:                           "0",
	})
	order := []string{"failing", "lost", "I/O errors", "worn out", "no health data", "OK"}
	words := slices.SortedFunc(slices.Values(p.Columns[0].Words), func(a, b Word) int { return b.Value - a.Value })
	var want []sample
	for i, text := range order {
		if words[i].Text != text {
			t.Errorf("%q is in place %d, want %q", words[i].Text, i+1, text)
		}
		if text != "worn out" {
			want = append(want, sample{`{device="` + text + `"}`, float64(words[i].Value)})
		}
	}
	withoutRules(t, inputs, columnTest(p, 0, want...))
}
