package collector

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/source/ceph"
)

// A countedCeph is a healthy Ceph that counts its requests. Use it in a bubble of synctest.
type countedCeph struct {
	t        *testing.T
	client   *ceph.APIClient
	state    string            // the recorded one
	hasIO    bool              // each status has another report of the manager
	reports  int               // of the manager
	osdMap   string            // replaces the summary in the status, unless it is empty
	errors   map[string]string // by the last part of the path
	requests map[string]int    // likewise
}

func newCountedCeph(t *testing.T, hasIO bool) *countedCeph {
	c := &countedCeph{t: t, state: "healthy", hasIO: hasIO, errors: map[string]string{}, requests: map[string]int{}}
	c.client = cephAPI(c.answer).client()
	return c
}

func (c *countedCeph) answer(_, what string) []byte {
	c.requests[what]++
	if text := c.errors[what]; text != "" {
		return fmt.Appendf(nil, `{"message":%q}`, text)
	}

	body := recordedAnswer(c.t, cephAPIData+c.state+"/"+what)
	if c.hasIO {
		c.reports++
	}
	body = regexp.MustCompile(`"num_pgs"`).ReplaceAll(body, fmt.Appendf(nil, `"write_bytes_sec":%d,"num_pgs"`, c.reports))
	if c.osdMap != "" {
		body = regexp.MustCompile(`"osdmap":\s*\{[^}]*\}`).ReplaceAll(body, []byte(`"osdmap":`+c.osdMap))
	}
	return body
}

// scrapeFor scrapes for some time, and returns the result of the last scrape.
func (c *countedCeph) scrapeFor(d time.Duration) (s ceph.Snapshot, err error) {
	for range d / cephScrapeEvery {
		<-time.After(cephScrapeEvery)
		s, err = c.client.Ceph(c.t.Context())
	}
	return s, err
}

func TestTheListsOfCephAreReadSeldomWhileItsMapIsTheSame(t *testing.T) {
	for hasIO, want := range map[bool]string{true: "map[osd:2 pool:2 status:40]", false: "map[osd:10 pool:2 status:40]"} {
		synctest.Test(t, func(t *testing.T) {
			c := newCountedCeph(t, hasIO)
			_, _ = c.scrapeFor(2 * time.Minute)
			clear(c.requests)

			s, err := c.scrapeFor(10 * time.Minute)
			if got := fmt.Sprint(c.requests); got != want || err != nil || len(s.Mon.OSDMap.Pools) != 2 {
				t.Errorf("with I/O: %t; the requests are %s, want %s: %v", hasIO, got, want, err)
			}
		})
	}
}

func TestTheNextScrapeHasTheListsOfANewOSDMap(t *testing.T) {
	const healthyMap = `{"epoch":%d,"num_osds":3,"num_up_osds":%d,"num_in_osds":%d,"osd_in_since":1798849537,"osd_up_since":1798849546}`
	for change, osdMap := range map[string]string{
		"an OSD goes down": fmt.Sprintf(healthyMap, 24, 2, 3),
		"an OSD goes out":  fmt.Sprintf(healthyMap, 24, 3, 2),
		"a flag is set":    fmt.Sprintf(healthyMap, 24, 3, 3),
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCountedCeph(t, true)
			_, _ = c.scrapeFor(2 * time.Minute)

			c.state = "osd-down-noout"
			c.osdMap = osdMap
			s, err := c.scrapeFor(cephScrapeEvery)
			if err != nil || len(s.Mon.OSDMap.Up()) != 2 || !slices.Contains(s.Mon.OSDMap.Flags, "noout") {
				t.Errorf("%s: got %+v, %v", change, s.Mon.OSDMap, err)
			}

			clear(c.requests)
			if _, _ = c.scrapeFor(time.Minute); c.requests["osd"] != 1 || c.requests["pool"] != 1 {
				t.Errorf("%s: the requests in the next minute are %v, want each list once", change, c.requests)
			}
		})
	}
}

func TestThePGsOfAManagerThatHangsAreAbsentWithinAMinute(t *testing.T) {
	for _, hadIO := range []bool{true, false} {
		for before := 2 * time.Minute; before < 4*time.Minute; before += cephScrapeEvery {
			synctest.Test(t, func(t *testing.T) {
				c := newCountedCeph(t, hadIO)
				_, _ = c.scrapeFor(before)

				c.hasIO = false
				c.errors["osd"] = "got timeout"
				if s, err := c.scrapeFor(time.Minute); s.HasMgr || err == nil {
					t.Errorf("with I/O: %t; it hangs after %s, and its PGs stay: %v", hadIO, before, err)
				}
			})
		}
	}
}

func TestOneErrorOfThePoolsLastsOnlyAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCountedCeph(t, true)
		_, _ = c.scrapeFor(2 * time.Minute)

		c.errors["pool"] = "an error"
		if s, err := c.scrapeFor(5 * time.Minute); err == nil || len(s.Mon.OSDMap.Pools) > 0 {
			t.Errorf("the pools are old: %v", err)
		}

		clear(c.errors)
		if _, err := c.scrapeFor(time.Minute); err != nil {
			t.Error(err)
		}
	})
}

func TestCephIsReadOnTheNodeOfTheAPIAgainAfterItsFailure(t *testing.T) {
	for failures, want := range map[int]string{1: "[0s 1m15s 1m30s 1m45s]", 3: "[0s 1m15s 3m30s 7m45s]"} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "healthy")
			began := time.Now()
			var asked []time.Duration
			c.fault = func(node, what string) error {
				if node != "pve1" || what != "status" {
					return nil
				}
				if asked = append(asked, time.Since(began)); len(asked) <= failures {
					return silentMonitors()
				}
				return nil
			}

			c.want(slices.Repeat([]string{cephIsRead}, 40)...)
			if got := fmt.Sprint(asked[:min(len(asked), 4)]); got != want {
				t.Errorf("with %d failures, pve1 is asked at %s, want %s", failures, got, want)
			}
		})
	}
}
