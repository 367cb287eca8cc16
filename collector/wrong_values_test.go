package collector

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A wrongValueTest puts a wrong value into each field of an answer. No series may get another value. A wrong measurement is no
// error, adds no series, and removes only the few that are computed from it.
type wrongValueTest struct {
	collect      func(answer []byte, m *Metrics) error
	measurements string // names of fields
	// tried has the kinds of fields that other answers had, which are skipped. It may be nil.
	tried map[string]bool
}

// mostSeriesOfAValue is reached by the size of an OSD: its own series, and the forecast of a rebuild.
const mostSeriesOfAValue = 4

func (w wrongValueTest) series(answer []byte) (map[string]float64, error) {
	var m Metrics
	err := w.collect(answer, &m)
	all := map[string]float64{}
	for name, f := range factsOf(&m) {
		for _, one := range f.Metric {
			key := name
			for _, l := range one.Label {
				key += " " + l.GetValue()
			}
			all[key] = value(one)
		}
	}
	return all, err
}

func (w wrongValueTest) run(t *testing.T, file string) {
	t.Helper()
	answer := readAnswer(t, file)
	right, rightErr := w.series(answer)
	if len(right) == 0 {
		t.Fatalf("%s: no series: %v", file, rightErr)
	}
	all := testkit.WrongValues(t, answer)
	if w.tried != nil {
		all = testkit.NewWrongValues(t, answer, w.tried)
	}
	for wrong := range all {
		got, err := w.series(wrong.Text)
		var lost []string
		for key, want := range right {
			if v, has := got[key]; !has {
				lost = append(lost, key)
			} else if v != want {
				t.Errorf("%s %s: %s is %v, not %v", filepath.Base(file), wrong, key, v, want)
			}
		}
		added := len(got) - len(right) + len(lost)
		fails := err != nil && rightErr == nil
		if slices.Contains(strings.Fields(w.measurements), wrong.Field) && (fails || added > 0 || len(lost) > mostSeriesOfAValue) {
			t.Errorf("%s %s: %d series are lost, and %d are new; error: %v", filepath.Base(file), wrong, len(lost), added, err)
		}
	}
}

func readAnswer(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func answerFiles(t *testing.T, pattern string) []string {
	t.Helper()
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return files
}

// answering returns a function that makes an API give this answer to each request.
func answering(t *testing.T) func(answer []byte) *pve.Client {
	var current atomic.Pointer[[]byte]
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(*current.Load()) }))
	t.Cleanup(srv.Close)
	api, err := pve.New(pve.Config{
		Endpoints: []string{srv.URL}, TLS: pve.TLSConfig{Insecure: true},
		Auth: pve.Auth{TokenID: "a@pve!b", TokenSecret: pve.NewSecret("c")},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { api.Close() })
	return func(answer []byte) *pve.Client {
		current.Store(&answer)
		return api
	}
}

func TestWrongValueFromProxmoxVE(t *testing.T) {
	api := answering(t)
	recordings := testkit.Recordings(t, "proxmox/recorded")
	for name, test := range map[string]wrongValueTest{
		"cluster_resources.json": {
			measurements: "cpu maxcpu mem maxmem disk maxdisk netin netout diskread diskwrite uptime",
			collect: func(answer []byte, m *Metrics) error {
				rows, err := api(answer).Resources(t.Context())
				m.addPVE(pveData{resources: rows})
				return err
			},
		},
		"cluster_status.json": {
			collect: func(answer []byte, m *Metrics) error {
				members, err := api(answer).ClusterStatus(t.Context())
				m.addPVE(pveData{status: members})
				return err
			},
		},
	} {
		for _, file := range answerFiles(t, recordings+"/*/"+name) {
			test.run(t, file)
		}
	}
	for _, file := range answerFiles(t, recordings+"/*healthy/cluster_backup-info_not-backed-up.json") {
		testkit.WrongValueReader{Optional: "name", Read: func(answer []byte) (any, error) {
			return api(answer).NotBackedUp(t.Context())
		}}.Check(t, "not backed up", readAnswer(t, file))
	}
	jobs := filepath.Join(t.TempDir(), "replication.json")
	if err := os.WriteFile(jobs, []byte(pveSmall()["/api2/json/nodes/pve1/replication"]), 0o600); err != nil {
		t.Fatal(err)
	}
	wrongValueTest{
		measurements: "duration last_sync last_try next_sync fail_count",
		collect: func(answer []byte, m *Metrics) error {
			rows, err := api(answer).Replication(t.Context(), "pve1")
			m.addPVENode("pve1", pveData{replication: rows}, nil)
			return err
		},
	}.run(t, jobs)
}

