package ruletests

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

const alertmanagerConfig = "../../../packaging/alertmanager/alertmanager.yml"

func TestAlertmanagerExamplePassesAmtool(t *testing.T) {
	amtool := need(t, "amtool", "prometheus-alertmanager")
	if out, err := exec.CommandContext(t.Context(), amtool, "check-config", alertmanagerConfig).CombinedOutput(); err != nil {
		t.Errorf("amtool check-config: %v\n%s", err, out)
	}
}

func TestPrometheusExamplePassesPromtool(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	out, err := exec.CommandContext(t.Context(), promtool, "check", "config", "../../../packaging/prometheus/prometheus.yml").CombinedOutput()
	if err != nil {
		t.Errorf("promtool check config: %v\n%s", err, out)
	}
}

// Every alert reaches the receiver of its severity, also one of a subject that nobody thought of.
func TestAlertmanagerRoutesBySeverity(t *testing.T) {
	amtool := need(t, "amtool", "prometheus-alertmanager")
	receivers := map[string]string{"critical": "page", "warning": "day", "info": "nobody", "": "day"}
	for severity, want := range receivers {
		for _, subject := range append([]string{"new"}, subjects...) {
			out, err := exec.CommandContext(t.Context(), amtool, "config", "routes", "test", "--config.file="+alertmanagerConfig,
				"severity="+strconv.Quote(severity), "subject="+subject, "alertname=X", "cluster=a").Output()
			if got := strings.TrimSpace(string(out)); err != nil || got != want {
				t.Errorf("severity %q, subject %s goes to %q, want %q (%v)", severity, subject, got, want, err)
			}
		}
	}
}

// An inhibition suppresses messages for the target alerts while the source alert fires.
type inhibition struct {
	Source []string `yaml:"source_matchers"`
	Target []string `yaml:"target_matchers"`
	Equal  []string `yaml:"equal"`
}

func inhibitions(t *testing.T) []inhibition {
	t.Helper()
	text, err := os.ReadFile(alertmanagerConfig)
	if err != nil {
		t.Fatal(err)
	}
	var config struct {
		Rules []inhibition `yaml:"inhibit_rules"`
	}
	if err := yaml.Unmarshal(text, &config); err != nil || len(config.Rules) == 0 {
		t.Fatalf("%s has no inhibition rules: %v", alertmanagerConfig, err)
	}
	return config.Rules
}

// An inhibition by an alert that was renamed holds nothing back, and nobody notices.
func TestAlertmanagerNamesOnlyAlertsThatExist(t *testing.T) {
	known := map[string]bool{}
	for _, a := range alertRules(t) {
		known[a.Alert] = true
	}
	byName := regexp.MustCompile(`^\s*alertname\s*[=!~]+(.*)$`)
	name := regexp.MustCompile(`[A-Za-z]+`)
	for i, r := range inhibitions(t) {
		if !slices.Contains(r.Equal, "cluster") {
			t.Errorf("inhibition %d reaches into other clusters", i+1)
		}
		for _, m := range slices.Concat(r.Source, r.Target) {
			names := byName.FindStringSubmatch(m)
			if names == nil {
				continue
			}
			for _, n := range name.FindAllString(names[1], -1) {
				if !known[n] {
					t.Errorf("inhibition %d names %s, which is no alert", i+1, n)
				}
			}
		}
	}
}

// fault is what fires after one fault, and what of it is told. Labels cluster, severity and subject
// are filled in.
type fault struct {
	name   string
	fires  []string // NAME or NAME{label="value",…}
	told   []string // of these
	others []string // fire in another cluster, and are told
}

