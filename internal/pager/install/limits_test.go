package install

import (
	"cmp"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestLimitsFollowTheSizeAndTheDisk(t *testing.T) {
	for _, tt := range []struct {
		name          string
		nodes, guests int
		disk          Disk
		settings      Settings
		want          string // lean, days, disk and memory in MiB
	}{
		{"at home", 3, 11, Disk{Free: 80 * gibibyte}, Settings{}, "false 30 2048 1024"},
		{"full size", 20, 500, Disk{Free: 80 * gibibyte}, Settings{}, "true 30 16384 1024"},
		{"with all series", 20, 500, Disk{Free: 80 * gibibyte}, Settings{KeepAllSeries: true}, "false 25 16384 2048"},
		{"ten times the guests", 20, 5000, Disk{Free: 80 * gibibyte}, Settings{}, "true 10 16384 3072"},
		{"a small disk", 20, 500, Disk{Free: 10 * gibibyte}, Settings{}, "true 6 2048 1024"},
		{"an upgrade deletes no data", 3, 11, Disk{Free: gibibyte, Used: 900 * mebibyte, Limit: gibibyte}, Settings{}, "false 25 1024 1024"},
		{"unless the limit would fill the disk", 3, 11, Disk{Free: gibibyte, Used: gibibyte, Limit: 8 * gibibyte}, Settings{}, "false 12 512 1024"},
		{"flags", 3, 11, Disk{Free: gibibyte}, Settings{Retention: 2 * defaultRetention, DiskLimit: 5 * gibibyte, MemoryLimit: 512 * mebibyte}, "false 60 5120 512"},
	} {
		l := Config{Nodes: make([]Node, tt.nodes), Guests: tt.guests, Settings: tt.settings}.Limits(tt.disk)
		if got := fmt.Sprint(l.Lean, int(l.Kept().Hours()/24), l.Disk/mebibyte, l.Memory/mebibyte); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestTheDefaultLimitNeverFillsTheDiskAndStays(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		c := Config{Nodes: make([]Node, 1+random.IntN(20)), Guests: random.IntN(5000)}
		disk := Disk{Free: 512*mebibyte + random.Int64N(1<<random.IntN(41))}
		l := c.Limits(disk)
		if l.Disk > disk.Free/2 {
			t.Fatalf("%+v on %+v", l, disk)
		}
		used := random.Int64N(l.Disk / 2)
		later := Disk{Free: disk.Free - used, Used: used, Limit: InstalledDiskLimit(string(c.prometheusService(l)))}
		if again := c.Limits(later); again != l {
			t.Fatalf("%+v becomes %+v on %+v", l, again, later)
		}
	}
}

func TestHistoryNeedsAreThoseOfTheRules(t *testing.T) {
	files, err := config(t, "").ruleFiles(Limits{})
	if err != nil {
		t.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, text := range files {
		dir[name] = &fstest.MapFile{Data: text}
	}
	groups, err := alerts.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	readBy := map[string]string{"quorate:disk_errors:min1w": "DiskErrors", "quorate:storage_full:seconds": "StorageGrowth"}
	readBy["quorate:port_speed:max7d"] = "NetworkPortSlow"
	readBy["quorate:ceph_pool_grows:seen"] = "CephPoolGrowth"
	readBy["quorate:ceph_pool_grows:trend"] = "CephPoolGrowth"
	readBy["quorate:temperature_of_week:max"] = "TemperatureUnusual"
	readBy["quorate:disk_wear:per_day"] = "DiskWearOut"
	want := map[string]time.Duration{}
	for _, g := range groups {
		for _, r := range g.Rules {
			tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
			if err != nil {
				t.Fatal(err)
			}
			if back := looksBack(tree); back > 25*time.Hour {
				want[cmp.Or(r.Alert, readBy[r.Record], r.Record)] = back
			}
		}
	}
	got := map[string]time.Duration{}
	for _, n := range HistoryNeeds() {
		got[n.Alert] = n.Needs
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("HistoryNeeds has %v, the rules have %v: add each alert that reads more than a day there, and its record to readBy", got, want)
	}
}

// lastKnown matches a range that only keeps a value while data is missing. Its alert also fires with a short history.
var lastKnown = regexp.MustCompile(`^((last|present)_over_time\((\w+:|\w+_paused)[^()]+\)|quorate:(\w+:gone|ceph_mgrs_steady)\[\w+\])$`)

func looksBack(node parser.Node) (longest time.Duration) {
	if lastKnown.MatchString(node.String()) {
		return 0
	}
	for _, child := range parser.Children(node) {
		longest = max(longest, looksBack(child))
	}
	switch n := node.(type) {
	case *parser.VectorSelector:
		return n.OriginalOffset
	case *parser.MatrixSelector:
		return longest + n.Range
	case *parser.SubqueryExpr:
		return longest + n.Range + n.OriginalOffset
	}
	return longest
}

func TestSettingFlags(t *testing.T) {
	const secret = "https://me:secret99@store.example/api/v1/write"
	files := testkit.Saved("# the store\n" + secret + "\n")
	read := func(name string) ([]byte, error) {
		if data, ok := files[name]; ok {
			return data, nil
		}
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	stored := Settings{Retention: defaultRetention, DiskLimit: gibibyte, RemoteWrite: "http://old/write", ReplicaLabel: "replica"}
	for name := range files {
		s, err := stored.With(SettingFlags{RemoteWrite: name, MemoryLimit: "1.5GiB", DiskLimit: "auto"}, read)
		want := Settings{Retention: defaultRetention, MemoryLimit: 1536 * mebibyte, RemoteWrite: secret, ReplicaLabel: "replica"}
		if again, _ := ParseSettings(string(s.Text())); err != nil || again != want {
			t.Errorf("%s: %+v, %v", name, again, err)
		}
	}
	for _, size := range []string{"2G", "2g", "2GB", "2 GiB", "2048M"} {
		if s, err := stored.With(SettingFlags{DiskLimit: size}, read); s.DiskLimit != 2*gibibyte {
			t.Errorf("%s: %d, %v", size, s.DiskLimit, err)
		}
	}
	for flags, want := range map[SettingFlags]string{
		{Retention: "90"}:                                    "--retention: expected auto, or a time",
		{Retention: "2h"}:                                    "--retention: expected auto, or a time",
		{DiskLimit: "20"}:                                    "--disk-limit: expected auto, or a size",
		{MemoryLimit: "-1G"}:                                 "--memory-limit: expected auto, or a size",
		{RemoteWrite: secret}:                                "write the URL into a file",
		{RemoteWrite: "me:secret99@store/write"}:             "expected a URL that begins with http://",
		{RemoteWrite: "https://me:1/secret99@store/write"}:   "write %23 for #",
		{RemoteWrite: "http://store:8428"}:                   "the URL has no path",
		{RemoteWrite: "none", ReplicaLabel: "__replica__"}:   "needs --remote-write",
		{RemoteWrite: "http://store/w", ReplicaLabel: "job"}: "with the word replica",
	} {
		if _, err := stored.With(flags, read); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "secret99") {
			t.Errorf("%+v: %v, want %s", flags, err, want)
		}
	}
}
