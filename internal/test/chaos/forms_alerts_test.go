package chaos

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

func TestEachSentenceOfAnAlertHasAForm(t *testing.T) {
	b := testBundle(t)
	for _, g := range b.groups {
		for _, r := range g.rules {
			if _, isClaimed := claims[r.Alert]; !isClaimed && r.Labels["subject"] != "boot" {
				continue
			}

			texts := slices.Concat(expansionsOf(t, r, "summary"), expansionsOf(t, r, "description"))
			for _, shape := range withoutForm(b.present, texts...) {
				t.Errorf("%s: add a form to forms*.go for: %s", r.Alert, shape)
			}
		}
	}
}

// withoutForm returns the shapes of the sentences in some texts that a grammar does not know.
func withoutForm(g *grammar, texts ...string) []string {
	unknown := map[string]bool{}
	for _, text := range texts {
		for _, one := range splitSentences(text) {
			shape := shapeOf(one, nil)
			if _, known := g.find(shape); !known {
				unknown[shape] = true
			}
		}
	}

	return slices.Sorted(maps.Keys(unknown))
}

var (
	// templateText matches a template up to the first letter of each text between its actions.
	templateText   = regexp.MustCompile(`(^|\}\})[^{\pL]*\pL`)
	templateBranch = regexp.MustCompile(`\b(if|with|range) `)
	textMark       = regexp.MustCompile(`⟦\d+⟧`)
)

// expansionsOf runs the template of an annotation with random labels, values and answers to its queries. The seed is fixed. The test
// fails unless each text of the template has appeared.
func expansionsOf(t *testing.T, r *shippedRule, annotation string) []string {
	unseen := map[string]bool{}
	marked := templateText.ReplaceAllStringFunc(r.Annotations[annotation], func(start string) string {
		mark := fmt.Sprintf("⟦%d⟧", len(unseen))
		unseen[mark] = true
		return start + mark
	})

	const runsPerBranch, mostRuns = 12, 3000
	leastRuns := runsPerBranch * len(templateBranch.FindAllString(marked, -1))
	random := newRandom(1, r.Alert)
	texts := map[string]bool{}
	var lastErr error
	for run := 0; run <= leastRuns || len(unseen) > 0 && run < mostRuns; run++ {
		text, err := standIn{r.Alert, random, map[string]promql.Vector{}}.expand(t.Context(), marked)
		if err != nil { // as `first` of an empty answer, to a query that always has one
			lastErr = err
			continue
		}
		for _, mark := range textMark.FindAllString(text, -1) {
			delete(unseen, mark)
		}
		texts[afterward.ReplaceAllString(textMark.ReplaceAllString(text, ""), "")] = true
	}

	for mark := range unseen {
		at := strings.Index(marked, mark)
		t.Errorf("%s: no run gives the text %.60q of the %s: add its label or value to standIn (last error: %v)",
			r.Alert, marked[at-1:at]+marked[at+len(mark):], annotation, lastErr)
	}
	return slices.Collect(maps.Keys(texts))
}

// A standIn invents the data for one run of a template.
type standIn struct {
	alert   string
	random  *rand.Rand
	answers map[string]promql.Vector // by query
}

func (s standIn) expand(ctx context.Context, text string) (string, error) {
	sample := s.sample()
	data := template.AlertTemplateData(sample.Metric.Map(), nil, "", sample)
	return template.NewTemplateExpander(ctx, "{{$labels := .Labels}}{{$value := .Value}}"+text, s.alert, data, 0, s.query, &url.URL{}, nil).Expand()
}

func (s standIn) query(_ context.Context, expr string, _ time.Time) (promql.Vector, error) {
	if answer, asked := s.answers[expr]; asked {
		return answer, nil
	}

	sizes := []int{0, 0, 0, 1, 2, 7}                                                    // a list of 7 is shortened
	if s.alert == "ClusterQuorumLost" && strings.HasPrefix(expr, "group by (node) (") { // each side of a split has a node
		sizes = []int{1, 2, 7}
	}

	var answer promql.Vector
	for range sizes[s.random.IntN(len(sizes))] {
		sample := s.sample()
		if sample.F < 0 && strings.HasSuffix(expr, "> 0") {
			continue
		}
		if sample.Metric.Get("node") == "" && strings.HasPrefix(expr, "group by (node) (") { // only the alert can lack its node
			continue
		}
		if sample.Metric.Get("name") != "" || !strings.Contains(expr, "name!~") { // that query finds only guests with a name
			answer = append(answer, sample)
		}
	}
	s.answers[expr] = answer
	return answer, nil
}

