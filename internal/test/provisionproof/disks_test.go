package provisionproof

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

const gib = 1 << 30

// mixedDisks returns the disks of a machine that has something of each kind.
func mixedDisks() []pvesim.Disk {
	return []pvesim.Disk{
		{Dev: "/dev/sda", Serial: "SYSTEM", Used: "BIOS boot", Partitions: []pvesim.Disk{{Bytes: 200e9}}},
		{Dev: "/dev/sdb", Serial: "HDD1", Type: "hdd", Bytes: 4000e9},
		{Dev: "/dev/sdc", Serial: "HDD2", Type: "hdd", Bytes: 4000e9},
		{Dev: "/dev/sdd", Serial: "SSD", Bytes: 500 * gib},
		{Dev: "/dev/sde", Serial: "PARTS", Partitions: []pvesim.Disk{
			{Bytes: 60 * gib}, {Bytes: 80 * gib}, {Bytes: 90 * gib, Used: "ext4"}, {Bytes: 90 * gib, Guest: "900"}, {Bytes: 90 * gib, Used: "LVM"},
		}},
		{Dev: "/dev/sdf", Serial: "SHARED", Partitions: []pvesim.Disk{{Bytes: 60 * gib, Used: "ext4"}}},
		{Dev: "/dev/nvme0n1", Serial: "FAST", Type: "nvme", Bytes: 2000e9},
	}
}

// withDisks returns new machines for a file, each with the same disks.
func withDisks(t *testing.T, c *spec.Cluster, disks []pvesim.Disk) *World {
	t.Helper()
	w, err := NewWorld(c, pvesim.V93, func(o *pvesim.Options) {
		o.Real = 0
		for i := range o.Machines {
			o.Machines[i].Disks = disks
		}
	})
	must(t, err)
	t.Cleanup(w.Fake.Close)
	return w
}

// mixedWorld returns new machines with mixedDisks, and a file that gives each node the same OSDs.
func mixedWorld(t *testing.T, osds string) *World {
	t.Helper()
	return withDisks(t, smallFile(t, pvesim.V93, 3, osds, ""), mixedDisks())
}

// showPlan and applyChecked run the preflight checks first, as the commands do.
func showPlan(ctx context.Context, s *provision.Session) (int, error) {
	s.Preflight = true
	return s.Plan(ctx, "", false)
}

func applyChecked(ctx context.Context, s *provision.Session) (int, error) {
	s.Preflight = true
	return s.Apply(ctx, nil)
}

func applyWithWipe(ctx context.Context, s *provision.Session) (int, error) {
	s.AllowWipe = true
	return applyChecked(ctx, s)
}

// failsPreflight runs a command that the preflight checks must stop.
func failsPreflight(t *testing.T, w *World, run command, says ...string) {
	t.Helper()
	before := len(w.Writes())
	expect(t, w, run, operation.ExitPreflight, says...)
	if wrote := w.Writes()[before:]; len(wrote) > 0 {
		t.Errorf("the command was refused, but sent %v", wrote)
	}
}

// importText returns the file that `quorate provision import` writes.
func importText(t *testing.T, w *World) string {
	t.Helper()
	s, _, _ := newSession(t, w, provision.FormatText)
	c, err := s.Import(t.Context())
	must(t, err)
	text, err := spec.Marshal(c)
	must(t, err)
	return string(text)
}

// wantImport checks that the import has some texts, whatever its line breaks, and that its plan is empty.
func wantImport(t *testing.T, w *World, texts ...string) {
	t.Helper()
	text := importText(t, w)
	flat := strings.Join(strings.Fields(strings.NewReplacer("{", "", "}", "", ",", "").Replace(text)), " ")
	for _, want := range texts {
		if !strings.Contains(flat, want) {
			t.Errorf("the import lacks %q:\n%s", want, text)
		}
	}

	file := w.Spec
	w.Spec = parseFile(t, text)
	expect(t, w, showPlan, operation.ExitOK, "Nothing to change")
	w.Spec = file
}

// osdsOfFirstNode returns a line for each OSD of pve1.
func osdsOfFirstNode(w *World) (lines []string) {
	for _, o := range w.Fake.OSDs() {
		if o.Node == "pve1" {
			line := strings.Join(strings.Fields(fmt.Sprint(o.Serial, " ", o.Class, " ", o.DBSerial)), " ")
			if o.Encrypted {
				line += " encrypted"
			}
			lines = append(lines, line)
		}
	}
	slices.Sort(lines)
	return lines
}

