package collector

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
)

// The states of the sources of Ceph, as troubledCluster.scrape returns them.
const (
	cephIsRead      = "ceph=true ceph_mgr=true"
	cephIsSilent    = "ceph=false ceph_mgr=false"
	cephIsUnread    = "ceph_mgr=false"
	cephIsNotThere  = ""
	cephScrapeEvery = 15 * time.Second
)

// A troubledCluster has the nodes pve1 to pve3. Use it in a bubble of synctest.
type troubledCluster struct {
	t       *testing.T
	client  *ceph.APIClient
	members pve.Members
	states  map[string]string // the recorded state of each node
	fault   func(node, what string) error
}

func newTroubledCluster(t *testing.T, state string) *troubledCluster {
	c := &troubledCluster{t: t, members: pve.Members{Node: "pve1", Quorate: true}, states: map[string]string{}}
	for _, name := range []string{"pve1", "pve2", "pve3"} {
		c.members.Nodes = append(c.members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: true, Known: true}})
		c.states[name] = state
	}
	c.fault = func(_, _ string) error { return nil }
	c.client = ceph.NewAPIClient(func(context.Context) (ceph.API, pve.Members, error) { return c, c.members, nil })
	return c
}

func (c *troubledCluster) Reply(ctx context.Context, apiPath string) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := c.fault(strings.Split(apiPath, "/")[2], path.Base(apiPath)); err != nil {
		return nil, err
	}
	recorded := func(node, what string) []byte { return recordedAnswer(c.t, cephAPIData+c.states[node]+"/"+what) }
	return cephAPI(recorded).Reply(ctx, apiPath)
}

// failAll makes each request end with err after a delay.
func (c *troubledCluster) failAll(err error, delay time.Duration) {
	c.fault = func(_, _ string) error {
		<-time.After(delay)
		return err
	}
}

// scrape reads Ceph, and waits for the time of the next scrape. It returns which sources exist and are up.
func (c *troubledCluster) scrape() (sources string, err error) {
	next := time.After(cephScrapeEvery)
	_, err = c.client.Ceph(c.t.Context())

	var all []string
	for _, stats := range c.client.Stats() {
		if s := stats.Status(); s.Configured {
			all = append(all, fmt.Sprintf("%s=%t", s.Name, s.Up))
		}
	}
	<-next
	synctest.Wait()
	return strings.Join(all, " "), err
}

// want scrapes once for each state.
func (c *troubledCluster) want(states ...string) {
	c.t.Helper()
	for i, want := range states {
		if got, err := c.scrape(); got != want {
			c.t.Errorf("scrape %d: the sources are %q, want %q: %v", i+1, got, want, err)
		}
	}
}

func silentMonitors() error { return &pve.Error{Kind: pve.Server, Status: 500, Text: "got timeout"} }

func badGateway() error { return &pve.Error{Kind: pve.Server, Status: 502, Text: "Bad Gateway"} }

func TestAnErrorOfTheAPIIsNoLossOfTheMonitors(t *testing.T) {
	for _, failure := range []error{
		badGateway(),
		&pve.Error{Kind: pve.Server, Status: 504, Text: "Connection timed out"},
		&pve.Error{Kind: pve.NodeUnreachable, Status: 595, Text: "Connection timed out"},
		&pve.Error{Kind: pve.NodeUnreachable, Status: 596, Text: "Connection timed out"},
		&pve.Error{Kind: pve.Refused, Text: "connection refused"},
		&pve.Error{Kind: pve.Forbidden, Status: 403, Text: "Permission check failed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "healthy")
			c.want(cephIsRead)

			c.failAll(failure, 0)
			if got, err := c.scrape(); got != cephIsUnread || !errors.Is(err, failure) {
				t.Errorf("%v: the sources are %q: %v", failure, got, err)
			}
		})
	}
}

func TestAnAPIThatHangsIsNoLossOfTheMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTroubledCluster(t, "healthy")
		c.want(cephIsRead)

		c.failAll(&pve.Error{Kind: pve.Timeout}, pve.DefaultTimeout)
		c.want(slices.Repeat([]string{cephIsUnread}, 6)...)
		<-time.After(time.Minute) // until the last request has ended
	})
}

