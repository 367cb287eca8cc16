package provisionproof

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// attempt returns a function that runs the command which run points to at that time. Its error has all output.
func attempt(t *testing.T, w *World, run *command) func() error {
	return func() error {
		if o := start(t.Context(), t, w, *run, nil); o.code != operation.ExitOK {
			return errors.New(o.said)
		}
		return nil
	}
}

// runAdvised returns what runs the command of a reason on a node.
func runAdvised(t *testing.T, w *World, node int, begins string) func(advice.Reason) {
	return func(r advice.Reason) {
		output(t, w, node, r.Command(begins))
		w.Fake.Advance(time.Minute)
	}
}

func TestTheAdviceAgainstReplacingAnOSDWorks(t *testing.T) {
	testkit.Slow(t)
	begin := func(t *testing.T) (*World, *command) {
		run := replace(0, "S00103")
		return smallCluster(t, 3, oneOSD), &run
	}

	t.Run("a disk for a DB that the OSD did not have", func(t *testing.T) {
		w, run := begin(t)
		*run = replaceWithDB(0, "S00103", "S00102")
		advice.Follow(t, "leave out --db-disk", attempt(t, w, run), func(advice.Reason) { *run = replace(0, "S00103") })
	})
	t.Run("no ceph-volume", func(t *testing.T) {
		w, run := begin(t)
		w.Fake.RemoveCephVolume(1)
		advice.Follow(t, "ceph-volume is missing", attempt(t, w, run), func(r advice.Reason) {
			r.Command("apt install ceph-volume")
			w.Fake.SetFile(1, "/usr/sbin/ceph-volume", "program") // the simulator's repository lacks the package
		})
	})
	t.Run("a copy of ceph.conf", func(t *testing.T) {
		w, run := begin(t)
		w.Fake.SetFile(1, "/etc/ceph/ceph.conf", "[global]\n")
		advice.Follow(t, "; compare the two files", attempt(t, w, run), runAdvised(t, w, 1, "ln"))
	})
	t.Run("a flag", func(t *testing.T) {
		w, run := begin(t)
		byHand(t, w, "PUT /cluster/ceph/flags/nobackfill value=1")
		advice.Follow(t, "; remove it with `", attempt(t, w, run), func(r advice.Reason) {
			byHand(t, w, "PUT /cluster/ceph/flags/"+r.Value("ceph osd unset")+" value=0")
		})
	})
	t.Run("a foreign volume group for the DB", func(t *testing.T) {
		w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd, dbSize: 60G}, {byId: ata-FAKE_SSD_S00N02, db: /dev/sdd, dbSize: 60G}")
		w.Fake.RenameVolumeGroup(1, "/dev/sdd", "nvme")
		w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "NEW"})
		w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdf", Serial: "DB"})
		run := replace(0, "")
		advice.Follow(t, "name another disk with --db-disk", attempt(t, w, &run), func(advice.Reason) { run = replaceWithDB(0, "NEW", "DB") })
	})
	t.Run("a dead OSD with noout", func(t *testing.T) {
		w, run := begin(t)
		pve3 := &w.Spec.Spec.Nodes[2]
		pve3.OSDs = append(pve3.OSDs, spec.OSD{Dev: "/dev/sdc"})
		apply(t, w)
		output(t, w, 1, "ceph osd set-group noout pve3")
		must(t, w.Fake.CrashOSD(2, true))
		w.Fake.Advance(20 * time.Minute)
		*run = replace(0, "")
		advice.Follow(t, "Ceph makes no new copies of the data", attempt(t, w, run), func(r advice.Reason) {
			output(t, w, 1, r.Command("ceph osd out"))
			w.Fake.Advance(time.Hour)
		})
	})
	t.Run("a dead disk for the DB", func(t *testing.T) {
		w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd}")
		must(t, w.Fake.PullDisk(1, "S00103"))
		w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "DB2"})
		expect(t, w, replace(0, ""), operation.ExitOK)
		run := replace(0, "S00101")
		advice.Follow(t, "name a disk for the DB with --db-disk", attempt(t, w, &run), func(advice.Reason) { run = replaceWithDB(0, "S00101", "DB2") })
	})
}

func TestTheAdviceAgainstChangingANodeWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("a node that may come back", func(t *testing.T) {
		w := busyCluster(t, pvesim.V93, 4, 4, "")
		powerOff(t, w, 3)
		change := provision.NodeChange{Node: "pve3"}
		var run command = func(ctx context.Context, s *provision.Session) (int, error) {
			s.Confirm = nil
			return s.RemoveNode(ctx, change, nil)
		}
		advice.Follow(t, "confirm this with --stays-off", attempt(t, w, &run), func(r advice.Reason) { change.StaysOff = r.Value("--stays-off") })
	})
	t.Run("a guest in the HA state error", func(t *testing.T) {
		w := withUnmovedGuests(t, pvesim.V93)
		w.Fake.SetConfig(106, "usb0", "")
		run := removeNode("pve3", "")
		advice.Follow(t, "--state disabled`, which also stops it", attempt(t, w, &run), func(r advice.Reason) {
			must(t, w.Fake.SetHAState(r.Value("ha-manager set"), r.Value("--state")))
			w.Fake.Advance(time.Minute)
		})
	})
	t.Run("a replica that cannot be read", func(t *testing.T) {
		w := withNewerSecondReplica(t, 5)
		run := removeNode("pve3", "pve3")
		start(t.Context(), t, w, run, func(what string, reads bool) error {
			if !reads && strings.Contains(what, "/nodes/pve4/qemu-server/105.conf") {
				return errors.New("interrupted")
			}
			return nil
		}).must(t, operation.ExitPartial)
		powerOff(t, w, 4)
		advice.Follow(t, "anyway, run `mv", attempt(t, w, &run), func(r advice.Reason) {
			output(t, w, 1, strings.Replace(r.Command("mv"), "mv", "mv -f", 1)) // the simulator has only this form
		})
	})
	t.Run("no login to the quorum device", func(t *testing.T) {
		w := reinstalled(t, 4, withQDevice)
		w.Fake.AuthorizeAtQDevice(3)
		run := addNode(3, 4, "pve3")
		advice.Follow(t, "no node can log in to", attempt(t, w, &run), func(r advice.Reason) {
			r.Command("ssh-copy-id")
			w.Fake.AuthorizeAtQDevice(4)
		})
	})
}

func TestTheAdviceAgainstAnApplyWorks(t *testing.T) {
	testkit.Slow(t)
	var run command = applyChecked

	t.Run("no login to a new quorum device", func(t *testing.T) {
		w := twoMachines(t, pvesim.V93, "")
		w.Fake.AuthorizeAtQDevice(2)
		advice.Follow(t, "cannot log in there without a password", attempt(t, w, &run), func(r advice.Reason) {
			r.Command("ssh-copy-id")
			w.Fake.AuthorizeAtQDevice(1)
		})
	})
	t.Run("HA on a single node", func(t *testing.T) {
		var run command = plainApply
		stopHA := func(w *World) func(advice.Reason) {
			return func(r advice.Reason) {
				before, _, _ := strings.Cut(r.Text, "after the join")
				for _, command := range regexp.MustCompile("`(systemctl [^`]+)`").FindAllStringSubmatch(before, -1) {
					output(t, w, 1, strings.Replace(command[1], "--job-mode=ignore-dependencies ", "", 1)) // the simulator has no jobs
				}
			}
		}

		w := pairWithHA(t, pvesim.V93, 1, "")
		advice.Follow(t, "`systemctl stop pve-ha-lrm`, and after that", attempt(t, w, &run), stopHA(w))

		w = pairWithHA(t, pvesim.V93, 1, "")
		output(t, w, 1, "systemctl stop pve-ha-crm")
		advice.Follow(t, "--job-mode=ignore-dependencies pve-ha-crm", attempt(t, w, &run), stopHA(w))

		w = pairWithHA(t, pvesim.V93, 1, "")
		var afterJoin string
		advice.Follow(t, "`systemctl start pve-ha-crm pve-ha-lrm`", attempt(t, w, &run), func(r advice.Reason) {
			stopHA(w)(r)
			afterJoin = r.Command("systemctl start")
		})
		output(t, w, 1, afterJoin)
	})
	t.Run("a disk with data", func(t *testing.T) {
		w := smallCluster(t, 3, oneOSD)
		must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdc", Used: "ext4"}))
		osds := &w.Spec.Spec.Nodes[0].OSDs
		*osds = append(*osds, spec.OSD{Dev: "/dev/sdc"})
		var run command = plainApply
		advice.Follow(t, "with wipe: true in the file", attempt(t, w, &run), func(advice.Reason) {
			(*osds)[1].Wipe = true
			run = applyWithWipe
		})
	})
	t.Run("a disk to wipe", func(t *testing.T) {
		w := mixedWorld(t, "{dev: /dev/sde3, wipe: true}")
		run := run
		advice.Follow(t, "erase it with `quorate provision apply --allow-wipe`", attempt(t, w, &run), func(advice.Reason) { run = applyWithWipe })
	})
	t.Run("a logical volume", func(t *testing.T) {
		w := mixedWorld(t, "{dev: /dev/pve/ceph}")
		advice.Follow(t, "Create this OSD by hand", attempt(t, w, &run), func(advice.Reason) { followAdvice(t, w) })
	})
	t.Run("a disk on another storage", func(t *testing.T) {
		w := twoMachines(t, pvesim.V93, "{vmid: 100, name: web, node: pve1, disks: [{bus: scsi0, storage: local, size: 8G}]}")
		apply(t, w)
		disk := &w.Spec.Spec.Guests[0].Disks[0]
		disk.Storage = "local-lvm"
		var run command = plainApply
		advice.Follow(t, "apply does not move disks", attempt(t, w, &run), func(advice.Reason) { disk.Storage = "local" })
	})
	t.Run("another quorum device", func(t *testing.T) {
		w := twoMachines(t, pvesim.V93, "")
		apply(t, w)
		w.Fake.SetQDevice("10.0.10.6")
		advice.Follow(t, "; first remove it with", attempt(t, w, &run), runAdvised(t, w, 1, "pvecm"))
	})
}

