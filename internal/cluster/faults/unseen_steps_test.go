package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A site has three nodes and vm:100, which runs on pve2 at first. Its exporter has a token, or runs on the node reader.
type site struct {
	t       *testing.T
	reader  string
	tracker *Tracker
	now     time.Time
	vm      pve.Guest
	tasks   OwnGuest
	boots   map[string]time.Time
	isDown  bool // pve2
	facts   TrackerResult
}

func newSite(t *testing.T, reader string, onBoot bool) *site {
	s := &site{t: t, reader: reader, now: time.Date(2026, time.March, 2, 8, 0, 0, 0, time.UTC)}
	s.tracker, _ = New(nil, s.now)
	s.vm = pve.Guest{Kind: pve.KindVM, VMID: 100, Name: "mail", Node: "pve2", Status: pve.StatusRunning}
	boot := s.now.Add(-time.Hour)
	s.boots = map[string]time.Time{"pve1": boot, "pve2": boot, "pve3": boot}
	s.tasks = OwnGuest{OnBoot: onBoot, Started: boot.Add(time.Minute)}
	s.read(2 * time.Minute)
	return s
}

// read lets a time pass, with a reading each 15 s.
func (s *site) read(d time.Duration) {
	for range d / (15 * time.Second) {
		s.now = s.now.Add(15 * time.Second)
		if s.reader != "pve2" || !s.isDown {
			s.facts = s.tracker.Observe(s.reading())
		}
	}
}

func (s *site) reading() Reading {
	r := Reading{State: cluster.State{At: s.now, SourceNode: s.reader, Remote: s.reader == "", Quorate: new(true), Guests: []pve.Guest{s.vm}}}
	nodes := map[string]RemoteNode{}
	for name, boot := range s.boots {
		isOnline := name != "pve2" || !s.isDown
		r.State.Nodes = append(r.State.Nodes, cluster.Node{Name: name, Online: isOnline})
		nodes[name] = RemoteNode{}
		if isOnline {
			own := &OwnGuests{Boot: boot, StartedAll: true, Tasks: &pve.LockingTasks{}, Guests: map[pve.GuestID]OwnGuest{}}
			if name == s.vm.Node {
				own.Guests[s.vm.ID()] = s.tasks
			}
			nodes[name] = RemoteNode{Own: own}
		}
	}

	if r.State.Remote {
		r.Nodes = nodes
	} else {
		r.Own = nodes[s.reader].Own
	}
	return r
}

func (s *site) crashNode() {
	s.isDown = true
	s.vm.Status = pve.StatusUnknown
	s.read(3 * time.Minute)
}

func (s *site) bootNode() {
	s.isDown = false
	s.boots["pve2"] = s.now
	if s.vm.Node == "pve2" {
		s.vm.Status = pve.StatusStopped
	}
	if s.reader != "pve2" {
		return
	}

	saved, err := s.tracker.Memory()
	if err != nil {
		s.t.Fatal(err)
	}
	if s.tracker, err = New(saved, s.now); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) failStart() {
	s.tasks.Started = s.now
	s.tasks.StartFailed = true
}

func (s *site) start() {
	s.tasks.Started = s.now
	s.vm.Status = pve.StatusRunning
}

func (s *site) stop() {
	s.tasks.Stopped = s.now
	s.vm.Status = pve.StatusStopped
}

func (s *site) kill() {
	s.tasks.Killed = s.now
	s.vm.Status = pve.StatusStopped
}

func (s *site) leaveLock() { s.vm.Lock = "migrate" }

func (s *site) moveByHand() {
	s.vm.Node = "pve1"
	s.vm.Status = pve.StatusStopped
	s.tasks = OwnGuest{OnBoot: s.tasks.OnBoot}
}

// fault returns the cause with which vm:100 gets an alert of its own, or "".
func (s *site) fault() Cause {
	for _, g := range s.facts.Off {
		if !g.Since.IsZero() && (g.Cause.IsFault() || g.FailsOnNewNode) {
			return g.Cause
		}
	}
	return ""
}

func TestAGuestIsJudgedAlikeWhetherOrNotAReadingFallsBetweenTwoEvents(t *testing.T) {
	type steps = []func(*site)
	var (
		crash, boot      = (*site).crashNode, (*site).bootNode
		failStart, start = (*site).failStart, (*site).start
		stop, kill       = (*site).stop, (*site).kill
		lock, move       = (*site).leaveLock, (*site).moveByHand
	)
	for name, tt := range map[string]struct {
		steps
		ownNode              string
		want, wantWithOnBoot Cause
	}{
		"its start fails after a crash of its node":  {steps{crash, boot, failStart}, "pve2", Interrupted, StartsAtBoot},
		"the same, for the lock of a migration":      {steps{lock, crash, boot, failStart}, "pve2", Interrupted, StartsAtBoot},
		"it starts after a crash of its node":        {steps{crash, boot, start}, "pve2", "", ""},
		"its start fails, and a person stops it":     {steps{crash, boot, failStart, stop}, "pve2", "", ""},
		"it is killed, and its start fails":          {steps{kill, failStart}, "pve2", Killed, StartsAtBoot},
		"it is killed, and starts":                   {steps{kill, start}, "pve2", "", ""},
		"its start fails on another node":            {steps{crash, move, failStart}, "pve1", NodeLost, StartsAtBoot},
		"the same, and its old node is back by then": {steps{crash, move, boot, failStart}, "pve1", NodeLost, StartsAtBoot},
	} {
		for _, reader := range []string{"", tt.ownNode} {
			for onBoot, want := range map[bool]Cause{false: tt.want, true: tt.wantWithOnBoot} {
				for _, between := range []time.Duration{0, time.Minute} {
					s := newSite(t, reader, onBoot)
					for _, step := range tt.steps {
						s.now = s.now.Add(2 * time.Second)
						step(s)
						s.read(between)
					}

					s.read(2 * time.Minute)
					if got := s.fault(); got != want {
						t.Errorf("%s (exporter on %q, onboot %t, readings for %s between): got %q, want %q", name, reader, onBoot, between, got, want)
					}
				}
			}
		}
	}
}

func TestAGuestThatStartsBeforeItsNodeIsReadAgainHasNoFault(t *testing.T) {
	for _, reader := range []string{"", "pve2"} {
		for _, onBoot := range []bool{false, true} {
			s := newSite(t, reader, onBoot)
			s.crashNode()
			s.bootNode()
			s.now = s.now.Add(10 * time.Second)
			s.start()

			for i := range 8 {
				if s.read(15 * time.Second); s.fault() != "" {
					t.Errorf("exporter on %q, onboot %t: reading %d has %v", reader, onBoot, i, s.facts.Off)
				}
			}
		}
	}
}
