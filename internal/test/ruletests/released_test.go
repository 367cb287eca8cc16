package ruletests

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// promisedRecords returns the recording rules that the docs or dashboards of a release name. Users build their own on these.
func promisedRecords(t *testing.T) []string {
	t.Helper()
	list, err := os.ReadFile("../../../internal/rulegen/promised.txt")
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(list))
}

func recordedNames(t *testing.T) map[string]bool {
	t.Helper()
	recorded := map[string]bool{}
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			recorded[r.Record] = true
		}
	}
	return recorded
}

func TestReleasedRecordingRulesStay(t *testing.T) {
	recorded := recordedNames(t)
	for _, name := range promisedRecords(t) {
		if !recorded[name] {
			t.Errorf("no rule records %s, which an earlier release has promised", name)
		}
	}
}

// The next release promises each recording rule that its manual or its dashboards name.
func TestNamedRecordingRulesArePromised(t *testing.T) {
	recorded, promised := recordedNames(t), promisedRecords(t)
	recordName := regexp.MustCompile(`[a-z_]+(:\w+)+`)
	for _, pattern := range []string{
		"../../../docs/*.md", "../../../docs/guides/*.md", "../../../docs/reference/*.md", "../../../docs/runbooks/*.md", "../../../dashboards/json/*.json",
	} {
		for _, file := range filesNamed(t, pattern) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range recordName.FindAllString(strings.ReplaceAll(string(text), `\n`, " "), -1) {
				if recorded[name] && !slices.Contains(promised, name) {
					t.Errorf("%s names %s: add it to internal/rulegen/promised.txt", filepath.Base(file), name)
				}
			}
		}
	}
}

func TestEachPromisedRecordHasItsMeaning(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/recording-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range promisedRecords(t) {
		row := regexp.MustCompile("(?m)^[|] `" + name + "` [|][^|\n]*[|] .{10,} [|]$")
		if !row.Match(page) {
			t.Errorf("docs/reference/recording-rules.md has no row with the labels and the meaning of %s", name)
		}
	}
}
