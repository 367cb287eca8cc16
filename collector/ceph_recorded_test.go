package collector_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Each folder of a recording has the answers of a cluster to commands (COMMAND.json), and what Ceph's manager module
// served of it (metrics.prom).
func TestRecordedCephIsExportedAsByTheManagerModule(t *testing.T) {
	testkit.Recorded(t, "ceph", []string{testkit.Recordings(t, "ceph")}, func(t *testing.T, dir string) {
		for _, status := range testkit.Find(t, dir, "*/status.json") {
			state := filepath.Dir(status)
			t.Run(state, func(t *testing.T) { compareCeph(t, filepath.Join(dir, state)) })
		}
	})
}

func compareCeph(t *testing.T, dir string) {
	notRecorded := map[string]bool{}
	ours := exposition.Ceph(t, ceph.Recording{FS: os.DirFS(dir), Missing: func(command string) { notRecorded[command] = true }})
	text, err := os.ReadFile(filepath.Join(dir, "metrics.prom"))
	if errors.Is(err, fs.ErrNotExist) {
		return // no manager was active; that our side understands the answers is checked
	}
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := exposition.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if len(theirs.Series) == 0 {
		return // as above: a standby manager serves nothing
	}
	before := regexp.MustCompile("^ceph_(" + beforeFault[filepath.Base(dir)] + ")$")
	equal := 0
	for _, d := range exposition.Compare(theirs, ours) {
		family := exposition.Family(d.Series)
		switch {
		case exposition.CephKnown(d, theirs, ours) != "":
		case moves.MatchString(family) && d.Theirs != "" && d.Ours != "": // the answers are of another second
		case before.MatchString(family):
		case notRecorded["mgr dump"] && slices.Contains([]string{"ceph_mgr_status", "ceph_mgr_metadata", "ceph_mgr_module_status", "ceph_mgr_module_can_run"}, family):
		case notRecorded["mgr metadata"] && family == "ceph_mgr_metadata", notRecorded["mon metadata"] && family == "ceph_mon_metadata":
		default:
			t.Error(d)
		}
	}
	for series, v := range theirs.Series {
		if ours.Series[series] == v {
			equal++
		}
	}
	if equal < 100 {
		t.Errorf("only %d series are equal", equal)
	}
}

// moves are counters and measurements.
var moves = regexp.MustCompile(`^ceph_(osd_(apply|commit)_latency_ms|osd_stat_bytes_used|cluster_total_(used_|used_raw_)?bytes|` +
	`pool_(max_avail|avail_raw|stored|stored_raw|objects|dirty|rd|rd_bytes|wr|wr_bytes|bytes_used|percent_used|` +
	`compress_bytes_used|compress_under_bytes|recovering_\w+|num_\w+_recovered)|num_objects_(degraded|misplaced))$`)

// beforeFault are metrics of which the module served a value from before the fault, by recording. It keeps its values for 15 s.
var beforeFault = map[string]string{
	"flags_set":                   `health_detail|osd_flag_\w+`,
	"host1_down":                  `health_detail|osd_up|pg_(clean|degraded|undersized)`,
	"mgr_failover":                `osd_((apply|commit)_latency_ms|numpg|stat_bytes|stat_bytes_used)|pg_(active|clean|unknown)`,
	"mon1_down":                   `health_detail|mon_quorum_status|osd_flag_noscrub`,
	"osd1_down":                   `health_detail`,
	"osd_backfillfull":            `health_detail`,
	"osd_nearfull":                `health_detail`,
	"osd_out_recovery":            `pg_(recovering|recovery_wait|undersized)`,
	"pool_minsize4_inactive_5pgs": `health_detail`,
	"pool_size4_undersized_5pgs":  `health_detail|pg_(clean|degraded|undersized)|pool_metadata`,
}

// testdata/ceph-module lists what the manager module of a healthy cluster served in each release: TYPE NAME LABELS.
func TestCephIsNamedAsByTheManagerModuleOfEachRelease(t *testing.T) {
	lists, err := filepath.Glob("testdata/ceph-module/*.txt")
	if err != nil || len(lists) < 3 {
		t.Fatalf("%d lists, %v", len(lists), err)
	}
	healthy := os.DirFS("../internal/source/ceph/testdata/healthy")
	answers, err := fs.Glob(healthy, "*.json")
	if err != nil {
		t.Fatal(err)
	}
	unrecorded := regexp.MustCompile(`^ceph_(health_detail|cluster_by_class_\w+)$`) // no check is raised; Ceph 16 has no sizes by class
	for _, list := range lists {
		release := strings.TrimSuffix(filepath.Base(list), ".txt")
		t.Run(release, func(t *testing.T) {
			recording := fstest.MapFS{}
			for _, name := range answers {
				text, err := fs.ReadFile(healthy, name)
				if err != nil {
					t.Fatal(err)
				}
				recording[name] = &fstest.MapFile{Data: bytes.ReplaceAll(text, []byte("16.2.15"), []byte(release))}
			}
			ours := exposition.Ceph(t, ceph.Recording{FS: recording})
			labels := map[string]string{}
			for series := range ours.Series {
				var names []string
				for _, m := range regexp.MustCompile(`(\w+)="`).FindAllStringSubmatch(series, -1) {
					names = append(names, m[1])
				}
				labels[exposition.Family(series)] = strings.Join(names, ",")
			}
			text, err := os.ReadFile(list)
			if err != nil {
				t.Fatal(err)
			}
			both := 0
			for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
				kind, rest, _ := strings.Cut(line, " ")
				name, want, _ := strings.Cut(rest, " ")
				if ours.Types[name] != "" {
					if both++; ours.Types[name] != kind || labels[name] != want {
						t.Errorf("%s is a %s with labels %s, want %s with %s", name, ours.Types[name], labels[name], kind, want)
					}
				} else if !unrecorded.MatchString(name) && exposition.CephKnown(exposition.Difference{Series: name, Theirs: "1"}, exposition.Metrics{}, ours) == "" {
					t.Errorf("%s is missing", name)
				}
			}
			if both < 60 {
				t.Errorf("only %d families are in both", both)
			}
		})
	}
}
