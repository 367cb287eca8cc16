package ceph

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// answers are the answers that are read, by the file in a recording.
var answers = map[string]func() any{
	"status": into[Status], "mgr_stat": into[struct{ Epoch int }], "mon_dump": into[MonMap], "mon_metadata": into[[]Daemon],
	"mgr_metadata": into[[]Daemon], "mgr_dump": into[MgrMap], "fs_dump": into[FSMap], "osd_dump": into[OSDMap],
	"osd_metadata": into[[]OSDMetadata], "osd_tree": into[struct{ Nodes []Bucket }], "osd_crush_rule_dump": into[[]rule],
	"df_detail": into[Usage], "osd_df": into[struct{ Nodes []OSDUsage }], "osd_pool_stats": into[[]PoolRates],
	"pg_dump_pgs_brief": into[pgList], "pg_ls": into[pgList],
}

func into[T any]() any { return new(T) }

func TestEveryRecordedAnswerIsRead(t *testing.T) {
	for _, dir := range append(recordedStates(t), "testdata/healthy", "testdata/osd1_down") {
		for file, answer := range answers {
			text, err := os.ReadFile(filepath.Join(dir, file+".json"))
			if err != nil {
				continue
			}
			v := answer()
			if err := decode(file, text, v); err != nil || reflect.ValueOf(v).Elem().IsZero() {
				t.Errorf("%s/%s: %v, %+v", dir, file, err, v)
			}
		}
	}
}

func TestDifferencesBetweenReleasesAreAccepted(t *testing.T) {
	f := healthy()
	f.text("osd df", `{"nodes":[{"id":0,"kb":4,"var":-nan,"pgs":1,"status":"up"}]}`)
	f.edit(t, "osd dump", `"pool_name":"rbd"`, `"pool_name":"inf","read_balance":{"score":inf,"x":-inf,"y":[nan,-nan]}`)
	f.edit(t, "status", `"services":{}`, `"services":{"rgw":{"daemons":{"summary":"","42":{"metadata":{"id":"a"}}}}},"new":{"deep":[1,{"x":null}]}`)
	s, err := Read(f)
	if err != nil {
		t.Fatal(err)
	}
	if usage := s.Mgr.OSDUsage; len(usage) != 1 || usage[0].KB != 4 {
		t.Errorf("numbers that are not finite: %+v", usage)
	}
	if pool := s.Mon.OSDMap.Pools[0]; pool.Name != "inf" || pool.Size != 3 {
		t.Errorf("a pool called inf: %+v", pool)
	}
	if rgw := s.Mon.Status.Services("rgw"); len(rgw) != 1 || rgw["42"]["id"] != "a" {
		t.Errorf("a string between the daemons: %v", rgw)
	}
}

func TestAManagerThatHasJustStartedHasNoStatistics(t *testing.T) {
	f := healthy()
	f.text("osd perf", `{"pg_ready":false,"osdstats":{"osd_perf_infos":[{"id":1}]}}`)
	if s, err := Read(f); !errors.Is(err, ErrNoManager) || s.Mgr.Latencies != nil || !s.HasMgr {
		t.Errorf("latencies %v, %v", s.Mgr.Latencies, err)
	}
	f.text("pg stat", `{"pg_ready":false}`)
	if s, err := Read(f); !errors.Is(err, ErrNoManager) || s.HasMgr {
		t.Errorf("%v", err)
	}
}

func TestAnswersInAnotherFormatAreErrors(t *testing.T) {
	for _, answer := range []string{`{"health":{"status":"HEA`, ``, `[]`, `"none"`} {
		f := healthy()
		f.text("status", answer)
		if s, err := Read(f); !errors.Is(err, ErrAnswer) || s.HasMon {
			t.Errorf("%q: %v", answer, err)
		}
	}
}

func TestSlowOpsAreReadFromTheText(t *testing.T) {
	for _, tt := range []struct {
		text     string
		ok       bool
		ops      int
		daemons  string
		complete bool
	}{
		{"5 slow ops, oldest one blocked for 6 sec, daemons [osd.0,osd.1] have slow ops.", true, 5, "osd.0 osd.1", true},
		{"1 slow ops, oldest one blocked for 33 sec, osd.12 has slow ops", true, 1, "osd.12", true},
		{"90 slow ops, oldest one blocked for 9 sec, daemons [osd.0,osd.1,mon.a]... have slow ops.", true, 90, "mon.a osd.0 osd.1", false},
		{"some slow ops", false, 0, "", true},
	} {
		s, ok := slowOps(tt.text).SlowOps()
		if ok != tt.ok || s.Ops != tt.ops || s.Complete != tt.complete || len(s.Daemons) != len(strings.Fields(tt.daemons)) {
			t.Errorf("%q: got %+v, %v", tt.text, s, ok)
		}
		for _, d := range strings.Fields(tt.daemons) {
			if !s.Daemons[d] {
				t.Errorf("%q: %s missing", tt.text, d)
			}
		}
	}
}

func slowOps(message string) Health {
	check := HealthCheck{}
	check.Summary.Message = message
	return Health{Checks: map[string]HealthCheck{"SLOW_OPS": check}}
}

func TestReleasesAreReadAndCompared(t *testing.T) {
	for text, want := range map[string]Release{
		"ceph version 16.2.15 (618f) pacific (stable)":   {16, 2, 15, "pacific"},
		"ceph version 19.2.3-pve1 (2f03) squid (stable)": {19, 2, 3, ""}, "": {}, "unknown": {},
	} {
		mgrs := &MgrMap{Active: "a", Daemons: map[string]Daemon{"a": {Version: text}}}
		if got := (MonPart{MgrMap: mgrs}).Release(); got != want {
			t.Errorf("%q: %+v", text, got)
		}
	}
	if !(Release{Major: 17, Minor: 2, Patch: 6}).Before(17, 2, 7) || (Release{Major: 18}).Before(17, 2, 7) || (Release{}).Before(20, 0, 0) {
		t.Error("wrong order")
	}
}

// Since Ceph 18, the score of a pool can be inf. The commands that remove OSDs read the map with ParseOSDMap.
func TestAnOSDMapWithAnInfiniteScoreIsRead(t *testing.T) {
	m, err := ParseOSDMap([]byte(`{"osds":[{"osd":3,"up":1,"in":0}],"pools":[{"pool_name":"vm","read_balance":{"score_acting":inf}}]}`))
	if err != nil || !slices.Equal(m.Up(), []int{3}) || m.OSDs[0].Serves() || m.Pools[0].Name != "vm" {
		t.Errorf("got %+v, %v", m, err)
	}
}
