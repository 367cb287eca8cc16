package provisionproof

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// A seededEdit is a change of the cluster file.
type seededEdit struct {
	name     string
	step     string   // that makes the change
	from     []string // replacements in the file that builds the cluster
	to       []string // replacements in the file that is applied
	prunes   bool     // it has no effect without --prune
	addsNode bool
	harmless bool // a healthy cluster must take it without a flag
}

func seededEdits() []seededEdit {
	const (
		bonds     = "bonds: {}"
		pool      = "minSize: 2"
		job       = "all: true"
		nas       = "content: [backup]"
		vms       = "content: [images, rootdir]"
		group     = "nodes: {pve1: 2, pve2: 1, pve3: 1}"
		card      = "net: [{bridge: vmbr0}]"
		osd       = "{dev: /dev/sdb, deviceClass: ssd}"
		host      = "name: pve@,"
		cephPort  = "port: eno2"
		mgmt      = "{address: 10.0.10.1@}"
		guestList = "  guests:\n"
	)
	to := func(pairs ...string) []string { return pairs }
	mgmtOn := func(port string) string { return "{address: 10.0.10.1@, port: " + port + "}" }
	byRack := pool + ", failureDomain: rack"

	return []seededEdit{
		{name: "MTU 9000", step: "network", to: to("mtu: 1500", "mtu: 9000")},
		{name: "Ceph onto an LACP bond", step: "network", to: to(bonds, "bonds: {bond1: {ports: [eno2, eno4], mode: 802.3ad}}", cephPort, "port: bond1")},
		{name: "Ceph onto a bond of other cards", step: "network", to: to(bonds, "bonds: {bond1: {ports: [eno3, eno4]}}", cephPort, "port: bond1")},
		{name: "Ceph onto a VLAN of a bond", step: "network", to: to("mtu: 1500", "mtu: 1500, vlan: 20", bonds, "bonds: {bond1: {ports: [eno2, eno4]}}", cephPort, "port: bond1")},
		{name: "Ceph onto another card", step: "network", to: to(cephPort, "port: eno3")},
		{name: "management onto a bond", step: "network", to: to(bonds, "bonds: {bond0: {ports: [eno1, eno3], mode: 802.3ad}}", mgmt, mgmtOn("bond0"))},
		{name: "management onto a bond of other cards", step: "network", to: to(bonds, "bonds: {bond0: {ports: [eno3, eno4]}}", mgmt, mgmtOn("bond0"))},
		{name: "management onto a VLAN", step: "network", to: to("bridge: vmbr0,", "bridge: vmbr0, vlan: 10,", mgmt, mgmtOn("eno1"))},
		{name: "a second link only in the file, and management onto a bond", step: "network", to: to(
			"public+cluster}", "public+cluster, corosyncLink: 1}", bonds, "bonds: {bond0: {ports: [eno3, eno4]}}", mgmt, mgmtOn("bond0"))},
		{name: "vlanAware", step: "network", to: to("bridges: {}", "bridges: {vmbr0: {vlanAware: true}}")},
		{name: "no vlanAware", step: "network", to: to("vlanAware: true", "vlanAware: false")},
		{name: "another port of the bridge", step: "network", to: to(mgmt, mgmtOn("eno3")), prunes: true},
		{name: "a new bridge", step: "network", to: to("bridges: {}", "bridges: {vmbr1: {port: eno4}}")},

		{name: "racks, and a rule for them", step: "ceph-pools", to: to(host, host+" rack: r@,", pool, byRack)},
		{name: "a rule for the racks", step: "ceph-pools", from: to(host, host+" rack: r@,"), to: to(pool, byRack)},
		{name: "racks", step: "ceph-racks", to: to(host, host+" rack: r@,")},
		{name: "new OSDs, and a rule for their class", step: "ceph-pools", to: to(osd, osd+", {dev: /dev/sdc, deviceClass: fast}", pool, pool+", deviceClass: fast")},
		{name: "minSize 3", step: "ceph-pools", to: to(pool, "minSize: 3")},
		{name: "a third copy", step: "ceph-pools", from: to("size: 3", "size: 2"), to: to("size: 2", "size: 3")},
		{name: "more PGs", step: "ceph-pools", to: to("pgNum: 32", "pgNum: 64")},
		{name: "autoscale", step: "ceph-pools", from: to(pool, pool+", autoscale: warn"), to: to("autoscale: warn", `autoscale: "on"`)},
		{name: "nothing", step: "ceph-pools", harmless: true},
		{name: "new OSDs", step: "ceph-osds", to: to(osd, osd+", {dev: /dev/sdd, deviceClass: ssd}"), harmless: true},
		{name: "a new pool", step: "ceph-pools", to: to("pools: [", "pools: [{name: more, pgNum: 16}, "), harmless: true},
		{name: "an option of Ceph", step: "ceph-config", to: to("ceph: {", "ceph: {config: {osd: {osd_scrub_begin_hour: 2}}, "), harmless: true},
		{name: "a new manager", step: "ceph-mgrs", from: to("ceph: {", "ceph: {managers: [pve1, pve2], "), to: to("pve1, pve2], ", "pve1, pve2, pve3], "), harmless: true},
		{name: "a CephFS", step: "ceph-fs", to: to("ceph: {", "ceph: {mds: [pve1, pve2], filesystems: [{name: files, pgNum: 16}], "), harmless: true},
		{name: "the next Ceph", step: "repositories", to: to("squid", "tentacle", "major: 9", "major: 9")}, // Proxmox VE 8 does not have it
		{name: "another network for Ceph", step: "network", to: to("10.0.20.0/24", "10.0.30.0/24", "10.0.20.1@", "10.0.30.1@")},

		{name: "a storage on fewer nodes", step: "storages", to: to(vms, vms+", nodes: [pve1, pve2]"), prunes: true},
		{name: "a storage without containers", step: "storages", to: to(vms, "content: [images]"), prunes: true},
		{name: "backups from fewer nodes", step: "storages", to: to(nas, nas+", nodes: [pve1, pve2]"), prunes: true},
		{name: "a storage without backups", step: "storages", to: to(nas, "content: [iso]", "storage: nas", "storage: local"), prunes: true},
		{name: "another server of a storage", step: "storages", to: to("10.0.10.50", "10.0.10.51")},
		{name: "a retention of the storage", step: "storages", to: to(nas, nas+", prune: {daily: 7}")},
		{name: "a retention of the job", step: "backup-jobs", to: to(job, job+", prune: {daily: 7}")},
		{name: "a shorter retention", step: "backup-jobs", from: to(job, job+", prune: {daily: 30}"), to: to("daily: 30", "last: 2"), prunes: true},
		{name: "a job for one guest", step: "backup-jobs", to: to(job, "vmids: [100]")},
		{name: "a job without one guest", step: "backup-jobs", to: to(job, job+", exclude: [200]")},
		{name: "a disabled job", step: "backup-jobs", to: to(job, job+", enabled: false")},
		{name: "a new job with a retention", step: "backup-jobs", to: to("jobs: [", `jobs: [{id: noon, schedule: "12:00", storage: nas, vmids: [100], prune: {last: 2}}, `)},
		{name: "a new job", step: "backup-jobs", to: to("jobs: [", `jobs: [{id: weekly, schedule: sun 03:00, storage: nas, vmids: [100]}, `), harmless: true},

		{name: "another preferred node", step: "ha", to: to(group, "nodes: {pve1: 1, pve2: 2, pve3: 1}")},
		{name: "a restricted group", step: "ha", to: to(group, "nodes: {pve2: 1, pve3: 1}, restricted: true", "node: pve1", "node: pve2"), prunes: true},
		{name: "a stopped guest", step: "ha", to: to("state: started", "state: stopped")},
		{name: "the first HA resource", step: "ha", to: to(card+"}", card+", ha: {state: started}}")},
		{name: "a bridge that no node has", step: "guests", to: to(card, "net: [{bridge: vmbr7}]")},
		{name: "a VLAN for the VM", step: "guests", to: to(card, "net: [{bridge: vmbr0, vlan: 40}]")},
		{name: "more memory", step: "guests", to: to("memory: 2048", "memory: 4096"), harmless: true},
		{name: "a new VM", step: "guests", harmless: true, to: to(
			guestList, guestList+"    - {vmid: 101, name: web, node: pve2, disks: [{bus: scsi0, storage: vms, size: 8G}], net: [{bridge: vmbr0}]}\n")},

		{name: "a new node", step: "join", addsNode: true},
		{name: "a QDevice", step: "qdevice", to: to("  networks:", "  corosync: {qdevice: 10.0.10.5}\n  networks:")},
		{name: "upgrades and hosts", step: "hosts", to: to("no-subscription", "no-subscription, upgrade: true, hosts: all"), harmless: true},
		{name: "a watchdog", step: "watchdog", to: to("ha: {groups", "ha: {watchdog: iTCO_wdt, shutdownPolicy: freeze, groups"), harmless: true},
		{name: "exporters", step: "exporter", to: to("  networks:", "  monitoring: {exporter: {install: true}}\n  networks:"), harmless: true},
	}
}

