package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle"
)

// A connectBundle is a bundle that is merged into prometheus.yml as `quorate connect` does it.
type connectBundle struct {
	*testing.T
	file bundle.PrometheusFile
}

func newConnectBundle(t *testing.T, jobs string) *connectBundle {
	dir := t.TempDir()
	b := &connectBundle{t, bundle.PrometheusFile{Dir: dir, BundleDir: filepath.Join(dir, "quorate"), IsForConnect: true, HasOnlyTokens: true}}
	b.file.Text = []byte("scrape_configs:\n- {job_name: pve, metrics_path: /pve}\n" + jobs)
	b.run("bundle write " + b.file.BundleDir + " --rules core --cluster home --nodes localhost --alerts=")
	return b
}

func (b *connectBundle) run(args string) {
	b.Helper()
	var out strings.Builder
	if code := run(strings.Fields(args), &out, &out); code != 0 {
		b.Fatalf("quorate %s: exit %d, %s", args, code, &out)
	}
}

// merge returns the notes.
func (b *connectBundle) merge() string {
	b.Helper()
	settings, err := bundle.ReadSettings(b.file.BundleDir)
	if err != nil {
		b.Fatal(err)
	}
	merged, err := b.file.Merge(settings)
	if err != nil {
		b.Fatal(err)
	}
	if err := merged.Settings.Write(b.file.BundleDir); err != nil {
		b.Fatal(err)
	}
	b.file.Text = merged.Text
	return strings.Join(merged.Notes, "\n")
}

// follow runs the command in the notes, after which the metrics of Ceph's module must be renamed.
func (b *connectBundle) follow(notes string) {
	b.Helper()
	command := regexp.MustCompile("run `quorate ([^`]+)`, and then this command again").FindStringSubmatch(notes)
	if command == nil || strings.Contains(string(b.file.Text), "ceph_.+") {
		b.Fatalf("want a command, and no renamed metric of Ceph: %s\n%s", notes, b.file.Text)
	}
	b.run(strings.Replace(command[1], "LIST", "ceph,pve", 1))

	notes = b.merge()
	panels, err := os.ReadFile(filepath.Join(b.file.BundleDir, "dashboards/quorate-ceph.json")) // the core reads no such metric
	if err != nil || notes != "" || !strings.Contains(string(b.file.Text), "ceph_.+") || !strings.Contains(string(panels), "quorate_compat_ceph_") {
		b.Errorf("the advice does not work: %v, %s\n%s", err, notes, b.file.Text)
	}
}

func TestTheAdviceOfConnectForAWrongAssumptionWorks(t *testing.T) {
	b := newConnectBundle(t, "- {job_name: consul}\n")
	b.follow(b.merge())
}

func TestTheAdviceOfConnectForALaterExporterWorks(t *testing.T) {
	b := newConnectBundle(t, "")
	b.merge()
	const jobs, ceph = "scrape_configs:\n", "- {job_name: ceph, static_configs: [{targets: ['a:9283']}]}\n"
	b.file.Text = []byte(strings.Replace(string(b.file.Text), jobs, jobs+ceph, 1))
	b.follow(b.merge())
}
