package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestBundleKeepsTheChoiceOfMimir(t *testing.T) {
	testkit.Slow(t)
	dir := t.TempDir()
	for _, step := range []struct {
		flag      string
		wantLarge bool
	}{
		{"--alerts=", true},
		{"--mimir", false},
		{"--alerts=", false},
		{"--no-mimir", true},
	} {
		var out strings.Builder
		if code := run([]string{"bundle", "write", step.flag, dir}, &out, &out); code != 0 {
			t.Fatalf("%s: exit code %d: %s", step.flag, code, &out)
		}
		groups, err := alerts.Load(os.DirFS(filepath.Join(dir, "rules")))
		if err != nil {
			t.Fatal(err)
		}
		if large := slices.ContainsFunc(groups, func(g alerts.Group) bool { return len(g.Rules) > 20 }); large != step.wantLarge {
			t.Errorf("after %s: has a group of over 20 rules: %t, want %t", step.flag, large, step.wantLarge)
		}
	}
}