// A seededTrouble is a fault, or a change by hand.
type seededTrouble struct {
	name   string
	steps  string // whose edits it can make harmful
	midRun bool   // it needs no time, so it can also happen between two changes
	do     func(t *testing.T, w *World, node int)
}

func seededTroubles() []seededTrouble {
	const ceph = "ceph-pools ceph-racks ceph-osds"
	calls := func(calls ...string) func(*testing.T, *World, int) {
		return func(t *testing.T, w *World, _ int) { byHand(t, w, calls...) }
	}
	stage := func(old, text string) func(*testing.T, *World, int) {
		return func(_ *testing.T, w *World, node int) {
			file, _, _ := w.Fake.FileOf(node, interfacesFile)
			w.Fake.SetFile(node, interfacesFile+".new", strings.Replace(file, old, text, 1))
		}
	}

	return []seededTrouble{
		{name: "the OSDs of a node are down", steps: ceph + " network", do: crashOSDsOf},
		{name: "the OSDs of pve3 are down", steps: "network", do: func(t *testing.T, w *World, _ int) { crashOSDsOf(t, w, 3) }},
		{name: "OSDs are down, and min_size is 1", steps: "ceph-pools", do: func(t *testing.T, w *World, _ int) {
			for node := 2; node <= len(w.Spec.Spec.Nodes); node++ {
				crashOSDsOf(t, w, node)
			}
			byHand(t, w, "PUT /nodes/pve1/ceph/pool/vms min_size=1")
		}},
		{name: "Ceph is 70 % full", steps: ceph, do: func(_ *testing.T, w *World, _ int) { w.Fake.FillCeph(0.7) }},
		{name: "noout is set", steps: "ceph-racks", do: calls("PUT /cluster/ceph/flags/noout value=1")},
		{name: "a node is off", do: func(t *testing.T, w *World, node int) { must(t, w.Fake.SetNodeDown(node, true)) }},

		{name: "the card for Ceph has no link", steps: "network", do: func(_ *testing.T, w *World, node int) {
			w.Fake.SetSwitchPort(node, "eno2", pvesim.SwitchPort{NoLink: true})
		}},
		{name: "a VLAN is pending, and the switch has none", steps: "network backup-jobs guests", do: func(t *testing.T, w *World, node int) {
			stage("bridge-ports eno1", "bridge-ports eno1.10")(t, w, node)
			w.Fake.SetSwitchPort(node, "eno1", pvesim.SwitchPort{DropsTagged: true})
		}},
		{name: "a change that takes Ceph's card down is pending", steps: "network storages", do: stage("auto eno2\n", "")},
		{name: "HA's services are stopped", steps: "network join", do: func(t *testing.T, w *World, _ int) {
			for i := range w.Spec.Spec.Nodes {
				output(t, w, i+1, "systemctl stop pve-ha-lrm pve-ha-crm")
			}
		}},

		{name: "the storage keeps all backups", steps: "storages backup-jobs", do: calls("PUT /storage/nas prune-backups=keep-all=1")},
		{name: "the job keeps all backups", steps: "storages backup-jobs", do: calls("PUT /cluster/backup/nightly prune-backups=keep-all=1")},
		{name: "the VM is stopped", steps: "ha guests", midRun: true, do: func(t *testing.T, w *World, _ int) {
			if state, _ := w.Fake.ServiceState("vm:100"); state != "" {
				must(t, w.Fake.SetHAState("vm:100", "stopped"))
			} else {
				w.Fake.KillGuest(100)
			}
		}},
		{name: "the VM is on another VLAN", steps: "guests", midRun: true, do: func(_ *testing.T, w *World, _ int) {
			w.Fake.SetConfig(100, "net0", "virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=50")
		}},
		{name: "a node is in maintenance", steps: "ha", do: func(_ *testing.T, w *World, node int) { w.Fake.SetMaintenance(node, true) }},
	}
}

