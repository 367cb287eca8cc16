package provisionproof

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// removeNode is `quorate node remove NODE`. The user answers the question about a dead node with typed.
func removeNode(node, typed string) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		return s.RemoveNode(ctx, provision.NodeChange{Node: node, Ask: func(string) (string, error) { return typed, nil }}, nil)
	}
}

// addNode is `quorate node add` for machine i, with a file that has the first nodes.
func addNode(i, inFile int, typed string, nics ...spec.NIC) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		machine := spec.Node{Name: fmt.Sprint("pve", i), Management: s.Spec.Spec.Nodes[i-1].Management}
		file := *s.Spec
		file.Spec.Nodes = file.Spec.Nodes[:inFile]
		s.Spec = &file
		return s.AddNode(ctx, provision.NodeChange{Node: machine.Name, Ask: func(string) (string, error) { return typed, nil }}, machine, nics)
	}
}

const monitored = `  monitoring:
    user: watch@pve
    token: {secretOut: token}
    exporter: {install: true}
    pager: {nodes: [pve1, pve2, pve3], notify: [me@example.com]}
`

// busyCluster has machines, of which the first ones are a cluster with monitoring. pve3 has guests of each kind.
func busyCluster(t *testing.T, v pvesim.Version, members, machines int, more string) *World {
	t.Helper()
	all := smallFile(t, v, machines, oneOSD, monitored+more)
	w := machinesFor(t, all, v)
	w.Spec = smallFile(t, v, members, oneOSD, monitored+more)
	w.Spec.Spec.Monitoring.Exporter.Secure = new(false) // these tests are not about TLS
	apply(t, w)
	w.Spec = all
	for _, g := range []pvesim.Guest{
		{VMID: 100, Name: "ha"}, {VMID: 101, Name: "web", OnBoot: true}, {VMID: 102, Name: "box", Container: true, OnBoot: true},
		{VMID: 103, Name: "off", Stopped: true},
	} {
		g.Node, g.Storage, g.DiskBytes = 3, "vms", 1<<30
		must(t, w.Fake.AddVM(g))
	}
	must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:100"}))
	w.Fake.AddNodeAffinity("prefer3", map[string]int{"pve3": 2}, false, "vm:100")
	w.Fake.Advance(time.Minute)
	return w
}

func powerOff(t *testing.T, w *World, i int) {
	t.Helper()
	must(t, w.Fake.SetNodeDown(i, true))
	w.Fake.Advance(30 * time.Second)
}

func output(t *testing.T, w *World, node int, line string) string {
	t.Helper()
	code, out, stderr := w.Fake.RunCommand(node, line, "")
	if code != 0 {
		t.Fatalf("%s: %s", line, stderr)
	}
	return out
}

// traces lists where the cluster still has a name or an address of pve3.
func traces(t *testing.T, w *World) (found []string) {
	t.Helper()
	places := w.Fake.EtcPVE(1)
	places["ha/manager_status"] = strings.Replace(places["ha/manager_status"], `"pve3":"gone"`, "", 1) // HA forgets it after an hour
	places["locks"] = fmt.Sprint(w.Fake.Locks(1))
	for _, line := range []string{
		"cat /etc/pve/ceph.conf", "cat /etc/hosts", "ceph osd tree --format json", "ceph quorum_status --format json",
		"pvesh get /nodes/pve1/ceph/mgr", "pvesh get /cluster/replication", "cat " + pager.AlertmanagerUnitFile,
	} {
		places[line] = output(t, w, 1, line)
	}
	old := regexp.MustCompile(`pve3|10\.0\.[12]0\.13\b`)
	for _, name := range slices.Sorted(maps.Keys(places)) {
		if strings.HasPrefix(places[name], "-----BEGIN") { // its random letters can spell the name
			places[name] = ""
		}
		if old.MatchString(name + places[name]) {
			found = append(found, name)
		}
	}
	return found
}

