package ruletests

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

func coreAlerts(t *testing.T) (all []alerts.Rule) {
	t.Helper()
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}

	for _, g := range groups {
		// `quorate check` recognises the name, and Mimir limits the size.
		if !strings.HasPrefix(g.Name, "quorate-core-") || g.Interval != "15s" || len(g.Rules) > 20 {
			t.Errorf("group %s must have the name quorate-core-*, the interval 15s, and at most 20 rules", g.Name)
		}
		all = append(all, g.Rules...)
	}
	return all
}

func TestEachCoreRuleIsAnAlertWithTextsAndAComment(t *testing.T) {
	text, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range coreAlerts(t) {
		if r.Alert == "" || r.For == "" || r.Annotations["summary"] == "" || r.Annotations["description"] == "" {
			t.Errorf("%s%s: want an alert with for, summary and description", r.Alert, r.Record)
		}
		if !regexp.MustCompile(`# .+\n +- alert: ` + r.Alert + `\n`).Match(text) {
			t.Errorf("%s has no comment", r.Alert)
		}
	}
}

// ownState returns the selector with which a rule keeps its alert on an old value. It is the only one of ALERTS that the rule may have.
func ownState(alert string) string {
	return `ALERTS{alertname="` + alert + `", alertstate="firing"}`
}

func TestCoreHasNoExpressionAbove300Characters(t *testing.T) {
	const limit = 300
	exceptions := map[string]string{
		"ClusterUnreachable":     "only Prometheus sees that no exporter answers, or that its targets have vanished",
		"QuorateClustersMixed":   "only Prometheus sees which exporters have the same label cluster",
		"NodeNotMonitored":       "only Prometheus sees which nodes are its targets",
		"NodeDown":               "it holds its alert without quorum, and only Prometheus sees which scrapes were lost",
		"GuestDown":              "it holds its alert without quorum, and repeats the labels of its guest for that",
		"HAFailoverFailed":       "it holds its alert without HA's state, and repeats the labels of its guest for that",
		"MigrationNotConverging": "it judges a trend, and takes the labels of its guest from another series",
	}

	for _, r := range coreAlerts(t) {
		reason, isException := exceptions[r.Alert]
		if isLong := len(r.Expr) > limit; isLong && !isException {
			t.Errorf("%s has %d characters: let the exporter do its joins and excuses", r.Alert, len(r.Expr))
		} else if isException && !isLong {
			t.Errorf("%s is short now: remove its exception (%s)", r.Alert, reason)
		}
	}
}

// Users route by these labels. Each line has a released alert, its severity and subject, and the labels of its object.
func TestCoreKeepsTheReleasedNamesAndLabels(t *testing.T) {
	const released = `BackupFailed warning backups id name node
CephHealthError critical ceph name
CephHealthWarning warning ceph name
CephIOPaused critical ceph
CephMonDown warning ceph ceph_daemon node
CephMonitorsUnreachable critical ceph
CephNoActiveMgr critical ceph
CephNodeCutOff critical ceph node
CephOSDDown warning ceph ceph_daemon hostname node
CephOSDFlapping warning ceph hostname node
CephOSDNearFull warning ceph
CephObjectsUnfound critical ceph
CephPGsDegraded warning ceph
CephPGsInactive critical ceph
CephPoolFull critical ceph
CephPoolNearFull warning ceph pool
ClusterQuorumAtRisk warning quorum
ClusterQuorumLost critical quorum
ClusterSplitView critical quorum
ClusterUnreachable critical quorum
ContainerDiskFull critical guests id name node
ContainerDiskNearFull warning guests id name node
ContainerMemoryLow warning guests id name node
CorosyncLinkDown warning links link
CorosyncQdeviceLost warning quorum
DiskFailing warning hardware model node serial
DiskWearOut warning hardware model node serial
GuestBackupCorrupt warning backups id name storage
GuestBackupMissing warning backups id name storage
GuestBackupOld warning backups id storage
GuestDown critical guests id name
GuestNotBackedUp warning backups
GuestStorageLost critical backups
GuestStuck critical guests id name node reason
HAFailoverFailed critical ha id node
HALRMDead warning ha node
HAManagerDead critical ha
HAMigrationFailed warning migration id node target
LocalPoolFull critical hardware node pool
MigrationLongPause warning migration id vmid
MigrationNotConverging warning migration id vmid
MonitoringDiskNearFull warning exporter
NodeCertificateExpires warning exporter node
NodeClockWrong warning hardware node
NodeClusterServiceDown critical quorum node
NodeDown critical quorum node
NodeMemoryLow warning hardware node
NodeNotBack warning quorum node
NodeNotMonitored warning exporter node
NodeRebootedUnexpectedly warning boot boot node reason
NodeServiceDown warning quorum daemon node
NodeStatusUnknown warning exporter node
QuorateClustersMixed warning exporter
QuorateDown warning exporter instance node
QuorateExporterOpen warning exporter node
QuorateExporterTooOld warning exporter instance node
QuorateFaultsNotSaved warning exporter node
QuorateNoTargets warning exporter
QuorateSourceDown warning exporter source
QuorateTokenExpires warning exporter
RAIDArrayFailed critical hardware node pool
ReplicationFailed warning backups id
RootFileSystemFailed critical hardware node
StorageFull critical backups node storage
StorageNearFull warning backups node storage
StorageUnavailable warning backups storage
TemperatureCritical critical hardware chip node sensor
ThinPoolMetadataFull critical hardware node pool
ThinPoolMetadataNearFull warning hardware node pool
VMDiskFull critical guests id mountpoint name
VMDiskNearFull warning guests id mountpoint name
VMPausedAfterMigration critical migration id vmid
VMStoppedByError critical migration id status vmid
ZFSPoolDegraded warning hardware node pool
ZFSPoolUnavailable critical hardware node pool`

	fired := map[string][]string{}
	for _, c := range readCoreCases(t).Cases {
		for alert := range c.Fires {
			name, own := parseCoreSeries(t, alert)
			fired[name] = slices.AppendSeq(fired[name], maps.Keys(own.Labels().Map()))
		}
	}

	var lines []string
	for _, r := range coreAlerts(t) {
		object := slices.Compact(slices.Sorted(slices.Values(fired[r.Alert])))
		lines = append(lines, strings.Join(append([]string{r.Alert, r.Labels["severity"], r.Labels["subject"]}, object...), " "))
	}
	slices.Sort(lines)
	if got := strings.Join(lines, "\n"); got != released {
		t.Errorf("the core has\n%s\nwant\n%s", got, released)
	}
}

