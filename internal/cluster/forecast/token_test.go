package forecast

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestWhatTheAPIDoesNotShowMakesALossUnknown(t *testing.T) {
	for name, tt := range map[string]struct {
		change    func(*cluster.State)
		isUnknown bool
	}{
		"nothing": {change: func(*cluster.State) {}},
		"a second CRUSH bucket for the SSDs of a node": {isUnknown: true, change: func(s *cluster.State) {
			s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve1-ssd", Up: true, In: true})
		}},
		"an OSD of a removed node": {change: func(s *cluster.State) {
			s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: 3, Node: "pve4"})
		}},
		"monitors with numbers": {change: func(s *cluster.State) {
			s.Ceph.Quorum = []string{"0", "1", "2"}
			s.Ceph.MonNodes = s.Ceph.Quorum
		}},
		"monitors with numbers, and one is down": {isUnknown: true, change: func(s *cluster.State) {
			s.Ceph.Quorum = []string{"0", "1"}
			s.Ceph.MonNodes = s.Ceph.Quorum
		}},
		"a guest is newer than the configuration of HA": {isUnknown: true, change: func(s *cluster.State) {
			delete(s.Failover.Resources, "vm:100")
		}},
	} {
		s := clustertest.WithGuest("", nil)
		s.Remote = true
		tt.change(&s)

		if l := NodeLoss(s, "pve1"); len(l.Reasons) > 0 || (l.Unknown != "") != tt.isUnknown {
			t.Errorf("%s: got the reasons %v, and unknown is %q", name, l.Reasons, l.Unknown)
		}
	}
}

func TestATokenPromisesNoRestartThatDependsOnAnUnreadFact(t *testing.T) {
	for name, tt := range map[string]struct {
		config string
		change func(*cluster.State)
		want   Outcome
	}{
		"all is read":                     {want: Starts},
		"a missing bridge":                {config: "net0: virtio,bridge=vmbr1", want: StaysOff},
		"a mapping":                       {config: "hostpci0: mapping=gpu", want: OutcomeUnknown},
		"a path":                          {config: "mp0: /srv,mp=/srv", want: OutcomeUnknown},
		"the guest is not read":           {change: func(s *cluster.State) { clear(s.Failover.Guests) }, want: OutcomeUnknown},
		"HA's configuration is not known": {change: func(s *cluster.State) { s.Failover = nil }, want: OutcomeUnknown},
	} {
		s := clustertest.WithGuest(tt.config, nil)
		s.Remote = true
		s.Failover.Complete = false
		s.Nodes[0].Online = false
		if tt.change != nil {
			tt.change(&s)
		}

		if got := Outlooks(s)["vm:100"]; got.Outcome != tt.want {
			t.Errorf("%s: got %+v, want %s", name, got, tt.want)
		}
	}
}
