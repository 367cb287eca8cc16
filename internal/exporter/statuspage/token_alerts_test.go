package statuspage

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// A coverage says how a user with only a token and the core learns of a problem or risk. Exactly one field is set.
type coverage struct {
	alert    string // the core alert that reports it
	whyNot   string // why the page can show it, although no alert fires
	whyNever string // why the page cannot show it with a token
}

// tokenCoverage has each code of a problem or risk. To add a code, decide here which alert reports it.
func tokenCoverage(t *testing.T) map[cluster.Code]coverage {
	all := map[cluster.Code]coverage{}
	add := func(c coverage, codes string) {
		for code := range strings.FieldsSeq(codes) {
			if _, isListed := all[cluster.Code(code)]; isListed {
				t.Errorf("%s is listed twice", code)
			}
			all[cluster.Code(code)] = c
		}
	}

	for code := range strings.FieldsSeq(`BackupFailed CephHealthError CephHealthWarning CephMonDown CephMonitorsUnreachable CephOSDDown
		CephOSDNearFull CephPGsDegraded CephPGsInactive ClusterQuorumAtRisk ClusterQuorumLost ClusterUnreachable CorosyncQdeviceLost GuestBackupOld GuestDown
		GuestStorageLost HAFailoverFailed HAManagerDead HAMigrationFailed NodeDown NodeNotBack NodeRebootedUnexpectedly NodeStatusUnknown
		QuorateExporterOpen QuorateSourceDown QuorateTokenExpires ReplicationFailed StorageFull StorageNearFull StorageUnavailable VMPausedAfterMigration
		VMStoppedByError CephPoolNearFull ContainerDiskNearFull ContainerMemoryLow GuestNotBackedUp HALRMDead NodeCertificateExpires
		GuestBackupCorrupt GuestBackupMissing
		NodeMemoryLow DiskFailing DiskWearOut NodeServiceDown ThinPoolMetadataNearFull ZFSPoolDegraded GuestStuck NodeClockWrong VMDiskFull VMDiskNearFull
		CephNoActiveMgr CephObjectsUnfound CephOSDFlapping CephPoolFull ContainerDiskFull ThinPoolMetadataFull ZFSPoolUnavailable`) {
		add(coverage{alert: code}, code)
	}

	// The core has one alert for several of the full set.
	add(coverage{alert: "CephHealthWarning"}, `CephDaemonCrash CephFlagsLeftSet CephMgrModuleFailed CephMonClockSkew CephMonDiskLow
		CephPGsStuck CephSlowOps`)
	add(coverage{alert: "CephHealthError"}, "CephMonDiskCritical CephOSDFull CephPGsDamaged")
	add(coverage{alert: "CephOSDNearFull"}, "CephOSDBackfillFull")
	add(coverage{alert: "GuestStorageLost"}, "CephIOPaused")
	add(coverage{alert: "GuestDown"}, "HAServiceError")
	add(coverage{alert: "HAManagerDead"}, "HANoMaster")
	add(coverage{alert: "QuorateSourceDown"}, "NotRead")

	// The page shows these only as effects of a node that is offline.
	add(coverage{alert: "NodeDown"}, "HAFailoverDisarmed HAFailoverSlow HARecoveryStuck HAServiceFrozenOnDeadNode MigrationTargetOffline")

	add(coverage{whyNot: "a person has chosen this state, and the page reminds of it"}, "HADisarmed NodeAway")
	add(coverage{whyNot: "it follows from how the cluster was built, and never ends by itself"},
		"CephKeysInsecure CephRebuildImpossible GuestsWithoutHA PoolHasFewCopies")
	add(coverage{whyNot: "the guest has neither HA nor Start at boot, and can have been shut down from inside"}, "GuestEnded")
	add(coverage{whyNot: "the guest runs; BackupFailed or HAMigrationFailed fires when the lock does harm"}, "GuestLockLeftOver")
	add(coverage{whyNot: "it usually lasts seconds; GuestDown fires if the guest stays off"}, "HAGuestNotAsRequested")
	add(coverage{whyNot: "it is a forecast: a fault behind it has its own alert, and a token cannot accept a risk that is meant to stay"},
		`BridgeMissing CephSilent CPUMissing DeviceMissing FileMissing HAAgentDown HAFailoverImpossible HAServiceFrozen HAWouldNotRestart
		LocalDisk LocalPath MonitorQuorumWouldBeLost NoAllowedNode NodeLossNotTolerated NotEnoughMemory OtherArchitecture PGsWouldGoOffline
		QEMUTooOld QuorumWouldBeLost ReplicaMissing ReplicaOld StorageMissing`)

	add(coverage{whyNever: "it needs corosync or the services of a node"}, "CorosyncLinkDown NodeClusterServiceDown NodeCorosyncDown")
	add(coverage{whyNever: "it needs details of the disks or local pools of a node"}, `DiskDamaged DiskErrors DiskHot DiskLost DiskSpareLow
		LocalPoolFull RAIDArrayDegraded RAIDArrayFailed RootFileSystemFailed ZFSPoolErrors`)
	add(coverage{whyNever: "it needs the ports of a node"}, `CephNetworkDown CephNetworkMTUWrong CephNetworkOutage CephNetworkPartial
		CephNodeCutOff NetworkPortDown NetworkPortMissing NetworkPortMTUWrong`)
	add(coverage{whyNever: "it is only the name of an alert of the pager"}, `CephMonQuorumAtRisk CephNextHostLossInactive
		CephOSDHostDown CephPGsUndersized GuestKilledForMemory GuestStillDown HAFenceNotConfirmed WatchdogNearlyExpired`)
	add(coverage{whyNever: "only commands find it"}, `AlertsNotDelivered CephNotHealthy ClusterSplitView CopiesShareHost HarmfulOSDFlag
		NodeDoesNotAnswer NodeInMaintenance NodeInOtherCluster NodeNotOnlineInHA NodeOffline PGsNotClean QuorateSourceStuck ShutdownNotOver
		StorageGrowth`)
	add(coverage{whyNever: "the tile Node loss says it; no user can make the API show more"}, "FailoverUnknown")
	return all
}