// A stock mail shows the description before the summary. The machine with only a token has no cluster for `quorate status`.
func TestCoreDescriptionsStandAlone(t *testing.T) {
	needsPackage := regexp.MustCompile("`quorate (status|report|history)")
	for _, r := range coreAlerts(t) {
		description := r.Annotations["description"]
		if needsPackage.MatchString(description) {
			t.Errorf("%s advises a command that needs the package: %s", r.Alert, description)
		}
		for _, object := range regexp.MustCompile(`\$labels\.\w+`).FindAllString(r.Annotations["summary"], -1) {
			if !strings.Contains(description, object) {
				t.Errorf("only the summary of %s has %s", r.Alert, object)
			}
		}
	}
}

// So a user's routes work with both sets.
func TestCoreHasTheNamesLabelsAndRunbooksOfTheFullSet(t *testing.T) {
	describe := func(r alerts.Rule) string {
		return strings.Join([]string{r.Alert, r.Labels["severity"], r.Labels["subject"], r.Annotations["runbook_url"]}, " ")
	}
	var full []string
	for _, a := range alertRules(t) {
		full = append(full, describe(a.Rule))
	}

	for _, r := range coreAlerts(t) {
		if !slices.Contains(full, describe(r)) {
			t.Errorf("the full set has no alert %s", describe(r))
		}
	}
}

func TestCoreReadsDocumentedMetricsOfAnyJobAndKeepsClustersApart(t *testing.T) {
	known := metricLabels(t)
	for _, r := range coreAlerts(t) {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		if err != nil {
			t.Fatalf("%s: %v", r.Alert, err)
		}

		parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
			switch n := n.(type) {
			case *parser.VectorSelector:
				if n.String() == strings.ReplaceAll(ownState(r.Alert), ", ", ",") {
					break
				}
				labels, exists := known[n.Name]
				if !exists || strings.HasPrefix(n.Name, "ALERTS") {
					t.Errorf("%s: nothing exports %s", r.Alert, n)
				}
				for _, m := range n.LabelMatchers {
					if m.Name != "__name__" && m.Name != "cluster" && !slices.Contains(labels, strings.TrimPrefix(m.Name, "exported_")) {
						t.Errorf("%s: the exporter gives %s no label %s", r.Alert, n.Name, m.Name)
					}
				}
			case *parser.AggregateExpr:
				if n.Without || !slices.Contains(n.Grouping, "cluster") {
					t.Errorf("%s: want by (cluster, ...) in %s", r.Alert, n)
				}
			case *parser.BinaryExpr:
				m := n.VectorMatching
				if m == nil || !m.On || slices.Equal(m.MatchingLabels, []string{"job"}) { // this only finds the job of the exporters
					break
				}
				if r.Alert == "ClusterUnreachable" && n.RHS.String() == "pve_cluster_quorum" { // finds a target whose label cluster has changed
					break
				}
				if !slices.Contains(m.MatchingLabels, "cluster") {
					t.Errorf("%s: want on (cluster, ...) in %s", r.Alert, n)
				}
			}
			return nil
		})
	}
}

// With honor_labels, all nodes would write into the same series of such a metric, and Prometheus would count errors.
func TestCoreJobDropsMetricsWithTheLabelsOfATarget(t *testing.T) {
	drop := regexp.MustCompile(`regex: '(.*)', action: drop`).FindStringSubmatch(testkit.CoreConfig(t, "../../../docs/04-prometheus.md"))
	if drop == nil {
		t.Fatal("the job drops no metric")
	}

	dropped := regexp.MustCompile("^(" + drop[1] + ")$")
	for _, spec := range collector.Specs() {
		for _, f := range spec.Families {
			collides := slices.ContainsFunc(f.Labels, func(l string) bool { return l == "instance" || l == "job" || l == "cluster" })
			if collides != dropped.MatchString(f.Name) {
				t.Errorf("%s has the labels %v; the job should drop it: %t", f.Name, f.Labels, collides)
			}
		}
	}
}