func (s standIn) sample() promql.Sample {
	values := []float64{0, 1, 2, 90}
	if s.alert == "CephPGsInactive" { // no manager counts them
		values = append(values, -1)
	}

	if s.alert == "ReplicationFailed" { // the job is late
		values = append(values, 0.5)
	}

	all := s.labelValues()
	chosen := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		chosen[name] = all[name][s.random.IntN(len(all[name]))]
	}
	return promql.Sample{Metric: labels.FromMap(chosen), F: values[s.random.IntN(len(values))]}
}

// labelValues returns the values that the labels have in the model, and those that only a branch of the template asks for.
func (s standIn) labelValues() map[string][]string {
	all := map[string][]string{
		"cluster":      {clusterName},
		"node":         {"pve1"},
		"target":       {"pve2"},
		"id":           {"qemu/100", "lxc/101"},
		"vmid":         {"100"},
		"name":         {"web", ""},
		"cause":        {"oom_kill", "timeout"},
		"status":       {"io-error", "no-answer"},
		"ceph_daemon":  {"osd.1"},
		"device_class": {"ssd"},
		"link":         {"1"},
		"network":      {"ceph-public", "ceph-cluster"},
		"bond":         {"bond0"},
		"device":       {"eno1", "eno2"},
		"path":         {"pve1 to pve2"},
		"unknown":      {"routed", "lacp"},
		"text":         {"eth0 has no carrier"},
		"daemon":       {"pvedaemon"},
		"source":       {"pve", "ceph", "ceph_mgr", "corosync"},
		"sensor":       {"temp1"},
		"chip":         {"platform_coretemp_0"},
		"storage":      {"nas", "rbd"},
	}
	switch s.alert {
	case "GuestStorageLost", "StorageUnavailable", "CephOSDDown":
		all["node"] = []string{"pve1", ""}
	case "StorageFull":
		all["storage"] = []string{"local", "/"}
	case "GuestKilledForMemory", "GuestRestartLoop", "HAMigrationFailed", "VMPausedAfterMigration", "VMStoppedByError",
		"MigrationNotConverging", "MigrationLongPause": // their queries leave out other names
		all["name"] = []string{"web"}
	case "HAFailoverImpossible":
		all["name"] = []string{"web"}
		all["text"] = []string{"the HA agent of pve2 does not report"}
		all["reason"] = []string{"HAAgentDown"}
	case "NodeServiceDown":
		all["daemon"] = []string{"chrony", "pve-ha-crm", "pve-notify-worker", "pvescheduler", "watchdog-mux"}
	case "ReplicationFailed":
		all["id"] = []string{"101-0"}
		all["guest"] = []string{"lxc/101"}
	case "CephHealthWarning":
		all["name"] = []string{"MDS_INSUFFICIENT_STANDBY"}
	case "CephHealthError":
		all["name"] = []string{"MDS_DAMAGE"}
	case "CephPoolFull":
		all["pool"] = []string{"rbd", ""}
	case "CephNetworkDown", "CephNetworkOutage":
		all["text"] = []string{"eno1 has no carrier, eno2 has no carrier"}
	case "CephNetworkMTUWrong":
		all["text"] = []string{"bond0 has 1500, but vmbr0 above it has 9000"}
	case "NetworkPortDown":
		all["network"] = []string{"ceph-public", "corosync0"}
	case "CorosyncLinkFlapping":
		all["device"] = []string{"eth0"}
	case "ZFSPoolUnavailable":
		all["pool"] = []string{"tank"}
	case "ThinPoolMetadataNearFull", "ThinPoolMetadataFull":
		all["pool"] = []string{"pve/data"}
	case "NodeRebootedUnexpectedly":
		all["reason"] = []string{"ha_watchdog", "panic", "hardware_error", "unknown"}
		all["before"] = []string{"", "other"}
		for _, fault := range bootreason.Faults() {
			all["before"] = append(all["before"], string(fault))
		}
	}
	return all
}
