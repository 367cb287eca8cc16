package nodefacts_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAProgramThatHangsBlocksOneWorkerAcrossRestarts(t *testing.T) {
	for program, lane := range map[string]nodefacts.Lane{
		"zpool": nodefacts.OfDisks, "lvs": nodefacts.OfDisks, "smartctl": nodefacts.OfDisks, "systemctl": nodefacts.OfSystemd,
	} {
		t.Run(program, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.sim.HangPrograms(2, program)
			for range 4 {
				s.play(3 * time.Minute)
				s.scrape(13 * time.Hour)
				s.restart()
			}
			s.scrape(time.Minute)

			want(t, "blocked workers", s.sim.BlockedWorkers(2), 1)
			want(t, "the source", s.source(lane), "down")
			want(t, "hangs", len(s.Hangs()), 1)
		})
	}
}

func TestANodeOnWhichAllProgramsHangLosesOneWorker(t *testing.T) {
	for _, healthy := range []time.Duration{0, 3 * time.Minute, 8 * time.Minute} {
		s := newSite(t, pvesim.Options{})
		s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
		s.play(healthy)
		s.sim.HangPrograms(2, "systemctl", "zpool", "lvs", "smartctl")
		s.play(12 * time.Minute)
		s.restart()
		s.play(3 * time.Minute)
		want(t, "blocked workers", s.sim.BlockedWorkers(2), 1)
		want(t, "the source of the disks", s.source(nodefacts.OfDisks), "down")

		s.sim.HangPrograms(2)
		s.run(strings.Split(s.Hangs()[0].Repair(), "`")[1])
		s.play(3 * time.Minute)
		want(t, "the source of the disks after the repair", s.source(nodefacts.OfDisks), "up")
	}
}

func TestTheAdviceAfterSlowSMARTNamesItsSwitch(t *testing.T) {
	for program, namesSwitch := range map[string]bool{"smartctl": true, "zpool": false} {
		want(t, program, strings.Contains(hangingSite(t, program).Hangs()[0].Repair(), "--pve.skip-smart"), namesSwitch)
	}
}

// hangingSite returns a site in which a request has hung, and its program works again.
func hangingSite(t *testing.T, program string) *site {
	s := newSite(t, pvesim.Options{})
	s.sim.HangPrograms(2, program)
	s.play(3 * time.Minute)
	s.sim.HangPrograms(2)
	return s
}

func TestOnlyEvidenceEndsAHang(t *testing.T) {
	silence := func(s *site) {
		s.node.Silent = true
		s.play(10 * time.Minute)
		s.node.Silent = false
	}
	for _, tt := range []struct {
		name, program string
		event         func(*site)
		want          string
	}{
		{"a week passes", "zpool", func(s *site) { s.scrape(7 * 24 * time.Hour) }, "down"},
		{"our clock is set forward", "zpool", func(s *site) { s.now = s.now.Add(3 * time.Hour) }, "down"},
		{"the node is offline for a while", "zpool", func(s *site) {
			s.node.Online = false
			s.play(5 * time.Minute)
			s.node.Online = true
		}, "down"},
		{"a scrape does not list the node", "zpool", func(s *site) { s.Observe([]nodefacts.Node{{Name: "pve1", Online: true}}) }, "down"},
		{"another service is restarted", "zpool", func(s *site) { s.run("pvesh create /nodes/pve2/services/pvestatd/restart") }, "down"},
		{"pvestatd reports again, but runs no zpool list", "zpool", silence, "down"},
		{"pvestatd reports again, without the thin pool", "lvs", func(s *site) {
			silence(s)
			s.node.Storages = map[string]bool{"lvmthin": false}
		}, "down"},
		{"pvestatd has never waited", "lvs", func(*site) {}, "down"},

		{"pvestatd has completed lvs", "lvs", silence, "up"},
		{"the node boots", "zpool", func(s *site) { s.node.Uptime = 1 }, "up"},
		{"the node boots while no exporter runs", "zpool", func(s *site) {
			s.now = s.now.Add(72 * time.Hour)
			s.node.Uptime = 2 * 86400
			s.restart()
		}, "up"},
		{"the advice is followed while no exporter runs", "zpool", func(s *site) {
			s.run(strings.Split(s.Hangs()[0].Repair(), "`")[1])
			s.restart()
		}, "up"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := hangingSite(t, tt.program)
			tt.event(s)
			s.play(3 * time.Minute)
			want(t, "the source", s.source(nodefacts.OfDisks), tt.want)
			want(t, "the disks are read", s.requests("disks/list") > 0, tt.want == "up")
		})
	}
}