// inspectSources visits the syntax of the Go files below some directories, without the tests.
func inspectSources(t *testing.T, visit func(ast.Node) bool, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}

			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err == nil {
				ast.Inspect(file, visit)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// nameOf returns an identifier without its package, or the value of a string. It is "" for other expressions.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // "" for a number
		return text
	}
	return ""
}

// allCodes returns the constants of the type Code, and the alerts of Ceph's health checks.
func allCodes(t *testing.T) map[cluster.Code]bool {
	codes := map[cluster.Code]bool{}
	inspectSources(t, func(n ast.Node) bool {
		if spec, is := n.(*ast.ValueSpec); is && nameOf(spec.Type) == "Code" {
			for _, value := range spec.Values {
				codes[cluster.Code(nameOf(value))] = true
			}
		}
		return true
	}, "../../cluster", ".")

	for _, check := range cephhealth.Checks() {
		if check.Alert != "" {
			codes[cluster.Code(check.Alert)] = true
		}
	}
	return codes
}

func TestEachProblemWithATokenHasACoreAlertOrAReason(t *testing.T) {
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	inCore := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Rules {
			inCore[r.Alert] = true
		}
	}

	codes, decided := allCodes(t), tokenCoverage(t)
	for code := range codes {
		if _, isDecided := decided[code]; !isDecided {
			t.Errorf("%s is missing in tokenCoverage: name the core alert that reports it with a token, or a reason", code)
		}
	}

	for code, c := range decided {
		switch {
		case !codes[code]:
			t.Errorf("%s is no code", code)
		case c.alert != "" && !inCore[c.alert]:
			t.Errorf("%s: the core has no alert %s", code, c.alert)
		case c.whyNot != "" && inCore[string(code)]:
			t.Errorf("%s has a reason for its missing alert, but the core has it", code)
		}
	}
}

// criticalAlerts returns the names of the critical alerts in a set of rules.
func criticalAlerts(t *testing.T, set fs.FS) map[string]bool {
	t.Helper()
	groups, err := alerts.Load(set)
	if err != nil {
		t.Fatal(err)
	}

	all := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Labels["severity"] == "critical" {
				all[r.Alert] = true
			}
		}
	}
	return all
}

// The tests of the verdict check that a critical problem has a critical alert of its name in the full set.
func TestACriticalProblemWithATokenHasACriticalCoreAlert(t *testing.T) {
	inFullSet, inCore := criticalAlerts(t, alerts.Rules()), criticalAlerts(t, alerts.Core())
	for code, c := range tokenCoverage(t) {
		if inFullSet[string(code)] && c.alert != "" && !inCore[c.alert] {
			t.Errorf("%s is critical, but the core has only the warning %s", code, c.alert)
		}
	}
}

// A tileWarning is a way in which a tile becomes a warning with a token, or worse.
type tileWarning struct {
	changes []string     // to the metrics of remoteView
	code    cluster.Code // of the problem or risk that changes the headline
	whyNot  string       // why the headline stays a plain "healthy"
}