func TestTheAdviceAgainstASetupWorks(t *testing.T) {
	testkit.Slow(t)
	begin := func(t *testing.T) *World {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
		w.Spec.Spec.Monitoring.Exporter.Secure = new(false)
		apply(t, w)
		w.Spec.Spec.Monitoring.Exporter.Secure = nil
		return w
	}
	secure := monitoringWith(steps.Flags{Secure: new(true)})

	t.Run("the CA", func(t *testing.T) {
		w := begin(t)
		run := onlyOn("pve1", secure)
		advice.Follow(t, "all nodes need them", attempt(t, w, &run), func(advice.Reason) { run = secure })

		rotate := monitoringWith(steps.Flags{RotateCA: true})
		run = onlyOn("pve1", rotate)
		advice.Follow(t, "all nodes need the new one", attempt(t, w, &run), func(advice.Reason) { run = rotate })
	})
	t.Run("the user's own TLS", func(t *testing.T) {
		w := begin(t)
		w.Fake.SetFile(1, packaging.FlagsFile, "ARGS=--web.config.file=/etc/web.yml\n")
		run := secure
		advice.Follow(t, "has your own web configuration", attempt(t, w, &run), func(r advice.Reason) {
			run = monitoringWith(steps.Flags{Secure: new(!r.Names("--no-secure"))})
		})
	})
	t.Run("a lost token", func(t *testing.T) {
		w := begin(t)
		w.Files = &MemFiles{}
		for node := 1; node <= 3; node++ {
			output(t, w, node, "rm -f /etc/quorate/pve-token")
		}
		run := monitoringWith(steps.Flags{})
		advice.Follow(t, "nor a node has its secret", attempt(t, w, &run), func(r advice.Reason) {
			run = monitoringWith(steps.Flags{RotateToken: r.Names("--rotate-token")})
		})
	})
	t.Run("no CA to replace", func(t *testing.T) {
		w := begin(t)
		run := monitoringWith(steps.Flags{RotateCA: true})
		advice.Follow(t, "the cluster has none; `", attempt(t, w, &run), func(r advice.Reason) {
			r.Command("quorate setup --secure")
			expect(t, w, secure, operation.ExitOK)
		})
	})
}

func TestTheAdviceAgainstChangingAClusterInUseWorks(t *testing.T) {
	testkit.Slow(t)
	accept := func(run *command) func(advice.Reason) {
		return func(r advice.Reason) { *run = applyYes("--accept " + r.Value("--accept")) }
	}

	t.Run("a part of the plan", func(t *testing.T) {
		w := busyWorld(t, pvesim.V93)
		w.Spec = busyFile(t, inRacks()...)
		var run command = applyYes("--nodes pve1")
		advice.Follow(t, "run without --target and --nodes", attempt(t, w, &run), func(advice.Reason) { run = applyYes("") })
	})
	t.Run("the end of backups", func(t *testing.T) {
		w := busyWorld(t, pvesim.V93)
		w.Spec = busyFile(t, "all: true", "vmids: [100]")
		var run command = applyYes("")
		advice.Follow(t, "it ends the backups of", attempt(t, w, &run), accept(&run))
	})
	t.Run("fewer backups", func(t *testing.T) {
		w := busyWorld(t, pvesim.V93)
		w.Fake.AddBackups("nas", 100, 10)
		w.Spec = busyFile(t, "all: true", "all: true, prune: {daily: 7}")
		var run command = applyYes("")
		advice.Follow(t, "it keeps fewer backups than today", attempt(t, w, &run), accept(&run))
	})
	t.Run("data that moves", func(t *testing.T) {
		w := smallCluster(t, 3, oneOSD)
		w.Fake.SlowBackfill(5 * time.Hour)
		w.Spec = smallFile(t, pvesim.V93, 3, twoOSDs, "")
		expect(t, w, applyYes(""), operation.ExitOK)
		run := inMaintenance("pve2", maintenance.Enable)
		advice.Follow(t, "--accept recovery", attempt(t, w, &run), func(r advice.Reason) {
			run = inMaintenance("pve2", func(ctx context.Context, c *operation.Cluster, m maintenance.Request) (*maintenance.Report, error) {
				m.Accept = r.Accept()
				return maintenance.Enable(ctx, c, m)
			})
		})
	})
	t.Run("a full node", func(t *testing.T) {
		w := busyWorld(t, pvesim.V93, "memory: 2048", "memory: 63488")
		w.Spec = busyFile(t, "memory: 2048", "memory: 63488", "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")
		var run command = applyYes("")
		advice.Follow(t, "has too little free memory for", attempt(t, w, &run), accept(&run))
	})
}

