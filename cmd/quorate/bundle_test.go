package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestBundleWriteExitsWithWhatHappened(t *testing.T) {
	testkit.Slow(t)
	dir := filepath.Join(t.TempDir(), "quorate")
	write := func(args ...string) (int, string, string) {
		var stdout, stderr strings.Builder
		code := run(append([]string{"bundle", "write"}, args...), &stdout, &stderr)
		return code, stdout.String(), stderr.String()
	}
	if code, out, errs := write(dir); code != 0 || !strings.Contains(out, " new files, 0 updated") {
		t.Fatalf("exit %d, %q, %q", code, out, errs)
	}
	for _, name := range []string{"rules/quorum.yaml", "runbooks/NodeDown.md", "examples/alertmanager.yml", "examples/prometheus.yml",
		"dashboards/quorate-cluster.json", "provisioning/dashboards/quorate.yaml", "provisioning/datasources/quorate.yaml"} {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "rules/quorum.yaml"), []byte("groups: []\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := write(dir); code != exitFailed || !strings.Contains(errs, "rules/quorum.yaml") || !strings.Contains(errs, "--force") {
		t.Errorf("exit %d, %q over a changed file", code, errs)
	}
	if code, out, errs := write("--force", dir); code != 0 || !strings.Contains(out, "1 updated") {
		t.Errorf("exit %d, %q, %q with --force", code, out, errs)
	}
	if code, out, errs := write("--compose", dir); code != 0 || !strings.Contains(out, "prometheus.yml: complete this file") {
		t.Errorf("exit %d, %q, %q with --compose", code, out, errs)
	} else if !strings.Contains(out, "Grafana listens on 127.0.0.1:3000") {
		t.Errorf("no warning about Grafana in %q", out)
	}
	yours := filepath.Join(dir, "alertmanager.yml")
	if err := os.WriteFile(yours, []byte("mine"), 0o644); err != nil {
		t.Fatal(err)
	}
	code, _, errs := write(dir)
	text, err := os.ReadFile(yours)
	if _, there := os.Stat(filepath.Join(dir, "compose.yaml")); code != 0 || err != nil || there != nil || string(text) != "mine" {
		t.Errorf("exit %d, %q once more: %v, %v, %q", code, errs, err, there, text)
	}
	if code, _, errs := write(); code != exitSyntax || !strings.Contains(errs, "dir") {
		t.Errorf("exit %d, %q without a directory", code, errs)
	}
}

func TestBundleWriteKeepsItsSettings(t *testing.T) {
	testkit.Slow(t)
	t.Chdir(t.TempDir())
	write := func(args string, wantCode int, want string) {
		t.Helper()
		var out strings.Builder
		code := run(strings.Fields("bundle write quorate "+args), &out, &out)
		if code != wantCode || !strings.Contains(out.String(), want) || strings.Contains(out.String(), "s3cret") {
			t.Fatalf("%s: exit %d, %s", args, code, &out)
		}
	}
	save := func(file, text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	has := func(file, want string) {
		t.Helper()
		if text, err := os.ReadFile("quorate/" + file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
	save("mine.yaml", "alerts:\n  StorageNearFull: {threshold: 77}\n  PagersMissing: {enabled: false}\n")
	write("--cluster a --nodes a1,a2 --alerts mine.yaml --ca-file ca.pem --password-file pw --compose", 0, "changes StorageNearFull")
	has("prometheus.yml", "scrape_config_files: [scrape.yaml]")
	write("--cluster a --ca-file quorate/ca.pem", 0, "/pw: the containers do not get this file")
	has("scrape.yaml", "ca_file: /etc/prometheus/quorate/ca.pem")
	write("--cluster b --nodes b1,b2,b3,b4,b5,b6 --runbook-url https://q.example/runbooks/", 0, "Cluster a: a1, a2")
	write("--nodes c1", exitSyntax, "add --cluster")
	write("--cluster c", exitSyntax, "has no nodes")
	write("--cluster c --nodes a1", exitSyntax, "in the clusters a and c")
	write("--cluster c --nodes http://u:s3cret@c1", exitSyntax, "HOST:PORT")
	write("", 0, "0 new files, 0 updated")
	has("rules/backups.yaml", "quorate:storage_used:ratio > 0.77")
	has("rules/quorum.yaml", "https://q.example/runbooks/NodeDown")
	has("rules/quorum.yaml", "first_step:")
	for _, want := range []string{"scheme: https", "/ca.pem", "username: admin", "b6:9921", "copies"} {
		has("scrape.yaml", want)
	}
	save("mine.yaml", "alerts:\n  Nothing: {enabled: false}\n")
	write("", exitFailed, "mine.yaml, line 2")
	if err := os.Remove("mine.yaml"); err != nil {
		t.Fatal(err)
	}
	write("", exitFailed, "cannot read your changes")
	write("--alerts=", 0, "Cluster b")
	has("rules/backups.yaml", "quorate:storage_used:ratio > 0.9")
	save("quorate/settings.yaml", "")
	write("", exitFailed, "settings.yaml")
	save("quorate/settings.yaml", "version: 3\nmore: 1\n")
	write("", exitFailed, "newer version")
}

func TestBundleIsReadableWithAStrictUmask(t *testing.T) {
	t.Chdir(t.TempDir())
	defer syscall.Umask(syscall.Umask(0o077))
	var out strings.Builder
	if code := run([]string{"bundle", "write", "quorate"}, &out, &out); code != 0 {
		t.Fatal(&out)
	}
	for _, dir := range []string{"quorate", "quorate/rules", "quorate/templates"} {
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o755 {
			t.Errorf("%s: %v, %v", dir, info, err)
		}
	}
}

func TestBundleWriteWarnsAboutAnOwnRuleThatReadsARemovedOne(t *testing.T) {
	t.Chdir(t.TempDir())
	const rules = "groups:\n  - name: own\n    rules:\n      - {record: mine, expr: 'quorate:guest_stopped or quorate:node_up or node_load1'}\n"
	if err := os.WriteFile("mine.yaml", []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}

	var stdout, stderr strings.Builder
	code := run(strings.Fields("bundle write quorate --alerts mine.yaml"), &stdout, &stderr)
	const want = "mine.yaml, line 4: Quorate has no metric quorate:guest_stopped, so the rule gets no data from it"
	if code != 0 || !strings.Contains(stderr.String(), want) || strings.Count(stderr.String(), "warning: ") != 1 {
		t.Errorf("exit %d, %s", code, &stderr)
	}
}
