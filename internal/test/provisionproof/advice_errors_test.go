package provisionproof

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func TestTheAdviceAfterAFailedCheckWorks(t *testing.T) {
	testkit.SlowProvisioning(t)
	t.Run("preflight", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V92, 3, oneOSD, ""), pvesim.V92)
		w.Spec.Spec.Ceph.Pools[0].MinSize = 1
		var ignored []string
		var run command = func(ctx context.Context, s *provision.Session) (int, error) {
			s.Ignore = ignored
			return applyChecked(ctx, s)
		}
		advice.Follow(t, "or ignore them with", attempt(t, w, &run), func(r advice.Reason) { ignored = strings.Split(r.Value("--ignore-preflight"), ",") })
	})
	t.Run("a cluster in use that cannot be read", func(t *testing.T) {
		w := busyWorld(t, pvesim.V92)
		w.Spec = busyFile(t, "all: true", "all: true, prune: {daily: 7}")
		w.Fake.Inject(pvesim.Rule{Path: "/nodes/*/storage/nas/*", Status: 500, Reason: "got timeout"})
		var run command = applyYes("")
		advice.Follow(t, "check what the change does to the running cluster", attempt(t, w, &run), func(r advice.Reason) {
			run = applyYes("--accept " + r.Value("--accept"))
		})
	})
}

// Each of the three nodes has one OSD, so `ceph osd out` alone makes no new copy.
func TestTheAdviceForALostCopyWorksWithoutASpareOSD(t *testing.T) {
	testkit.SlowProvisioning(t)
	w := smallCluster(t, 3, oneOSD)
	output(t, w, 1, "ceph osd set-group noout pve3")
	must(t, w.Fake.CrashOSD(2, true))
	w.Fake.Advance(20 * time.Minute)

	run := replace(0, "")
	advice.Follow(t, "if no other OSD can take the copies", attempt(t, w, &run), func(r advice.Reason) {
		output(t, w, 1, r.Command("ceph osd out"))
		w.Spec.Spec.Nodes[2].OSDs = []spec.OSD{{Dev: "/dev/sdc"}}
		expect(t, w, applyYes(""), operation.ExitVerify, "1 change made") // its last checks find the dead OSD
		w.Fake.Advance(time.Hour)
	})
}

func TestTheAdviceAgainstTheNetworkOfANewNodeWorks(t *testing.T) {
	testkit.SlowProvisioning(t)
	free := spec.NIC{Address: netip.MustParseAddr("10.0.20.40")}
	choose := func(run *command, nic spec.NIC) func(advice.Reason) {
		return func(r advice.Reason) {
			r.Names("--nic")
			*run = addNode(4, 3, "", nic)
		}
	}

	t.Run("the address of a member", func(t *testing.T) {
		w := busyCluster(t, pvesim.V92, 3, 4, "")
		run := addNode(4, 3, "", spec.NIC{Address: netip.MustParseAddr("10.0.20.12")})
		advice.Follow(t, "choose another with --nic", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("the address of another machine", func(t *testing.T) {
		w := busyCluster(t, pvesim.V92, 3, 4, "")
		w.Fake.AnswerPings(netip.MustParsePrefix("10.0.20.14/24"))
		run := addNode(4, 3, "")
		advice.Follow(t, "but another machine answers", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("members without a numbering", func(t *testing.T) {
		file := func(count int) *spec.Cluster {
			c := smallFile(t, pvesim.V92, count, oneOSD, "")
			c.Spec.Nodes[0].NICs["storage"] = spec.NIC{Address: netip.MustParseAddr("10.0.20.77"), Port: "eno2"}
			return c
		}
		w := machinesFor(t, file(4), pvesim.V92)
		w.Spec = file(3)
		apply(t, w)
		w.Spec = file(4)
		run := addNode(4, 3, "")
		advice.Follow(t, "choose one with --nic", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("a port that the machine lacks", func(t *testing.T) {
		w := busyCluster(t, pvesim.V92, 3, 4, "")
		run := addNode(4, 3, "", spec.NIC{Address: free.Address, Port: "bond0"})
		port := w.Spec.Spec.Nodes[3].NICs["storage"].Port
		advice.Follow(t, "is not known: name one of", attempt(t, w, &run), choose(&run, spec.NIC{Address: free.Address, Port: port}))
	})
}
