package guestwatch_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const scrapeInterval = 30 * time.Second

// A site is an exporter that watches pve1 of a simulated cluster. The VM 100 runs there, and has an agent.
type site struct {
	*pvesim.Cluster
	t     *testing.T
	api   *pve.Client
	mode  guestwatch.Mode
	watch *guestwatch.Watch
	view  guestwatch.View

	tasks     watch.TaskCounts
	mustRun   bool
	schedules []string
	wasStuck  bool // in any scrape
}

func newSite(t *testing.T, options pvesim.Options) *site {
	t.Helper()
	if options.Guests == nil {
		options.Guests = []pvesim.Guest{{VMID: 100}}
	}
	sim, err := pvesim.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	sim.AddUser("monitor@pve", "")
	if err := sim.Grant("/", "monitor@pve", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err != nil {
		t.Fatal(err)
	}
	id, secret, _ := strings.Cut(token, "=")
	auth := pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)}
	api, err := pve.New(pve.Config{Endpoints: []string{sim.Node(1).Addr()}, Auth: auth, TLS: pve.TLSConfig{Insecure: true}, ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() })

	sim.SetConfig(100, "agent", "1")
	sim.Advance(5 * time.Minute)
	s := &site{Cluster: sim, t: t, api: api}
	s.start()
	return s
}

func (s *site) start() {
	s.watch = guestwatch.New(s.mode, s.Now, func() {}, slog.New(slog.DiscardHandler))
}

// restart replaces the exporter by one that has only the saved state.
func (s *site) restart() {
	s.t.Helper()
	saved, err := s.watch.Memory()
	if err != nil {
		s.t.Fatal(err)
	}
	s.start()
	if err := s.watch.Restore(saved); err != nil {
		s.t.Fatal(err)
	}
}

func defaultLimits(pve.Guest, pve.FileSystem) (float64, float64) { return 0.9, 0.98 }

func (s *site) scrape() {
	s.t.Helper()
	s.Advance(scrapeInterval)
	rows, err := s.api.Resources(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}

	r := guestwatch.Reading{ClusterNodes: 3, IsAlone: true, Limits: defaultLimits}
	r.Nodes = map[string]guestwatch.Node{"pve1": {Clock: s.Now().UTC(), Tasks: &s.tasks}}
	for _, row := range rows {
		if row.VMID.Known {
			g := guestwatch.GuestOf(&row)
			g.MustRun = s.mustRun
			g.BackupSchedules = s.schedules
			r.Guests = append(r.Guests, g)
		}
	}
	s.view = s.watch.Observe(r)
	s.wasStuck = s.wasStuck || s.view.Stuck != nil
	s.watch.Work(s.t.Context(), s.api, "pve1")
}

func (s *site) play(d time.Duration) {
	s.t.Helper()
	for range d / scrapeInterval {
		s.scrape()
	}
}

// stuck returns why the guest is stuck, or "".
func (s *site) stuck() pve.StuckReason {
	if s.view.Stuck == nil {
		return ""
	}
	return s.view.Stuck[0].Reason
}

// inside returns the file systems of the VM with their shares, and why it is not seen.
func (s *site) inside() string {
	var words []string
	for _, f := range s.view.Inside[100].FileSystems {
		words = append(words, fmt.Sprintf("%s %.2f", f.MountPoint, f.Share()))
	}
	return strings.TrimSpace(strings.Join(append(words, string(s.view.Inside[100].NotSeen)), " "))
}

func (s *site) fill(percent int64) {
	s.SetFileSystems(100, pvesim.FileSystem{MountPoint: "/", Type: "ext4", Used: percent, Size: 100})
}

// requests returns how many paths of requests have had a text.
func (s *site) requests(text string) (n int) {
	for _, call := range s.Calls() {
		if strings.Contains(call.Path, text) {
			n++
		}
	}
	return n
}

// beginBackup lists a running backup task of several guests, which has some lines in its log.
func (s *site) beginBackup(ago, usual time.Duration, log ...string) {
	t := watch.NodeTask{Node: "pve1", Type: pve.TaskBackup, Start: s.Now().Add(-ago)}
	t.UPID = s.AddTask(1, "vzdump", "", "root@pam", "", ago, 0, log...)
	s.tasks.Running = pve.LockingTasks{Backups: 1}
	s.tasks.RunningTasks = []watch.RunningTask{{NodeTask: t, Usual: usual}}
	s.tasks.RecentBackups = []watch.NodeTask{t}
}

func (s *site) endBackup() {
	s.tasks.Running = pve.LockingTasks{}
	s.tasks.RunningTasks = nil
	s.tasks.RecentBackups[0].End = s.Now()
}

func want[T comparable](t *testing.T, what string, got, wanted T) {
	t.Helper()
	if got != wanted {
		t.Errorf("%s: %v, want %v", what, got, wanted)
	}
}
