package provisionproof

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Arguments of `pvesh create /storage --storage`.
const (
	installedOnLVM   = "local-lvm --type lvmthin --vgname pve --thinpool data --content images,rootdir"
	installedOnZFS   = "local-zfs --type zfspool --pool rpool/data --content images,rootdir --sparse 1"
	installedOnBtrfs = "local-btrfs --type btrfs --path /var/lib/pve/local-btrfs --content images,iso"
	tankStorage      = "tank --type zfspool --pool tank"
)

// machinesWithStorages has a single machine for each storage, and a file without Ceph.
func machinesWithStorages(t *testing.T, storages ...string) *World {
	t.Helper()
	c := smallFile(t, pvesim.V93, len(storages), "", "")
	c.Spec.Ceph = spec.Ceph{}
	c.Spec.Storage = nil
	w := machinesFor(t, c, pvesim.V93)
	for i, s := range storages {
		defineStorage(t, w, i+1, s)
	}
	return w
}

func defineStorage(t *testing.T, w *World, node int, storage string) {
	t.Helper()
	output(t, w, node, "pvesh create /storage --storage "+storage)
}

// hasStorages compares the storages of the cluster and their node lists.
func hasStorages(t *testing.T, w *World, want string) {
	t.Helper()
	var all []string
	for _, s := range pve.ParseSections(w.Fake.EtcPVE(1)["storage.cfg"]) {
		all = append(all, fmt.Sprint(s.ID, slices.Sorted(strings.SplitSeq(s.Settings()["nodes"], ","))))
	}
	slices.Sort(all)
	if have := strings.Join(all, " "); have != want {
		t.Errorf("the storages are %s, want %s", have, want)
	}
}

// plansJoinEffects compares the lines of the step join, without the joins themselves.
func plansJoinEffects(t *testing.T, w *World, want ...string) {
	t.Helper()
	p, err := w.Plan(t.Context())
	must(t, err)
	must(t, p.Blocked())
	var have []string
	for _, c := range p.Changes(engine.Update, engine.Noop) {
		if c.Step == "join" {
			have = append(have, c.String())
		}
	}
	if !slices.Equal(have, want) {
		t.Errorf("the plan has\n%s\nwant\n%s", strings.Join(have, "\n"), strings.Join(want, "\n"))
	}
}

func TestJoinKeepsEachLocalStorageOnItsNodes(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnZFS, installedOnLVM, installedOnZFS, installedOnBtrfs)
	expect(t, w, plainApply, operation.ExitOK,
		"pve2: keep its storage local-zfs (zfspool rpool/data) in the cluster",
		"pve2: exclude this node from storage local-lvm (lvmthin pve/data), which it does not have")
	hasStorages(t, w, "local-btrfs[pve5] local-lvm[pve1 pve3] local-zfs[pve2 pve4] local[]")
	if text := w.Fake.EtcPVE(2)["storage.cfg"]; !strings.Contains(text, "sparse 1") {
		t.Errorf("a setting is lost:\n%s", text)
	}
	plansJoinEffects(t, w)
}

func TestJoinOfEqualInstallationsHasNoEffects(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnLVM, installedOnLVM)
	for node := 1; node <= 3; node++ {
		output(t, w, node, "pvesh set /cluster/options --keyboard de")
		for _, file := range []string{"cluster-id", "authkey.pub", "priv/authkey.key", "pve-www.key", "priv/pve-root-ca.srl", "vzdump.cron"} {
			w.Fake.RunCommand(node, "tee /etc/pve/"+file, fmt.Sprintln("# of node", node))
		}
	}
	output(t, w, 1, "pvesh create /access/users --userid old@pve")
	plansJoinEffects(t, w)
	apply(t, w)
	hasStorages(t, w, "local-lvm[] local[]")
}

func TestJoinKeepsStoragesIfItIsInterruptedAtAnyChange(t *testing.T) {
	for last := 1; last <= 6; last++ {
		w := machinesWithStorages(t, installedOnLVM, installedOnZFS, installedOnZFS)
		ctx, kill := context.WithCancel(t.Context())
		begun := 0
		_, err := w.Apply(ctx, func(e ui.Event) {
			if e.Step == "join" && e.Event == ui.EventChange {
				if begun++; begun == last {
					kill()
				}
			}
		})
		kill()
		if err == nil {
			t.Fatalf("change %d was not interrupted", last)
		}
		apply(t, w)
		hasStorages(t, w, "local-lvm[pve1] local-zfs[pve2 pve3] local[]")
	}
}

