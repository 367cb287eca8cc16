package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestHelpAndVersionAreOnStandardOutput(t *testing.T) {
	for _, tt := range []struct {
		arg, begins, lacks string
	}{
		{"--version", "quorate, version ", "usage:"},
		{"--help", "usage: quorate", "platform:"},
	} {
		var out, errs strings.Builder
		code := run([]string{tt.arg}, &out, &errs)
		if code != 0 || !strings.HasPrefix(out.String(), tt.begins) || strings.Contains(out.String(), tt.lacks) || errs.Len() > 0 {
			t.Errorf("%s: exit %d, %q, %q", tt.arg, code, out.String(), errs.String())
		}
	}
}

func TestHelpFitsOnOneScreen(t *testing.T) {
	var out strings.Builder
	run([]string{"--help"}, &out, &out)
	lines := strings.Split(strings.TrimRight(out.String(), "\n"), "\n")
	if len(lines) > 51 {
		t.Errorf("%d lines", len(lines))
	}
	_, list, _ := strings.Cut(out.String(), "\nCommands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	command := regexp.MustCompile(`^  [a-z-]+( [a-z-]+)?  +[A-Z]`)
	for line := range strings.Lines(list) {
		if !command.MatchString(line) || len(line) > 80 {
			t.Errorf("not a command in one line of 80 characters: %q", line)
		}
	}
}

func TestWrongArgumentsHaveTheirExitCode(t *testing.T) {
	for _, tt := range []struct {
		args []string
		code int
	}{
		{[]string{"frobnicate"}, exitUsage},
		{[]string{"serve", "--nope"}, exitUsage},
		{[]string{"bundle", "write"}, exitUsage},
		{[]string{"provision", "plan", "--nope"}, exitSyntax}, // 2 says that there are changes
	} {
		var out, errs strings.Builder
		if code := run(tt.args, &out, &errs); code != tt.code || !strings.Contains(errs.String(), "--help") {
			t.Errorf("%q: exit %d, want %d; %q", tt.args, code, tt.code, errs.String())
		}
	}
}

func TestCheckWithNothingThereAndBesideAnExporter(t *testing.T) {
	none := filepath.Join(t.TempDir(), "none")
	flags := []string{"--corosync.config=" + none, "--pve.etc=" + none, "--no-collector.ceph", "--no-collector.migration"}
	code, out, errs := command(append([]string{"check", "--", "--web.listen-address=127.0.0.1:1"}, flags...)...)
	if code != 6 || !strings.Contains(out, "not running") || !strings.Contains(out, "not a cluster node") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
	p := start(t, flags...)
	p.get(t, "/metrics")
	address := strings.TrimPrefix(p.url, "http://")
	code, out, errs = command(append([]string{"check", "--", "--web.listen-address=" + address}, flags...)...)
	if code != 6 || !strings.Contains(out, "answers on "+address) || !strings.Contains(out, "no Prometheus has scraped this exporter") {
		t.Errorf("exit %d\n%s\n%s", code, out, errs)
	}
}
