package ceph

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestStatesByPoolAgreeWithTheListOfAllPGsInEveryRecording(t *testing.T) {
	for _, dir := range recordedStates(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			f := newFake(os.DirFS(dir))
			r := &reading{Commander: f}
			all := get[pgList](r, Command{Prefix: "pg dump", Dump: []string{"pgs_brief"}})
			if all == nil {
				t.Skip("not recorded")
			}
			want := newPGStates(all.PGs).states
			s, _ := Read(f)
			if !s.HasMgr {
				t.Fatal("manager not read")
			}
			if !reflect.DeepEqual(s.Mgr.PoolPGs, want) {
				t.Errorf("got %v, want %v", s.Mgr.PoolPGs, want)
			}

			// The list of PGs in unusual states, also if it costs more.
			usual, most := "", 0
			var others []string
			for _, c := range s.Mgr.PGs.States {
				if c.Num > most {
					usual, most = c.Name, c.Num
				}
			}
			for _, c := range s.Mgr.PGs.States {
				if c.Name != usual {
					others = append(others, c.Name)
				}
			}
			bits, ok := distinguishingBits(others, []string{usual})
			if !ok {
				return
			}
			var listed []pg
			if len(bits) > 0 {
				listed = get[pgList](r, Command{Prefix: "pg ls", States: bits}).PGs
			}
			by := newPGStates(listed)
			if !by.addUsual(usual, s.Mon.OSDMap) || !reflect.DeepEqual(by.states, want) {
				t.Errorf("by the bits %s: got %v, want %v", bits, by.states, want)
			}
		})
	}
}

func TestOnlyPGsInUnusualStatesAreListed(t *testing.T) {
	pools := func(n ...int) *OSDMap {
		m := &OSDMap{Domains: map[int]string{0: hostDomain}}
		for i, pgs := range n {
			m.Pools = append(m.Pools, Pool{ID: int64(i + 1), PGNum: pgs})
		}
		return m
	}
	overOSDs := pools(8)
	overOSDs.Domains[0] = osdDomain
	for _, tt := range []struct {
		name, states string
		m            *OSDMap
		bits         string
		ok           bool
	}{
		{"all clean", "2048:active+clean", pools(2000, 48), "", true},
		{"all clean and scrubbed", "8:active+clean+scrubbing", pools(8), "", true},
		{"few exceptions", "2000:active+clean 40:active+undersized 8:down", pools(2048), "down,undersized", true},
		{"many exceptions", "1900:active+clean 148:active+undersized", pools(2048), "", false},
		{"scrubbing is the rule", "2047:active+clean+scrubbing 1:active+clean", pools(2048), "", false},
		{"all undersized", "2048:active+undersized", pools(2048), "", false},
		{"remapped but clean", "64:active+clean+remapped", pools(64), "", false},
		{"unknown ones", "2047:active+clean 1:unknown", pools(2048), "", false},
		{"maps do not match", "2047:active+clean", pools(2048), "", false},
		{"several copies on a host", "8:active+clean", overOSDs, "", false},
		{"no map", "8:active+clean", nil, "", false},
		{"no PGs", "", pools(), "", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var totals PGSummary
			for _, text := range strings.Fields(tt.states) {
				n, state, _ := strings.Cut(text, ":")
				count, err := strconv.Atoi(n)
				if err != nil {
					t.Fatal(err)
				}
				totals.States = append(totals.States, struct {
					Name string
					Num  int
				}{state, count})
			}
			if _, bits, ok := selectUnusualPGs(totals, tt.m); ok != tt.ok || ok && strings.Join(bits, ",") != tt.bits {
				t.Errorf("got %v, %v", bits, ok)
			}
		})
	}
}