// nodeEnd describes the members, their daemons, OSDs and guests.
func nodeEnd(t *testing.T, w *World) string {
	t.Helper()
	w.Fake.Advance(5 * time.Minute)
	text := fmt.Sprintf("records %v, qdevice %t, monitors", filesBelow(w, 1, "priv/quorate-"), strings.Contains(w.Fake.EtcPVE(1)["corosync.conf"], "device"))
	for i := 1; i <= w.Fake.Size(); i++ {
		if name := fmt.Sprint("pve", i); strings.Contains(output(t, w, 1, "cat /etc/pve/ceph.conf"), "[mon."+name+"]") {
			text += " " + name
		}
	}
	text += ", pagers"
	for i := 1; i <= w.Fake.Size(); i++ {
		if _, runs := w.Fake.Runs(i, "quorate-relay"); runs && w.Fake.Hears(1, i) {
			text += fmt.Sprint(" pve", i)
		}
	}
	text += ", OSDs"
	for _, o := range w.Fake.OSDs() {
		text += fmt.Sprintf(" %s:%t", o.Node, o.Up && o.In)
	}
	text += ", running"
	for vmid := 100; vmid < 110; vmid++ {
		if _, runs := w.Fake.GuestNode(vmid); runs {
			text += fmt.Sprint(" ", vmid)
		}
	}
	return text + ", " + regexp.MustCompile(`HEALTH_\w+`).FindString(output(t, w, 1, "pvesh get /nodes/pve1/ceph/status"))
}

func endsAs(t *testing.T, w *World, want string) {
	t.Helper()
	if have := nodeEnd(t, w); have != want {
		t.Errorf("the cluster has\n%s, want\n%s", have, want)
	}
}

const withoutPVE3 = "records [], qdevice false, monitors pve1 pve2 pve4, pagers pve1 pve2 pve4, OSDs pve1:true pve2:true pve4:true, running 100 101 102, HEALTH_OK"

func TestNothingIsLeftOfADeadNode(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		w := busyCluster(t, v, 4, 4, "  corosync: {qdevice: 10.0.10.5}\n")
		must(t, w.Fake.AddVM(pvesim.Guest{VMID: 104, Node: 3, DiskBytes: 1 << 30, OnBoot: true}))
		addZFSGuest(t, w)
		w.Fake.AddReplication(105, 2, noon)
		replicate(w, 2, noon, 0, 1)
		powerOff(t, w, 3)
		before := len(w.Writes())
		expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "restore vm:104", "start vm:105", "start vm:103 (off) if it ran before",
			"vm:101 (web) to another node", "vm:105 to pve2",
			"spec.nodes: remove pve3", "spec.ceph.monitors: [pve1, pve2, pve4]", "spec.monitoring.pager.nodes: [pve1, pve2, pve4]", "qdevice: none")
		writes := w.Writes()[before:]
		inThisOrder(t, writes, "etc-pve.tar.gz", "101.conf", "startall", "mon remove pve3", "POST /nodes/pve4/ceph/mon", "osd out 2", "osd purge 2",
			"DELETE /cluster/config/nodes/pve3", "qdevice remove", "rm -rf /etc/pve/nodes/pve3")
		if node, _ := w.Fake.GuestNode(105); node != "pve2" || sent(writes, "100.conf") >= 0 {
			t.Errorf("the guest with a replica on pve2 is on %s, or the file of the HA guest was moved", node)
		}
		endsAs(t, w, withoutPVE3)
		if found := traces(t, w); len(found) > 0 {
			t.Errorf("pve3 is still in %q", found)
		}
		expect(t, w, removeNode("pve3", ""), operation.ExitOK, "pve3 is not in the cluster", "Nothing to change")
	}
}

func TestALivingNodeLeavesWithoutALossOfRedundancy(t *testing.T) {
	testkit.Slow(t)
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	before := len(w.Writes())
	expect(t, w, removeNode("pve3", ""), operation.ExitOK, "erase the disks of pve3")
	inThisOrder(t, w.Writes()[before:], "PUT /cluster/ha/rules/prefer3", "/101/migrate", "POST /nodes/pve4/ceph/mon", "mon remove pve3", "osd out 2",
		"stop ceph-osd@2", "osd purge 2", "authkey", "poweroff", "DELETE /cluster/config/nodes/pve3")
	endsAs(t, w, withoutPVE3)
	if found := traces(t, w); len(found) > 0 || w.Fake.HasCorosyncKey(3) {
		t.Errorf("pve3 is still in %q, or has its key", found)
	}
}

