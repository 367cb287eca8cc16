package testkit

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// MetricNames returns the constants of the package metricname by their identifiers, such as "pve_up" for "PVEUp".
// root is the path from the folder of the test to the folder with go.mod.
func MetricNames(t testing.TB, root string) map[string]string {
	t.Helper()
	constant := regexp.MustCompile(`(?m)^(?:\t|const )(\w+) += "([^"]*)"`)
	files, _ := filepath.Glob(filepath.Join(root, "internal/text/metricname/*.go")) // the pattern is valid

	names := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range constant.FindAllStringSubmatch(string(text), -1) {
			names[match[1]] = match[2]
		}
	}

	for _, identifier := range []string{"AnyJob", "CompatPrefix", "NamesRecord"} { // these belong to Names, and are no metrics of the exporter
		delete(names, identifier)
	}

	if len(names) < 100 {
		t.Fatalf("only %d constants of the package metricname were found below %s", len(names), root)
	}
	return names
}
