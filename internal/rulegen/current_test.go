package rulegen

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/text/metricname"
)

var update = flag.Bool("update", false, "write alerts/rules instead of comparing it")

const rulesDir = "../../alerts/rules"

func TestRulesAreCurrent(t *testing.T) {
	want, err := generate(os.DirFS("../../alerts/source"), Settings{Names: metricname.DefaultNames()})
	if err != nil {
		t.Fatal(err)
	}

	for name, text := range want {
		file := filepath.Join(rulesDir, name)
		if *update {
			if err := os.WriteFile(file, text, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if have, err := os.ReadFile(file); string(have) != string(text) {
			t.Errorf("%s is not what alerts/source says; run make rules; error: %v", file, err)
		}
	}

	entries, err := os.ReadDir(rulesDir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if d := cmp.Diff(slices.Sorted(maps.Keys(want)), names); d != "" {
		t.Errorf("files of %s (-generated +there):\n%s", rulesDir, d)
	}
}
