package provisionproof

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAGuestGoesUnderHAOnlyIfItCanStartElsewhere(t *testing.T) {
	const ha = ", ha: {state: started, group: web}"
	w := busyWorld(t, pvesim.V93, ha, "")
	w.Fake.StartGuest(100)
	addPCIDevice(w, 100)
	addBindMount(w, 201)
	w.Fake.Advance(time.Minute)

	w.Spec = busyFile(t)
	refusedFor(t, w, "", "HAFailoverImpossible", "vm:100 (db) gets no failover: if pve1 fails, it stays off: the PCI device")
	container := []string{ha, "", "  backup:", "  containers: [{vmid: 201, ha: {state: started}}]\n  backup:"}
	w.Spec = busyFile(t, container...)
	refusedFor(t, w, "", "HAFailoverImpossible", "ct:201 (dns) gets no failover: if pve1 fails, it stays off: /srv/media (mp0) does not exist")

	for node := 2; node <= 3; node++ {
		w.Fake.SetFile(node, "/srv/media/other", "")
	}
	expect(t, w, showPlan, operation.ExitOK, "ct:201 (dns) gets a failover with a drawback: /srv/media (mp0) can have other data")

	// With its node, the VM starts again. A further node in its group takes that away.
	const all = "nodes: {pve1: 2, pve2: 1, pve3: 1}"
	w.Spec = busyFile(t, all, "nodes: {pve1: 2}, restricted: true")
	expect(t, w, applyYes(""), operation.ExitOK)
	w.Fake.Advance(time.Minute)
	w.Spec = busyFile(t, all, all+", restricted: true")
	refusedFor(t, w, "", "HAFailoverImpossible")
}

func TestTheStartOfAnHAGuestNamesItsMissingFailover(t *testing.T) {
	for _, state := range []string{"stopped", "disabled"} {
		w := busyWorld(t, pvesim.V93, "state: started", "state: "+state)
		w.Spec = busyFile(t)
		expect(t, w, showPlan, operation.ExitOK).mustNotSay(t, "failover")

		addPCIDevice(w, 100)
		w.Fake.Advance(time.Minute)
		expect(t, w, applyYes(""), operation.ExitOK, "vm:100 (db) gets no failover: if pve1 fails, it stays off: the PCI device")
	}
}

func TestTheFirstHAGuestOfANodeNeedsQuorumAfterALoss(t *testing.T) {
	testkit.Slow(t)
	shape := seededShape{Version: pvesim.V93, Nodes: 2, Links: 1, Container: true}
	w := shape.build(t, shape.file())
	underHA, _ := shape.file().with("net: [{bridge: vmbr0}]", "net: [{bridge: vmbr0}], ha: {state: started}")

	w.Spec = underHA.parse(t, 2)
	o := refusedFor(t, w, "", "QuorumWouldBeLost", "ct:201 (dns) would not survive the loss of pve2: pve1 has an HA guest, so it resets itself")
	o.mustNotSay(t, "vm:200")

	stopped, _ := underHA.with("state: started", "state: stopped")
	w.Spec = stopped.parse(t, 2)
	refusedFor(t, w, "", "QuorumWouldBeLost", "ct:201 (dns) would not survive the loss of pve2")

	w.Spec = underHA.parse(t, 3)
	expect(t, w, showPlan, operation.ExitOK).mustNotSay(t, "would not survive")
	withDevice, _ := underHA.with("  networks:", "  corosync: {qdevice: 10.0.10.5}\n  networks:")
	w.Fake.AuthorizeAtQDevice(1)
	w.Spec = withDevice.parse(t, 2)
	expect(t, w, applyYes(""), operation.ExitOK, "create HA resource vm:100")
}

func TestANodeThatIsOffOnlyNamesTheResetOfAnother(t *testing.T) {
	w := busyWorld(t, pvesim.V93, ", ha: {state: started, group: web}", "")
	must(t, w.Fake.SetNodeDown(2, true))
	w.Fake.Advance(5 * time.Minute)
	w.Spec = busyFile(t)
	expect(t, w, planWith("--target ha"), operation.ExitOK, "ct:201 (dns) would not survive the loss of pve3")
}