func TestJoinDoesNotStartIfAStorageCannotBeKept(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnZFS, installedOnZFS)
	w.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/storage", Status: 403, Reason: "Permission check failed"})
	if _, err := w.Apply(t.Context(), func(ui.Event) {}); err == nil || w.Fake.Hears(1, 2) {
		t.Errorf("error %v, pve2 has joined: %t", err, w.Fake.Hears(1, 2))
	}
}

func TestJoinGivesAStorageToANodeThatHasOnlyItsPool(t *testing.T) {
	w := machinesWithStorages(t, tankStorage, installedOnLVM, installedOnLVM, "alias --type zfspool --pool tank")
	output(t, w, 3, "zpool create tank /dev/sdb")
	expect(t, w, plainApply, operation.ExitOK, "its storage alias (zfspool tank), but not the data: the cluster has it as storage tank")
	hasStorages(t, w, "local-lvm[pve2 pve3] local[] tank[pve1 pve3 pve4]")
}

func TestJoinLeavesTheStoragesOfTheFileToTheFile(t *testing.T) {
	w := machinesWithStorages(t, "hdd --type dir --path /hdd", "ssd --type dir --path /ssd")
	for _, id := range []string{"hdd", "ssd"} {
		w.Spec.Spec.Storage = append(w.Spec.Spec.Storage, spec.Storage{ID: id, Type: "dir", Path: "/" + id, Content: []string{"images"}})
	}
	plansJoinEffects(t, w, "pve2: storage hdd (dir /hdd) stays enabled for this node, which does not have /hdd now: import, mount or create it")
	apply(t, w)
	hasStorages(t, w, "hdd[] local[] ssd[]")
}

func TestJoinNamesAllThatItRemoves(t *testing.T) {
	w := machinesWithStorages(t, tankStorage, "tank --type dir --path /tank")
	defineStorage(t, w, 2, "nas --type nfs --server 10.0.10.5 --export /vms")
	output(t, w, 1, "pvesh set /storage/local --content images,rootdir,backup,iso,vztmpl")
	output(t, w, 2, "pvesh create /access/users --userid ann@pve")
	output(t, w, 2, "pvesh create /access/users/ann@pve/token/ci")
	output(t, w, 2, "pvesh set /access/acl --path /vms --users ann@pve --roles PVEAuditor")
	output(t, w, 2, "pvesh create /cluster/backup --id nightly --schedule 02:00 --all 1")
	output(t, w, 2, "pvesh set /cluster/options --keyboard de")
	for _, file := range []string{"firewall/cluster.fw", "nodes/pve2/pveproxy-ssl.pem", "priv/storage/pbs.enc", "sdn/zones.cfg", "new.cfg", "status.cfg"} {
		w.Fake.RunCommand(2, "tee /etc/pve/"+file, "secret\n")
	}
	w.Fake.RunCommand(1, "tee /etc/pve/status.cfg", "secret\n")

	w.Change = func(e *steps.Env) { e.Accept = []string{"key-loss"} }
	const removes = "pve2: the join removes its "
	plansJoinEffects(t, w,
		"pve2: exclude this node from storage tank (zfspool tank), which it does not have",
		"pve2: the join replaces settings of its storage local: content snippets",
		removes+"storage nas (nfs 10.0.10.5 /vms), but not the data: it is not a local storage; add it to the cluster if you need it",
		removes+"storage tank (dir /tank), but not the data: the cluster has another storage tank (zfspool tank); add it again with another ID",
		removes+"SDN settings: /etc/pve/sdn/zones.cfg",
		removes+"backup encryption keys: /etc/pve/priv/storage/pbs.enc",
		removes+"certificates and ACME settings: /etc/pve/nodes/pve2/pveproxy-ssl.pem",
		removes+"datacenter options: keyboard",
		removes+"firewall settings: /etc/pve/firewall/cluster.fw",
		removes+"jobs: vzdump job nightly",
		removes+"other files: /etc/pve/new.cfg",
		removes+"users and permissions: user ann@pve, token ann@pve!ci, permission of ann@pve on /vms",
		"pve2: copy what you still need before the join; afterwards the old /etc/pve is only in a database dump in /var/lib/pve-cluster/backup")
}