var faults = []fault{
	{
		name: "a node dies",
		fires: []string{`NodeDown{node="pve3"}`, `ClusterQuorumAtRisk`, `CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`, `CephMonQuorumAtRisk`,
			`CephOSDHostDown{node="pve3"}`, `CephPGsUndersized`, `CephPGsDegraded`, `CephHealthWarning{name="PG_NOT_SCRUBBED"}`, `CephNextHostLossInactive`,
			`CephDaemonsAway{daemon="mon"}`, `CephDaemonsAway{daemon="osd"}`, `CephDaemonsAway{daemon="mgr"}`, `CephMgrStandbyLost`,
			`HALRMDead{node="pve3"}`, `QuorateDown{node="pve3"}`, `CorosyncTokenLosses`},
		told:   []string{"NodeDown", "ClusterQuorumAtRisk", "CephPGsDegraded"},
		others: []string{`CephMonQuorumAtRisk`, `CephOSDHostDown{node="pve3"}`},
	},
	{
		name:  "the recovery after a dead OSD stops",
		fires: []string{`CephOSDDown{node="pve3",ceph_daemon="osd.4"}`, `CephPGsDegraded`},
		told:  []string{"CephOSDDown", "CephPGsDegraded"},
	},
	{
		name:  "a node dies and HA cannot recover its guests",
		fires: []string{`NodeDown{node="pve3"}`, `HALRMDead{node="pve3"}`, `HAFenceNotConfirmed{node="pve3"}`, `HAFailoverLate{node="pve3"}`, `CephPGsInactive`, `CephSlowOps`},
		told:  []string{"NodeDown", "HAFenceNotConfirmed", "CephPGsInactive"},
	},
	{
		name: "a failover fails",
		fires: []string{`NodeDown{node="pve3"}`, `HAFailoverFailed{node="pve3",id="qemu/100"}`, `HAServiceError{id="qemu/100"}`,
			`HARecoveryStuck{node="pve3",id="qemu/101"}`, `HAManagerDead`},
		told: []string{"NodeDown", "HAFailoverFailed", "HARecoveryStuck", "HAManagerDead"},
	},
	{
		name: "a failover finds no node, and another guest has the state error",
		fires: []string{`HAFailoverFailed{node="pve3",id="qemu/100"}`, `HARecoveryStuck{node="pve3",id="qemu/100"}`,
			`HAServiceError{id="qemu/101"}`},
		told: []string{"HAFailoverFailed", "HAServiceError"},
	},
	{
		name:  "a node is not fenced, and the guests of another one do not start",
		fires: []string{`HAFenceNotConfirmed{node="pve3"}`, `HAFailoverLate{node="pve2"}`, `HAFailoverSlow{id="qemu/100"}`},
		told:  []string{"HAFenceNotConfirmed", "HAFailoverLate", "HAFailoverSlow"},
	},
	{
		name: "only corosync died on a node",
		fires: []string{`NodeCorosyncDown{node="pve3"}`, `ClusterQuorumAtRisk`, `QuorateSourceDown{node="pve3",source="corosync"}`, `QuorateSourceStuck{node="pve3",source="corosync"}`,
			`HALRMDead{node="pve3"}`, `CorosyncStarved{node="pve3"}`, `CorosyncTokenLosses`, `CephOSDDown{node="pve3",ceph_daemon="osd.4"}`},
		told: []string{"NodeCorosyncDown", "ClusterQuorumAtRisk", "CephOSDDown"},
	},
	{
		name: "only pve-cluster died on a node",
		fires: []string{`NodeClusterServiceDown{node="pve3"}`, `QuorateSourceDown{node="pve3",source="pve"}`, `QuorateSourceStuck{node="pve3",source="pmxcfs"}`,
			`NodeServiceDown{node="pve3",daemon="pvescheduler"}`,
			`NodeStatusUnknown{node="pve3"}`, `HALRMDead{node="pve3"}`, `CephOSDDown{node="pve3",ceph_daemon="osd.4"}`},
		told: []string{"NodeClusterServiceDown", "CephOSDDown"},
	},
	{
		name:  "a node without corosync loses power",
		fires: []string{`NodeCorosyncDown{node="pve3"}`, `NodeDown{node="pve3",guests="off"}`, `QuorateDown{node="pve3"}`},
		told:  []string{"NodeDown"},
	},
	{
		name: "a node is cut off from the storage network",
		fires: []string{`CephOSDHostDown{node="pve3"}`, `CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`, `QuorateSourceDown{node="pve3",source="ceph"}`,
			`QuorateSourceDown{node="pve3",source="ceph_mgr"}`},
		told: []string{"CephOSDHostDown", "CephMonDown"},
	},
	{
		name:  "while a node is down another one has trouble",
		fires: []string{`NodeDown{node="pve3"}`, `CorosyncLinkDown{node="pve2",link="0"}`, `CephOSDDown{node="pve2",ceph_daemon="osd.4"}`, `QuorateSourceDown{node="pve1",source="pve"}`},
		told:  []string{"NodeDown", "CorosyncLinkDown", "CephOSDDown", "QuorateSourceDown"},
	},
	{
		name: "while a node is down, guests of another one fail",
		fires: []string{`NodeDown{node="pve3"}`, `GuestDown{node="pve1",id="qemu/100"}`, `GuestStillDown{node="pve1",id="qemu/101"}`,
			`GuestRestartLoop{node="pve1",id="qemu/102"}`, `HAServiceError{node="pve1",id="qemu/103"}`, `GuestStorageLost{node="pve1",storage="nas"}`},
		told: []string{"NodeDown", "GuestDown", "GuestStillDown", "GuestRestartLoop", "HAServiceError", "GuestStorageLost"},
	},
	{
		name: "while a node is in maintenance, guests of another one fail",
		fires: []string{`NodeAway{node="pve3"}`, `GuestDown{node="pve1",id="qemu/100"}`, `GuestStillDown{node="pve1",id="qemu/101"}`,
			`GuestRestartLoop{node="pve1",id="qemu/102"}`, `HAServiceError{node="pve1",id="qemu/103"}`, `GuestStorageLost{node="pve1",storage="nas"}`},
		told: []string{"GuestDown", "GuestStillDown", "GuestRestartLoop", "HAServiceError", "GuestStorageLost"},
	},
	{
		name: "a node is rebooted for an upgrade",
		fires: []string{`NodeAway{node="pve3"}`, `CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`, `CephMonQuorumAtRisk`, `CephOSDHostDown{node="pve3"}`, `QuorateDown{node="pve3"}`, `QuorateSourceDown{node="pve3",source="corosync"}`, `HALRMDead{node="pve3"}`,
			`CephDaemonsAway{daemon="mon"}`, `CephDaemonsAway{daemon="osd"}`},
		told: []string{},
	},
	{
		name: "a node without Ceph is off, and Ceph fails elsewhere",
		fires: []string{`NodeNotBack{node="pve4"}`, `NodeAway{node="pve4"}`, `CephMonDown{node="pve2",ceph_daemon="mon.pve2"}`, `CephMonQuorumAtRisk`,
			`CephMgrStandbyLost`, `CephOSDFlapping{node="pve1",ceph_daemon="osd.0"}`, `CephNextHostLossInactive`, `CephPGsUndersized`, `CephSlowOps`},
		told: []string{"NodeNotBack", "CephMonQuorumAtRisk", "CephMgrStandbyLost", "CephOSDFlapping", "CephNextHostLossInactive", "CephPGsUndersized", "CephSlowOps"},
	},
	{
		name: "a node with only OSDs is down, and a monitor and a disk fail elsewhere",
		fires: []string{`NodeDown{node="pve4"}`, `CephOSDHostDown{node="pve4"}`, `CephDaemonsAway{daemon="osd"}`, `CephPGsUndersized`,
			`CephMonDown{node="pve2",ceph_daemon="mon.pve2"}`, `CephMonQuorumAtRisk`, `CephHealthWarning{name="BLUESTORE_SPURIOUS_READ_ERRORS"}`},
		told: []string{"NodeDown", "CephMonQuorumAtRisk", "CephHealthWarning"},
	},
	{
		name: "faults of Ceph have reached their worst stage",
		fires: []string{`CephOSDNearFull`, `CephOSDBackfillFull`, `CephOSDFull`, `CephMonDiskLow{name="MON_DISK_LOW"}`, `CephMonDiskCritical`,
			`CephPGsDamaged`, `CephPGRepairFailed`, `CephSlowOps`, `CephRecoveryStarvesClients`, `CephClientsBlocked`},
		told: []string{"CephOSDFull", "CephMonDiskCritical", "CephPGRepairFailed", "CephClientsBlocked"},
	},
	{
		name:  "an OSD is too full for recovery, and requests are slow",
		fires: []string{`CephOSDNearFull`, `CephOSDBackfillFull`, `CephSlowOps`, `CephRecoveryStarvesClients`},
		told:  []string{"CephOSDBackfillFull", "CephSlowOps"},
	},
	{
		name: "quorum is lost",
		fires: []string{`ClusterQuorumLost`, `NodeDown{node="pve2",guests="off"}`, `QuorateDown{node="pve2"}`, `QuorateDown{node="pve3"}`, `QuorateSourceDown{node="pve1",source="ceph"}`,
			`HAManagerDead`, `CorosyncTokenLosses`, `VMPausedAfterMigration{vmid="100"}`},
		told:   []string{"ClusterQuorumLost"},
		others: []string{`CephMonitorsUnreachable`, `HAManagerDead`},
	},
	{
		name:  "a node and Ceph fail some time after the quorum",
		fires: []string{`ClusterQuorumLost`, `NodeDown{node="pve3",guests="off",quorum="lost"}`, `CephPGsInactive`, `CephOSDHostDown{node="pve2"}`},
		told:  []string{"ClusterQuorumLost", "NodeDown", "CephPGsInactive"},
	},
	{
		name:  "the cluster is dark",
		fires: []string{`ClusterUnreachable`, `HAFailoverLate{node="pve3"}`, `HAMigrationFailed{node="pve3"}`},
		told:  []string{"ClusterUnreachable"}, others: []string{`QuorateDown{node="pve3"}`},
	},
	{
		name:  "the last node stops answering after the loss of quorum",
		fires: []string{`ClusterQuorumLost`, `ClusterUnreachable`, `NodeDown{node="pve2",guests="off"}`},
		told:  []string{"ClusterQuorumLost", "ClusterUnreachable"},
	},
	{
		name:  "two partitions with quorum",
		fires: []string{`ClusterSplitView`, `CorosyncExpectedVotesForced`, `ClusterQuorumAtRisk`, `CorosyncTokenLosses`, `HAServiceError{id="qemu/100"}`, `NodeDown{node="pve3"}`},
		told:  []string{"ClusterSplitView", "HAServiceError", "NodeDown"},
	},
	{
		name:  "monitors lose their quorum, corosync does not",
		fires: []string{`CephMonitorsUnreachable`, `QuorateSourceDown{node="pve1",source="ceph"}`, `QuorateSourceDown{node="pve1",source="ceph_mgr"}`, `QuorateSourceStuck{node="pve2",source="ceph"}`, `QuorateSourceDown{node="pve1",source="tasks"}`},
		told:  []string{"CephMonitorsUnreachable", `QuorateSourceDown{node="pve1",source="tasks"}`},
	},
	{
		name:  "no manager",
		fires: []string{`CephNoActiveMgr`, `QuorateSourceDown{node="pve1",source="ceph_mgr"}`},
		told:  []string{"CephNoActiveMgr"},
	},
	{
		name:  "two ports fail again and again, and a link with one of them",
		fires: []string{`CorosyncLinkFlapping{node="pve3",link="0"}`, `NetworkPortFlapping{node="pve3",device="eno1",link="0"}`, `NetworkPortFlapping{node="pve3",device="eno2"}`},
		told:  []string{"CorosyncLinkFlapping", `NetworkPortFlapping{node="pve3",device="eno2"}`},
	},
	{
		name:  "corosync crashes again and again",
		fires: []string{`NodeServiceFlapping{node="pve3",daemon="corosync"}`, `CorosyncLinkFlapping{node="pve3",link="0"}`, `CorosyncTokenLosses`},
		told:  []string{"NodeServiceFlapping"},
	},
	{
		name:  "a cable is loose",
		fires: []string{`CorosyncLinkFlapping{node="pve3",link="0"}`, `CorosyncLinkLossy{node="pve3",link="0"}`, `CorosyncLinkSlow{node="pve3",link="0"}`, `CorosyncLinkSlow{node="pve3",link="1"}`, `CorosyncTokenLosses`},
		told:  []string{"CorosyncLinkFlapping", `CorosyncLinkSlow{node="pve3",link="1"}`},
	},
	{
		name:  "PGs are inactive",
		fires: []string{`CephPGsInactive`, `CephOSDDown{node="pve2",ceph_daemon="osd.4"}`, `CephPGsUndersized`, `CephSlowOps`, `CephClientsBlocked`, `CephHealthWarning{name="MDS_SLOW_METADATA_IO"}`},
		told:  []string{"CephPGsInactive", "CephOSDDown"},
	},
	{
		name:  "PGs are inactive, and a disk has errors",
		fires: []string{`CephPGsInactive`, `CephHealthWarning{name="BLUESTORE_SPURIOUS_READ_ERRORS"}`},
		told:  []string{"CephPGsInactive", "CephHealthWarning"},
	},
	{
		name:  "quorum is back, and Ceph does not answer yet",
		fires: []string{`CephNotRead`, `CephMgrStandbyLost`, `CephOSDFull`, `CephPGsInactive`},
		told:  []string{"CephPGsInactive"},
	},
	{
		name:  "quorum is back, and requests to Ceph still wait",
		fires: []string{`CephInOutage`, `CephClientsBlocked`, `CephSlowOps`, `CephMonDown{node="pve2"}`, `CephMonQuorumAtRisk`, `CephOSDHostDown{node="pve2"}`, `CephOSDFull`},
		told:  []string{"CephOSDFull"},
	},
	{
		name:  "recovery waits for objects that are not found",
		fires: []string{`CephObjectsUnfound`, `CephPGsDegraded`, `CephPGsStuck`},
		told:  []string{"CephObjectsUnfound"},
	},
	{
		name:  "an OSD has been dead for weeks, and others are slow",
		fires: []string{`CephOSDDown{node="pve2",ceph_daemon="osd.4"}`, `CephSlowOps`, `CephPGsStuck`},
		told:  []string{"CephOSDDown", "CephSlowOps", "CephPGsStuck"},
	},
	{
		name: "a node with guests is cut off from the storage network",
		fires: []string{`CephNodeCutOff{node="pve3"}`, `CephOSDHostDown{node="pve3"}`, `CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`,
			`QuorateSourceDown{node="pve3",source="ceph"}`, `CephOSDDown{node="pve2",ceph_daemon="osd.4"}`},
		told: []string{"CephNodeCutOff", "CephOSDDown"},
	},
	{
		name: "a cable of Ceph's network and of a corosync link is pulled, and others fail elsewhere",
		fires: []string{`CephNetworkDown{node="pve3",network="ceph-public"}`, `CephNodeCutOff{node="pve3"}`, `CephOSDHostDown{node="pve3"}`,
			`CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`, `QuorateSourceDown{node="pve3",source="ceph"}`, `CephPGsInactive`,
			`CorosyncLinkSharesFault{node="pve3",link="1"}`, `CorosyncLinkDown{node="pve3",link="1"}`, `CorosyncLinkDown{node="pve3",link="0"}`,
			`CephOSDHostDown{node="pve2"}`},
		told: []string{"CephNetworkDown", "CephPGsInactive", `CorosyncLinkDown{node="pve3",link="0"}`, `CephOSDHostDown{node="pve2"}`},
	},
	{
		name: "the switch of Ceph is dead",
		fires: []string{`CephNetworkOutage{network="ceph-public"}`, `CephMonitorsUnreachable`, `CephPGsInactive`,
			`QuorateSourceDown{node="pve3",source="ceph"}`, `GuestStorageLost{storage="nas"}`},
		told: []string{"CephNetworkOutage", "GuestStorageLost"},
	},
	{
		name: "the cluster network of Ceph does not explain a monitor",
		fires: []string{`CephNetworkOutage{network="ceph-cluster"}`, `CephNetworkDown{node="pve3",network="ceph-cluster"}`, `CephPGsInactive`,
			`CephOSDHostDown{node="pve3"}`, `CephMonDown{node="pve3",ceph_daemon="mon.pve3"}`},
		told: []string{"CephNetworkOutage", "CephNetworkDown", "CephMonDown"},
	},
	{
		name:  "a storage with disks of guests and one for backups are gone",
		fires: []string{`GuestStorageLost{storage="nas"}`, `StorageUnavailable{storage="nas"}`, `StorageUnavailable{storage="pbs"}`},
		told:  []string{"GuestStorageLost", `StorageUnavailable{storage="pbs"}`},
	},
	{
		name:  "a guest is in error",
		fires: []string{`HAServiceError{id="qemu/100"}`, `HAFailoverSlow{id="qemu/100"}`, `HAFailoverSlow{id="qemu/101"}`},
		told:  []string{"HAServiceError", `HAFailoverSlow{id="qemu/101"}`},
	},
	{
		name: "the disk of an OSD dies, and another OSD crashes",
		fires: []string{`DiskLost{node="pve1",serial="A"}`, `CephOSDDiskLost{node="pve1",ceph_daemon="osd.1"}`,
			`CephOSDDown{node="pve1",ceph_daemon="osd.1"}`, `CephOSDDown{node="pve1",ceph_daemon="osd.2"}`, `CephOSDHostDown{node="pve1"}`},
		told: []string{"DiskLost", `CephOSDDown{node="pve1",ceph_daemon="osd.2"}`, "CephOSDHostDown"},
	},
	{
		name:  "the disk of the only OSD of a node dies",
		fires: []string{`DiskLost{node="pve1",serial="A"}`, `CephOSDDiskLost{node="pve1"}`, `CephOSDHostDown{node="pve1"}`, "CephPGsUndersized"},
		told:  []string{"DiskLost"},
	},
	{
		name: "a failing disk of a mirror dies",
		fires: []string{`DiskLost{node="pve1",serial="A",pool="rpool"}`, `DiskFailing{node="pve1",serial="A"}`, `DiskDamaged{node="pve1",serial="A"}`,
			`ZFSPoolDegraded{node="pve1",pool="rpool"}`},
		told: []string{"DiskLost"},
	},
	{
		name: "a disk is lost, and another disk and another pool have faults",
		fires: []string{`DiskLost{node="pve1",device="sda",serial="A",pool="rpool"}`, `DiskErrors{node="pve1",device="sda",serial="B",type="media"}`,
			`DiskDamaged{node="pve1",device="sda",serial="B"}`, `ZFSPoolDegraded{node="pve1",pool="tank"}`},
		told: []string{"DiskLost", "DiskErrors", "ZFSPoolDegraded"},
	},
	{
		name:  "the root disk of a container is full",
		fires: []string{`ContainerDiskFull{node="pve1",id="lxc/200"}`, `ContainerDiskNearFull{node="pve1",id="lxc/200"}`},
		told:  []string{"ContainerDiskFull"},
	}, {
		name:  "a file system in a VM is full",
		fires: []string{`VMDiskFull{node="pve1",id="qemu/100",mountpoint="/"}`, `VMDiskNearFull{node="pve1",id="qemu/100",mountpoint="/"}`},
		told:  []string{"VMDiskFull"},
	},
	{
		name:  "a storage is full",
		fires: []string{`StorageFull{node="pve1",storage="data"}`, `StorageNearFull{node="pve1",storage="data"}`},
		told:  []string{"StorageFull"},
	},
	{
		name:  "the management cable of a node with two links is pulled",
		fires: []string{`CorosyncLinkDown{node="pve1",link="0"}`, `QuorateDown{node="pve1"}`},
		told:  []string{"CorosyncLinkDown"},
	},
	{
		name:  "SMART and the kernel report one bad sector",
		fires: []string{`DiskErrors{node="pve1",serial="A",type="media"}`, `DiskErrors{node="pve1",serial="A",type="io"}`},
		told:  []string{`DiskErrors{node="pve1",serial="A",type="media"}`},
	},
	{
		name: "a root file system fails",
		fires: []string{`RootFileSystemFailed{node="pve1"}`, `QuorateSourceDown{node="pve1",source="pve"}`,
			`QuorateCollectorFailing{node="pve1",collector="boot"}`, `QuorateFaultsNotSaved{node="pve1"}`},
		told: []string{"RootFileSystemFailed"},
	},
	{
		name: "an array fails, and a degraded pool has errors of its disk",
		fires: []string{`RAIDArrayFailed{node="pve1",pool="md0"}`, `RAIDArrayDegraded{node="pve1",pool="md0"}`,
			`ZFSPoolDegraded{node="pve1",pool="tank"}`, `ZFSPoolErrors{node="pve1",pool="tank",type="device"}`},
		told: []string{"RAIDArrayFailed", "ZFSPoolDegraded"},
	},
	{
		name:  "a degraded pool has damaged data",
		fires: []string{`ZFSPoolDegraded{node="pve1",pool="tank"}`, `ZFSPoolErrors{node="pve1",pool="tank",type="data"}`},
		told:  []string{"ZFSPoolDegraded", "ZFSPoolErrors"},
	},
	{
		name: "local pools fail",
		fires: []string{`ZFSPoolUnavailable{node="pve1",pool="tank"}`, `ZFSPoolDegraded{node="pve1",pool="tank"}`,
			`ThinPoolMetadataFull{node="pve1",pool="pve/data"}`, `ThinPoolMetadataNearFull{node="pve1",pool="pve/data"}`},
		told: []string{"ZFSPoolUnavailable", "ThinPoolMetadataFull"},
	},
	{
		name:  "a backup job that has missed a run is disabled",
		fires: []string{`GuestBackupOld{id="qemu/100",storage="pbs"}`, `GuestNotBackedUp{id="qemu/100"}`},
		told:  []string{"GuestBackupOld"},
	},
}