func TestOSDsAreShownBuiltAndImported(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name, osds            string
		plan, built, imported []string
	}{
		{
			name: "a partition of the system's disk", osds: "{dev: /dev/sda4}",
			plan:     []string{"create an OSD on the partition /dev/sda4 (200 GB)"},
			built:    []string{"SYSTEM-part4 ssd"},
			imported: []string{"byId: ata-FAKE_SSD_SYSTEM-part4 deviceClass: ssd", "create /dev/sda4 (200 GB) by hand"},
		},
		{
			name: "two partitions after a match", osds: "{match: {type: ssd, count: 1}}, {byId: ata-FAKE_SSD_PARTS-part1}, {dev: /dev/sde2}",
			built:    []string{"PARTS-part1 ssd", "PARTS-part2 ssd", "SSD ssd"},
			imported: []string{"PARTS-part1", "PARTS-part2"},
		},
		{
			name: "several on one disk", osds: "{dev: /dev/nvme0n1, osdsPerDevice: 2, deviceClass: fast, encrypted: true}",
			plan:     []string{"create 2 OSDs on /dev/nvme0n1 (2000 GB FAKE SSD), device class fast, encrypted"},
			built:    []string{"FAST fast encrypted", "FAST fast encrypted"},
			imported: []string{"osdsPerDevice: 2 deviceClass: fast encrypted: true"},
		},
		{
			name: "a shared disk for the DBs", osds: "{match: {type: hdd, count: 2}, db: /dev/sdd, dbSize: 200G, encrypted: true}",
			plan:     []string{"create an OSD on /dev/sdc (4000 GB FAKE SSD), with a DB of 200.0 GiB on /dev/sdd, encrypted"},
			built:    []string{"HDD1 hdd SSD encrypted", "HDD2 hdd SSD encrypted"},
			imported: []string{"HDD2 db: /dev/disk/by-id/ata-FAKE_SSD_SSD dbSize: 200G deviceClass: hdd encrypted: true"},
		},
		{
			name: "the default size of a DB, on a disk that a match could select", osds: "{match: {count: 3}, db: /dev/nvme0n1}",
			plan:  []string{"with a DB of 372.5 GiB on /dev/nvme0n1"},
			built: []string{"HDD1 hdd FAST", "HDD2 hdd FAST", "SSD ssd FAST"},
		},
		{
			name: "partitions for the DBs", osds: "{dev: /dev/sdb, db: /dev/sde1, dbSize: 59G}, {dev: /dev/sdc, db: /dev/disk/by-id/ata-FAKE_SSD_PARTS-part2, dbSize: 79G}",
			built:    []string{"HDD1 hdd PARTS-part1", "HDD2 hdd PARTS-part2"},
			imported: []string{"HDD1 db: /dev/disk/by-id/ata-FAKE_SSD_PARTS-part1 dbSize: 59G", "PARTS-part2 dbSize: 79G"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := mixedWorld(t, tt.osds)
			expect(t, w, applyChecked, operation.ExitOK, tt.plan...)
			if got := osdsOfFirstNode(w); !slices.Equal(got, tt.built) {
				t.Errorf("pve1 has the OSDs %q, want %q", got, tt.built)
			}
			if left := expect(t, w, showPlan, operation.ExitOK, "Nothing to change"); strings.Contains(left.said, "ceph-osds") {
				t.Error(left.said)
			}
			wantImport(t, w, tt.imported...)
		})
	}
}

func TestPreflightRefusesOSDsThatCannotWork(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct{ name, osds, want string }{
		{"a missing partition", "{dev: /dev/sda5}", "the node has no disk /dev/sda5 (available disks: /dev/sda [1000 GB, partitions], /dev/sda4 [200 GB, empty]"},
		{"a boot partition", "{dev: /dev/sda2, wipe: true}", "contains the operating system (EFI)"},
		{"a partition with files", "{dev: /dev/sde3}", "/dev/sde3 of pve1 is not empty (ext4)"},
		{"a disk and its partition", "{dev: /dev/sde1}, {dev: /dev/sde, wipe: true}", "another entry of osds: uses /dev/sde1 already"},
		{"a missing DB", "{dev: /dev/sdb, db: /dev/sdx}", "the node has no disk /dev/sdx for the DB"},
		{"DBs that fit only alone", "{match: {type: hdd, count: 2}, db: /dev/sdd}", "/dev/sdd has 500.0 GiB free, but 2 DBs need 745.1 GiB (write dbSize: 249G for each"},
		{
			"DBs on two names of a disk", "{dev: /dev/sdb, db: /dev/sdd, dbSize: 300G}, {dev: /dev/sdc, db: /dev/disk/by-id/ata-FAKE_SSD_SSD, dbSize: 300G}",
			"but 2 DBs need 600.0 GiB",
		},
		{"a DB as large as its partition", "{dev: /dev/sdb, db: /dev/sde1, dbSize: 60G}", "write dbSize: 59G for this OSD"},
		{"a tiny DB", "{dev: /dev/sdb, db: /dev/sdd, dbSize: 500M}", "write at least 1G"},
		{"a DB on files", "{dev: /dev/sdb, db: /dev/sde3, dbSize: 10G, wipe: true}", "/dev/sde3 cannot get a DB: it is not empty (ext4)"},
		{"a volume with its DB on files", "{dev: /dev/pve/ceph, db: /dev/sde3, dbSize: 10G}", "/dev/sde3 cannot get a DB: it is not empty (ext4)"},
		{"a DB on another group", "{dev: /dev/sdb, db: /dev/sde5, dbSize: 10G}", "has no volume group whose name begins with ceph-"},
		{"a DB on an OSD", "{dev: /dev/sdb, db: /dev/sdd, dbSize: 10G}, {dev: /dev/sdd}", "/dev/sdd cannot get a DB, because it is for an OSD"},
		{"a DB on a disk that is erased", "{dev: /dev/sdb, db: /dev/sde1, dbSize: 10G}, {dev: /dev/sde, wipe: true}", "because it is for an OSD"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			failsPreflight(t, mixedWorld(t, tt.osds), applyWithWipe, tt.want)
		})
	}
}

