package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestALargeClusterKeepsWhatIsRead(t *testing.T) {
	testkit.Slow(t)
	c := config(t, "")
	var err error
	if c.Alerts, err = alertconfig.Parse([]byte("groups: [{name: a, rules: [{record: b, expr: sum(smartctl_device_power_on_seconds)}]}]")); err != nil {
		t.Fatal(err)
	}
	rules, err := c.ruleFiles(Limits{})
	if err != nil {
		t.Fatal(err)
	}
	relabel, err := dropUnread(rules)
	if err != nil {
		t.Fatal(err)
	}
	kept := regexp.MustCompile("^(?:" + relabel[0].Regex + ")$") // as Prometheus does it
	for name, want := range map[string]bool{
		"ceph_osd_up": true, "corosync_link_probe_rtt_seconds_bucket": true, "process_resident_memory_bytes": true, "quorate_build_info": true,
		"pve_disk_read_bytes_total": true, "smartctl_device_power_on_seconds": true, "quorate_scrape_copies_omitted": true,
		"pve_disk_read_bytes": false, "smartctl_device_attribute": false, "go_gc_duration_seconds": false,
	} {
		if kept.MatchString(name) != want {
			t.Errorf("%s: kept %t, want %t", name, !want, want)
		}
	}
	// The commands have their queries in Go.
	var source strings.Builder
	for _, dir := range []string{"../history", "../../command/silence", "../client", "../relay", "../selftest", "."} {
		names, _ := filepath.Glob(dir + "/*.go") // the pattern is valid
		for _, name := range names {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(name, "_test.go") {
				source.Write(text)
			}
		}
	}
	constants := testkit.MetricNames(t, "../../..")
	queries := regexp.MustCompile(`\bmetricname\.\w+`).ReplaceAllStringFunc(source.String(), func(use string) string {
		return constants[strings.TrimPrefix(use, "metricname.")]
	})
	for _, name := range ExportedNames() {
		if !kept.MatchString(name) && regexp.MustCompile(`\b`+name+`\b`).MatchString(queries) {
			t.Errorf("a command reads %s: add it to readByCommands", name)
		}
	}
}

func TestTheAlertsAboutThePagerPassTheirTests(t *testing.T) {
	testkit.Slow(t)
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", "testdata/health_test.yaml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
