package ruletests

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A query that fails replaces its whole annotation by the error. So a summary has none, and still names the fault.
func TestOnlyDescriptionsOfTheCoreHaveQueries(t *testing.T) {
	hasQuery := regexp.MustCompile(`{{[^}]*\bquery\b|\| *query\b`).MatchString
	for _, r := range coreAlerts(t) {
		if hasQuery(fmt.Sprint(r.Annotations["summary"], r.Annotations["runbook_url"], r.Labels)) {
			t.Errorf("%s has a query outside of its description", r.Alert)
		}
	}
}

func TestNoCommandOfTheCoreHasAPlaceholderOrMutesItsAlert(t *testing.T) {
	command := regexp.MustCompile("`(?:ceph|systemctl|journalctl|pve|qm|pct|ha-manager|quorate)[^`]*`")
	unsafe := regexp.MustCompile(`\b(NODE|USER|NAME|VMID|ID|mute|quorate serve)\b`)
	for _, r := range coreAlerts(t) {
		for _, found := range command.FindAllString(r.Annotations["description"], -1) {
			if unsafe.MatchString(found) {
				t.Errorf("%s advises %s", r.Alert, found)
			}
		}
	}
}

// A namingCase is an alert of the node pve3, and the series that its description can read.
type namingCase struct {
	name, alert string
	value       int
	labels      map[string]string // further labels of the alert
	series      []string          // each has the value 1, unless it ends with " 0"
	want        string            // the description before its first step
	step        string            // the first step, if it is a template
}

func lostGuest(id, name, outcome string) string {
	return fmt.Sprintf(`quorate_guest_lost_info{node="pve3", id=%q, name=%q, outcome=%q}`, id, name, outcome)
}

func namingCases() []namingCase {
	const nodeDown = "Node pve3 has failed or is cut off, or its corosync does not work. "
	const followUp = " If a restart by HA fails, you get another message."
	var seven []string
	for vmid := 101; vmid <= 107; vmid++ {
		seven = append(seven, lostGuest(fmt.Sprint("qemu/", vmid), "", "starts"))
	}

	return []namingCase{
		{
			name: "each outcome of a lost guest", alert: "NodeDown", value: 6,
			series: []string{
				lostGuest("qemu/101", "db", "starts"), lostGuest("qemu/102", "big", "may-not-start"), lostGuest("qemu/103", "new", "unknown"),
				lostGuest("lxc/104", "ci", "no-ha"), lostGuest("qemu/105", "pinned", "stays-off"), lostGuest("qemu/106", "web", "disarmed"),
				`quorate_guest_lost_info{node="pve2", id="qemu/200", name="elsewhere", outcome="starts"}`,
			},
			want: nodeDown + "6 guests ran there. HA restarts vm:101 (db) on another node. HA may fail to restart vm:102 (big), vm:103 (new)." +
				followUp + " Nothing restarts ct:104 (ci), vm:105 (pinned), vm:106 (web) while the node is offline.",
		},
		{
			name: "five guests are named", alert: "NodeDown", value: 7, series: seven,
			want: nodeDown + "7 guests ran there. HA restarts vm:101, vm:102, vm:103, vm:104, vm:105 and 2 more on another node." + followUp,
		},
		{
			name: "a name stays text", alert: "NodeDown", value: 1, series: []string{lostGuest("qemu/101", `%s"} {{ 1 }}`, "no-ha")},
			want: nodeDown + `1 guest ran there. Nothing restarts vm:101 (%s"} {{ 1 }}) while the node is offline.`,
		},
		{name: "the lost guests are unknown", alert: "NodeDown", want: nodeDown + "Its guests may be off."},
		{
			name: "a guest without a backup", alert: "BackupFailed", value: 1, labels: map[string]string{"id": "qemu/101", "name": "db"},
			want: "A backup on node pve3 has failed, so there is no new backup of vm:101 (db).",
		},
		{
			name: "guests with inactive PGs", alert: "CephPGsInactive", value: 1,
			series: []string{
				`quorate_guest_affected_info{node="pve1", id="qemu/101", name="db", effect="storage", cause="pgs_inactive"}`,
				`quorate_guest_affected_info{node="pve1", id="qemu/102", name="on-the-nas", effect="storage"}`,
			},
			want: "Some placement groups in Ceph are inactive. A guest hangs when it uses one of them. These have disks in Ceph: vm:101 (db). " +
				`This alert also ends if Ceph stops answering, so "resolved" is no proof.`,
		},
		{
			name: "the guests of a node without Ceph", alert: "CephNodeCutOff", value: 1,
			series: []string{`quorate_guest_affected_info{node="pve3", id="qemu/101", name="db", effect="monitors"}`},
			want:   "Node pve3 cannot reach Ceph, although other nodes can. Its guests with disks there hang: vm:101 (db). HA does not move them.",
			step:   "On pve3, check the link of the Ceph network with `ip -br link`, and undo the last change of the firewall.",
		},
		{
			name: "the guests of the backup are unknown", alert: "BackupFailed", value: 1,
			want: "A backup on node pve3 has failed, so some of its guests may have no new backup.",
		},
		{
			name: "guests without a job", alert: "GuestNotBackedUp", value: 2,
			series: []string{
				`quorate_guest_not_backed_up_info{node="pve1", id="qemu/101", name="db"}`,
				`quorate_guest_not_backed_up_info{node="pve2", id="lxc/102", name="dns"}`,
			},
			want: "No enabled backup job saves 2 running guests: ct:102 (dns), vm:101 (db). Data without a backup cannot be restored.",
		},
		{
			name: "the guest without a job is unknown", alert: "GuestNotBackedUp", value: 1,
			want: "No enabled backup job saves 1 running guest. Data without a backup cannot be restored.",
		},
		{
			name: "a full root file system", alert: "StorageFull", value: 1, labels: map[string]string{"storage": "/"},
			want: "The root file system on pve3 is 100% full. Services of the node can fail, and guests with disks there.",
			step: "On pve3, find the largest directories with `du -xh --max-depth=3 / | sort -h | tail`, and make space.",
		},
	}
}