func TestJoinByNodeAddKeepsLocalStorages(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnLVM, installedOnLVM, installedOnZFS)
	firstThree := func(ctx context.Context, s *provision.Session) (int, error) {
		file := *s.Spec
		file.Spec.Nodes = file.Spec.Nodes[:3]
		s.Spec = &file
		return plainApply(ctx, s)
	}
	expect(t, w, firstThree, operation.ExitOK)
	defineStorage(t, w, 1, "usb --type dir --path /mnt/usb")
	output(t, w, 4, "pvesh create /access/users --userid ann@pve")

	expect(t, w, addNode(4, 3, ""), operation.ExitOK, "keep its storage local-zfs", "user ann@pve")
	hasStorages(t, w, "local-lvm[pve1 pve2 pve3] local-zfs[pve4] local[] usb[pve1 pve2 pve3]")
}

func TestJoinOfAReinstalledNodeKeepsTheStoragesOfItsDataDisks(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnLVM, installedOnLVM)
	apply(t, w)
	defineStorage(t, w, 1, tankStorage)
	powerOff(t, w, 3)
	w.Fake.Advance(10 * time.Minute)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(time.Minute)
	defineStorage(t, w, 3, installedOnZFS)

	expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK, "storage tank (zfspool tank) stays enabled for this node")
	hasStorages(t, w, "local-lvm[pve1 pve2] local-zfs[pve3] local[] tank[]")
}

func TestJoinOfANodeWhoseKernelHasNoZFS(t *testing.T) {
	w := machinesWithStorages(t, installedOnZFS, installedOnLVM, installedOnLVM)
	w.Fake.Inject(pvesim.Rule{Command: "zfs list", Status: 1, Reason: "The ZFS modules cannot be auto-loaded."})
	apply(t, w)
	hasStorages(t, w, "local-lvm[pve2 pve3] local-zfs[pve1] local[]")
}

func TestJoinDoesNotStartIfThePoolsCannotBeListed(t *testing.T) {
	w := machinesWithStorages(t, installedOnZFS, installedOnLVM, installedOnLVM)
	w.Fake.Inject(pvesim.Rule{Command: "zfs list", Status: 1, Reason: "pool I/O is currently suspended"})
	refused(t, w, applyEdited(), "pool I/O is currently suspended")
}

func TestJoinNamesTheBackupJobsOfAStorageThatItLimits(t *testing.T) {
	w := machinesWithStorages(t, "usb --type dir --path /mnt/usb --content backup", installedOnLVM)
	for _, job := range []string{"nightly --storage usb", "own --storage usb --node pve1", "off --storage usb --enabled 0", "other --storage local"} {
		output(t, w, 1, "pvesh create /cluster/backup --schedule 02:00 --all 1 --id "+job)
	}
	w.Spec.Spec.Backup.Jobs = []spec.BackupJob{{ID: "weekly", Schedule: "sun 03:00", Storage: "usb", All: true, Enabled: true}}

	plansJoinEffects(t, w,
		"pve2: keep its storage local-lvm (lvmthin pve/data) in the cluster",
		"pve2: exclude this node from storage usb (dir /mnt/usb), which it does not have; "+
			"these backup jobs use it, and cannot back up guests on this node: nightly, weekly")
}

func TestJoinWithLossesSaysSoInItsOwnLine(t *testing.T) {
	w := machinesWithStorages(t, installedOnLVM, installedOnLVM, installedOnLVM)
	output(t, w, 3, "pvesh create /access/users --userid ann@pve")
	p, err := w.Plan(t.Context())
	must(t, err)

	var warned []string
	for _, c := range p.Changes(engine.Create) {
		if strings.Contains(c.String(), "the node loses settings") {
			warned = append(warned, c.Path)
		}
	}
	if !slices.Equal(warned, []string{"member/pve3"}) {
		t.Errorf("the warning is at %v, want only member/pve3", warned)
	}
}
