package collector_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/source/qemu"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A recording has the answers of two QEMUs to query-migrate (src- and dst-query-migrate.jsonl), their events (events.jsonl),
// and how the migration ended (summary.json).
func TestRecordedMigrationsAreExportedAsTheyWent(t *testing.T) {
	testkit.Recorded(t, "qemu", []string{testkit.Recordings(t, "qemu")}, func(t *testing.T, dir string) {
		for _, summary := range testkit.Find(t, dir, "*/summary.json", "*/*/summary.json") {
			name := filepath.Dir(summary)
			t.Run(name, func(t *testing.T) {
				for _, difference := range compareMigration(t, readMigration(t, filepath.Join(dir, name))) {
					t.Error(difference)
				}
			})
		}
	})
}

// That the comparison above finds a difference.
func TestAMigrationThatWentOtherwiseDiffers(t *testing.T) {
	dir := testkit.Recordings(t, "qemu/10.0")
	for name, c := range map[string]struct {
		of     string
		change func(*migration)
		want   string
	}{
		"result":   {"precopy-fast", func(m *migration) { m.FinalSrc.Status = "failed" }, `{direction="outgoing",result="completed"} is 1, want 0`},
		"arrival":  {"postcopy", func(m *migration) { m.LastDst = nil }, `{direction="incoming",result="completed"} is 1, want 0`},
		"bytes":    {"precopy-fast", func(m *migration) { m.FinalSrc.RAM.Transferred++ }, "qemu_migration_transferred_bytes_total is"},
		"downtime": {"postcopy", func(m *migration) { m.FinalSrc.Downtime++ }, "qemu_migration_downtime_seconds_sum is 0.011, want 0.012"},
		"pause":    {"precopy-fast", func(m *migration) { *m.StopToResume += 700 }, "the guest was paused for"},
		"no end":   {"precopy-fast", func(m *migration) { m.src = m.src[:2] }, `{direction="outgoing",result="completed"} is 0, want 1`},
	} {
		m := readMigration(t, filepath.Join(dir, c.of))
		c.change(&m)
		if got := strings.Join(compareMigration(t, m), "\n"); !strings.Contains(got, c.want) {
			t.Errorf("%s: differences %q, want %q", name, got, c.want)
		}
	}
}

type migration struct {
	FinalSrc     migrateReply  `json:"final_src"`
	FinalDst     migrateReply  `json:"final_dst"`
	LastDst      *migrateReply `json:"last_dst_poll"`
	StopToResume *float64      `json:"stop_to_resume_ms"`

	src, dst []migrateSample
}

// migrateReply has the fields of query-migrate that are compared. They are read without the product's parser.
type migrateReply struct {
	Status    string
	ErrorDesc string  `json:"error-desc"`
	TotalTime float64 `json:"total-time"`
	Downtime  float64
	RAM       *struct {
		Transferred, Remaining, Total float64
		Iterations                    float64 `json:"dirty-sync-count"`
	}
	Error any // QEMU had ended
}

type migrateSample struct {
	at    time.Time
	state string // of the guest
	text  json.RawMessage
	reply migrateReply
}

func readMigration(t *testing.T, dir string) (m migration) {
	t.Helper()
	type event struct {
		Who, Event string
		At         float64 `json:"qemu_t"`
	}
	type line struct {
		T      float64
		Return json.RawMessage
	}
	events := jsonLines[event](t, filepath.Join(dir, "events.jsonl"))
	read := func(side, state string) (all []migrateSample) {
		for _, l := range jsonLines[line](t, filepath.Join(dir, side+"-query-migrate.jsonl")) {
			if l.Return == nil {
				continue // the recorder had no answer
			}
			s := migrateSample{at: time.UnixMicro(int64(math.Round(l.T * 1e6))), state: state, text: l.Return}
			for _, e := range events {
				if next := map[string]string{"STOP": "postmigrate", "RESUME": "running"}[e.Event]; e.Who == side && e.At <= l.T {
					s.state = cmp.Or(next, s.state)
				}
			}
			if err := json.Unmarshal(l.Return, &s.reply); err != nil {
				t.Fatal(err)
			}
			all = append(all, s)
		}
		return all
	}
	text, err := os.ReadFile(filepath.Join(dir, "summary.json"))
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if err != nil {
		t.Fatal(err)
	}
	m.src, m.dst = read("src", "running"), read("dst", "inmigrate")
	return m
}

