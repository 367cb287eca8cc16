package verdict

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// offersOf returns the last line and the note of each offer for a state.
func offersOf(s cluster.State) (all []string) {
	v := Of(s)
	for _, p := range slices.Concat(v.Problems, v.Risks) {
		if offer := NormalOffer(s, p); offer != (normal.Offer{}) {
			lines := strings.Split(strings.TrimSpace(offer.Text), "\n")
			all = append(all, strings.TrimSpace(lines[len(lines)-1]+" "+offer.Note))
		}
	}
	return all
}

func TestThePageOffersOnlyGoodAdvice(t *testing.T) {
	container := func(size int64, used float64) func(*cluster.State) {
		return func(s *cluster.State) {
			s.Guests = append(s.Guests, pve.Guest{VMID: 205, Kind: pve.KindContainer, Node: "pve1", Status: pve.StatusRunning})
			s.Headroom.ContainerDisks = map[int]cluster.ContainerDisk{205: {Size: size, Used: used}}
		}
	}
	nas := func(availableOn ...string) func(*cluster.State) {
		return func(s *cluster.State) {
			for _, node := range []string{"pve1", "pve2", "pve3"} {
				v := cluster.Storage{Name: "nas", Node: node, Type: "nfs", Shared: true, Available: slices.Contains(availableOn, node)}
				s.Storages = append(s.Storages, v)
			}
		}
	}
	lowMemory := func(s *cluster.State) {
		s.Nodes[0].Memory, s.Nodes[0].MemoryUsed = 100, 92
		s.Headroom.ZFSCache = map[string]int64{"pve1": 0}
	}
	noSpare := func(s *cluster.State) { s.Normal.SpareNodes = nil }
	crash := func(s *cluster.State) { s.Absences[0].How = cluster.Failed }

	for name, c := range map[string]struct {
		changes []func(*cluster.State)
		want    string
	}{
		"ext4": {
			[]func(*cluster.State){container(8350298112, 0.92)},
			"- {guests: [205], threshold: 92.5} Above 93 % it counts as full, which is critical. That leaves 1 %.",
		},
		"ext4 just below full": {
			[]func(*cluster.State){container(8350298112, 0.928)},
			"Above 93 % it counts as full, which is critical. That leaves 0.2 %. No higher threshold would warn in time.",
		},
		"ZFS": {
			[]func(*cluster.State){container(8<<30, 0.92)},
			"- {guests: [205], threshold: 95} Above 98 % it counts as full, which is critical. That leaves 6 %.",
		},
		"a root file system": {
			[]func(*cluster.State){func(s *cluster.State) { s.Nodes[1].RootSize, s.Nodes[1].RootUsed = 100<<30, 96<<30 }},
			"- {storages: [/ on pve2], threshold: 97} Above 98 % it counts as full, which is critical. That leaves 2 %.",
		},
		"a NAS that sleeps":            {[]func(*cluster.State){nas()}, "except: {storages: [nas]}"},
		"a NAS that two nodes lack":    {[]func(*cluster.State){nas("pve1")}, "except: {storages: [nas on pve2, nas on pve3]}"},
		"little memory":                {[]func(*cluster.State){lowMemory}, "- {nodes: [pve1], threshold: 95}"},
		"little memory after a crash":  {[]func(*cluster.State){lowMemory, crash}, ""},
		"a node that stays off":        {[]func(*cluster.State){noSpare}, "spareNodes: [pve4]"},
		"a node that may only reboot":  {[]func(*cluster.State){noSpare, func(s *cluster.State) { s.Absences[0].Since = s.At.Add(-time.Minute) }}, ""},
		"a file that has a mistake":    {[]func(*cluster.State){lowMemory, func(s *cluster.State) { s.Normal.Mistake.Text = "wrong" }}, ""},
		"an address that is not right": {[]func(*cluster.State){func(s *cluster.State) { s.BadURLs = []string{"pve2:8006: no answer"} }}, ""},
	} {
		s := withSpareOff()
		for _, change := range c.changes {
			change(&s)
		}
		if got := strings.Join(offersOf(s), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNoOfferIsForAnEventAnEffectOrTheWholeCluster(t *testing.T) {
	s := withSpareOff()
	for _, p := range []cluster.Problem{
		{Code: cluster.GuestDown, Subject: "vm:100"},
		{Code: cluster.NodeRebootedUnexpectedly, Subject: "pve1"},
		{Code: cluster.BackupFailed, Subject: "pve1"},
		{Code: cluster.CephPGsDegraded, Subject: "Ceph"},
		{Code: cluster.ClusterQuorumAtRisk, Subject: "quorum"},
		{Code: cluster.CephHealthWarning, Subject: "Ceph", Check: "SLOW_OPS", Cause: nodeDown("pve4")},
		{Code: cluster.ZFSPoolDegraded, Subject: "pve4", Object: "rpool", Cause: nodeDown("pve4")},
		{Code: cluster.ZFSPoolDegraded, Subject: "pve1", Object: "rpool", IsPast: true},
		{Code: cluster.ZFSPoolDegraded, Subject: "cluster", Object: "rpool", OnlyAlert: true},
		{Code: cluster.NodeMemoryLow, Subject: "pve1", OnlyAlert: true},
	} {
		p.Severity = cluster.Warning
		if offer := NormalOffer(s, p); offer != (normal.Offer{}) || MuteCommand(s, p) != "" {
			t.Errorf("%+v has the offer %+v, and the command %q", p, offer, MuteCommand(s, p))
		}
	}
}