func TestANodeIsNotRemovedWhileThatCouldDoHarm(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	refused(t, w, removeNode("pve3", "pve3"), "the data of its OSDs cannot move", "first add a node")
	expect(t, w, removeNode("../priv", ""), operation.ExitUsage, "is not the name of a node")

	// Only its corosync is cut off.
	if code, _, stderr := w.Fake.RunCommand(3, "nft -f -", "table inet quorate_drill {\n\tchain in { type filter hook input priority -300; udp dport 5404-5412 drop; }\n}\n"); code != 0 {
		t.Fatal(stderr)
	}
	w.Fake.Advance(30 * time.Second)
	refused(t, w, removeNode("pve3", "pve3"), "pve3 still answers: osd.2 is up, its Ceph monitor is in quorum, 10.0.10.13 answers a ping")

	powerOff(t, w, 3)
	refused(t, w, removeNode("pve3", "pve2"), "not confirmed")
	unasked := func(ctx context.Context, s *provision.Session) (int, error) {
		s.Confirm = nil
		return removeNode("pve3", "pve3")(ctx, s)
	}
	refused(t, w, unasked, "confirm this with --stays-off pve3")
	must(t, w.Fake.CrashOSD(1, false))
	refused(t, w, removeNode("pve3", "pve3"), "has 1 of the 2 complete copies")
	output(t, w, 2, "systemctl start ceph-osd@1")
	w.Fake.Advance(time.Minute)

	// It comes back while the command runs.
	o := start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "quorate-remove-pve3.json.new-quorate") {
			return w.Fake.SetNodeDown(3, false)
		}
		return nil
	})
	o.must(t, operation.ExitPartial)
	if node, _ := w.Fake.GuestNode(101); node != "pve3" || sent(w.Writes(), "purge") >= 0 || !strings.Contains(o.said, "still answers") {
		t.Errorf("guest 101 is on %s\n%s", node, o.said)
	}

	powerOff(t, w, 3)
	w.Fake.FailStart("vm:101", true)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitVerify, "vm:101 (web) did not start", "Ceph keeps only 2 monitors", "one copy less until you add OSDs",
		"the cluster has no quorum if one of its two nodes fails")
}

func TestASecondFaultStopsTheRemovalOfANode(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 4, 4, "")
	died := false
	start(t.Context(), t, w, removeNode("pve3", ""), func(what string, _ bool) error {
		if died || !strings.Contains(what, "stop ceph-osd@2") {
			return nil
		}
		died = true
		return w.Fake.CrashOSD(0, true)
	}).must(t, operation.ExitPartial, "osd.0 failed while this command ran")
	w.Fake.Advance(10 * time.Second)
	if old := osdOn(t, w, "S00301"); !old.Up || sent(w.Writes(), "poweroff") >= 0 {
		t.Errorf("the OSD of the node is %+v after %v", old, w.Writes())
	}
}

func TestANewMachineGetsWhatTheOthersHave(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		w := busyCluster(t, v, 3, 4, "")
		taken := spec.NIC{Address: netip.MustParseAddr("10.0.20.12")}
		refused(t, w, addNode(4, 3, "", taken), "pve4 is to get the address 10.0.20.12, but pve2 has it")
		refused(t, w, addNode(4, 3, "", spec.NIC{Address: netip.MustParseAddr("10.0.20.40"), Port: "bond0"}), "--nic 10.0.20.40=PORT")
		before := len(w.Writes())
		expect(t, w, addNode(4, 3, ""), operation.ExitOK, "install Ceph squid", "pve4 has no OSDs",
			"    - name: pve4\n      management: 10.0.10.14\n      nics:\n        mgmt: {address: \"10.0.10.14\", port: eno1}\n        storage: {address: \"10.0.20.14\", port: eno2}")
		for _, write := range w.Writes()[before:] {
			if regexp.MustCompile(`/nodes/pve[123]/(network|apt)`).MatchString(write) {
				t.Errorf("a member was changed: %s", write)
			}
		}
		if _, runs := w.Fake.Runs(4, "quorate"); !runs {
			t.Error("the new node has no exporter")
		}
		w.Spec.Spec.Nodes[3].OSDs = nil
		expect(t, w, plainApply, operation.ExitOK, "Nothing to change") // the file with the new node, also its MTU
		expect(t, w, addNode(4, 4, ""), operation.ExitOK, "pve4 is in the cluster already", "Nothing to change")
	}
}

// reinstalled is a cluster whose pve3 has got a new boot disk.
func reinstalled(t *testing.T, members int, more string) *World {
	w := busyCluster(t, pvesim.V93, members, members, more)
	powerOff(t, w, 3)
	output(t, w, 1, "ceph osd set-group noout pve3")
	w.Fake.Advance(10 * time.Minute)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(time.Minute)
	return w
}