func TestSpareCountsWhatMayFail(t *testing.T) {
	const none = 2147483647 // the ID that stands for a missing copy
	// OSDs 0,1 are on one host, 2,3 and 4,5 on others. OSD 9 is down.
	spareOf := func(acting []int, minSize, osdsOfHost int) int {
		live, copies := 0, map[int]int{}
		for _, osd := range acting {
			if osd < 9 {
				live++
				copies[osd/osdsOfHost]++
			}
		}
		return survivableBuckets(live, slices.Collect(maps.Values(copies)), minSize)
	}
	for _, tt := range []struct {
		name      string
		acting    []int
		min       int
		host, osd int
	}{
		{"three hosts, min 2", []int{0, 2, 4}, 2, 1, 1},
		{"three hosts, min 1", []int{0, 2, 4}, 1, 2, 2},
		{"two shards on a host", []int{0, 1, 4}, 2, 0, 1},
		{"all on one host", []int{0, 1}, 1, 0, 1},
		{"at min_size", []int{0, 2}, 2, 0, 0},
		{"below min_size", []int{0}, 2, -1, -1},
		{"none", nil, 2, -2, -2},
		{"missing shards of EC 2+1", []int{none, 1, none}, 2, -1, -1},
		{"acting on a down OSD", []int{0, 2, 9}, 2, 0, 0},
		{"EC 4+2 over three hosts", []int{0, 1, 2, 3, 4, 5}, 4, 1, 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := spareOf(tt.acting, tt.min, 2); got != tt.host {
				t.Errorf("host: %d, want %d", got, tt.host)
			}
			if got := spareOf(tt.acting, tt.min, 1); got != tt.osd {
				t.Errorf("osd: %d, want %d", got, tt.osd)
			}
		})
	}
}

func TestSurvivableHostsInEveryRecording(t *testing.T) {
	want := map[string]int{
		"healthy": 1, "osd1_down": 0, "host1_down": 0, "hosts2_down": -1, "hosts2_down_slow_ops": -1,
		"mon1_down": 1, "osd_out_recovery": 1, "osd_out_backfill": 1, "pool_minsize4_inactive_5pgs": -1,
		"pool_size4_undersized_5pgs": 1, "slow_ops": 1, "recent_crash": 1, "inconsistent_2pgs": 1, "flags_set": 1,
	}
	for _, dir := range recordedStates(t) {
		w, ok := want[filepath.Base(dir)]
		if !ok {
			continue
		}
		s, _ := Read(newFake(os.DirFS(dir)))
		if got, ok := s.Mgr.Survivable["host"]; !ok || got != w {
			t.Errorf("%s: %v, want %d", filepath.Base(dir), s.Mgr.Survivable, w)
		}
		needed := slices.Contains(slices.Collect(maps.Values(s.Mgr.HostsNeeded)), true)
		if len(s.Mgr.HostsNeeded) == 0 || needed != (w < 1) {
			t.Errorf("%s: hosts needed %v, but %d can fail", filepath.Base(dir), s.Mgr.HostsNeeded, w)
		}
	}
}

func TestPoolsOverOSDsAreJudgedByTheirPlacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.edit(t, "osd crush rule dump", `"type":"host"`, `"type":"osd"`)
		c := connected(t, f)
		for range 3 {
			s, err := read(t, c)
			if err != nil {
				t.Fatal(err)
			}
			// PGs 1.1c and others have two of three copies on one host.
			if s.Mgr.Survivable["host"] != 0 && s.Mgr.Survivable["host"] != 1 || s.Mgr.Survivable["osd"] != 1 {
				t.Errorf("got %v", s.Mgr.Survivable)
			}
		}
	})
}

func TestOldestInactivePGIsTimed(t *testing.T) {
	f := newFake(os.DirFS(testkit.Recordings(t, "ceph/pool_minsize4_inactive_5pgs")))
	s, _ := Read(f)
	now := time.Date(2026, 11, 21, 0, 1, 30, 0, time.UTC)
	if got := readOldestInactive(&reading{Commander: f}, s.Mgr.PGs, now); got == nil || *got != 90*time.Second {
		t.Errorf("got %v", got)
	}
}

// allPGs is the answer to `pg dump pgs_brief` of a cluster with n PGs.
func allPGs(n int) []byte {
	var b strings.Builder
	b.WriteString(`{"pg_ready":true,"pg_stats":[`)
	for i := range n {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, `{"pgid":"%d.%x","state":"active+clean","up":[%d,%d,%d],"acting":[%[3]d,%[4]d,%[5]d],"up_primary":%[3]d,"acting_primary":%[3]d}`, i%3+1, i, i%40, (i+7)%40, (i+21)%40)
	}
	b.WriteString("]}")
	return []byte(b.String())
}

func BenchmarkList10000PGs(b *testing.B) {
	text := allPGs(10000)
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		var list pgList
		if err := decode("pg dump", text, &list); err != nil {
			b.Fatal(err)
		}
		newPGStates(list.PGs)
	}
}

func BenchmarkReadHealthy(b *testing.B) {
	f, monitors := healthy(), &monReader{}
	b.ReportAllocs()
	for b.Loop() {
		mon, err := monitors.read(f)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := new(mgrReader).read(f, mon); err != nil {
			b.Fatal(err)
		}
	}
}