// Proxmox VE sends such numbers for an RBD storage just after an OSD went out.
func TestWrongValueOfAStorageIsUnknownOnThePage(t *testing.T) {
	api := answering(t)
	status, err := api([]byte(pveSmall()["/api2/json/cluster/status"])).ClusterStatus(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, numbers := range []string{`"disk":-24123,"maxdisk":18446744054835569093`, `"disk":-24123,"maxdisk":10`} {
		answer := strings.Replace(pveSmall()["/api2/json/cluster/resources"], `"disk":5,"maxdisk":10}`, numbers+"}", 1)
		rows, err := api([]byte(answer)).Resources(t.Context())
		var m Metrics
		m.addPVE(pveData{status: status, resources: rows})
		s := factsOf(&m).ClusterState(time.Now())
		local := verdict.StorageConditions(s)[1]
		if err != nil || len(s.Guests) != 2 || local.Size != 0 || local.Severity != cluster.Unknown {
			t.Errorf("%s: %d guests, %+v, %v", numbers, len(s.Guests), local, err)
		}
	}
}

func TestWrongValueFromCeph(t *testing.T) {
	testkit.Slow(t)
	states := []string{"../internal/source/ceph/testdata/osd1_down", "../internal/source/ceph/testdata/healthy"}
	for _, file := range answerFiles(t, testkit.Recordings(t, "ceph")+"/*/status.json") {
		states = append(states, filepath.Dir(file))
	}
	tried := map[string]map[string]bool{} // by command
	for _, state := range states {
		files := answerFiles(t, state+"/*.json")
		answers := fstest.MapFS{}
		for _, file := range files {
			answers[filepath.Base(file)] = &fstest.MapFile{Data: readAnswer(t, file)}
		}
		for _, file := range files {
			changed := answers[filepath.Base(file)]
			if !cephReads(answers, filepath.Base(file)) || len(changed.Data) > 50_000 { // testdata has a shorter `mgr dump` and `pg ls`
				continue
			}
			if name := filepath.Base(file); tried[name] == nil && !strings.Contains(state, "/testdata/") {
				tried[name] = map[string]bool{}
			}
			wrongValueTest{
				tried: tried[filepath.Base(file)],
				measurements: `epoch up_from election_epoch kb kb_used pgs weight crush_weight full_ratio nearfull_ratio backfillfull_ratio total_bytes
					total_used_bytes total_used_raw_bytes stored max_avail bytes_used percent_used apply_latency_ms commit_latency_ms
					degraded_objects misplaced_objects num_objects_repaired`,
				collect: func(answer []byte, m *Metrics) error {
					changed.Data = answer
					s, err := ceph.Read(ceph.Recording{FS: answers})
					addCeph(m, s)
					return err
				},
			}.run(t, file)
			changed.Data = readAnswer(t, file)
		}
	}
}

// cephReads reports whether the exporter asks for a recorded answer, and that is JSON.
func cephReads(answers fstest.MapFS, name string) (asks bool) {
	others := maps.Clone(answers)
	delete(others, name)
	_, _ = ceph.Read(ceph.Recording{FS: others, Missing: func(command string) {
		asks = asks || strings.ReplaceAll(command, " ", "_")+".json" == name
	}})
	return asks && json.Valid(answers[name].Data)
}

func TestWrongValueFromSmartctl(t *testing.T) {
	for _, file := range answerFiles(t, "testdata/smartctl/*.json") {
		wrongValueTest{
			measurements: `passed value worst thresh hours count critical_warning media_errors available_spare available_spare_threshold
				percentage_used scsi_grown_defect_list total_uncorrected_errors`,
			collect: func(answer []byte, m *Metrics) error {
				disks := func(context.Context) ([]hardware.Disk, error) { return []hardware.Disk{{Report: answer}}, nil }
				return DiskSpec().Collect(t.Context(), Sources{Disks: disks}, m)
			},
		}.run(t, file)
	}
}
