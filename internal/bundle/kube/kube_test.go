package kube

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle"
)

func documents(t *testing.T, c bundle.Content) []string {
	t.Helper()
	text, err := Manifest(c, map[string]string{"release": "mon"})
	if err != nil {
		t.Fatal(err)
	}
	return strings.SplitAfter(string(text), "\n---\n")
}

func TestAFileWithoutRulesStillHasASpec(t *testing.T) {
	got := documents(t, bundle.Content{Rules: map[string][]byte{"hardware.yaml": []byte("groups: []")}})
	if !strings.HasSuffix(got[0], "spec:\n  groups: []\n") {
		t.Error(got)
	}
}

func TestObjectsHaveTheFieldsOfTheOperator(t *testing.T) {
	s := bundle.Settings{Clusters: []bundle.Cluster{{Name: "no", Nodes: []string{"pve1"}, CAFile: "/ca", PasswordFile: "/password"}}}
	got := documents(t, bundle.Content{
		Jobs:       s.Jobs()[:1],
		Rules:      map[string][]byte{"own.yaml": []byte("groups: [{name: g, limit: 2, rules: [{alert: A, expr: 1, keep_firing_for: 1m, labels: {a: off, b: 1}}]}]")},
		Dashboards: map[string][]byte{"quorate-ha.json": []byte(`{ "title": "HA" }`)},
	})
	const want = `apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: quorate-metrics-no
  labels:
    app.kubernetes.io/managed-by: quorate
    release: mon
spec:
  scrapeInterval: 15s
  scrapeTimeout: 10s
  scheme: HTTPS
  metricsPath: /metrics
  params:
    exclude[]:
      - ceph
  tlsConfig:
    ca:
      secret:
        name: quorate-login-no
        key: ca.pem
    serverName: quorate-exporter
  basicAuth:
    username:
      name: quorate-login-no
      key: username
    password:
      name: quorate-login-no
      key: password
  staticConfigs:
    - targets: ['pve1:9921']
      labels: {cluster: "no", job: proxmox}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: quorate-own
  labels:
    app.kubernetes.io/managed-by: quorate
    release: mon
spec:
  groups:
    - name: g
      limit: 2
      rules:
        - alert: A
          expr: "1"
          labels:
            a: "off"
            b: "1"
          keep_firing_for: 1m
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-dashboard-ha
  labels:
    app.kubernetes.io/managed-by: quorate
    grafana_dashboard: "1"
    release: mon
data:
  quorate-ha.json: '{"title":"HA"}'
`
	if diff := cmp.Diff(want, strings.Join(got, "")); diff != "" {
		t.Error(diff)
	}
}

func TestShippedObjectsKeepTheRulesAndFitTheAnnotationOfKubectl(t *testing.T) {
	c, err := bundle.Render(bundle.Settings{Clusters: []bundle.Cluster{{Name: "pve", Nodes: []string{"pve1", "pve2", "pve3"}}}})
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]int{}
	for _, text := range documents(t, c) {
		var o object[map[string]any]
		if err := yaml.Unmarshal([]byte(text), &o); err != nil {
			t.Fatal(err)
		}
		kinds[o.Kind]++
		if stored, err := json.Marshal(o); err != nil || len(stored) > 250<<10 {
			t.Errorf("%s: %d bytes, %v", o.Metadata.Name, len(stored), err)
		}
		if o.Spec["tlsConfig"] != nil || o.Spec["basicAuth"] != nil {
			t.Errorf("%s needs a Secret", o.Metadata.Name)
		}
		if o.Kind != "PrometheusRule" {
			continue
		}
		var want, got object[ruleSpec]
		if err := yaml.Unmarshal(c.Rules[strings.TrimPrefix(o.Metadata.Name, "quorate-")+".yaml"], &want.Spec); err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal([]byte(text), &got); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want.Spec, got.Spec); diff != "" {
			t.Error(diff)
		}
	}
	if diff := cmp.Diff(map[string]int{"ScrapeConfig": 2, "PrometheusRule": len(c.Rules), "ConfigMap": len(c.Dashboards)}, kinds); diff != "" {
		t.Error(diff)
	}
}

func TestEachJobGetsAValidNameOfItsOwn(t *testing.T) {
	valid := regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
	pieces := []string{"a", "A", "1", "-", "_", ".", "ceph", "metrics"}
	random := rand.New(rand.NewPCG(1, 1))
	jobOf := map[string]string{}
	for range 2000 {
		cluster := "a"
		for range random.IntN(5) {
			cluster += pieces[random.IntN(len(pieces))]
		}
		for _, job := range (bundle.Settings{Clusters: []bundle.Cluster{{Name: cluster}}}).Jobs() {
			name := scrapeConfig(job, nil).Metadata.Name
			if !valid.MatchString(name) {
				t.Fatalf("%s has the name %q", job.Name, name)
			}
			if other, used := jobOf[name]; used && other != job.Name {
				t.Fatalf("%s and %s have the name %q", job.Name, other, name)
			}
			jobOf[name] = job.Name
		}
	}
}
