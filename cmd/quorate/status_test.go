package main

import (
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
)

func TestFlagsThatNameAClusterOrSourceBypassTheExporter(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(prometheusVariable, "")
	allows := func(args string) bool {
		app := kingpin.New("quorate", "")
		f := newStatusFlags(app.Command("status", ""))
		if _, err := app.Parse(strings.Fields("status " + args)); err != nil {
			t.Fatal(err)
		}
		return f.allowsExporter()
	}

	for args, want := range map[string]bool{
		"":                                 true,
		"--accept RECENT_CRASH --no-color": true,
		"--direct":                         false,
		"-o json":                          false,
		"--host pve2":                      false,
		"-f other.yaml":                    false,
		"--prometheus http://127.0.0.1:1":  false,
		"--transport ssh":                  false,
	} {
		if got := allows(args); got != want {
			t.Errorf("status %s: uses the exporter: %t", args, got)
		}
	}

	if err := os.WriteFile(defaultFile, []byte("kind: Cluster\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if allows("") {
		t.Error("status ignores the cluster file in the current directory")
	}
}
