package bundle

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestStoredSettingsOpenWhole(t *testing.T) {
	home := Cluster{
		Name:         "home",
		Nodes:        []string{"pve1", "pve2:9922", "192.0.2.13"},
		CAFile:       "/etc/prometheus/ca.pem",
		ServerName:   "quorate-exporter",
		User:         "admin",
		PasswordFile: "/etc/prometheus/password",
	}
	for file, want := range map[string]Settings{
		"687bd9d4/settings.yaml": {
			Clusters:   []Cluster{home, {Name: "lab", Nodes: []string{"lab1"}}},
			RunbookURL: "https://wiki.example.com/runbooks",
			AlertsFile: "/etc/prometheus/quorate-alerts.yaml",
			Mimir:      true,
			Stored:     true,
		},
		"55a90ee8/settings.yaml": {
			Clusters:     []Cluster{home, {Name: "lab", Nodes: []string{"lab1"}, Labels: map[string]string{"team": "lab"}, Severity: "warning"}},
			Rules:        "core",
			RunbookURL:   "https://wiki.example.com/runbooks",
			MountedAt:    "/etc/prometheus/quorate",
			JobLabels:    []string{"quorate"},
			MetricPrefix: "quorate_compat_",
			Beside:       []metricname.Exporter{"ceph"},
			Stored:       true,
		},
		"1355c151/settings.yaml": {
			Clusters: []Cluster{{Name: "home", Nodes: []string{"localhost"}, AlertsFile: "/etc/quorate/pve/alerts.yaml"}},
			Rules:    "core",
			Stored:   true,
		},
	} {
		got, err := ReadSettings(filepath.Dir(stored.Copy(t, file)))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s has %+v (error %v), want %+v", file, got, err, want)
		}
	}
}
