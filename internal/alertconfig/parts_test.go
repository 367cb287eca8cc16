package alertconfig

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/test/rulecases"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func shippedAlerts(t *testing.T) map[string]alerts.Rule {
	t.Helper()
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		t.Fatal(err)
	}
	return alertsByName(map[string]ruleFile{"all": {groups}})
}

func TestSwitchesRemoveAlertsAndTheirRecords(t *testing.T) {
	testkit.Slow(t)
	shipped, err := applied(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	const backupsOff = "subjects: {backups: {enabled: false}}\n"
	recordName := regexp.MustCompile(`[a-z_]+(:\w+)+`)

	for _, c := range []struct{ file, kept, removed string }{
		{backupsOff, "StorageFull GuestStorageLost quorate:storage_used:ratio", "StorageNearFull BackupFailed quorate:storage_near_full:seen"},
		{backupsOff + "alerts: {StorageNearFull: {enabled: true}, BackupFailed: {for: 1h}}", "StorageNearFull quorate:storage_near_full:seen", "BackupFailed"},
		{backupsOff + "alerts: {StorageFull: {enabled: false}}", "GuestStorageLost", "StorageFull quorate:storage_full:seen"},
		{
			backupsOff + "groups: [{name: a, rules: [{record: 'my:full', expr: 'quorate:storage_near_full:lasting'}]}]",
			"quorate:storage_near_full:seen", "StorageNearFull",
		},
		{backupsOff + `groups: [{name: a, rules: [{record: 'my:all', expr: '{__name__=~"quo.+"}'}]}]`, "quorate:storage_near_full:seen", "StorageNearFull"},
		{"subjects: {quorum: {enabled: false}}", "NodeDown ClusterQuorumLost ClusterUnreachable NodeAway Heartbeat", "ClusterQuorumAtRisk"},
		{"subjects: {ceph: {enabled: false}, ha: {enabled: true}}", "HANoMaster CephPGsInactive CephDaemonsAway", "CephOSDDown"},
		{"alerts: {DiskLost: {enabled: false}, CephNetworkDown: {enabled: false}}", "CephOSDDown", "CephOSDDiskLost CorosyncLinkSharesFault"},
	} {
		rules, err := applied(t, []byte(c.file))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range append(strings.Fields(c.kept), recordName.FindAllString(fmt.Sprint(rules), -1)...) {
			if shipped[name] != "" && rules[name] == "" {
				t.Errorf("%s: %s is missing", c.file, name)
			}
		}
		for name := range strings.FieldsSeq(c.removed) {
			if shipped[name] == "" || rules[name] != "" {
				t.Errorf("%s: %s was not removed", c.file, name)
			}
		}
	}
}

func TestEachSilentInhibitorHasItsSender(t *testing.T) {
	// These stand for planned work, for old data, or for an alert that cannot be switched off.
	independent := []string{"NodeAway", "CephDaemonsAway", "CephInOutage", "CephNotRead"}
	routing, err := os.ReadFile("../../packaging/alertmanager/alertmanager.yml")
	if err != nil {
		t.Fatal(err)
	}
	sources := strings.Join(regexp.MustCompile(`source_matchers:.*`).FindAllString(string(routing), -1), " ")

	known := shippedAlerts(t)
	for _, name := range word.FindAllString(sources, -1) {
		_, hasSender := known[inhibitsFor()[name]]
		if known[name].Labels["severity"] == "info" && !hasSender && !slices.Contains(independent, name) {
			t.Errorf("%s inhibits alerts and sends no message: add it to inhibitsFor", name)
		}
	}
}

// The rule tests have the labels with which each alert fires.
func TestExemptionsUseTheLabelsThatAlertsHave(t *testing.T) {
	fired := map[string]string{} // the labels of all cases, by alert
	for _, alert := range rulecases.Alerts(t, "../../alerts/tests") {
		fired[string(alert["alertname"])] += alert.String()
	}

	forms := map[string]*regexp.Regexp{
		"node": regexp.MustCompile(`\bnode=`),
		"vmid": regexp.MustCompile(`\bvmid=`),
		"id":   regexp.MustCompile(`\bid="(qemu|lxc)/`),
	}
	for name := range shippedAlerts(t) {
		for label, form := range forms {
			used := normal.Guests.LabelIn(name)
			if label == "node" {
				used = normal.Nodes.LabelIn(name)
			}
			if has := form.MatchString(fired[name]); has != (used == label) {
				t.Errorf("%s: an exemption uses the label %q, and the alert has %s: %t; "+
					"list the labels of its node and its guest in the key about, run make rules, and expect them in a rule test", name, used, label, has)
			}
		}
	}
}

func TestExemptionsRemoveOnlyTheirGuestOrNode(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil && os.Getenv("QUORATE_LAB") != "required" {
		t.Skipf("%v (Debian package prometheus)", err)
	}
	c, err := Parse([]byte(`alerts:
  GuestDown: {except: {guests: [100@a, 101]}}
  VMStoppedByError: {except: {guests: [100]}}
  DiskLost: {except: {nodes: [pve1]}}
`))
	if err != nil {
		t.Fatal(err)
	}

	test := `tests:
- interval: 1m
  input_series:
  - {series: 'x{cluster="a", id="qemu/100", vmid="100", node="pve1"}', values: 1}
  - {series: 'x{cluster="b", id="qemu/100", vmid="100", node="pve2"}', values: 10}
  - {series: 'x{cluster="a", id="lxc/101", node="pve1"}', values: 100}
  - {series: 'y{cluster="a", id="qemu/1000", vmid="1000", node="pve10"}', values: 1000}
  - {series: 'y{cluster="a"}', values: 10000}
  promql_expr_test:
`
	for alert, want := range map[string]int{"GuestDown": 11010, "VMStoppedByError": 11100, "DiskLost": 11010, "CephOSDDiskLost": 11010, "DiskHot": 11111} {
		expr := c.withExemptions(alerts.Rule{Alert: alert, Expr: "x or y"}, metricname.DefaultNames())
		test += fmt.Sprintf("  - {expr: %q, exp_samples: [{labels: '{}', value: %d}]}\n", "sum("+expr+")", want)
	}

	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, []byte(test), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestMistakesInSubjectsAndExemptionsAreNamed(t *testing.T) {
	const guestDown = "alerts:\n  GuestDown:\n    except: "
	for text, want := range map[string]string{
		"subjects:\n  disks: {enabled: false}":               `line 2: unknown subject "disks": use one of backups, boot, ceph`,
		"subjects:\n  ceph: off":                             "line 2: expected an indented line below the subject",
		"subjects:\n  ceph: {for: 1h}":                       `line 2: unknown key "for"`,
		"alerts:\n  ceph: {enabled: false}":                  "line 2: ceph is a subject: move it to the section subjects:",
		"alerts:\n  NodeDown: {except: {nodes: [a]}}":        "line 2: NodeDown cannot have exemptions",
		"alerts:\n  CephOSDFull: {except: {nodes: [a]}}":     "line 2: CephOSDFull has no label for a node",
		"alerts:\n  BackupFailed: {except: {guests: [100]}}": "line 2: BackupFailed has no label for a guest",
		guestDown + "[100]":                                  "line 3: expected a list below except:",
		guestDown + "{guests: 100}":                          "line 3: guests: expected a list of VMIDs",
		guestDown + "{guests: [web]}":                        `line 3: guests: "web" is not valid`,
		guestDown + `{nodes: ['a"b']}`:                       `line 3: nodes: "a\"b" is not valid`,

		guestDown + "{guests: [" + strings.Repeat("100, ", 101) + "]}": "line 3: an alert can have at most 100",
	} {
		if _, err := applied(t, []byte(text)); !strings.HasPrefix(fmt.Sprint(err), Path+", "+want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}
