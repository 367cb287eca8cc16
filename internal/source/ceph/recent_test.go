package ceph

import (
	"fmt"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func mustRead(t *testing.T, c *Client) Snapshot {
	t.Helper()
	s, err := read(t, c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAChangeOfTheClusterEndsTheSharing(t *testing.T) {
	for _, tt := range []struct{ cmd, old, new, again string }{
		{"status", `"osdmap":{"epoch":27`, `"osdmap":{"epoch":28`, "mgr stat"},
		{"status", `"election_epoch":8`, `"election_epoch":10`, "mgr stat"},
		{"status", `"num_standbys":1`, `"num_standbys":0`, "mgr stat"},
		{"status", `"checks":{}`, `"checks":{"POOL_FULL":{"severity":"HEALTH_WARN"}}`, "status"},
		{"pg stat", `active+clean`, `active+clean+repair`, "pg stat"},
		{"pg stat", `"io_sec"`, `"recovering_bytes_per_sec"`, "pg stat"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := healthy()
			c := connected(t, f)
			mustRead(t, c)
			f.edit(t, tt.cmd, tt.old, tt.new)
			mustRead(t, c)
			for _, cmd := range []string{tt.again, "df", "osd perf", "osd df", "osd pool stats", "pg dump pools"} {
				if f.count(cmd) != 2 {
					t.Errorf("%s was not sent again after %s", cmd, tt.new)
				}
			}
		})
	}
}

func TestTheSizeOfANewOSDIsSeenInTheNextInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		c := connected(t, f)
		mustRead(t, c)
		time.Sleep(time.Hour)
		f.edit(t, "status", `"osdmap":{"epoch":27`, `"osdmap":{"epoch":28`)
		f.text("osd df", `{"nodes":[{"id":0,"kb":0,"status":"up"}]}`)
		mustRead(t, c)
		f.text("osd df", `{"nodes":[{"id":0,"kb":4,"status":"up"}]}`)
		time.Sleep(maxSharedAge)
		if size := mustRead(t, c).Mgr.OSDUsage[0].KB; size != 4 {
			t.Errorf("the size is %v kB", size)
		}
	})
}

func TestNothingIsSharedAfterItsSourceHasFailed(t *testing.T) {
	for name, fault := range map[string]func(*fakeCluster){
		"no quorum":         func(f *fakeCluster) { f.edit(t, "status", `"quorum":[0,1,2]`, `"quorum":[]`) },
		"monitors hang":     func(f *fakeCluster) { f.hang("status", commandTimeout) },
		"no manager":        func(f *fakeCluster) { f.edit(t, "status", `"available":true`, `"available":false`) },
		"manager hangs":     func(f *fakeCluster) { f.hang("pg stat", commandTimeout) },
		"manager restarted": func(f *fakeCluster) { f.edit(t, "pg stat", `"pg_ready":true`, `"pg_ready":false`) },
	} {
		synctest.Test(t, func(t *testing.T) {
			f := healthy()
			c := connected(t, f)
			mustRead(t, c)
			fault(f)
			if s, err := read(t, c); err == nil || s.HasMgr || s.Mgr.Usage != nil {
				t.Errorf("%s: got %+v, %v", name, s.Mgr, err)
			}
			time.Sleep(commandTimeout)
		})
	}
}

func TestAFailedCommandIsAbsentAndSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		c := connected(t, f)
		mustRead(t, c)
		time.Sleep(maxSharedAge)
		f.fail("df", syscall.EACCES)
		for range 2 {
			if s, err := read(t, c); err == nil || s.Mgr.Usage != nil {
				t.Errorf("got %+v, %v", s.Mgr.Usage, err)
			}
		}
		f.set("df", nil)
		if mustRead(t, c).Mgr.Usage == nil {
			t.Error("the usage is still absent")
		}
	})
}

func TestTheEndOfARecoveryIsSeenAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		f.edit(t, "osd pool stats", `"recovery_rate":{}`, `"recovery_rate":{"recovering_keys_per_sec":7}`)
		c := connected(t, f)
		mustRead(t, c)
		f.set("osd pool stats", nil)
		if rate := mustRead(t, c).Mgr.PoolRates[0].Recovery.KeysPerSec; rate != 0 {
			t.Errorf("%v keys per second", rate)
		}
	})
}