func TestSilentMonitorsAreReportedAlsoIfTheAnswerComesAfterTheScrape(t *testing.T) {
	for delay, first := range map[time.Duration]string{5 * time.Second: cephIsSilent, 7 * time.Second: cephIsUnread} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "healthy")
			c.failAll(silentMonitors(), delay)
			c.want(first, cephIsSilent, cephIsSilent, cephIsSilent, cephIsSilent)
		})
	}
}

func TestOneErrorOfTheAPIDoesNotEndTheLossOfTheMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTroubledCluster(t, "healthy")
		c.failAll(silentMonitors(), 0)
		c.want(cephIsSilent)

		c.failAll(badGateway(), 0)
		c.want(cephIsSilent, cephIsUnread, cephIsUnread)

		c.failAll(silentMonitors(), 0)
		c.want(cephIsSilent)
		c.failAll(nil, 0)
		c.want(cephIsRead)
	})
}

func TestAFailedReadOfCephIsRepeatedOnAnotherNodeWithinTheScrape(t *testing.T) {
	for _, tt := range []struct {
		what    string
		failure error
		delay   time.Duration
	}{
		{"status", silentMonitors(), 5 * time.Second},
		{"status", badGateway(), 0},
		{"osd", badGateway(), 0},
		{"pool", badGateway(), 0},
	} {
		t.Run(tt.what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTroubledCluster(t, "healthy")
				c.fault = func(node, what string) error {
					if node != "pve1" || what != tt.what {
						return nil
					}
					<-time.After(tt.delay)
					return tt.failure
				}
				c.want(cephIsRead)
			})
		})
	}
}

func TestAClusterWithoutCephHasNoSourceDownIfOneAPIIsDownAtTheStart(t *testing.T) {
	down := &pve.Error{Kind: pve.NodeUnreachable, Status: 595, Text: "Connection refused"}
	for _, tt := range []struct {
		failing []string
		want    string
	}{
		{[]string{"pve1"}, cephIsNotThere},
		{[]string{"pve3"}, cephIsNotThere},
		{[]string{"pve2", "pve3"}, cephIsUnread}, // these two may have Ceph
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "no-ceph-binaries")
			c.fault = func(node, _ string) error {
				if slices.Contains(tt.failing, node) {
					return down
				}
				return nil
			}
			c.want(tt.want, tt.want)
		})
	}
}

func TestAnOfflineNodeIsNotAskedForCeph(t *testing.T) {
	for _, failing := range []string{"status", "osd", "pool"} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "healthy")
			c.members.Nodes[1].Online.V = false

			var asked []string
			c.fault = func(node, what string) error {
				if what != failing {
					return nil
				}
				asked = append(asked, node)
				return badGateway()
			}
			if _, err := c.scrape(); err == nil || !slices.Equal(asked, []string{"pve1", "pve3"}) {
				t.Errorf("%s is read from %v: %v", failing, asked, err)
			}
		})
	}
}

func TestTheMonitorsAreLostIfAllNodesWithCephAreOffline(t *testing.T) {
	for isQuorate, want := range map[bool]string{true: cephIsSilent, false: cephIsUnread} {
		synctest.Test(t, func(t *testing.T) {
			c := newTroubledCluster(t, "no-ceph-binaries")
			c.states["pve3"] = "healthy"
			c.want(cephIsRead)

			c.members.Nodes[2].Online.V = false
			c.members.Quorate = isQuorate // a node without quorum does not know which others run
			c.want(want)
		})
	}
}

func TestOnlyALastingErrorOfAllNodesEndsTheAbsenceOfCeph(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTroubledCluster(t, "no-ceph-binaries")
		c.want(cephIsNotThere)

		c.failAll(badGateway(), 0)
		c.want(slices.Repeat([]string{cephIsNotThere}, int(4*time.Minute/cephScrapeEvery)-1)...)
		c.want(cephIsUnread, cephIsUnread) // Ceph may have been installed since

		c.failAll(nil, 0)
		c.want(cephIsNotThere)
	})
}