func TestAPoolKeepsSurvivingTheLossOfANode(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, "minSize: 2", "minSize: 3")
	refusedFor(t, w, "", "PGsWouldGoOffline", "vm:200 (mail) would not survive the loss of pve1, pve2 or pve3: pool vms needs 3 of its 3 copies")

	byOSD := []string{"minSize: 2", "minSize: 2, failureDomain: osd"}
	secondOSD := []string{"S00101}", "S00101}, {byId: ata-FAKE_SSD_S00102}"}
	const twoCopies = "vm:200 (mail) would not survive the loss of pve1: pool vms needs 2 of its 3 copies, and one node can have 2"
	w.Spec = busyFile(t, append(byOSD, secondOSD...)...)
	refusedFor(t, w, "", "PGsWouldGoOffline", twoCopies)

	w.Spec = busyFile(t, byOSD...)
	expect(t, w, applyYes(""), operation.ExitOK)
	w.Fake.Advance(10 * time.Minute)
	w.Spec = busyFile(t, append(byOSD, secondOSD...)...)
	refusedFor(t, w, "", "PGsWouldGoOffline", twoCopies)
	expect(t, w, applyYes("--accept PGsWouldGoOffline"), operation.ExitOK)

	w.Spec = busyFile(t, append(append(byOSD, secondOSD...), "memory: 2048", "memory: 4096")...)
	expect(t, w, showPlan, operation.ExitOK).mustNotSay(t, "would not survive")
}

func TestAJobFollowsAFailover(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true", "vmids: [100, 201]")
	pinned := []string{"all: true", "vmids: [100, 201], node: pve1"}
	w.Spec = busyFile(t, pinned...)
	refusedFor(t, w, "", "BackupsWouldEnd", "vm:100 (db) is not backed up to nas after a failover to pve2 or pve3").mustNotSay(t, "ct:201")
	expect(t, w, applyYes("--accept no-backup"), operation.ExitOK)

	w.Spec = busyFile(t, append(pinned, "  backup:", "  containers: [{vmid: 201, ha: {state: started}}]\n  backup:")...)
	expect(t, w, applyYes(""), operation.ExitOK, "ct:201 (dns) is not backed up to nas after a failover").mustNotSay(t, "vm:100 (db) is not")
}

func TestASecondJobDoesNotHideThatAJobNoLongerFollowsAFailover(t *testing.T) {
	withJobs := func(first, second string) []string {
		return []string{"all: true}", "vmids: [100]" + first + "}, {id: quick, schedule: '05:00', storage: local, vmids: [100], prune: {last: 1}" + second + "}"}
	}
	w := busyWorld(t, pvesim.V93, "all: true", "vmids: [100]")
	w.Fake.FillStorage("local", 100<<30, 0, 0)
	w.Fake.Advance(time.Minute)
	w.Spec = busyFile(t, withJobs("", ", node: pve1")...)
	expect(t, w, showPlan, operation.ExitOK).mustNotSay(t, "failover")

	w.Spec = busyFile(t, withJobs("", "")...)
	expect(t, w, applyYes(""), operation.ExitOK)
	w.Spec = busyFile(t, withJobs(", node: pve1", "")...)
	refusedFor(t, w, "", "BackupsWouldEnd", "vm:100 (db) is not backed up to nas after a failover to pve2 or pve3")
}

func TestAVMGetsNoValuesWithWhichItCannotStart(t *testing.T) {
	cores := func(n string) []string { return []string{"memory: 2048", "memory: 2048, cpu: {cores: " + n + "}"} }
	w := busyWorld(t, pvesim.V93, cores("8")...)
	w.Fake.SetConfig(100, "vcpus", "6")
	w.Spec = busyFile(t, cores("4")...)
	refusedFor(t, w, "", "CPUMissing", "vm:100 (db) cannot start again: its option vcpus is 6")
	w.Spec = busyFile(t, cores("6")...)
	expect(t, w, showPlan, operation.ExitOK)

	w.Spec = busyFile(t, "memory: 2048", "memory: 64")
	refusedFor(t, w, "", "NotEnoughMemory", "vm:100 (db) cannot start again: 64 MiB of memory are too little")
	run := planWith("")
	advice.Follow(t, "could not start with this memory", attempt(t, w, &run), func(advice.Reason) { w.Spec.Spec.Guests[0].Memory = 4096 })

	for fields, code := range map[string]string{
		"memory: 96":             "NotEnoughMemory",
		"memory: 640G":           "NotEnoughMemory",
		"cpu: {cores: 64}":       "CPUMissing",
		"net: [{bridge: vmbr7}]": "BridgeMissing",
	} {
		w.Spec = busyFile(t, "  guests:\n", "  guests:\n    - {vmid: 101, name: web, node: pve2, "+fields+"}\n")
		refusedFor(t, w, "", code, "vm:101 (web) cannot start: ")
	}
}

