package alertconfig

import (
	"net/url"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestEveryAlertHasTheWholeFirstStep(t *testing.T) {
	files, err := Config{}.Apply(metricname.DefaultNames(), pagerFiles())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		var f ruleFile
		if err := yaml.Unmarshal(text, &f); err != nil {
			t.Fatal(name, err)
		}
		for _, g := range f.Groups {
			for _, r := range g.Rules {
				step := r.Annotations["first_step"]
				isSent := r.Labels["subject"] != "" && r.Labels["severity"] != "info"
				switch {
				case step != withLabelTemplates(r.Alert, runbooks.FirstStep(r.Alert)):
					t.Errorf("%s: %q is not the step of the runbook", r.Alert, step)
				case strings.Contains(runbooks.FirstStep(r.Alert), "{{"):
					t.Errorf("%s: Prometheus would run %q as a template", r.Alert, step)
				case isSent && !strings.ContainsAny(step[max(0, len(step)-1):], ".:?"):
					t.Errorf("%s: %q is no whole sentence: end the first step of the runbook with a full stop", r.Alert, step)
				}
			}
		}
	}
}

func TestAFirstStepHasTheSubjectOfItsAlert(t *testing.T) {
	type labels = map[string]string
	for _, tt := range []struct {
		alert  string
		labels labels
		want   string
	}{
		{"GuestDown", labels{"id": "qemu/201"}, "`qm start 201`"},
		{"GuestStillDown", labels{"id": "lxc/202"}, "`pct start 202`"},
		{"VMStoppedByError", labels{"vmid": "203"}, "`qm resume 203`"},
		{"VMPausedAfterMigration", labels{"vmid": "204"}, "kvm -id 204 "},
		{"CephOSDDown", labels{"ceph_daemon": "osd.12"}, "start ceph-osd@12`"},
		{"CephOSDFlapping", labels{"ceph_daemon": "osd.12"}, "-u ceph-osd@12 "},
		{"CephMonDown", labels{"ceph_daemon": "mon.pve2"}, "start ceph-mon@pve2`"},
		{"HAMaintenanceLeftOn", labels{"node": "pve2"}, "disable pve2`"},
		{"TemperatureCritical", labels{"node": "pve2"}, "enable pve2`"},
		{"HARecoveryStuck", labels{"node": "pve2"}, "disable NODE`"},
		{"CephPoolFull", labels{"pool": "rbd"}, "set-quota rbd max_bytes"},
		{"CephPoolFull", nil, "set-quota POOL max_bytes"},
		{"ZFSPoolDegraded", labels{"pool": "tank"}, "`zpool status -v tank`"},
		{"ThinPoolMetadataFull", labels{"pool": "pve/data"}, "+1G pve/data`"},
	} {
		text := "{{ $labels := .Labels }}" + withLabelTemplates(tt.alert, runbooks.FirstStep(tt.alert))
		data := template.AlertTemplateData(tt.labels, nil, "", promql.Sample{})
		got, err := template.NewTemplateExpander(t.Context(), text, tt.alert, data, 0, nil, &url.URL{}, nil).Expand()
		if err != nil || !strings.Contains(got, tt.want) {
			t.Errorf("%s: %q lacks %q: %v", tt.alert, got, tt.want, err)
		}
	}
}
