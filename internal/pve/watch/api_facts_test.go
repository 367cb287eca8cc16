package watch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyANodeWithAJobIsAskedForItsReplication(t *testing.T) {
	s := newAPISite(t)
	s.replicated = []int{100}
	s.pass(30 * time.Minute)

	for part, want := range map[string]int{"/cluster/replication": 6, "pve1/replication": 30, "pve2/replication": 0, "pve2/subscription": 2} {
		if got := s.count(part); got != want {
			t.Errorf("%d requests for %s in 30 minutes, want %d", got, part, want)
		}
	}
	if n := s.view.Nodes["pve1"]; len(n.Replication) != 1 || n.Subscription.Status != "active" {
		t.Errorf("pve1 has the jobs %v and the subscription %v", n.Replication, n.Subscription)
	}
}

func TestAReplicationJobFollowsItsGuestAtOnce(t *testing.T) {
	s := newAPISite(t)
	s.replicated = []int{100, 101}
	s.pass(20 * time.Second)
	s.guestsOn[100] = "pve2"
	s.pass(2 * roundInterval)

	if from, to := s.view.Nodes["pve1"].Replication, s.view.Nodes["pve2"].Replication; len(from) != 0 || len(to) != 2 {
		t.Errorf("the old node has %v, and the new one %v", from, to)
	}
}

func TestReplicationIsNotReadWithoutQuorum(t *testing.T) {
	s := newAPISite(t)
	s.replicated = []int{100}
	s.pass(20 * time.Second)
	s.noQuorum = true
	s.pass(3 * time.Minute)

	if n := s.count("pve1/replication"); n != 1 {
		t.Errorf("%d requests, want only the first", n)
	}
	if jobs := s.view.Nodes["pve1"].Replication; jobs != nil || s.watch.ReplicationStatus().Configured {
		t.Errorf("the old jobs stay: %v", jobs)
	}
}

func TestUnreadReplicationIsAbsentAndItsSourceDown(t *testing.T) {
	timeout := &pve.Error{Kind: pve.Timeout}
	for _, tt := range []struct {
		name, fails, offline   string
		replicated             []int
		jobs                   int
		wantConfigured, wantUp bool
	}{
		{name: "no job", fails: "pve1/replication", wantUp: true},
		{name: "the node fails", fails: "pve1/replication", replicated: []int{100}, wantConfigured: true},
		{name: "the list fails", fails: "/cluster/replication", replicated: []int{100}, jobs: 1, wantConfigured: true, wantUp: true},
		{name: "the node is offline", fails: "pve1/", offline: "pve1", replicated: []int{100}, wantUp: true},
	} {
		s := newAPISite(t)
		s.replicated = tt.replicated
		s.pass(time.Minute)
		s.failures[tt.fails] = timeout
		s.offline = tt.offline
		s.pass(replicationListInterval + time.Minute)

		status, jobs := s.watch.ReplicationStatus(), s.view.Nodes["pve1"].Replication
		if len(jobs) != tt.jobs || status.Configured != tt.wantConfigured || status.Up != tt.wantUp {
			t.Errorf("%s: the jobs are %v, and the source is %+v", tt.name, jobs, status)
		}
	}
}

func TestAConfigurationThatCannotBeReadAgainIsOutdated(t *testing.T) {
	s := newAPISite(t)
	s.pass(time.Minute)
	s.failures["pve1/qemu"] = &pve.Error{Kind: pve.Timeout}
	s.pass(configLifetime + time.Minute)
	if got := s.view.Outdated; len(got) != 1 || !got[pve.IDOfVM(100)] {
		t.Errorf("outdated are %v", got)
	}

	clear(s.failures)
	s.pass(2 * time.Minute)
	if got := s.view.Outdated; len(got) != 0 {
		t.Errorf("after the repair, outdated are %v", got)
	}
}
