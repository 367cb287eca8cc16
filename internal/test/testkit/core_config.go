package testkit

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// CoreConfig returns the first entries for prometheus.yml that a document shows for the core alerts, without their indentation.
func CoreConfig(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	found := regexp.MustCompile(`(?ms)^([# ]*)(rule_files: \[core\.yaml\]\n.*?targets: .*?\n)`).FindStringSubmatch(string(text))
	if found == nil {
		t.Fatalf("%s has no scrape job for core.yaml", file)
	}
	return strings.ReplaceAll(found[2], "\n"+found[1], "\n")
}
