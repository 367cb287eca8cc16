package guestwatch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAnAgentIsAskedOnlyWhereThatIsSafeAndWanted(t *testing.T) {
	for name, c := range map[string]struct {
		version pvesim.Version
		mode    guestwatch.Mode
		prepare func(*site)
		want    string
		asked   int
	}{
		"with the repair":        {prepare: func(s *site) { s.SetPackage(1, "qemu-server", "9.2.22") }, want: "/ 0.40", asked: 1},
		"a later major":          {prepare: func(s *site) { s.SetPackage(1, "qemu-server", "10.0.1") }, want: "/ 0.40", asked: 1},
		"without the repair":     {prepare: func(s *site) { s.SetPackage(1, "qemu-server", "9.2.21") }, want: "old_qemu_server"},
		"the version fails":      {prepare: func(s *site) { s.Inject(pvesim.Rule{Path: "/nodes/*/apt/versions", Status: 500}) }, want: "request_failed"},
		"turned on for 9.2":      {version: pvesim.V92, mode: guestwatch.On, want: "/ 0.40", asked: 1},
		"turned on for 8.4":      {version: pvesim.V84, mode: guestwatch.On, want: "forbidden", asked: 1},
		"turned off":             {mode: guestwatch.Off, want: "switched_off"},
		"with the tag":           {prepare: func(s *site) { s.SetConfig(100, "tags", "a;no-agent") }, want: "tag"},
		"locked":                 {prepare: func(s *site) { s.SetLock(100, "snapshot") }, want: "busy"},
		"paused":                 {prepare: func(s *site) { s.Halt(100, "paused") }, want: "busy"},
		"a backup is on its way": {prepare: func(s *site) { s.beginBackup(time.Minute, 0) }, want: "busy"},
		"a backup is due":        {prepare: func(s *site) { s.schedules = []string{"*/1"} }, want: "busy"},
		"a backup is due later":  {prepare: func(s *site) { s.schedules = []string{"03:00"} }, want: "/ 0.40", asked: 1},
		"without the option":     {prepare: func(s *site) { s.SetConfig(100, "agent", "") }, want: "no_agent", asked: 1},
		"without a listing":      {prepare: func(s *site) { s.SetFileSystems(100) }, want: "no_file_system", asked: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{Version: c.version})
			s.mode = c.mode
			s.start()
			if c.prepare != nil {
				c.prepare(s)
			}
			s.play(2 * time.Minute)
			want(t, "the VM", s.inside(), c.want)
			want(t, "requests to the agent", s.requests("/agent/"), c.asked)
		})
	}
}

func TestAFileSystemIsReadMoreOftenNearItsLimit(t *testing.T) {
	for percent, wanted := range map[int64]int{40: 2, 87: 7, 99: 13} {
		s := newSite(t, pvesim.Options{})
		s.fill(percent)
		s.play(62 * time.Minute)
		want(t, fmt.Sprintf("requests in an hour at %d %%", percent), s.requests("/agent/"), wanted)
	}
}

func TestAFileSystemThatFillsUpAgainIsSeenWithinAMinute(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.fill(99)
	s.play(2 * time.Minute)
	s.fill(40)
	s.play(5 * time.Minute)
	want(t, "after the cleanup", s.inside(), "/ 0.40")

	s.fill(99)
	s.play(90 * time.Second)
	want(t, "after the next write", s.inside(), "/ 0.99")
}

func TestASilentAgentIsAskedEverMoreRarelyAndLeavesOnlyItsFaults(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.SetFileSystems(100, pvesim.FileSystem{MountPoint: "/", Used: 1, Size: 100}, pvesim.FileSystem{MountPoint: "/data", Used: 95, Size: 100})
	s.play(2 * time.Minute)
	s.SetAgentRunning(100, false)
	s.play(3 * time.Hour)
	want(t, "requests at 0, 10, 20, 40, 80 and 160 minutes", s.requests("/agent/"), 6)
	want(t, "the VM", s.inside(), "/data 0.95 agent_silent")
}

func TestAFullFileSystemOutlastsARestartOfTheExporterAndEndsWithItsVM(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.fill(99)
	s.play(2 * time.Minute)
	s.restart()
	s.scrape()
	want(t, "after the restart", s.inside(), "/ 0.99")

	s.KillGuest(100)
	s.scrape()
	want(t, "after the stop", s.inside(), "")
}

func TestTheVMsHaveTheirPressure(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.play(time.Minute)
	want(t, "the pressure", fmt.Sprint(s.view.Pressures[100].Shares()), "map[cpu:0.005 io:0.015 memory:0]")
}

// A countingAPI gives the same good answers for all nodes, except that it never sends to the node pve0.
type countingAPI struct {
	requests int
	listed   map[string]int // by the path of the request for the file systems
}

func (c *countingAPI) Do(_ context.Context, _, at string, _ pve.Params, out any) error {
	c.requests++
	answer := `[{"vmid":100,"pressureiosome":1}]`
	switch path.Base(at) {
	case "versions":
		answer = `[{"Package":"qemu-server","CurrentState":"Installed","OldVersion":"9.2.26"}]`
	case "get-fsinfo":
		c.listed[at]++
		answer = `{"result":[{"mountpoint":"/","used-bytes":1,"total-bytes":9}]}`
	}
	return json.Unmarshal([]byte(answer), out)
}

func TestALargeClusterGetsAtMostThreeRequestsIn15SecondsAlsoIfANodeSendsNone(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	w := guestwatch.New(guestwatch.Auto, func() time.Time { return now }, func() {}, slog.New(slog.DiscardHandler))
	api := &countingAPI{listed: map[string]int{}}

	r := guestwatch.Reading{Nodes: map[string]guestwatch.Node{}, ClusterNodes: 6, ClusterGuests: 600, IsAlone: true, Limits: defaultLimits}
	for i := range r.ClusterGuests {
		g := pve.Guest{VMID: 100 + i, Kind: pve.KindVM, Node: fmt.Sprint("pve", i%6), Status: pve.StatusRunning}
		r.Nodes[g.Node] = guestwatch.Node{}
		r.Guests = append(r.Guests, guestwatch.Guest{Guest: g, Uptime: time.Hour})
	}

	for scrape := range 70 * 4 {
		now = now.Add(15 * time.Second)
		for i := range r.Guests {
			r.Guests[i].Uptime += 15 * time.Second
			if i%10 > 0 { // the others are idle
				r.Guests[i].Written++
				r.Guests[i].Traffic++
			}
		}

		api.requests = 0
		w.Observe(r)
		for node := range r.Nodes {
			if node != "pve0" {
				w.Work(t.Context(), api, node)
			}
		}
		if api.requests > 3 {
			t.Fatalf("scrape %d has %d requests", scrape, api.requests)
		}
	}
	want(t, "VMs that were read in 70 minutes", len(api.listed), 500)
}