func TestThePlanRefusesOSDsThatCannotWork(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct{ name, osds, want string }{
		{"no OSD", "", "cannot create pool vms: neither the file nor the cluster has an OSD"},
		{"a partition of a guest", "{dev: /dev/sde4, wipe: true}", "guest 900 uses this disk"},
		{"several on a partition", "{dev: /dev/sde1, osdsPerDevice: 2}", "osdsPerDevice needs a whole disk"},
		{"a missing link for the DB", "{dev: /dev/sdb, db: /dev/disk/by-partlabel/db}", "the node has no disk or partition /dev/disk/by-partlabel/db"},
		{"a DB on a partition of a guest", "{dev: /dev/sdb, db: /dev/sde4, dbSize: 10G}", "it has data of guest 900"},
		{"a DB on a new volume without a size", "{dev: /dev/sdb, db: /dev/pve/db}", "add dbSize:"},
		{"a volume with a DB that cannot be read", "{dev: /dev/pve/ceph, db: /dev/disk/by-partlabel/x, dbSize: 10G}", "cannot get a DB: it has read errors"},
		{"a volume in a missing group", "{dev: /dev/other/ceph}", "the volume group other is missing or has too little free space"},
		{"a DB that is larger than its group", "{dev: /dev/sdb, db: /dev/pve/db, dbSize: 900G}", "the volume group pve is missing or has too little"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			refused(t, mixedWorld(t, tt.osds), applyWithWipe, tt.want)
		})
	}
}

func TestOnlyTheNamedPartitionIsErased(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, "{dev: /dev/sde3, wipe: true}")
	refused(t, w, applyChecked, "--allow-wipe")
	expect(t, w, applyWithWipe, operation.ExitOK, "all data on the partition is destroyed: ext4 on PARTS, partition 3")

	if got := osdsOfFirstNode(w); !slices.Equal(got, []string{"PARTS-part3 ssd"}) {
		t.Errorf("pve1 has the OSDs %q", got)
	}
	if list := output(t, w, 1, "pvesh get /nodes/pve1/disks/list --include-partitions 1 --output-format json"); !strings.Contains(list, "/dev/sde5") {
		t.Errorf("the other partitions are gone: %s", list)
	}
}

// followAdvice does what the refusal of a logical volume says, on each node.
func followAdvice(t *testing.T, w *World) {
	t.Helper()
	said := expect(t, w, applyChecked, operation.ExitError, "Create this OSD by hand").said
	if len(w.Writes()) > 0 {
		t.Fatalf("the refused run has sent %v", w.Writes())
	}

	expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Target = strings.Split(regexp.MustCompile("`--target (.+?)`").FindStringSubmatch(said)[1], ",")
		return applyChecked(ctx, s)
	}, operation.ExitOK)

	for i, node := range w.Spec.NodeNames() {
		for _, advice := range regexp.MustCompile(" ! .*run `([^`]+)` on "+node).FindAllStringSubmatch(said, -1) {
			for command := range strings.SplitSeq(advice[1], " && ") {
				output(t, w, i+1, command)
			}
		}
	}
	w.Fake.Advance(time.Minute)
}