func TestAnEarlierRestartOfPvedaemonIsNoEvidence(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.run("pvesh create /nodes/pve2/services/pvedaemon/restart")
	s.sim.HangPrograms(2, "zpool")
	s.play(10 * time.Minute)
	want(t, "blocked workers", s.sim.BlockedWorkers(2), 1)
}

func TestARestartThatSystemctlHasRefusedFreesNoWorker(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.HangPrograms(2, "zpool")
	s.sim.Inject(pvesim.Rule{TaskType: "srvrestart", TaskStatus: "command 'systemctl restart pvedaemon' failed: exit code 1"})
	for range 3 {
		s.play(3 * time.Minute)
		s.sim.RunCommand(2, "pvesh create /nodes/pve2/services/pvedaemon/restart", "")
		s.sim.Advance(2 * time.Second)
	}
	want(t, "blocked workers", s.sim.BlockedWorkers(2), 1)
}

func TestARestartThatHasEndedItsOwnTaskEndsAHang(t *testing.T) {
	for _, status := range []string{"unexpected status", "command 'systemctl restart pvedaemon' failed: received interrupt"} {
		s := hangingSite(t, "zpool")
		s.sim.Inject(pvesim.Rule{TaskType: "srvrestart", TaskStatus: status})
		s.sim.RunCommand(2, "pvesh create /nodes/pve2/services/pvedaemon/restart", "")
		s.sim.Advance(2 * time.Second)
		s.play(3 * time.Minute)
		want(t, status, s.source(nodefacts.OfDisks), "up")
	}
}

// A spyAPI calls a function before each request to pvedaemon.
type spyAPI struct {
	nodefacts.API
	before func(path string)
}

func (a spyAPI) GetOnce(ctx context.Context, path string, out any) error {
	a.before(path)
	return a.API.GetOnce(ctx, path, out)
}

// killInRequest plays until pve2 gets a request whose path has a text, for at most 15 minutes. Then an exporter starts that has only what
// was stored when that request was sent. It reports whether there was such a request.
func (s *site) killInRequest(text string) bool {
	var atKill *memoryStore
	api := s.api
	s.api = spyAPI{api, func(path string) {
		if strings.Contains(path, text) && atKill == nil {
			atKill = s.store.afterKill()
		}
	}}
	s.restart()
	for i := 0; i < 15 && atKill == nil; i++ {
		s.scrape(time.Minute)
	}

	if atKill != nil {
		s.store = atKill
	}
	s.api = api
	s.restart()
	return atKill != nil
}

func TestARequestInWhichTheExporterWasKilledIsSentOnceMore(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	want(t, "killed", s.killInRequest("disks/zfs"), true)
	s.play(2 * time.Minute)
	want(t, "requests after 2 minutes", s.requests("disks/zfs"), 1)

	s.play(2 * time.Minute)
	want(t, "requests after 4 minutes", s.requests("disks/zfs"), 2)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
}

func TestAWorkerStaysFreeWhileZpoolAndThenSystemctlHangAndTheExporterIsKilledThreeTimes(t *testing.T) {
	// A kill hits the next request for the pools or for a service. If none is sent any more, it hits an idle exporter.
	const pools, services = "disks/zfs", "services/"
	for _, kills := range [][]string{
		{pools, pools, services},
		{pools, services, services},
		{pools, services, pools},
		{"idle", services, services},
		{"idle", "idle", "idle"},
	} {
		t.Run(strings.Join(kills, " "), func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			s.sim.HangPrograms(2, "zpool")
			s.killInRequest(kills[0])
			s.sim.HangPrograms(2, "zpool", "systemctl")
			s.killInRequest(kills[1])
			s.killInRequest(kills[2])
			for range 3 {
				s.scrape(13 * time.Hour)
				s.play(4 * time.Minute)
			}

			want(t, "blocked workers", s.sim.BlockedWorkers(2), 2)
			want(t, "the error of another client", s.api.GetOnce(t.Context(), "/nodes/pve2/hosts", nil), nil)
			want(t, "the source of the disks", s.source(nodefacts.OfDisks), "down")
			want(t, "the source of the services", s.source(nodefacts.OfSystemd), "down")

			s.sim.HangPrograms(2)
			s.run(strings.Split(s.Hangs()[0].Repair(), "`")[1])
			s.play(2 * time.Minute)
			want(t, "the source of the disks after the repair", s.source(nodefacts.OfDisks), "up")
		})
	}
}