// The inhibition tree in the real Alertmanager: what of each fault's alerts is told. Each fault has
// a cluster of its own, so that one run holds all.
func TestAlertmanagerTellsTheCause(t *testing.T) {
	api := startAlertmanager(t, alertmanagerConfig)
	rules := map[string]alerts.Rule{}
	for _, a := range alertRules(t) {
		rules[a.Alert] = a.Rule
	}
	var post []map[string]any
	fire := func(cluster, text string) {
		name, given, err := readSeries(text)
		if err != nil {
			t.Fatal(err)
		}
		rule, ok := rules[name]
		if !ok {
			t.Fatalf("there is no alert %s", name)
		}
		labels := map[string]string{"alertname": name, "test": text, "severity": rule.Labels["severity"], "subject": rule.Labels["subject"]}
		if cluster != "" {
			labels["cluster"] = cluster
		}
		maps.Copy(labels, given)
		post = append(post, map[string]any{"labels": labels, "annotations": map[string]string{}})
	}
	for i, f := range faults {
		for _, a := range f.fires {
			cluster := f.name
			if i == 0 {
				cluster = "" // a single cluster has no label
			}
			fire(cluster, a)
		}
		for _, a := range f.others {
			fire(f.name+", elsewhere", a)
		}
	}
	// Alertmanager takes in what holds others back after it has answered, in the order of arrival: once
	// the last pair has its effect, all before have.
	fire(lastCluster, `CephSlowOps`)
	fire(lastCluster, `CephPGsInactive`)
	postAlerts(t, api, post)
	all := settledAlerts(t, api)
	if len(all) != len(post) {
		t.Fatalf("Alertmanager has %d alerts of %d", len(all), len(post))
	}
	for i, f := range faults {
		cluster := f.name
		if i == 0 {
			cluster = ""
		}
		t.Run(f.name, func(t *testing.T) {
			for _, a := range all {
				name, series, severity := a.Labels["alertname"], a.Labels["test"], a.Labels["severity"]
				told := len(a.Status.InhibitedBy) == 0 && severity != "info"
				switch a.Labels["cluster"] {
				case cluster:
					want := slices.Contains(f.told, series) || slices.Contains(f.told, name) && severity != "info"
					if told != want {
						t.Errorf("%s is told: %v, want %v", series, told, want)
					}
				case f.name + ", elsewhere":
					if !told {
						t.Errorf("%s of another cluster is held back", series)
					}
				}
			}
		})
	}
}