func TestAReinstalledNodeKeepsItsOSDs(t *testing.T) {
	w := reinstalled(t, 4, "  corosync: {qdevice: 10.0.10.5}\n")
	oldKeys := w.Fake.EtcPVE(1)["priv/authorized_keys"]
	refused(t, w, addNode(3, 4, "no"), "not confirmed")
	before := len(w.Writes())
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK, "start osd.2 with the data on its disk")
	writes := w.Writes()[before:]
	inThisOrder(t, writes, "PUT /nodes/pve3/network", "mon remove pve3", "DELETE /cluster/config/nodes/pve3", "qdevice remove", "POST /cluster/config/join",
		"pveceph install", "activate 2", "unset-group noout pve3", "POST /nodes/pve3/ceph/mon", "startall", "qdevice setup")
	for _, never := range []string{"purge", "zap", "wipedisk", "osd out", "POST /nodes/pve3/ceph/osd", "/ha/rules"} {
		if sent(writes, never) >= 0 {
			t.Errorf("%s was sent", never)
		}
	}
	endsAs(t, w, "records [], qdevice true, monitors pve1 pve2 pve3, pagers pve1 pve2 pve3, OSDs pve1:true pve2:true pve3:true pve4:true, running 100 101 102, HEALTH_OK")
	oldKey := regexp.MustCompile(`.* root@pve3`).FindString(oldKeys)
	if keys := w.Fake.EtcPVE(1)["priv/authorized_keys"]; oldKey == "" || strings.Contains(keys, oldKey) || strings.Count(keys, "root@pve3") != 1 {
		t.Errorf("the keys were\n%sand are\n%s", oldKeys, keys)
	}
}

// The machine is the last node in the file of `node add`. Another order in the files of the pagers would restart them all.
func TestAReinstalledNodeLeavesTheOtherPagersAlone(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	powerOff(t, w, 2)
	must(t, w.Fake.Reinstall(2))
	w.Fake.Advance(5 * time.Minute)
	said := expect(t, w, addNode(2, 3, "pve2"), operation.ExitOK, "pve2: start quorate-alertmanager").said
	if strings.Contains(said, "restart quorate-alertmanager") || strings.Contains(said, "pve3: start quorate-alertmanager") {
		t.Errorf("the pager of pve3 was restarted:\n%s", said)
	}
	expect(t, w, plainApply, operation.ExitOK, "Nothing to change")
}

func nodeScenarios() []scenario {
	four := func(t *testing.T) *World {
		return busyCluster(t, pvesim.V93, 4, 4, "  corosync: {qdevice: 10.0.10.5}\n")
	}
	dead := func(t *testing.T) *World {
		w := four(t)
		powerOff(t, w, 3)
		return w
	}
	removed := func(t *testing.T, w *World) string { return fmt.Sprint(nodeEnd(t, w), traces(t, w)) }
	return []scenario{
		{"remove a dead node", dead, removeNode("pve3", "pve3"), removed},
		{"remove a living node", four, removeNode("pve3", ""), removed},
		{"remove a node with frozen guests", neverBack, removeNode("pve3", "pve3"), func(t *testing.T, w *World) string {
			return removed(t, w) + haStates(w, 100, 104, 105, 106)
		}},
		{"add a node", func(t *testing.T) *World { return busyCluster(t, pvesim.V93, 3, 4, "") }, addNode(4, 3, ""), nodeEnd},
		{"add a reinstalled node", func(t *testing.T) *World { return reinstalled(t, 3, "") }, addNode(3, 3, "pve3"), nodeEnd},
	}
}

func TestKilledAnywhereANodeCommandConverges(t *testing.T) {
	testkit.Slow(t)
	for _, s := range testkit.Sample(t, nodeScenarios(), testkit.Effort()) {
		t.Run(s.name, func(t *testing.T) { proveKills(t, s) })
	}
}

func TestAFailedReadStopsTheRemovalOfANode(t *testing.T) {
	testkit.Slow(t)
	for _, s := range testkit.Sample(t, nodeScenarios()[:2], 1) {
		t.Run(s.name, func(t *testing.T) {
			proveFailedReads(t, s, "osd purge", "mon remove", "DELETE /cluster/config/nodes", "rm -rf /etc/pve", "poweroff")
		})
	}
}
