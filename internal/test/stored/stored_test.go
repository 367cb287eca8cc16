package stored

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestATestOpensEachFile(t *testing.T) {
	var tests strings.Builder
	err := filepath.WalkDir("../../..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(name) != "stored_files_test.go" {
			return err
		}
		text, err := os.ReadFile(name)
		tests.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	names, err := fs.Glob(files, "testdata/*/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !strings.Contains(tests.String(), `"`+strings.TrimPrefix(name, "testdata/")+`"`) {
			t.Errorf("no stored_files_test.go opens %s", name)
		}
	}
}

func TestALostOrChangedValueIsFound(t *testing.T) {
	decode := func(text string) (value any) {
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			t.Fatal(err)
		}
		return value
	}
	stored := decode(`{"a": {"b": 1, "c": "x", "off": false}, "list": [1, 2], "items": [{"d": true}]}`)
	read := decode(`{"a": {"b": 2, "new": 3}, "list": [1], "items": [{}]}`)

	want := []string{
		"/a/b is 2, but 1 was stored",
		"/a/c is <nil>, but x was stored",
		"/items/0/d is <nil>, but true was stored",
		"/list has 1 items, but 2 were stored",
	}
	if got := lostValues("", stored, read); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// The first change after a release makes it the one that the labs upgrade from, and whose files must open.
func TestTheLastReleaseIsThatOfTheChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}

	released := regexp.MustCompile(`(?s)\n## Unreleased\n.*?\n## ([0-9.]+)`).FindSubmatch(changelog)
	if released != nil && string(released[1]) != LastVersion {
		t.Errorf("set LastVersion to %q and LastCommit to its commit, and add the files that it stores", released[1])
	}
}