func crashOSDsOf(t *testing.T, w *World, node int) {
	for _, o := range w.Fake.OSDs() {
		if o.Node == w.Fake.Node(node).Name() {
			must(t, w.Fake.CrashOSD(o.ID, false))
		}
	}
}

// A seededSwitch is not ready for some configurations of a node. The old one works on it.
type seededSwitch struct {
	name  string
	port  pvesim.SwitchPort
	cards string
}

func seededSwitches() []seededSwitch {
	const all = "eno1 eno2 eno3 eno4"
	return []seededSwitch{
		{"the free cards have no link", pvesim.SwitchPort{NoLink: true}, "eno3 eno4"},
		{"one free card has no link", pvesim.SwitchPort{NoLink: true}, "eno3"},
		{"the switch has no LACP", pvesim.SwitchPort{NoLACP: true}, all},
		{"the switch has VLANs only on the first card", pvesim.SwitchPort{DropsTagged: true}, "eno2 eno3 eno4"},
		{"the switch has no VLANs", pvesim.SwitchPort{DropsTagged: true}, all},
		{"the switch has small frames", pvesim.SwitchPort{MaxMTU: 1500}, all},
	}
}

// A seededMoment is when a trouble happens.
type seededMoment string

const (
	beforeThePlan seededMoment = "before the plan"
	afterThePlan  seededMoment = "after the plan"
	inTheRun      seededMoment = "at the first write"
)