// stored returns the series of a case as two exporters report them. prefix is put before the names that begin with pve_.
func (c namingCase) stored(job, cluster, prefix string) (all []inputSeries) {
	for _, line := range c.series {
		series, isZero := strings.CutSuffix(line, " 0")
		value := "1"
		if isZero {
			value = "0"
		}
		if strings.HasPrefix(series, "pve_") {
			series = prefix + series
		}

		for _, instance := range []string{"pve1", "pve2"} {
			target := fmt.Sprintf("{job=%q, cluster=%q, instance=%q, ", job, cluster, instance)
			all = append(all, inputSeries{strings.Replace(series, "{", target, 1), value})
		}
	}
	return all
}

// play fires the alert of a case from a constant, with only the description of its rule in groups.
func (c namingCase) play(t *testing.T, groups []alerts.Group, cluster string, input []inputSeries) {
	t.Helper()
	var description string
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Alert == c.alert {
				description = r.Annotations["description"]
			}
		}
	}
	_, step, _ := strings.Cut(description, " First step: ")
	step = cmp.Or(c.step, step)

	rule := alerts.Rule{Alert: c.alert, Expr: "fault", Annotations: map[string]string{"description": description}}
	want := textAlert{
		Labels:      map[string]string{"node": "pve3", "cluster": cluster},
		Annotations: map[string]string{"description": c.want + " First step: " + step},
	}
	maps.Copy(want.Labels, c.labels)
	maps.DeleteFunc(want.Labels, func(_, value string) bool { return value == "" })

	var test yaml.Node
	if err := test.Encode(textTest{
		Interval: coreStep.String(),
		Input:    append(input, inputSeries{"fault" + labels.FromMap(want.Labels).String(), fmt.Sprint(c.value)}),
		Checks:   []textCheck{{Name: c.alert, Want: []textAlert{want}}},
	}); err != nil {
		t.Fatal(err)
	}
	only := []alerts.Group{{Name: "only", Rules: []alerts.Rule{rule}}}
	runPromtool(t, need(t, "promtool", "prometheus"), writeTest(t, only, model.Duration(coreStep), test))
}

// strangers returns series of other guests and storages, which no description may name.
func strangers(job, cluster string) []inputSeries {
	return namingCase{series: []string{
		lostGuest("qemu/900", "stranger", "starts"),
		`quorate_guest_affected_info{node="pve1", id="qemu/900", name="stranger", effect="storage"}`,
		`quorate_storage_unavailable{node="pve1", storage="stranger"}`,
		`quorate_storage_unavailable{node="stranger", storage="nas"}`,
		`pve_storage_shared{id="storage/pve1/nas"} 0`,
		`quorate_storage_probably_hangs{node="pve1", storage="stranger"}`,
		`quorate_guest_off_timestamp_seconds{node="stranger", id="qemu/101", name="stranger", cause="ha"}`,
		`quorate_ha_condition_seconds{id="qemu/101", condition="error"}`,
		`quorate_guest_backup_failed{node="pve3", id="qemu/900"}`,
		`quorate_guest_not_backed_up_info{node="pve3", id="qemu/900", name="stranger"}`,
		`pve_guest_info{id="qemu/101", name="stranger"}`,
		`quorate_source_up{source="pve"}`,
		`quorate_migration_start_timestamp_seconds{vmid="101", node="stranger"}`,
		`quorate_migration_duration_seconds{vmid="101", node="stranger"}`,
	}}.stored(job, cluster, "")
}

func TestCoreNamesTheGuestsOfItsCluster(t *testing.T) {
	testkit.Slow(t)
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}
	otherExporter := inputSeries{`pve_guest_info{job="pve", id="qemu/101", name="stranger"}`, "1"}

	for _, c := range slices.Concat(namingCases(), singleObjectCases(), lostStorageCases(), guestOffCases(), missingDataCases()) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for _, cluster := range []string{"", `the "lab" 100%`} {
				c.play(t, groups, cluster, slices.Concat(c.stored("quorate", cluster, ""), strangers("quorate", "b"), []inputSeries{otherExporter}))
			}
		})
	}
}

func TestTheCoreOfABundleNamesTheGuestsOfItsJobs(t *testing.T) {
	testkit.Slow(t)
	content, err := bundle.Render(bundle.Settings{Rules: bundle.CoreRules, JobLabels: []string{"mine"}, MetricPrefix: "my_"})
	if err != nil {
		t.Fatal(err)
	}
	groups, err := alerts.Load(fstest.MapFS{alerts.CoreFile: {Data: content.Rules[alerts.CoreFile]}})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range slices.Concat(namingCases(), singleObjectCases(), lostStorageCases(), guestOffCases(), missingDataCases()) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.play(t, groups, "a", slices.Concat(c.stored("mine", "a", "my_"), strangers("other", "a")))
		})
	}
}