// lastCluster is where CephPGsInactive holds back CephSlowOps, after everything else was said.
const lastCluster = "the last to be taken in"

// toldAlert is an alert as Alertmanager's API tells it.
type toldAlert struct {
	Labels map[string]string `json:"labels"`
	Status struct {
		InhibitedBy []string `json:"inhibitedBy"`
	} `json:"status"`
}

func postAlerts(t *testing.T, api string, alerts []map[string]any) {
	t.Helper()
	body, err := json.Marshal(alerts)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.Post(api+"/api/v2/alerts", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatal(response.Status)
	}
}

// settledAlerts returns all alerts once those of lastCluster have their effect.
func settledAlerts(t *testing.T, api string) []toldAlert {
	t.Helper()
	settled := false
	poll := testkit.Poll{Every: 20 * time.Millisecond, Limit: 2 * time.Minute}
	var all []toldAlert
	poll.Until(t, "Alertmanager to hold an alert back", func() bool {
		response, err := http.Get(api + "/api/v2/alerts")
		if err != nil {
			t.Fatal(err)
		}
		all = nil
		err = json.NewDecoder(response.Body).Decode(&all)
		response.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		if settled {
			return true
		}
		// Other alerts of the same response may have been judged before the last pair arrived.
		settled = slices.ContainsFunc(all, func(a toldAlert) bool {
			return a.Labels["cluster"] == lastCluster && len(a.Status.InhibitedBy) > 0
		})
		return false
	})
	return all
}

// startAlertmanager runs Alertmanager with a configuration file and returns its address.
func startAlertmanager(t *testing.T, file string) string {
	t.Helper()
	program := need(t, "prometheus-alertmanager", "prometheus-alertmanager")
	address := testkit.Address(t)
	var log bytes.Buffer
	config, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "--config.file="+config, "--storage.path="+t.TempDir(), "--web.listen-address="+address, "--cluster.listen-address=")
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	})
	url := "http://" + address
	poll := testkit.Poll{Every: 50 * time.Millisecond, Limit: 2 * time.Minute}
	var problem string
	isReady := poll.Wait(func() bool {
		response, err := http.Get(url + "/-/ready")
		if err != nil {
			problem = err.Error()
			return false
		}
		io.Copy(io.Discard, response.Body)
		response.Body.Close()
		problem = response.Status
		return response.StatusCode == http.StatusOK
	})
	if !isReady {
		cmd.Process.Kill()
		cmd.Wait()
		t.Fatalf("Alertmanager is not ready: %s\n%s", problem, log.String())
	}
	return url
}
