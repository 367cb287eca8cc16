package provisionproof

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	noon = 1767182400 // 2025-12-31 12:00:00 UTC
	hour = 3600
)

// addZFSGuest gives pve3 the guest 105, with two disks on ZFS.
func addZFSGuest(t *testing.T, w *World) {
	t.Helper()
	output(t, w, 1, "pvesh create /storage --storage tank --type zfspool --pool tank/vm --content images")
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 105, Node: 3, Storage: "tank", DiskBytes: 1 << 30, OnBoot: true}))
	w.Fake.SetConfig(105, "scsi1", "tank:vm-105-disk-1,size=1G")
}

// replicate gives a node the state that some disks of guest 105 had at a time.
func replicate(w *World, node int, at int64, disks ...int) {
	for _, disk := range disks {
		w.Fake.AddReplicaSnapshot(node, fmt.Sprint("tank/vm/vm-105-disk-", disk), "105-0", at)
	}
}

// withTwoJobs is a cluster in which 105-0 replicates to pve2, and 105-1 to pve4. Neither has sent anything.
func withTwoJobs(t *testing.T, members int) *World {
	t.Helper()
	w := busyCluster(t, pvesim.V93, members, members, "")
	addZFSGuest(t, w)
	w.Fake.AddReplication(105, 2, 0)
	w.Fake.AddReplication(105, 4, 0)
	return w
}

// withNewerSecondReplica is withTwoJobs after the death of pve3.
func withNewerSecondReplica(t *testing.T, members int) *World {
	t.Helper()
	w := withTwoJobs(t, members)
	replicate(w, 2, noon-20*hour, 0, 1)
	replicate(w, 4, noon, 0, 1)
	powerOff(t, w, 3)
	return w
}

func endsOnWithoutJobs(t *testing.T, w *World, want string) {
	t.Helper()
	node, runs := w.Fake.GuestNode(105)
	if jobs := output(t, w, 1, "pvesh get /cluster/replication"); node != want || runs || strings.Contains(jobs, "105-") {
		t.Errorf("guest 105 is on %s (runs: %t), want it off on %s without jobs: %s", node, runs, want, jobs)
	}
}

func TestAGuestOfADeadNodeGetsItsNewestCompleteReplica(t *testing.T) {
	for _, tt := range []struct {
		name   string
		second func(*World) // pve2 has both disks as of 10:00
		node   string
		says   []string
	}{
		{"the second is newer", func(w *World) { replicate(w, 4, noon, 0, 1) }, "pve4",
			[]string{"the replica on pve4 is from 2025-12-31 12:00:00 UTC", "the replica on pve2 is from 2025-12-31 10:00:00 UTC"}},
		{"the second lacks a disk", func(w *World) { replicate(w, 4, noon, 0) }, "pve2",
			[]string{"the replica on pve4 is from 2025-12-31 12:00:00 UTC, and lacks tank:vm-105-disk-1"}},
		{"the second was interrupted", func(w *World) {
			replicate(w, 4, noon-3*hour, 0, 1)
			replicate(w, 4, noon, 0)
		}, "pve2", []string{"the replica on pve4 is from 2025-12-31 09:00:00 UTC, but an interrupted replication has left tank:vm-105-disk-0 newer"}},
		{"a disk is not replicated", func(w *World) {
			replicate(w, 4, noon, 0, 1)
			w.Fake.SetConfig(105, "scsi2", "tank:vm-105-disk-2,replicate=0")
			replicate(w, 4, noon-99*hour, 2)
		}, "pve4", []string{"vm:105 has no complete replica", "12:00:00 UTC, and lacks tank:vm-105-disk-2"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := withTwoJobs(t, 4)
			replicate(w, 2, noon-2*hour, 0, 1)
			tt.second(w)
			powerOff(t, w, 3)
			expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, append(tt.says, "vm:105 to "+tt.node)...)
			endsOnWithoutJobs(t, w, tt.node)
			inThisOrder(t, w.Writes(), "DELETE /cluster/replication/105-0", "DELETE /cluster/replication/105-1", "105.conf")
		})
	}
}

func TestAJobThatHasSentNothingIsNoReplica(t *testing.T) {
	testkit.Slow(t)
	w := withTwoJobs(t, 4)
	powerOff(t, w, 3)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "restore vm:105 from a backup").mustNotSay(t, "start vm:105")
}

func TestAnInterruptedRemovalStillFindsTheNewestReplica(t *testing.T) {
	testkit.Slow(t)
	for _, before := range []string{"DELETE /cluster/replication/105-1", "/nodes/pve4/qemu-server/105.conf", "startall"} {
		t.Run(before, func(t *testing.T) {
			w := withNewerSecondReplica(t, 4)
			start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, reads bool) error {
				if !reads && strings.Contains(what, before) {
					return errors.New("interrupted")
				}
				return nil
			}).must(t, operation.ExitPartial)
			if node, _ := w.Fake.GuestNode(105); node != "pve3" {
				endsOnWithoutJobs(t, w, "pve4")
			}
			expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "start vm:105 on pve4", "the replica on pve4 is from 2025-12-31 12:00:00 UTC")
			endsOnWithoutJobs(t, w, "pve4")
		})
	}
}

