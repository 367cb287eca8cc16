package ceph

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// scrapeFor reads a client in an interval. Each read has a new report of the manager, as in a cluster that is in use.
func scrapeFor(t *testing.T, c *Client, f *fakeCluster, span, every time.Duration) {
	t.Helper()
	for range span / every {
		time.Sleep(every)
		reportIO(t, f, int(time.Now().Unix()%1000))
		mustRead(t, c)
	}
}

// A timedConn notes when it gets commands.
type timedConn struct {
	*fakeCluster
	mu    sync.Mutex
	times []time.Time
}

func (c *timedConn) Send(cmd Command) ([]byte, error) {
	c.mu.Lock()
	c.times = append(c.times, time.Now())
	c.mu.Unlock()
	return c.fakeCluster.Send(cmd)
}

// seconds returns the seconds of the minute in which commands have come since the last call.
func (c *timedConn) seconds() (all []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, at := range c.times {
		all = append(all, at.Second())
	}
	c.times = nil
	slices.Sort(all)
	return slices.Compact(all)
}

func TestAllNodesAskAQuietClusterAtTheSameMoment(t *testing.T) {
	want := map[string]int{"status": 4, "df": 4, "osd perf": 4, "mgr stat": 1, "osd df": 1, "osd pool stats": 1, "pg dump pools": 1}
	for _, every := range []time.Duration{5 * time.Second, 15 * time.Second} { // three pagers; one Prometheus
		for _, start := range []time.Duration{1, 7, 14, 38} {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(start * time.Second)
				f := &timedConn{fakeCluster: healthy()}
				c := connected(t, f.fakeCluster, func(c *Client) { c.dial = func(Access) (conn, error) { return f, nil } })
				scrapeFor(t, c, f.fakeCluster, 3*time.Minute, every)

				f.forget()
				f.seconds()
				scrapeFor(t, c, f.fakeCluster, time.Minute, every)
				if got := f.seconds(); !slices.Equal(got, []int{0, 15, 30, 45}) || !maps.Equal(f.sent, want) {
					t.Errorf("scrapes each %s from second %d: sent %v in the seconds %v", every, start, f.sent, got)
				}
			})
		}
	}
}

func TestRareScrapesReadForThemselvesAndWithoutScrapesNothingIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Second)
		f := healthy()
		c := connected(t, f)
		scrapeFor(t, c, f, 2*time.Minute, 30*time.Second)
		f.forget()
		scrapeFor(t, c, f, 2*time.Minute, 30*time.Second)
		if got := f.count("status"); got != 4 {
			t.Errorf("status was sent %d times for 4 scrapes", got)
		}

		scrapeFor(t, c, f, time.Minute, 5*time.Second)
		time.Sleep(2 * maxSharedAge)
		f.forget()
		time.Sleep(time.Hour)
		if mon, mgr := f.total(); mon+mgr != 0 {
			t.Errorf("without scrapes, sent %v", f.sent)
		}
	})
}

func TestNoScrapeGetsAValueFromMoreThan15SecondsAgo(t *testing.T) {
	isAbsent := func(s Snapshot) bool { return !s.HasMon && !s.HasMgr }
	lacksManager := func(s Snapshot) bool { return s.HasMon && !s.HasMgr }
	for name, tt := range map[string]struct {
		fault func(*testing.T, *fakeCluster)
		shows func(Snapshot) bool
	}{
		"no quorum":     {func(t *testing.T, f *fakeCluster) { f.edit(t, "status", `"quorum":[0,1,2]`, `"quorum":[]`) }, isAbsent},
		"monitors hang": {func(_ *testing.T, f *fakeCluster) { f.hang("status", commandTimeout) }, isAbsent},
		"manager hangs": {func(_ *testing.T, f *fakeCluster) {
			f.hang("pg stat", commandTimeout)
			f.hang("osd perf", commandTimeout)
		}, lacksManager},
		"a health check": {raiseOSDDown, func(s Snapshot) bool { return len(s.Mon.Status.Health.Checks) == 1 }},
	} {
		for _, second := range []time.Duration{0, 1, 8, 14} {
			synctest.Test(t, func(t *testing.T) {
				f := healthy()
				c := connected(t, f)
				scrapeFor(t, c, f, 75*time.Second, 5*time.Second)
				time.Sleep(second*time.Second + time.Millisecond)
				tt.fault(t, f)

				time.Sleep(time.Until(time.Now().Truncate(maxSharedAge).Add(maxSharedAge)))
				for range 3 {
					if s, err := read(t, c); !tt.shows(s) {
						t.Errorf("%s in second %d: got the values of %s, and %v", name, second, s.ReadAt, err)
					}
					time.Sleep(commandTimeout)
				}
				time.Sleep(commandTimeout)
			})
		}
	}
}

func raiseOSDDown(t *testing.T, f *fakeCluster) {
	f.edit(t, "status", `"checks":{}`, `"checks":{"OSD_DOWN":{"severity":"HEALTH_WARN"}}`)
}

func TestTheCourseOfAFaultIsReadInEachScrape(t *testing.T) {
	for name, tt := range map[string]struct {
		fault func(*testing.T, *fakeCluster)
		lasts time.Duration
	}{
		"a health check": {raiseOSDDown, 50 * time.Second},
		"a new OSD map": {func(t *testing.T, f *fakeCluster) {
			f.edit(t, "status", `"osdmap":{"epoch":27`, `"osdmap":{"epoch":28`)
		}, 50 * time.Second},
		"PGs are not clean": {func(t *testing.T, f *fakeCluster) {
			f.edit(t, "status", "active+clean", "active+degraded")
			f.edit(t, "pg stat", "active+clean", "active+degraded")
		}, 3 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Second) // at a full 15 s, the fault would race with the read of the clock
			f := healthy()
			c := connected(t, f)
			scrapeFor(t, c, f, 75*time.Second, 5*time.Second)
			tt.fault(t, f)
			time.Sleep(maxSharedAge)

			for range tt.lasts / (5 * time.Second) {
				time.Sleep(5 * time.Second)
				if s, _ := c.Ceph(context.Background()); !s.ReadAt.Equal(time.Now()) {
					t.Fatalf("%s: the values are %s old", name, time.Since(s.ReadAt))
				}
			}
		})
	}
}