func TestAJobDoesNotFillItsStorage(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.FillStorage("local", 100<<30, 10<<30, 0)
	w.Fake.Advance(time.Minute)
	withJob := func(fields string) {
		w.Spec = busyFile(t, "all: true}", "all: true}, {id: quick, storage: local, vmids: [200], "+fields+"}")
	}

	const fills = "the backups can fill storage local (100.0 GiB)"
	withJob("schedule: hourly")
	refusedFor(t, w, "", "StorageFull", "cannot create backup job quick", fills)
	withJob("schedule: hourly, prune: {last: 120}")
	expect(t, w, showPlan, operation.ExitOK, fills)
	withJob("schedule: hourly, prune: {last: 24}")
	expect(t, w, showPlan, operation.ExitOK).mustNotSay(t, "can fill")
}

func TestAWeeklyJobNeedsNoMoreRoomOnAnotherDay(t *testing.T) {
	days := []string{"mon", "tue", "wed", "thu", "fri", "sat", "sun"}
	w := busyWorld(t, pvesim.V93, `"02:00"`, "sun 02:00")
	w.Fake.FillStorage("nas", 100<<30, 99<<30, 0)
	for i, day := range days {
		byHand(t, w, "PUT /cluster/backup/nightly schedule="+day)
		w.Fake.Advance(time.Minute)
		w.Spec = busyFile(t, `"02:00"`, days[(i+1)%len(days)])
		expect(t, w, showPlan, operation.ExitOK, "1 to change").mustNotSay(t, "can fill")
	}
}

func TestACopiedEntryGetsNoAddressOfALiveGuest(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetConfig(200, "net0", "virtio=BC:24:11:00:02:00,bridge=vmbr0")
	w.Fake.SetConfig(201, "net0", "name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:02:01,ip=10.0.10.81/24")
	const cloudInit = "disks: [{bus: scsi0, storage: vms, size: 8G}], cloudInit: {sshKeys: [" + seededKey + "], address: "
	for fields, want := range map[string]string{
		`net: [{bridge: vmbr0, mac: "bc:24:11:00:02:00"}]`:        "vm:200 (mail) and vm:101 (web) both have the MAC address BC:24:11:00:02:00",
		"net: [{bridge: vmbr0}], " + cloudInit + "10.0.10.81/24}": "ct:201 (dns) and vm:101 (web) both have the address 10.0.10.81",
	} {
		w.Spec = busyFile(t, "  guests:\n", "  guests:\n    - {vmid: 101, name: web, node: pve2, "+fields+"}\n")
		expect(t, w, withPreflight(applyYes("")), operation.ExitPreflight, "error: GuestAddresses: "+want)
		start(t.Context(), t, w, withPreflight(applyYes("")), failing("tar")).must(t, operation.ExitPreflight, want)
	}
}

func TestAVMWithItsMACAddressInTheFileCanBeRenamed(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Fake.SetConfig(200, "net0", "virtio=BC:24:11:00:02:00,bridge=vmbr0")
	withMAC := func(mac string) {
		w.Spec = busyFile(t, "  guests:\n", "  guests:\n    - {vmid: 200, name: post, node: pve3, net: [{bridge: vmbr0, mac: \""+mac+"\"}]}\n")
	}
	withMAC("BC:24:11:00:09:09")
	expect(t, w, withPreflight(applyYes("")), operation.ExitPreflight, "VMIDFree")
	refused(t, w, applyYes(""), "has this VMID")
	withMAC("BC:24:11:00:02:00")
	expect(t, w, withPreflight(applyYes("")), operation.ExitOK, "name mail → post")
}

func TestARunThatAddsAFailoverDoesNotStopAtItsJob(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true", "vmids: [100]", ", ha: {state: started, group: web}", "")
	w.Spec = busyFile(t, "all: true", "vmids: [100], node: pve1")
	expect(t, w, applyYes(""), operation.ExitOK, "vm:100 (db) is not backed up to nas after a failover")
}