// jsonLines reads a file of JSON values. Without the file there are none.
func jsonLines[T any](t *testing.T, path string) (all []T) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var v T
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			t.Fatalf("%s, line %d: %v", path, len(all)+1, err)
		}
		all = append(all, v)
	}
	return all
}

// migrationNode is the exporter of one node.
type migrationNode struct {
	tracker *qemu.Tracker
	collect collector.Collector
	now     time.Time
	last    migrateReply // with numbers
}

func (n *migrationNode) read(context.Context) (collector.Migrations, error) {
	return collector.Migrations{View: n.tracker.View(n.now)}, nil
}

func (n *migrationNode) scrape(t *testing.T) exposition.Metrics {
	m, err := exposition.Gather(t, n.collect)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

const vm = `{vmid="100"}`

// compareMigration replays both nodes and returns how their metrics differ from the recording.
func compareMigration(t *testing.T, m migration) (differences []string) {
	t.Helper()
	differ := func(all []exposition.Difference) {
		for _, d := range all {
			differences = append(differences, d.String())
		}
	}
	var begin time.Time
	if len(m.src) > 0 {
		begin = m.src[0].at.Add(-time.Second)
	}
	var nodes [2]*migrationNode
	for i, started := range []time.Time{begin.Add(-time.Hour), begin.Add(time.Millisecond)} {
		n := &migrationNode{tracker: qemu.NewTracker(begin), now: begin}
		var err error
		n.collect, err = collector.MigrationSpec().New(collector.Sources{Migrations: n.read})
		if err != nil {
			t.Fatal(err)
		}
		nodes[i] = n
		for _, s := range [][]migrateSample{m.src, m.dst}[i] {
			var parsed qemu.Migration
			if err := json.Unmarshal(s.text, &parsed); err != nil {
				t.Fatal(err)
			}
			n.now = s.at
			n.tracker.Sampled(100, qemu.Sample{At: s.at, VMState: s.state, Migration: parsed, Started: started})
			n.tracker.Advance(s.at)
			if s.reply.RAM != nil {
				n.last = s.reply
			}
			if ending := s.reply.Status == "cancelling" || s.reply.Status == "failing"; i == 0 && ending && s.reply.RAM == nil {
				continue // the numbers are those of the sample before
			}
			scraped, want := n.scrape(t), running(s.reply, i == 0)
			if status := exposition.Key("qemu_migration_status", "status", s.reply.Status, "vmid", "100"); want != nil && scraped.Series[status] != 1 {
				differences = append(differences, status+" is not 1")
			}
			differ(scraped.Expect(want, "qemu_migration_active", "qemu_migration_ram_transferred_bytes",
				"qemu_migration_ram_remaining_bytes", "qemu_migration_ram_total_bytes", "qemu_migration_iterations", "qemu_migration_elapsed_seconds"))
		}
	}
	source, target := nodes[0], nodes[1]
	if m.FinalDst.Error != nil {
		target.tracker.Gone(100)
	}
	left, came := source.scrape(t), target.scrape(t)
	differ(left.Expect(results(m.FinalSrc.Status, ""), "qemu_migrations_total"))
	differ(came.Expect(results("", m.arrival()), "qemu_migrations_total"))

	final, completed := m.FinalSrc, 0.0
	if final.RAM == nil {
		final = migrateReply{RAM: source.last.RAM} // failed or cancelled: QEMU's last answer has no numbers
	} else {
		completed = 1
	}
	transferred := 0.0
	if final.RAM != nil {
		transferred = final.RAM.Transferred
	}
	differ(left.Expect(map[string]float64{
		"qemu_migration_transferred_bytes_total": transferred,
		"qemu_migration_duration_seconds_count":  completed, "qemu_migration_duration_seconds_sum": final.TotalTime / 1e3,
		"qemu_migration_downtime_seconds_count": completed, "qemu_migration_downtime_seconds_sum": final.Downtime / 1e3,
	}, "qemu_migration_transferred_bytes_total", "qemu_migration_duration_seconds_count", "qemu_migration_duration_seconds_sum",
		"qemu_migration_downtime_seconds_count", "qemu_migration_downtime_seconds_sum"))
	return append(differences, m.pause(left, came)...)
}

func number(v float64) string { text, _ := json.Marshal(v); return string(text) }

// running are the gauges of a migration that runs. Only the source has them.
func running(r migrateReply, source bool) map[string]float64 {
	if !source || r.RAM == nil || slices.Contains([]string{"", "none", "completed", "failed", "cancelled"}, r.Status) {
		return nil
	}
	want := map[string]float64{
		"qemu_migration_active" + vm: 1, "qemu_migration_ram_transferred_bytes" + vm: r.RAM.Transferred, "qemu_migration_ram_remaining_bytes" + vm: r.RAM.Remaining,
		"qemu_migration_ram_total_bytes" + vm: r.RAM.Total, "qemu_migration_iterations" + vm: r.RAM.Iterations,
	}
	want["qemu_migration_elapsed_seconds"+vm] = r.TotalTime / 1e3
	return want
}

func results(outgoing, incoming string) map[string]float64 {
	want := map[string]float64{}
	for _, o := range qemu.Outcomes() {
		want[exposition.Key("qemu_migrations_total", "direction", o.Direction, "result", o.Result)] = 0
	}
	for direction, result := range map[string]string{qemu.Outgoing: outgoing, qemu.Incoming: incoming} {
		if result != "" {
			want[exposition.Key("qemu_migrations_total", "direction", direction, "result", result)] = 1
		}
	}
	return want
}

// arrival is the result on the target node, "" if it still waits. Since QEMU 11 the target reports that the source cancelled.
func (m migration) arrival() string {
	said := func(word string) bool {
		return slices.ContainsFunc(m.dst, func(s migrateSample) bool {
			return strings.Contains(strings.ToLower(s.reply.Status+s.reply.ErrorDesc), word)
		})
	}
	switch {
	case m.LastDst != nil && m.LastDst.Status == qemu.Completed:
		return qemu.Completed
	case said("cancel"):
		return qemu.Cancelled
	case m.FinalDst.Error != nil, said(qemu.Failed):
		return qemu.Failed
	}
	return ""
}

// pause compares how long the guest was paused with the time between QEMU's events STOP and RESUME. It cannot be more exact
// than the time between two samples.
func (m migration) pause(left, came exposition.Metrics) []string {
	stopped, known := left.Series["qemu_migration_source_stopped_timestamp_seconds"+vm]
	resumed, both := came.Series["qemu_migration_destination_running_timestamp_seconds"+vm]
	if completed := m.FinalSrc.Status == qemu.Completed; known != completed || both != completed {
		return []string{"the times of stop and start are exported, and the migration was not completed, or the reverse"}
	}
	if !known || m.StopToResume == nil {
		return nil
	}
	limit := 0.050
	for _, samples := range [][]migrateSample{m.src, m.dst} {
		for i := 1; i < len(samples); i++ {
			limit = max(limit, samples[i].at.Sub(samples[i-1].at).Seconds()+0.050)
		}
	}
	if pause, want := resumed-stopped, *m.StopToResume/1e3; math.Abs(pause-want) > limit {
		return []string{"the guest was paused for " + number(pause) + " s, want " + number(want)}
	}
	return nil
}