func TestAReplicaThatCannotBeReadStopsTheRemoval(t *testing.T) {
	testkit.Slow(t)
	w := withNewerSecondReplica(t, 5)
	before := len(w.Writes())
	start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "zfs list") {
			return &nodes.CommandError{Command: what, Code: 1, Stderr: "cannot open 'tank/vm': dataset does not exist"}
		}
		return nil
	}).must(t, operation.ExitError, "the replica on pve2 cannot be read", "dataset does not exist")
	if wrote := w.Writes()[before:]; len(wrote) > 0 {
		t.Errorf("the command sent %v", wrote)
	}
	powerOff(t, w, 4)
	refused(t, w, removeNode("pve3", "pve3"), "the replica on pve4 cannot be read: the node is offline", "`pvesr delete 105-1 --force`")
}

func TestTheJobsOfAGuestThatHAMovesAreRemovedFirst(t *testing.T) {
	testkit.Slow(t)
	w := withTwoJobs(t, 4)
	replicate(w, 2, noon-20*hour, 0, 1)
	replicate(w, 4, noon, 0, 1)
	must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:105"}))
	w.Fake.AddNodeAffinity("prefer2", map[string]int{"pve3": 2, "pve2": 1}, false, "vm:105")
	w.Fake.Advance(time.Minute)
	powerOff(t, w, 3)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "check the data of vm:105: it has moved to pve2", "the replica on pve4 is from 2025-12-31 12:00:00 UTC")
	if jobs := output(t, w, 1, "pvesh get /cluster/replication"); strings.Contains(jobs, "105-") {
		t.Errorf("a job is left: %s", jobs)
	}
}

func TestNodeAddNamesTheNewestReplica(t *testing.T) {
	testkit.Slow(t)
	w := withNewerSecondReplica(t, 4)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(5 * time.Minute)
	start(t.Context(), t, w, addNode(3, 4, "pve3"), func(what string, _ bool) error {
		if strings.Contains(what, "mon remove") {
			return errors.New("interrupted")
		}
		return nil
	}).must(t, operation.ExitPartial)
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK, "the replica on pve4 is from 2025-12-31 12:00:00 UTC",
		"`pvesr delete 105-0 --force`, `pvesr delete 105-1 --force`, `mv /etc/pve/nodes/pve3/qemu-server/105.conf /etc/pve/nodes/pve4/qemu-server/105.conf`",
	).mustNotSay(t, "from a backup")
}

func TestAReplicaThatIsAsNewAsAnotherIsNotReportedAsWorse(t *testing.T) {
	testkit.Slow(t)
	w := withTwoJobs(t, 4)
	replicate(w, 2, noon, 0, 1)
	replicate(w, 4, noon, 0, 1)
	must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:105"}))
	w.Fake.AddNodeAffinity("prefer4", map[string]int{"pve3": 2, "pve4": 1}, false, "vm:105")
	w.Fake.Advance(time.Minute)
	powerOff(t, w, 3)
	expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK).mustNotSay(t, "does not have its best replica")
	if node, _ := w.Fake.GuestNode(105); node != "pve4" {
		t.Errorf("guest 105 is on %s", node)
	}
}

func TestTheRefusalNamesAWayOnIfAReplicaIsLostAfterItsJobWasRemoved(t *testing.T) {
	w := withNewerSecondReplica(t, 5)
	start(t.Context(), t, w, removeNode("pve3", "pve3"), func(what string, reads bool) error {
		if !reads && strings.Contains(what, "/nodes/pve4/qemu-server/105.conf") {
			return errors.New("interrupted")
		}
		return nil
	}).must(t, operation.ExitPartial)
	powerOff(t, w, 4)
	const move = "mv /etc/pve/nodes/pve3/qemu-server/105.conf /etc/pve/nodes/pve2/qemu-server/105.conf"
	refused(t, w, removeNode("pve3", "pve3"), "the replica on pve4 cannot be read", "`"+move+"`")
}

func TestAJobToARemovedNodeLeavesNoSnapshots(t *testing.T) {
	testkit.Slow(t)
	for _, dead := range []bool{true, false} {
		w := busyCluster(t, pvesim.V93, 4, 4, "")
		output(t, w, 1, "pvesh create /storage --storage tank --type zfspool --pool tank/vm --content images")
		must(t, w.Fake.AddVM(pvesim.Guest{VMID: 105, Node: 2, Storage: "tank", DiskBytes: 1 << 30}))
		w.Fake.AddReplication(105, 3, noon)
		w.Fake.AddReplication(105, 4, noon)
		replicate(w, 2, noon, 0)
		w.Fake.AddReplicaSnapshot(2, "tank/vm/vm-105-disk-0", "105-1", noon)
		if dead {
			powerOff(t, w, 3)
		}

		expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK)
		left := output(t, w, 2, "zfs list -H -r -t snapshot -o name -- tank/vm") + output(t, w, 1, "pvesh get /cluster/replication")
		if strings.Contains(left, "105-0") || strings.Count(left, "105-1") != 2 {
			t.Errorf("dead: %t; want only the job 105-1 and its snapshot: %s", dead, left)
		}
	}
}
