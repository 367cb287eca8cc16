package main

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestBundleIsAddedAndRemovedInPlace(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	files := map[string]string{
		"alertmanager.yml": "route: {receiver: a}\nreceivers: [{name: a, slack_configs: [{api_url: 'http://localhost/'}]}]\n",
		"prometheus.yml":   "rule_files:\nscrape_configs:\n- job_name: proxmox",
	}
	for name, text := range files {
		// The link stands for the mount of a single file.
		if err := errors.Join(os.WriteFile(name, []byte(text), 0o600), os.Link(name, name+".mounted")); err != nil {
			t.Fatal(err)
		}
	}

	for _, step := range []struct{ args, output, file, content string }{
		{"write quorate --cluster pve --nodes a --alerts= --mounted-at /in --label env=prod", "Cluster pve", "quorate/rules/boot.yaml", "env: prod"},
		{"prometheus prometheus.yml", "now read the jobs quorate, quorate-ceph", "quorate/rules/quorum.yaml", `job="quorate"`},
		{"prometheus prometheus.yml --write", "updated", "prometheus.yml", "job: quorate}"},
		{"prometheus prometheus.yml --write", "unchanged", "prometheus.yml.mounted", "/in/rules/*.yaml"},
		{"write quorate", "0 new files, 0 updated", "quorate/rules/names.yaml", "quorate_compat_"},
		{"alertmanager alertmanager.yml --write", "updated", "alertmanager.yml.mounted", "/in/templates/slack.tmpl"},
		{"remove prometheus.yml alertmanager.yml --write", "Reload Alertmanager", "prometheus.yml", "rule_files:"},
	} {
		var out strings.Builder
		code := run(strings.Fields("bundle "+step.args), &out, &out)
		text, err := os.ReadFile(step.file)
		if code != 0 || err != nil || !strings.Contains(out.String(), step.output) || !strings.Contains(string(text), step.content) {
			t.Fatalf("%s: exit %d, %v, %q", step.args, code, err, out.String())
		}
	}

	for name, want := range files {
		if got, err := os.ReadFile(name + ".mounted"); err != nil || string(got) != want {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
}

func TestBundlePrometheusRewritesTheBundleOnlyForNewNames(t *testing.T) {
	t.Chdir(t.TempDir())
	bundle := func(args string) string {
		t.Helper()
		var out strings.Builder
		if code := run(strings.Fields("bundle "+args), &out, &out); code != 0 {
			t.Fatalf("%s: exit %d, %s", args, code, &out)
		}
		return out.String()
	}
	if err := os.WriteFile("prometheus.yml", []byte("scrape_configs:\n- job_name: ceph\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	bundle("write quorate --cluster pve --nodes a --alerts=")
	if out := bundle("prometheus prometheus.yml --write"); !strings.Contains(out, "now read the jobs proxmox, quorate-ceph") {
		t.Error(out)
	}

	before, beforeErr := os.Stat("quorate/settings.yaml")
	bundle("prometheus prometheus.yml --write")
	after, afterErr := os.Stat("quorate/settings.yaml")
	if err := errors.Join(beforeErr, afterErr); err != nil || !os.SameFile(before, after) {
		t.Errorf("a second run has replaced the settings: %v", err)
	}
}

func TestBundleAlertmanagerWritesOnlyWithABundle(t *testing.T) {
	t.Chdir(t.TempDir())
	const own = "route: {receiver: a}\nreceivers: [{name: a, slack_configs: [{api_url: 'http://localhost/'}]}]\n"
	if err := os.WriteFile("alertmanager.yml", []byte(own), 0o600); err != nil {
		t.Fatal(err)
	}
	runBundleCommand(t, 0, "write elsewhere --rules core --cluster pve --nodes pve1")

	for flags, want := range map[string]string{"": "quorate has no bundle", " --bundle typo": "typo has no bundle"} {
		out := runBundleCommand(t, 1, "alertmanager alertmanager.yml --write"+flags)
		if text, err := os.ReadFile("alertmanager.yml"); err != nil || string(text) != own || !strings.Contains(out, want) {
			t.Errorf("want %q and an unchanged file, got %q, %v and\n%s", want, out, err, text)
		}
	}

	if out := runBundleCommand(t, 0, "alertmanager alertmanager.yml"); !strings.Contains(out, "inhibit_rules:") {
		t.Errorf("the rules for Kubernetes are not printed: %s", out)
	}
	if out := runBundleCommand(t, 0, "alertmanager alertmanager.yml --write --bundle elsewhere"); !strings.Contains(out, "updated") {
		t.Error(out)
	}
}