// tokenTileWarnings has each tile by its title. To add a tile, decide here what its warning does to the verdict.
func tokenTileWarnings() map[string][]tileWarning {
	nodeIsOff := []string{`pve_up{id="node/pve3"} 0`}
	haError := []string{
		`pve_ha_requested_state{id="qemu/100",state="started"} 1`, `pve_ha_state{id="qemu/100",state="error"} 1`,
		`pve_ha_service_node_info{id="qemu/100",node="pve1"} 1`,
	}

	needsHost := func(name string) tileWarning {
		return tileWarning{
			changes: []string{`quorate_ceph_host_needed{hostname="` + name + `"} 1`},
			whyNot:  "a pool has no spare copy, which follows from how the cluster was built",
		}
	}

	return map[string][]tileWarning{
		"Quorum": {{changes: []string{`pve_cluster_quorum 0`}, code: cluster.ClusterQuorumLost}},
		"Nodes": {
			{changes: nodeIsOff, code: cluster.NodeDown},
			{changes: []string{`pve_ha_state{id="node/pve2",state="maintenance"} 1`}, code: cluster.NodeAway},
		},
		"Guests": {
			{changes: nodeIsOff, code: cluster.NodeDown},
			{changes: []string{`quorate_guest_status{id="qemu/100",status="io-error"} 1`}, code: cluster.VMStoppedByError},
		},
		"HA": {{changes: haError, code: cluster.HAServiceError}},
		"Ceph": {
			{changes: []string{`ceph_health_status 1`}, code: cluster.CephHealthWarning},
			{changes: []string{`ceph_osd_up{ceph_daemon="osd.0"} 0`}, code: cluster.CephOSDDown},
			{changes: []string{`ceph_mon_quorum_status{ceph_daemon="mon.pve1"} 0`}, code: cluster.CephMonDown},
		},
		"Node loss": {
			{changes: []string{`ceph_mon_quorum_status{ceph_daemon="mon.pve1"} 0`}, code: cluster.CephMonDown},
			needsHost("pve1"), needsHost("pve2"), needsHost("pve3"),
		},
		"Replication": {
			{changes: replicationOf100(`quorate_replication_failed{id="100-0"} 1`), code: cluster.ReplicationFailed},
			{
				changes: replicationOf100(`pve_replication_failed_syncs{id="100-0"} 1`),
				whyNot:  "Proxmox VE repeats one failed run after 5 minutes, or when the target is back, whose absence is a problem",
			},
		},

		"Exporter":  nil, // it is at most "unknown"; QuorateSourceDown reports its sources
		"Alerts":    nil, // it needs a pager
		"Normal":    nil, // a section of `quorate status`, which has no warning
		"Nodes, HA": nil, // a section of `quorate status`, which is always "unknown"
	}
}

func TestEachTileIsListedWithItsWarnings(t *testing.T) {
	titles := map[string]bool{}
	inspectSources(t, func(n ast.Node) bool {
		literal, is := n.(*ast.CompositeLit)
		if !is || nameOf(literal.Type) != "Section" {
			return true
		}

		for _, element := range literal.Elts {
			if field, is := element.(*ast.KeyValueExpr); is && nameOf(field.Key) == "Title" {
				if _, isText := field.Value.(*ast.BasicLit); isText {
					titles[nameOf(field.Value)] = true
				}
			}
		}
		return true
	}, "../../cluster/verdict", ".")

	if got, want := slices.Sorted(maps.Keys(titles)), slices.Sorted(maps.Keys(tokenTileWarnings())); !slices.Equal(got, want) {
		t.Errorf("the tiles are %q, but tokenTileWarnings has %q", got, want)
	}
}

func TestAWarningTileWithATokenChangesTheVerdictOrHasAReason(t *testing.T) {
	for title, warnings := range tokenTileWarnings() {
		for _, w := range warnings {
			v := remoteView(t, w.changes...)
			if !slices.Contains(warningTiles(v), title) {
				t.Errorf("with %q, the tile %s is no warning", w.changes, title)
			}

			hasCode := slices.ContainsFunc(slices.Concat(v.Problems, v.Risks), func(p cluster.Problem) bool { return p.Code == w.code })
			if isPlain := v.Verdict() == "healthy"; isPlain != (w.whyNot != "") || !isPlain && !hasCode {
				t.Errorf("with %q, the page says %q: %v %v", w.changes, v.Verdict(), v.Problems, v.Risks)
			}
		}
	}
}

// This finds warnings that the two lists lack.
func TestNoSingleValueWithATokenShowsAnUndecidedWarning(t *testing.T) {
	decided := tokenCoverage(t)
	job := replicationOf100(`pve_replication_failed_syncs{id="100-0"} 0`, `quorate_replication_failed{id="100-0"} 0`)

	for line := range strings.Lines(with(sample{nodes: 3, guests: 3}.metrics(), job...)) {
		if needsANode.MatchString(line) {
			continue
		}

		series := line[:strings.LastIndex(line, " ")]
		for _, value := range []string{" 0", " 1", " 1e15"} {
			v := remoteView(t, append(slices.Clone(job), series+value)...)
			for _, p := range slices.Concat(v.Problems, v.Risks) {
				if c := decided[p.Code]; c.alert == "" && c.whyNot == "" {
					t.Errorf("with %s, the page shows %s, which tokenCoverage does not expect", series+value, p.Code)
				}
			}

			hasReason := func(w tileWarning) bool {
				return w.whyNot != "" && strings.HasPrefix(w.changes[len(w.changes)-1], series)
			}
			for _, title := range warningTiles(v) {
				if v.Verdict() == "healthy" && !slices.ContainsFunc(tokenTileWarnings()[title], hasReason) {
					t.Errorf("with %s, the tile %s is a warning below a plain \"healthy\"", series+value, title)
				}
			}
		}
	}
}

func warningTiles(v view) (titles []string) {
	for _, tile := range v.Tiles {
		if tile.Severity == cluster.Warning || tile.Severity == cluster.Critical {
			titles = append(titles, tile.Title)
		}
	}
	return titles
}
