package history

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The alert has no end mark, and the guest has no status without quorum.
func TestThreeLossesOfQuorumAreThreeAlertsAndOneOutageOfAGuest(t *testing.T) {
	n := newNight(t)
	quorum := [][2]float64{at(0, 1), at(10, 0), at(11.5, 1), at(12.25, 0), at(13.75, 1), at(14.5, 0), at(16, 1)}
	n.add(`quorate:cluster_quorate`, quorum...)
	n.add(`pve_up{id="cluster/home"}`, quorum...)
	n.add(`ALERTS{alertname="ClusterQuorumLost",severity="critical",subject="quorum",alertstate="firing"}`,
		at(10, 1), at(11, nan), at(12.25, 1), at(13.75, nan), at(14.5, 1), at(16, nan))
	n.guest(102, "db", "pve1", "", 0, at(0, 1), at(11, 0), at(18, 1))
	n.expect(t, `
02:10  1m 30s       no node had quorum
02:10  1m 30s       alert ClusterQuorumLost
02:11  6m 30s       vm:102 (db) on pve1 did not run
02:12  1m 30s       no node had quorum
02:12  1m 30s       alert ClusterQuorumLost
02:14  1m 30s       no node had quorum
02:14  1m 30s       alert ClusterQuorumLost
`)
}

func TestAFaultEndsWithTheFirstScrapeThatLacksIt(t *testing.T) {
	n := newNight(t)
	n.add(`qemu_vm_halted{job="proxmox",instance="pve1:9921",vmid="104",status="io-error"}`, at(30, 1), at(33, nan))
	n.expect(t, `
02:30  3m 0s        QEMU had stopped vm:104 with the status io-error
`)
}

func TestALossRightAfterAReturnHasItsOwnStart(t *testing.T) {
	n := newNight(t)
	starts := [][2]float64{at(10, float64(n.begin.Unix()+10*60)), at(15.25, float64(n.begin.Unix()+15*60-10))}
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1), at(15.5, 0), at(20, 1))
	n.add(`quorate:node_offline:since{node="pve2"}`, starts...)
	n.add(`quorate_node_absent_timestamp_seconds{node="pve2"}`, starts...)
	n.expect(t, `
02:10  4m 50s       pve2 lost contact with the cluster
02:14  5m 10s       pve2 lost contact with the cluster
`)
}

func TestAPagerThatIsCutOffDoesNotFillAShortRestart(t *testing.T) {
	got := choosePagers([][]int{{1004, 1004, 0, 1004}, {3, 3, 3, 3}})
	if d := cmp.Diff([]int{0, 0, 0, 0}, got); d != "" {
		t.Error(d)
	}
}
