package provisionproof

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/steps"
)

// checkedApply returns a function that runs apply with its preflight checks.
func checkedApply(t *testing.T, w *World) func() error {
	var run command = applyChecked
	return attempt(t, w, &run)
}

// copyToSecond gives the second machine a file of the first, as a cloned disk does. It returns the file that the second had.
func copyToSecond(w *World, name string) (own string) {
	own, _, _ = w.Fake.FileOf(2, name)
	first, _, _ := w.Fake.FileOf(1, name)
	w.Fake.SetFile(2, name, first)
	return own
}

// removeAsAdvised runs the rm of "rm FILES && COMMAND" on a node, and returns the command.
func removeAsAdvised(t *testing.T, w *World, node int, r advice.Reason) (command string) {
	t.Helper()
	rm, command, _ := strings.Cut(r.Command("rm "), " && ")
	files := strings.TrimPrefix(strings.TrimPrefix(rm, "rm "), "-f ")
	output(t, w, node, "rm -f "+files) // the simulator has only this form
	return command
}

func TestTheAdviceOfTheChecksOfMachinesWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("a cloned machine ID", func(t *testing.T) {
		const file, fileOfDBus = "/etc/machine-id", "/var/lib/dbus/machine-id"
		w := twoMachines(t, pvesim.V93, "")
		fresh := copyToSecond(w, file)
		w.Fake.SetFile(2, fileOfDBus, output(t, w, 2, "cat "+file)) // Debian's package dbus makes this copy

		advice.Follow(t, "systemd-machine-id-setup", checkedApply(t, w), func(r advice.Reason) {
			removeAsAdvised(t, w, 2, r)
			// systemd-machine-id-setup(1) keeps an existing ID, else takes that of D-Bus, and only then makes a new one.
			for _, name := range []string{fileOfDBus, file} {
				if id, _, exists := w.Fake.FileOf(2, name); exists {
					fresh = id
				}
			}
			w.Fake.SetFile(2, file, fresh)
		})
	})
	t.Run("a cloned host key", func(t *testing.T) {
		const file = "/etc/ssh/ssh_host_ed25519_key.pub"
		w := twoMachines(t, pvesim.V93, "")
		fresh := copyToSecond(w, file)
		advice.Follow(t, "dpkg-reconfigure openssh-server", checkedApply(t, w), func(r advice.Reason) {
			r.Command("rm /etc/ssh/ssh_host_* && dpkg-reconfigure")
			w.Fake.SetFile(2, file, fresh) // the simulator has no dpkg-reconfigure
		})
	})
	t.Run("the key of an earlier cluster", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
		expect(t, w, applyYes("--target network,cluster-create,join"), operation.ExitOK)
		output(t, w, 1, "pvesh delete /cluster/config/nodes/pve3")
		w.Fake.Advance(time.Minute)
		advice.Follow(t, "rm /etc/corosync/authkey", checkedApply(t, w), func(r advice.Reason) { removeAsAdvised(t, w, 3, r) })
	})
	t.Run("a wrong clock", func(t *testing.T) {
		w := twoMachines(t, pvesim.V93, "")
		w.Fake.SetClockSkew(2, time.Minute)
		advice.Follow(t, "on both nodes, and wait", checkedApply(t, w), func(r advice.Reason) {
			r.Command("systemctl enable --now chrony")
			w.Fake.SetClockSkew(2, 0) // the simulator has no time server
		})
	})
	t.Run("a program that does not fit", func(t *testing.T) {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter), pvesim.V93)
		w.Program = func() (steps.Program, error) { return steps.Program{OS: "darwin", Arch: "arm64"}, nil }
		advice.Follow(t, "build the package with", checkedApply(t, w), func(r advice.Reason) {
			r.Command("make deb")
			must(t, w.Files.Write("./quorate.deb", packageFor(t, "amd64"), 0o644))
			w.Spec.Spec.Monitoring.Exporter.Package = "./quorate.deb"
		})
	})
	t.Run("OSDs of another class", func(t *testing.T) {
		w := smallCluster(t, 3, oneOSD)
		w.Spec.Spec.Ceph.Pools = append(w.Spec.Spec.Ceph.Pools, w.Spec.Spec.Ceph.Pools[0])
		pool := &w.Spec.Spec.Ceph.Pools[1]
		pool.Name, pool.DeviceClass = "fast", "nvme"
		advice.Follow(t, "for an existing OSD, run", checkedApply(t, w), func(r advice.Reason) {
			for _, osd := range w.Fake.OSDs() {
				for command := range strings.SplitSeq(r.Command("ceph osd crush"), " && ") {
					output(t, w, 1, strings.Replace(command, "ID", fmt.Sprint(osd.ID), 1))
				}
			}
		})
	})
}

func TestTheAdviceOfTheChecksOfStoragesWorks(t *testing.T) {
	testkit.Slow(t)
	const nas = "tank --type nfs --server 10.0.10.60 --export /srv --content images"

	// begin returns two machines with these storages. A guest on the second is to have a disk on the storage tank.
	begin := func(t *testing.T, storages ...string) *World {
		w := twoMachines(t, pvesim.V93, "{vmid: 100, name: web, node: pve2, disks: [{bus: scsi0, storage: tank, size: 8G}]}")
		for i, storage := range storages {
			if storage != "" {
				defineStorage(t, w, i+1, storage)
			}
		}
		return w
	}
	// The simulator has no pvesm, which makes the same calls of the API as pvesh.
	set := func(t *testing.T, w *World, on ...int) func(advice.Reason) {
		return func(r advice.Reason) {
			for _, node := range on {
				output(t, w, node, strings.Replace(r.Command("pvesm set"), "pvesm set ", "pvesh set /storage/", 1))
			}
		}
	}
	add := func(t *testing.T, w *World, node int, storage string) func(advice.Reason) {
		return func(r advice.Reason) {
			r.Command("pvesm add")
			defineStorage(t, w, node, storage)
		}
	}

	t.Run("missing", func(t *testing.T) {
		w := begin(t)
		advice.Follow(t, "create the pool by hand", checkedApply(t, w), func(r advice.Reason) {
			output(t, w, 2, r.Command("zpool create")+" tank /dev/sdb")
			add(t, w, 2, tankStorage)(r)
		})
	})
	t.Run("lost in the join", func(t *testing.T) {
		w := begin(t, "", nas)
		advice.Follow(t, "or by hand with `pvesm add` on", checkedApply(t, w), func(r advice.Reason) {
			add(t, w, slices.Index(w.Spec.NodeNames(), r.Value("`pvesm add` on"))+1, nas)(r)
		})
	})
	t.Run("local to another machine", func(t *testing.T) {
		w := begin(t, tankStorage+" --nodes pve1")
		advice.Follow(t, "create the same storage by hand on", checkedApply(t, w), add(t, w, 2, tankStorage))
	})
	t.Run("for other nodes", func(t *testing.T) {
		w := begin(t, nas+" --nodes pve1")
		advice.Follow(t, "can use it, run `pvesm set", checkedApply(t, w), set(t, w, 1))
	})
	t.Run("disabled", func(t *testing.T) {
		w := begin(t, nas+" --disable 1")
		advice.Follow(t, " --disable 0`", checkedApply(t, w), set(t, w, 1))
	})
	t.Run("for other content", func(t *testing.T) {
		w := begin(t, tankStorage+" --content rootdir", tankStorage+" --content rootdir")
		advice.Follow(t, " --content ", checkedApply(t, w), set(t, w, 1, 2))
	})
}
