package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

const twoTiers = "{dev: /dev/sdb}, {dev: /dev/sdd}"

// withPool gives the file of a World another entry for its pool.
func withPool(t *testing.T, w *World, fields string) {
	t.Helper()
	text, err := spec.Marshal(smallFile(t, pvesim.V93, 3, twoTiers, ""))
	must(t, err)
	before, rest, _ := strings.Cut(string(text), "    pools:\n")
	_, after, _ := strings.Cut(rest, "  # Storages")
	w.Spec = parseFile(t, before+"    pools: [{pgNum: 32, "+fields+"}]\n  # Storages"+after)
}

func TestThePlanComparesWhatARuleDoes(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, twoTiers)
	apply(t, w)
	for _, rule := range []string{"fast default host ssd", "wide default osd hdd", "elsewhere archive host", "replicated_osd_hdd default host"} {
		output(t, w, 1, "ceph osd crush rule create-replicated "+rule)
	}

	const nothing = "Nothing to change"
	for _, tt := range []struct{ rule, fields, want string }{
		{"fast", "failureDomain: host, deviceClass: ssd", nothing},
		{"fast", "deviceClass: ssd", nothing},
		{"fast", "failureDomain: host", nothing},
		{"wide", "failureDomain: osd", nothing},
		{"wide", "deviceClass: hdd", nothing},
		{"elsewhere", "size: 3", nothing},
		{"wide", "failureDomain: host", "pool vms keeps its CRUSH rule wide, which does not have failure domain host, device class hdd"},
		{"fast", "failureDomain: osd", "change crush_rule of pool vms from fast to replicated_osd_ssd [risk: medium] (this can move all data"},
		{"replicated_rule", "deviceClass: hdd", "from replicated_rule to replicated_host_hdd"},
	} {
		output(t, w, 1, "ceph osd pool set vms crush_rule "+tt.rule)
		withPool(t, w, "name: vms, "+tt.fields)
		said := expect(t, w, showPlan, operation.ExitOK, tt.want).said
		if tt.want == nothing && strings.Contains(said, "ceph-pools") {
			t.Errorf("rule %s, %s:\n%s", tt.rule, tt.fields, said)
		}
	}
	expect(t, w, applyChecked, operation.ExitOK)
	wantImport(t, w, "failureDomain: host deviceClass: hdd")

	withPool(t, w, "name: vms, deviceClass: sdd")
	failsPreflight(t, w, applyChecked, "pool vms needs the device class sdd in 3 hosts", "ceph osd crush set-device-class sdd osd.ID")
	withPool(t, w, "name: cold, erasure: {k: 4, m: 2}, failureDomain: osd, size: 6, minSize: 5}, {name: vms, pgNum: 32")
	failsPreflight(t, w, applyChecked, "pool cold-metadata needs 6 nodes with OSDs")

	withPool(t, w, "name: vms, failureDomain: osd")
	refused(t, w, applyChecked, "cannot create the CRUSH rule replicated_osd_hdd: a rule with this name does something else")

	output(t, w, 1, "ceph osd pool set vms crush_rule elsewhere")
	output(t, w, 1, "ceph osd pool set .mgr crush_rule fast")
	wantImport(t, w, "# the CRUSH rule elsewhere of pool vms: see", "# the CRUSH rule fast of pool .mgr: failure domain host device class ssd")
}

func TestAPoolWithoutOSDsOfItsClassIsRefused(t *testing.T) {
	w := mixedWorld(t, twoTiers)
	withPool(t, w, "name: vms, deviceClass: nvme")
	failsPreflight(t, w, applyChecked, "pool vms needs the device class nvme in 3 hosts, but it is in 0")

	for i := range w.Spec.Spec.Nodes {
		w.Spec.Spec.Nodes[i].OSDs = []spec.OSD{{Dev: "/dev/nvme0n1"}}
	}
	expect(t, w, showPlan, operation.ExitOK, "Ceph can detect an NVMe disk as ssd", "failure domain host, device class nvme")
}

func TestTheAdviceForThePoolsOfCephFSGivesThemTheirClass(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, twoTiers)
	withCephFS := func(pools string) {
		withPool(t, w, "name: vms"+pools)
		w.Spec.Spec.Ceph.MDS = []string{"pve1", "pve2"}
		w.Spec.Spec.Ceph.Filesystems = []spec.Filesystem{{Name: "files", PGNum: 32}}
	}

	const own = "}, {name: files_data, deviceClass: hdd"
	withCephFS(own)
	refused(t, w, applyChecked, "Proxmox VE creates its pool files_data itself; remove that pool from the file")
	withCephFS("")
	expect(t, w, applyChecked, operation.ExitOK)
	withCephFS(own)
	expect(t, w, applyChecked, operation.ExitOK)

	output(t, w, 1, "pvesh set /storage/local --content iso,snippets --prune-backups keep-last=3")
	wantImport(t, w, "of pool files_data: failure domain host device class hdd", "content types of storage local: isosnippets", "local: keep-last=3")
}
