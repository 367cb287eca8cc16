package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	withQDevice = "  corosync: {qdevice: 10.0.10.5}\n"
	allFourBack = "monitors pve1 pve2 pve3, pagers pve1 pve2 pve3, OSDs pve1:true pve2:true pve3:true pve4:true, running 100 101 102, HEALTH_OK"
)

func TestNodeAddRemovesOnlyAQuorumDeviceThatItCanAddAgain(t *testing.T) {
	w := reinstalled(t, 4, withQDevice)
	add := addNode(3, 4, "pve3")
	w.Fake.SetQDevice("witness")
	refused(t, w, add, "corosync.conf has the name witness")
	w.Fake.SetQDevice("10.0.10.5")
	w.Fake.AuthorizeAtQDevice(3)
	refused(t, w, add, "no node can log in to 10.0.10.5 as root", "Permission denied", "`ssh-copy-id -i /root/.ssh/id_rsa root@10.0.10.5`",
		"`pvecm delnode pve3` and `pvecm qdevice remove`")

	w.Fake.AuthorizeAtQDevice(4)
	repair := w.Fake.Inject(pvesim.Rule{Command: "qdevice setup", Status: 255, Reason: "No route to host"})
	expect(t, w, add, operation.ExitPartial, "No route to host", "failed: qdevice; not started: finish\n")
	if end := nodeEnd(t, w); !strings.HasSuffix(end, "qdevice false, "+allFourBack) {
		t.Errorf("only the quorum device may be missing: %s", end)
	}
	repair()
	expect(t, w, add, operation.ExitOK)
	endsAs(t, w, "records [], qdevice true, "+allFourBack)
}

func TestTheQuorumDeviceReturnsAlsoIfTheOSDsDoNot(t *testing.T) {
	w := reinstalled(t, 4, withQDevice)
	w.Fake.Inject(pvesim.Rule{Command: "activate 2", Status: 1, Reason: "Input/output error"})
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitPartial, "Input/output error", "failed: ceph-osds;")
	if end := nodeEnd(t, w); !strings.Contains(end, "qdevice true") {
		t.Error(end)
	}
}

func TestANodeWithTheQuorumDeviceIsNotRemoved(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 4, 4, withQDevice)
	w.Fake.SetQDevice("10.0.10.13")
	powerOff(t, w, 4) // pve1 and pve2 have 2 of 5 votes
	refused(t, w, removeNode("pve3", ""), "the quorum device runs on pve3; run corosync-qnetd outside the cluster")
}

func TestTheLoginToANewQuorumDeviceIsTriedBeforeTheFirstChange(t *testing.T) {
	w := twoMachines(t, pvesim.V93, "")
	w.Fake.AuthorizeAtQDevice(2)
	refused(t, w, applyChecked, "run `ssh-copy-id -i /root/.ssh/id_rsa root@10.0.10.5` on pve1")

	w.Fake.AuthorizeAtQDevice(1)
	expect(t, w, applyChecked, operation.ExitOK)
}