func TestAHangCostsOneReadOfTheTasksEachMinute(t *testing.T) {
	s := hangingSite(t, "zpool")
	s.play(time.Minute)
	before := s.requests("tasks")
	s.play(10 * time.Minute)
	want(t, "reads of the tasks", s.requests("tasks")-before, 10)
}

func TestAnExporterThatStopsWaitsForItsAnswer(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	s.api = spyAPI{s.api, func(path string) {
		if strings.HasSuffix(path, "/zfs") {
			stop()
		}
	}}
	s.restart()
	s.scrape(time.Minute)
	s.node.Uptime++
	s.Observe([]nodefacts.Node{s.node})
	s.Round(ctx)

	s.restart()
	s.play(2 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
	want(t, "requests", s.requests("disks/zfs"), 1)
}

func TestDisksAreNotReadIfAHangCouldBeForgottenOrIsLikely(t *testing.T) {
	for name, tt := range map[string]struct {
		prepare func(*site)
		source  string
	}{
		"no state directory":     {func(s *site) { s.store.isMissing = true }, "down"},
		"a full state directory": {func(s *site) { s.store.err = errors.New("no space left on device") }, "down"},
		"pvestatd is silent":     {func(s *site) { s.node.Silent = true }, "absent"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			tt.prepare(s)
			s.restart()
			s.play(3 * time.Minute)

			want(t, "requests", s.requests("disks/zfs")+s.requests("disks/lvmthin")+s.requests("disks/list"), 0)
			want(t, "the source of the disks", s.source(nodefacts.OfDisks), tt.source)
			want(t, "the source of the services", s.source(nodefacts.OfSystemd), "up")
		})
	}
}

func TestOnlyARequestThatMayStillRunIsHeld(t *testing.T) {
	for name, tt := range map[string]struct {
		rule  pvesim.Rule
		holds int
	}{
		"the connection is lost":       {pvesim.Rule{LoseReply: true}, 1},
		"a load balancer loses it":     {pvesim.Rule{Status: http.StatusBadGateway, Reason: "Bad Gateway"}, 1},
		"a load balancer gives up":     {pvesim.Rule{Status: http.StatusGatewayTimeout, Reason: "Gateway Timeout"}, 1},
		"the forwarding node loses it": {pvesim.Rule{Status: 596, Reason: "Connection reset by peer"}, 1},
		"pveproxy cannot connect":      {pvesim.Rule{Status: 595, Reason: "Connection refused"}, 0},
		"pvedaemon reports an error":   {pvesim.Rule{Status: http.StatusInternalServerError, Reason: "received interrupt"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			tt.rule.Path = "/nodes/pve2/disks/zfs"
			s.sim.Inject(tt.rule)
			s.play(3 * time.Minute)

			want(t, "holds", len(s.Hangs()), tt.holds)
			want(t, "requests", s.requests("disks/zfs"), 2-tt.holds)
		})
	}
}

func TestARequestIsRepeatedUnlessItHasTimedOut(t *testing.T) {
	timeout := pvesim.Rule{Status: 596, Reason: "Connection timed out"}
	for name, tt := range map[string]struct {
		rule     pvesim.Rule
		requests int // within 5 minutes
		source   string
	}{
		"the connection is lost":       {pvesim.Rule{LoseReply: true}, 2, "up"},
		"a load balancer loses it":     {pvesim.Rule{Status: http.StatusBadGateway, Reason: "Bad Gateway"}, 2, "up"},
		"a load balancer gives up":     {pvesim.Rule{Status: http.StatusGatewayTimeout, Reason: "Gateway Timeout"}, 2, "up"},
		"the forwarding node loses it": {pvesim.Rule{Status: 596, Reason: "Connection reset by peer"}, 2, "up"},
		"pveproxy cannot connect":      {pvesim.Rule{Status: 595, Reason: "Connection refused"}, 2, "up"},
		"pvedaemon reports an error":   {pvesim.Rule{Status: http.StatusInternalServerError, Reason: "received interrupt"}, 2, "up"},
		"pveproxy has waited for 30 s": {timeout, 1, "down"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			tt.rule.Path = "/nodes/pve2/disks/zfs"
			tt.rule.Times = 1
			s.sim.Inject(tt.rule)
			s.play(5 * time.Minute)

			want(t, "requests", s.requests("disks/zfs"), tt.requests)
			want(t, "the source", s.source(nodefacts.OfDisks), tt.source)
		})
	}
}