func TestMetadataThatChangesWithoutAnEpochIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		c := connected(t, f)
		mustRead(t, c)
		f.text("mon metadata", `[{"name":"a","ceph_version":"new"}]`)
		time.Sleep(maxMapAge)
		if version := mustRead(t, c).Mon.MonMap.Daemons["a"].Version; version != "new" {
			t.Errorf("version %q", version)
		}
	})
}

// reportIO lets `status` have a report of the manager with this rate of writes. edits are further pairs of old and new text.
func reportIO(t *testing.T, f *fakeCluster, writes int, edits ...string) {
	t.Helper()
	recorded, err := f.rec.Send(Command{Prefix: "status"})
	if err != nil {
		t.Fatal(err)
	}
	edits = append(edits, `"write_op_per_sec":36`, fmt.Sprint(`"write_op_per_sec":`, writes))
	f.text("status", strings.NewReplacer(edits...).Replace(string(recorded)))
}

func TestNewReportsOfTheManagerReplacePGStat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := healthy()
		c := connected(t, f)
		want := mustRead(t, c).Mgr.PGs
		f.forget()

		for scrape := range 12 {
			time.Sleep(5 * time.Second)
			reportIO(t, f, scrape)
			got := mustRead(t, c).Mgr
			if !reflect.DeepEqual(got.PGs, want) {
				t.Errorf("got %+v, want %+v", got.PGs, want)
			}
			if int(got.ClientIO.WriteOps) != scrape {
				t.Errorf("got %v writes per second, want the %d of the last report", got.ClientIO.WriteOps, scrape)
			}
		}
		if f.count("pg stat") != 0 || f.count("status") != 12 || f.count("osd perf") != 4 {
			t.Errorf("sent %v in a minute", f.sent)
		}
	})
}

func TestAReportWithAChangeDoesNotReplacePGStat(t *testing.T) {
	for _, edit := range [][]string{
		{`active+clean`, `stale+active+clean`},
		{`"count":40`, `"count":41`},
		{`"count":40`, `"count":null`},
		{`"pgmap"`, `"renamed"`},
		{`"num_objects"`, `"degraded_objects"`},
		{`"num_objects"`, `"misplaced_objects"`},
		{`"num_objects"`, `"unfound_objects"`},
		{`"num_objects"`, `"recovering_bytes_per_sec"`},
		{`"osdmap":{"epoch":27`, `"osdmap":{"epoch":28`},
		{`"checks":{}`, `"checks":{"POOL_FULL":{"severity":"HEALTH_WARN"}}`},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := healthy()
			c := connected(t, f)
			mustRead(t, c)
			reportIO(t, f, 1, edit...)
			mustRead(t, c)
			if f.count("pg stat") != 2 {
				t.Errorf("pg stat was not sent again after %s", edit[1])
			}
		})
	}
}

func TestTheLastReportOfAHungManagerCountsOnlyOnceAndBriefly(t *testing.T) {
	for name, afterReport := range map[string]func(*testing.T, *Client){
		"second read": func(t *testing.T, c *Client) { mustRead(t, c) },
		"late read":   func(*testing.T, *Client) { time.Sleep(maxSharedAge) },
	} {
		synctest.Test(t, func(t *testing.T) {
			f := healthy()
			c := connected(t, f)
			mustRead(t, c)
			reportIO(t, f, 1)
			f.hang("pg stat", commandTimeout)
			f.hang("osd perf", commandTimeout)

			afterReport(t, c)
			if s, err := read(t, c); err == nil || s.HasMgr || !s.HasMon {
				t.Errorf("%s: got %+v, %v", name, s.Mgr, err)
			}
			time.Sleep(commandTimeout)
		})
	}
}

func TestTheTotalsAreNewWhileAPGIsNotClean(t *testing.T) {
	for _, reported := range []string{"peering", "stale+active+clean", "active+undersized"} {
		synctest.Test(t, func(t *testing.T) {
			f := healthy()
			c := connected(t, f)
			for writes, state := range []string{reported, "down"} {
				reportIO(t, f, writes, `"count":40`, fmt.Sprintf(`"count":39},{"state_name":%q,"count":1`, reported))
				f.text("pg stat", fmt.Sprintf(`{"pg_ready":true,"pg_summary":{"num_pg_by_state":[
					{"name":"active+clean","num":39},{"name":%q,"num":1}]}}`, state))

				if got := mustRead(t, c).Mgr.PGs.States; got[1].Name != state {
					t.Errorf("got %v, want one PG that is %s", got, state)
				}
			}
		})
	}
}
