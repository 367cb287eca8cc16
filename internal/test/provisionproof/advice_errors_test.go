package provisionproof

import (
	"context"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

func TestTheAdviceAfterAFailedCheckWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("preflight", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
		w.Spec.Spec.Ceph.Pools[0].MinSize = 1
		var ignored []string
		var run command = func(ctx context.Context, s *provision.Session) (int, error) {
			s.Ignore = ignored
			return applyChecked(ctx, s)
		}
		advice.Follow(t, "or ignore them with", attempt(t, w, &run), func(r advice.Reason) { ignored = strings.Split(r.Value("--ignore-preflight"), ",") })
	})
	t.Run("a cluster in use that cannot be read", func(t *testing.T) {
		w := busyWorld(t, pvesim.V93)
		w.Spec = busyFile(t, "all: true", "all: true, prune: {daily: 7}")
		w.Fake.Inject(pvesim.Rule{Path: "/nodes/*/storage/nas/*", Status: 500, Reason: "got timeout"})
		var run command = applyYes("--accept backups-deleted")
		advice.Follow(t, "check what the change does to the running cluster", attempt(t, w, &run), func(r advice.Reason) {
			run = applyYes("--accept backups-deleted," + r.Value("--accept"))
		})
	})
}

// Each of the three nodes has one OSD, so `ceph osd out` alone makes no new copy.
func TestTheAdviceForALostCopyWorksWithoutASpareOSD(t *testing.T) {
	testkit.Slow(t)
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
	testkit.Slow(t)
	free := spec.NIC{Address: netip.MustParseAddr("10.0.20.40")}
	choose := func(run *command, nic spec.NIC) func(advice.Reason) {
		return func(r advice.Reason) {
			r.Names("--nic")
			*run = addNode(4, 3, "", nic)
		}
	}

	t.Run("the address of a member", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 3, 4, "")
		run := addNode(4, 3, "", spec.NIC{Address: netip.MustParseAddr("10.0.20.12")})
		advice.Follow(t, "choose another with --nic", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("the address of another machine", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 3, 4, "")
		w.Fake.AnswerPings(netip.MustParsePrefix("10.0.20.14/24"))
		run := addNode(4, 3, "")
		advice.Follow(t, "but another machine answers", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("members without a numbering", func(t *testing.T) {
		file := func(count int) *spec.Cluster {
			c := smallFile(t, pvesim.V93, count, oneOSD, "")
			c.Spec.Nodes[0].NICs["storage"] = spec.NIC{Address: netip.MustParseAddr("10.0.20.77"), Port: "eno2"}
			return c
		}
		w := machinesFor(t, file(4), pvesim.V93)
		w.Spec = file(3)
		apply(t, w)
		w.Spec = file(4)
		run := addNode(4, 3, "")
		advice.Follow(t, "choose one with --nic", attempt(t, w, &run), choose(&run, free))
	})
	t.Run("a port that the machine lacks", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 3, 4, "")
		run := addNode(4, 3, "", spec.NIC{Address: free.Address, Port: "bond0"})
		port := w.Spec.Spec.Nodes[3].NICs["storage"].Port
		advice.Follow(t, "is not known: name one of", attempt(t, w, &run), choose(&run, spec.NIC{Address: free.Address, Port: port}))
	})
}

func TestTheAdviceForAnOfflineMemberWorks(t *testing.T) {
	testkit.Slow(t)
	run := addNode(4, 3, "")

	t.Run("start it", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 3, 4, "")
		powerOff(t, w, 2)
		advice.Follow(t, "online: start it, or run", attempt(t, w, &run), func(advice.Reason) {
			must(t, w.Fake.SetNodeDown(2, false))
			w.Fake.Advance(10 * time.Minute)
		})
	})
	t.Run("remove it", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 3, 4, "")
		powerOff(t, w, 2)
		advice.Follow(t, "a node can only join while all members are online", attempt(t, w, &run), func(r advice.Reason) {
			node := r.Value("quorate node remove")
			expect(t, w, removeNode(node, node), operation.ExitOK)
		})
	})
}