func TestATimeoutOnTheWayToANodeIsNoHang(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	for _, path := range []string{"disks/zfs", "tasks"} {
		s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/" + path, Times: 1, Status: 596, Reason: "Connection timed out"})
	}
	s.play(5 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
}

// A lostAPI fails as the client does when its own time for a request ends.
type lostAPI struct {
	nodefacts.API
	path string
	left *int
}

func (a lostAPI) GetOnce(ctx context.Context, path string, out any) error {
	if path == a.path && *a.left > 0 {
		*a.left--
		return errors.Join(&pve.Error{Kind: pve.Timeout}, pve.ErrMayStillRun)
	}
	return a.API.GetOnce(ctx, path, out)
}

func TestThePowerCutOfTheForwardingNodeIsNoHangOfAnother(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.api = lostAPI{s.api, "/nodes/pve2/services/chrony/state", new(1)}
	s.restart()
	s.play(2 * time.Minute)
	want(t, "the request is sent again", s.Hangs()[0].IsRepeated, true)

	s.play(3 * time.Minute)
	want(t, "the source of the services", s.source(nodefacts.OfSystemd), "up")
	want(t, "the source of the disks", s.source(nodefacts.OfDisks), "up")
}

func TestLostAnswersDoNotAddUp(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	for range 4 {
		s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/disks/lvmthin", Times: 1, LoseReply: true})
		s.play(15 * time.Minute)
		want(t, "the source", s.source(nodefacts.OfDisks), "up")
	}
}

func TestARequestThatIsCutOffTwiceIsNotSentAgain(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/disks/zfs", LoseReply: true})
	s.play(30 * time.Minute)
	want(t, "requests", s.requests("disks/zfs"), 2)
	want(t, "the reason", s.Hangs()[0].Reason(), nodefacts.ReasonHang)
}

func TestACutOffRequestIsRepeatedAlsoIfItsFactIsNoLongerWanted(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/services/pvestatd/state", Times: 1, LoseReply: true})
	s.node.Silent = true
	s.scrape(time.Minute)
	s.node.Silent = false
	s.play(5 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
}

func TestACutOffRequestForSMARTStopsNothingOnceThatIsTurnedOff(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	want(t, "killed", s.killInRequest("disks/list"), true)
	s.Cluster = nodefacts.NewCluster(s.api, false, func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	want(t, "the error of the store", s.Keep(s.store), nil)
	s.play(2 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
}

func TestAPvedaemonThatOthersHaveBlockedIsNoHangOfOurs(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.HangPrograms(2, "zpool")
	for range 3 {
		if err := s.api.GetOnce(t.Context(), "/nodes/pve2/disks/zfs", nil); !errors.Is(err, pve.ErrMayStillRun) {
			t.Fatal(err)
		}
	}
	s.play(3 * time.Minute)
	want(t, "the source meanwhile", s.source(nodefacts.OfSystemd), "down")

	s.sim.HangPrograms(2)
	s.play(2 * time.Minute)
	want(t, "the source of the services", s.source(nodefacts.OfSystemd), "up")
	want(t, "the source of the disks", s.source(nodefacts.OfDisks), "up")
}

func TestTheFirstSilentScrapeAsksForPvestatdAlsoWhileADiskHangs(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.HangPrograms(2, "lvs")
	s.play(3 * time.Minute)
	want(t, "requests while it reports", s.requests("services/pvestatd/state"), 0)

	s.node.Silent = true
	s.scrape(15 * time.Second)
	want(t, "pvestatd", s.Services.Recent()[pve.UnitPVEStatd]["pve2"], pve.ServiceRunning)

	s.sim.FailService(2, "pvestatd")
	s.scrape(30 * time.Second)
	want(t, "pvestatd after its crash", s.Services.Recent()[pve.UnitPVEStatd]["pve2"], pve.ServiceFailed)
}