func TestTheAdviceForALogicalVolumeLeadsToACluster(t *testing.T) {
	testkit.Slow(t)
	for osds, imported := range map[string]string{
		"{dev: /dev/pve/ceph, encrypted: true}":                                                      "dev: /dev/pve/ceph deviceClass: ssd encrypted: true",
		"{dev: /dev/pve/a, db: /dev/sdd, dbSize: 9G}, {dev: /dev/pve/b, db: /dev/pve/c, dbSize: 9G}": "dev: /dev/pve/a db: /dev/disk/by-id/ata-FAKE_SSD_SSD dbSize: 9G",
		"{dev: /dev/mapper/pve-my--osd}":                                                             "# the logical volume /dev/pve/my-osd of pve1: it is in the file but apply does not create it",
		"{dev: /dev/sdb, db: /dev/pve/db, dbSize: 30G}":                                              "# the DB of osd.0 on pve1: its volume on /dev/sda3 was made by hand",
	} {
		t.Run(osds, func(t *testing.T) {
			t.Parallel()
			w := mixedWorld(t, osds)
			followAdvice(t, w)
			expect(t, w, applyChecked, operation.ExitOK, "create pool vms")
			wantImport(t, w, imported)
		})
	}
}

func TestAVolumeWithDataGetsNoCommandThatErasesIt(t *testing.T) {
	w := mixedWorld(t, "{dev: /dev/pve/root}")
	output(t, w, 1, "lvcreate --name root --size 96G pve")
	must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/pve/root", Used: "ext4"}))

	said := expect(t, w, showPlan, operation.ExitError, "pve1: cannot create an OSD on /dev/pve/root: /dev/pve/root is not empty (ext4)").said
	if strings.Contains(said, "` on pve1") {
		t.Error(said)
	}
}

func TestThePlanNotesWhatAnExistingOSDLacks(t *testing.T) {
	w := smallCluster(t, 3, "{dev: /dev/sdb}")
	w.Spec.Spec.Nodes[0].OSDs = []spec.OSD{{Dev: "/dev/sdb", OSDsPerDevice: 2, Encrypted: true, DeviceClass: "fast"}}
	expect(t, w, showPlan, operation.ExitOK, "pve1: /dev/sdb has 1 OSD and not 2, and is not encrypted", "has the device class ssd and not fast", "Nothing to change")
	expect(t, w, verifyFile, operation.ExitVerify, "expected: 4 OSDs")
}

func TestASavedPlanIsForOneDB(t *testing.T) {
	w := mixedWorld(t, "{dev: /dev/sdb, db: /dev/sdd, dbSize: 60G}")
	plan := func() *engine.Plan {
		p, err := w.Plan(t.Context())
		must(t, err)
		return p
	}

	saved := plan()
	earlier := plan()
	for _, step := range earlier.Steps {
		for i := range step.Changes {
			step.Changes[i].Settings = ""
		}
	}
	if !plan().Matches(saved) || !plan().Matches(earlier) {
		t.Error("the plan does not match itself, or that of a release that did not name the DB")
	}

	w.Spec.Spec.Nodes[0].OSDs[0] = spec.OSD{Dev: "/dev/sdb"}
	withoutDB := plan()
	w.Spec.Spec.Nodes[0].OSDs[0] = spec.OSD{Dev: "/dev/sdb", DB: "/dev/nvme0n1", DBSize: 60 * gib}
	if plan().Matches(saved) || plan().Matches(withoutDB) {
		t.Error("a saved plan allows a write to a device that it does not name")
	}
}

func TestAnOSDOfAFormerClusterIsNotTakenForAnOwnOne(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, "{dev: /dev/sdd}")
	apply(t, w)
	own := w.Fake.OSDs()[slices.IndexFunc(w.Fake.OSDs(), func(o pvesim.OSD) bool { return o.Node == "pve1" })]
	w.Fake.SetForeignOSD(1, "/dev/sdb", own.ID)
	must(t, w.Fake.CrashOSD(own.ID, false))

	if text := importText(t, w); strings.Contains(text, "HDD1") {
		t.Error(text)
	}
	node := &w.Spec.Spec.Nodes[0]
	node.OSDs = append(node.OSDs, spec.OSD{Dev: "/dev/sdb", Wipe: true, DB: "/dev/sde3"})
	failsPreflight(t, w, applyWithWipe, "/dev/sde3 cannot get a DB")
}

func TestImportWithoutSSHNamesWhatItLacks(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, "{dev: /dev/sdb, db: /dev/sdd, dbSize: 60G, encrypted: true}")
	apply(t, w)

	for _, command := range []string{"lvs", "ceph osd"} {
		w.Fake.Inject(pvesim.Rule{Command: command, Status: 1})
	}
	text := importText(t, w)
	for _, want := range []string{"HDD1, deviceClass: hdd}", "# db and encrypted of the OSDs of pve1", "# failureDomain and deviceClass of the pools"} {
		if !strings.Contains(text, want) || strings.Contains(text, "failureDomain: host") {
			t.Errorf("the import lacks %q, or guesses a failure domain:\n%s", want, text)
		}
	}
}
