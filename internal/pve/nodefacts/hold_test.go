package nodefacts_test

import (
	"context"
	"errors"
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

// A spyAPI calls a function before each request to pvedaemon.
type spyAPI struct {
	nodefacts.API
	before func(path string)
}

func (a spyAPI) GetOnce(ctx context.Context, path string, out any) error {
	a.before(path)
	return a.API.GetOnce(ctx, path, out)
}

func TestAnExporterThatIsKilledInARequestDoesNotRepeatIt(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.HangPrograms(2, "zpool")
	var atKill []byte
	s.api = spyAPI{s.api, func(path string) {
		if strings.HasSuffix(path, "/zfs") {
			atKill = s.store.Load()
		}
	}}
	s.restart()
	s.play(2 * time.Minute)

	s.store = &memoryStore{data: atKill}
	s.restart()
	s.play(10 * time.Minute)
	want(t, "blocked workers", s.sim.BlockedWorkers(2), 1)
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
		"no state directory":     {func(s *site) { s.store.isMissing = true }, "absent"},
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

func TestARequestIsRepeatedOnlyIfItHasEnded(t *testing.T) {
	for name, tt := range map[string]struct {
		rule  pvesim.Rule
		hangs int
	}{
		"the connection is lost":     {pvesim.Rule{LoseReply: true}, 1},
		"a proxy gives up":           {pvesim.Rule{Status: http.StatusGatewayTimeout, Reason: "Gateway Timeout"}, 1},
		"pveproxy cannot connect":    {pvesim.Rule{Status: 595, Reason: "Connection refused"}, 0},
		"pvedaemon reports an error": {pvesim.Rule{Status: http.StatusInternalServerError, Reason: "received interrupt"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, pvesim.Options{})
			tt.rule.Path = "/nodes/pve2/disks/zfs"
			s.sim.Inject(tt.rule)
			s.play(3 * time.Minute)

			want(t, "hangs", len(s.Hangs()), tt.hangs)
			want(t, "requests", s.requests("disks/zfs"), 2-tt.hangs)
		})
	}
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