func TestTheAdviceForAnOSDThatCannotBeReadWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("its node is off", func(t *testing.T) {
		w := smallCluster(t, 3, oneOSD)
		powerOff(t, w, 2)
		run := replace(1, "S00202")
		advice.Follow(t, "which is not online; start the node", attempt(t, w, &run), func(advice.Reason) {
			must(t, w.Fake.SetNodeDown(2, false))
			w.Fake.Advance(10 * time.Minute)
		})
	})

	// Both pieces of advice replace the command. What counts is that the node has a working OSD afterwards.
	withDeadOSD := func(t *testing.T) *World {
		w := smallCluster(t, 3, twoOSDs)
		must(t, w.Fake.CrashOSD(0, true))
		output(t, w, 1, "ceph osd out 0")
		w.Fake.Advance(time.Hour)
		return w
	}
	create := func(t *testing.T, w *World) command {
		return func(context.Context, *provision.Session) (int, error) {
			output(t, w, 1, "pvesh create /nodes/pve1/ceph/osd --dev /dev/sdd") // the call that `pveceph osd create` makes
			w.Fake.Advance(time.Hour)
			if osd := osdOn(t, w, "S00103"); !osd.Up {
				t.Errorf("the new OSD is down: %+v", osd)
			}
			return operation.ExitOK, nil
		}
	}

	t.Run("it was destroyed by hand", func(t *testing.T) {
		w := withDeadOSD(t)
		output(t, w, 1, "ceph osd destroy 0 --yes-i-really-mean-it")
		run := replace(0, "S00103")
		advice.Follow(t, "was destroyed by hand", attempt(t, w, &run), func(r advice.Reason) {
			r.Command("quorate runbook replace-disk")
			run = create(t, w)
		})
	})
	t.Run("it has never started", func(t *testing.T) {
		w := withDeadOSD(t)
		w.Fake.ForgetOSDMetadata(0)
		output(t, w, 1, "systemctl reset-failed ceph-osd@0") // a unit that has never run has not failed
		run := replace(0, "S00103")
		advice.Follow(t, "has not reported its node and its disk", attempt(t, w, &run), func(r advice.Reason) {
			output(t, w, 1, r.Command("ceph osd safe-to-destroy"))
			output(t, w, 1, r.Command("ceph osd purge")+" --yes-i-really-mean-it") // the simulator has only this form
			refused(t, w, run, "there is no osd.0")
			run = create(t, w)
		})
	})
}

func TestTheAdviceAboutFilesOfThisMachineWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("no room for the record", func(t *testing.T) {
		w := twoMachines(t, pvesim.V93, "")
		broken := t.TempDir()
		dir := broken
		run := applyWith(func(s *provision.Session) {
			s.StateDir = dir
			s.Confirm = func(string) (bool, error) { return true, os.RemoveAll(broken) }
		})
		advice.Follow(t, "free space there, or use", attempt(t, w, &run), func(r advice.Reason) {
			r.Names("--state-dir")
			dir = t.TempDir()
		})
	})
	t.Run("a damaged record of a token", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
		apply(t, w)
		pending := w.Spec.Spec.Monitoring.Token.SecretOut + ".pending"
		must(t, w.Files.Write(pending, []byte(`{"version":`), 0o600))
		run := monitoringWith(steps.Flags{})
		advice.Follow(t, "remove it, run this again with", attempt(t, w, &run), func(r advice.Reason) {
			must(t, w.Files.Remove(pending))
			run = monitoringWith(steps.Flags{RotateToken: r.Names("--rotate-token")})
		})
	})
}

func TestTheAdviceForANewSecretWithoutItsStepWorks(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter), pvesim.V93)
	apply(t, w)
	target := "exporter"
	run := applyWith(func(s *provision.Session) {
		s.Options.Target = strings.Split(target, ",")
		s.RotateToken = true
	})
	advice.Follow(t, "which the step monitoring creates", attempt(t, w, &run), func(r advice.Reason) { target = r.Value("--target") })
}

func TestTheAdviceForAPrometheusThatIsSetTwiceWorks(t *testing.T) {
	const url = "http://127.0.0.1:9090"
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter), pvesim.V93)
	apply(t, w)
	setByHand := func() { w.Fake.SetFile(2, packaging.FlagsFile, "ARGS=--web.prometheus-url="+url+"\n") }

	setByHand()
	run := setupWith(steps.Flags{Prometheus: url})
	advice.Follow(t, "twice, and would not start: remove it", attempt(t, w, &run), func(r advice.Reason) {
		w.Fake.SetFile(2, r.Value("remove it from"), "ARGS=\n")
	})

	setByHand()
	run = setupWith(steps.Flags{})
	advice.Follow(t, "or run `quorate setup --prometheus none`", attempt(t, w, &run), func(r advice.Reason) {
		expect(t, w, setupWith(steps.Flags{Prometheus: r.Value("quorate setup --prometheus")}), operation.ExitOK)
	})
}