func TestTheAdviceAgainstFinishingWithApplyWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("a begun replacement", func(t *testing.T) {
		w := smallCluster(t, 3, "{dev: /dev/sdb}")
		expect(t, w, replace(0, ""), operation.ExitOK)
		var run command = applyChecked
		advice.Follow(t, "has begun; put in the new disk", attempt(t, w, &run), func(r advice.Reason) {
			expect(t, w, replace(r.Numbers("quorate osd replace")[0], swapDisk(t, w, 1)), operation.ExitOK)
		})
	})
	t.Run("a key of backups", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
		w.Fake.RunCommand(3, "tee /etc/pve/priv/storage/pbs.enc", "secret\n")
		var run command = applyYes("")
		advice.Follow(t, "cannot be restored without their key", attempt(t, w, &run), func(r advice.Reason) {
			run = applyYes("--accept " + r.Value("--accept"))
		})
	})
	t.Run("a reinstalled node", func(t *testing.T) {
		w := reinstalled(t, 3, "")
		var run command = plainApply
		advice.Follow(t, "If it was installed again, run", attempt(t, w, &run), func(r advice.Reason) {
			r.Command("quorate node add")
			expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK)
		})
	})
	t.Run("a join that has ended", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
		expect(t, w, applyYes("--target network,cluster-create,join"), operation.ExitOK)
		powerOff(t, w, 3)
		must(t, w.Fake.Reinstall(3))
		output(t, w, 1, "rm -f /etc/pve/nodes/pve3/pve-ssl.pem")
		w.Fake.Advance(5 * time.Minute)
		expect(t, w, applyYes("--target network"), operation.ExitOK)
		var run command = plainApply
		advice.Follow(t, "and no join runs", attempt(t, w, &run), func(r advice.Reason) {
			r.Names("--repair-join")
			expect(t, w, applyRepairJoin, operation.ExitOK)
		})
	})
}

func TestTheAdviceAgainstChangingANetworkWorks(t *testing.T) {
	testkit.Slow(t)
	withTaggedGuest := func(t *testing.T) (*World, *command) {
		w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0,tag=30")
		w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr0: {vlanAware: true}}, "+onACard+"}")
		var run command = applyFile
		return w, &run
	}

	t.Run("a VLAN without guests", func(t *testing.T) {
		w, run := withTaggedGuest(t)
		w.Fake.KillGuest(100)
		advice.Follow(t, "has made for guests with a VLAN tag", attempt(t, w, run), func(r advice.Reason) {
			output(t, w, 1, r.Command("ip link delete"))
			*run = applyYes("--target network --nodes " + r.Value("--nodes"))
		})
	})
	t.Run("a VLAN with a guest", func(t *testing.T) {
		w, run := withTaggedGuest(t)
		advice.Follow(t, "move the guests away with", attempt(t, w, run), func(r advice.Reason) {
			expect(t, w, inMaintenance(r.Value("quorate maintenance enable"), maintenance.Enable), operation.ExitOK)
			output(t, w, 1, r.Command("ip link delete"))
			output(t, w, 1, "systemctl stop pve-ha-lrm pve-ha-crm") // the only link changes, which is a reason of its own once HA is active
			*run = applyYes("--target network --nodes " + r.Value("--nodes"))
		})
	})
	t.Run("a VLAN with a guest, accepted", func(t *testing.T) {
		w, run := withTaggedGuest(t)
		advice.Follow(t, "--accept guest-vlans", attempt(t, w, run), func(r advice.Reason) {
			*run = applyYes("--target network --accept " + r.Value("--accept"))
		})
	})
	t.Run("the only link under HA", func(t *testing.T) {
		w := wiredCluster(t, onTheBridge, onACard+"}", "bridge=vmbr0")
		w.Spec = wiredFile(t, onTheBridge, onABond+"}")
		underHA(t, w)
		var run command = applyFile
		advice.Follow(t, "so HA could reset the node before", attempt(t, w, &run), func(r advice.Reason) {
			for node := 1; node <= 3; node++ {
				runAdvised(t, w, node, "systemctl stop")(r)
			}
		})
	})
}