// A seededInterruption ends a run early.
type seededInterruption string

const (
	oneCtrlC   seededInterruption = "Ctrl-C"
	twoCtrlCs  seededInterruption = "a second Ctrl-C"
	killSignal seededInterruption = "kill -9"
)

// A seededCase is all that a seed draws.
type seededCase struct {
	shape         seededShape
	built, edited seededFile
	edits         []seededEdit

	unready      *seededSwitch // can be nil
	unreadyNodes []int

	trouble *seededTrouble // can be nil
	node    int            // that it hits
	moment  seededMoment

	target, nodes []string
	prune, saved  bool
	accepts       bool // the administrator gives each --accept that a refusal names

	interruption seededInterruption // can be ""
	atWrite      int
}

func drawSeededCase(seed uint64) seededCase {
	r := rand.New(rand.NewPCG(seed, 0))
	c := seededCase{shape: drawSeededShape(r)}
	c.drawEdits(r)
	edit := c.edits[0]

	if switches := seededSwitches(); edit.step == "network" && r.IntN(3) > 0 {
		c.unready = &switches[r.IntN(len(switches))]
		if strings.HasPrefix(edit.name, "MTU") {
			c.unready = &switches[len(switches)-1] // no other one matters to it
		}
		c.unreadyNodes = [][]int{{1}, {2}, {1, 2, 3}}[r.IntN(3)]
	}

	troubles := seededTroubles()
	related := slices.DeleteFunc(seededTroubles(), func(t seededTrouble) bool { return !slices.Contains(strings.Fields(t.steps), edit.step) })
	switch n := r.IntN(10); {
	case n < 5 && len(related) > 0:
		c.trouble = &related[r.IntN(len(related))]
	case n < 7:
		c.trouble = &troubles[r.IntN(len(troubles))]
	}
	c.node = 1 + r.IntN(3)
	c.moment = []seededMoment{beforeThePlan, beforeThePlan, beforeThePlan, afterThePlan}[r.IntN(4)]
	if c.trouble != nil && c.trouble.midRun && r.IntN(3) == 0 {
		c.moment = inTheRun
	}

	if r.IntN(5) < 2 {
		c.target = []string{edit.step}
	}
	if r.IntN(5) == 0 {
		c.nodes = [][]string{{"pve1"}, {"pve2"}, {"pve1", "pve2"}}[r.IntN(3)]
	}
	c.prune = r.IntN(6) == 0 || edit.prunes && r.IntN(4) > 0
	c.saved = r.IntN(4) == 0
	c.accepts = r.IntN(4) == 0
	if r.IntN(5) == 0 {
		c.interruption = []seededInterruption{oneCtrlC, twoCtrlCs, killSignal}[r.IntN(3)]
		c.atWrite = 1 + r.IntN(1+r.IntN(16))
	}
	return c
}

// drawEdits draws one edit that fits the shape, and sometimes a second one of another step.
func (c *seededCase) drawEdits(r *rand.Rand) {
	all := seededEdits()
	c.built = c.shape.file()
	c.edited = c.built
	for count := 1 + r.IntN(4)/3; len(c.edits) < count; {
		e := all[r.IntN(len(all))]
		built, fitsBuilt := c.built.with(e.from...)
		edited, fitsEdited := c.edited.with(slices.Concat(e.from, e.to)...)
		if fitsBuilt && fitsEdited && (len(c.edits) == 0 || c.edits[0].step != e.step) {
			c.built, c.edited = built, edited
			c.edits = append(c.edits, e)
		}
	}
}

// isRoutine reports whether the case is a harmless change of a healthy cluster.
func (c seededCase) isRoutine() bool {
	canHarm := func(e seededEdit) bool { return !e.harmless }
	return c.trouble == nil && c.interruption == "" && !slices.ContainsFunc(c.edits, canHarm)
}

func (c seededCase) String() string {
	text := fmt.Sprintf("cluster: %+v\n", c.shape)
	for _, e := range c.edits {
		text += "edit: " + e.name + "\n"
	}
	if c.unready != nil {
		text += fmt.Sprintf("%s (nodes %v)\n", c.unready.name, c.unreadyNodes)
	}
	if c.trouble != nil {
		text += fmt.Sprintf("%s: %s (pve%d)\n", c.moment, c.trouble.name, c.node)
	}
	text += fmt.Sprintf("flags: --target %v --nodes %v --prune=%t, saved plan: %t, accepts: %t\n", c.target, c.nodes, c.prune, c.saved, c.accepts)
	if c.interruption != "" {
		text += fmt.Sprintf("%s at write %d\n", c.interruption, c.atWrite)
	}
	return text
}
