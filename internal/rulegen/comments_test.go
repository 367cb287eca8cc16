package rulegen

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestGeneratedFilesKeepTheCommentsOfTheSource(t *testing.T) {
	files, err := Generate(Settings{Names: metricname.DefaultNames()})
	if err != nil {
		t.Fatal(err)
	}
	var generated strings.Builder
	for _, text := range files {
		generated.Write(text)
	}

	entries, err := fs.ReadDir(alerts.Source(), ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		text, err := fs.ReadFile(alerts.Source(), entry.Name())
		if err != nil {
			t.Fatal(err)
		}

		isKept := files[entry.Name()] != nil
		for line := range strings.Lines(string(text)) {
			switch line {
			case "macros:\n", "other_alerts:\n":
				isKept = false
			case "groups:\n", "states:\n":
				isKept = true
			}
			if _, comment, _ := strings.Cut(line, "# "); isKept && !strings.Contains(generated.String(), comment) {
				t.Errorf("%s: no generated file has the comment %q: put it directly above a rule", entry.Name(), comment)
			}
		}
	}
}

func TestAParsedFileIsWrittenAsItWas(t *testing.T) {
	files, err := Generate(Settings{Names: metricname.DefaultNames()})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		file, err := ParseFile(text)
		if err != nil {
			t.Fatal(err)
		}
		again, err := file.Marshal(Header)
		if d := cmp.Diff(string(text), string(again)); err != nil || d != "" {
			t.Errorf("%s: %v\n%s", name, err, d)
		}
	}
}

func TestCommentsStayAtTheirAlert(t *testing.T) {
	source := strings.NewReplacer("      - alert:", "      # Too warm.\n      - alert:", "for: 30m", "for: 30m # a warm start").Replace(example)
	for changedFor, want := range map[string]string{"": "for: 30m # a warm start\n", "1h": "for: 1h\n"} {
		files, err := generate(sourceOf(source), Settings{Names: metricname.DefaultNames(), Changes: map[string]Change{"Hot": {For: changedFor}}})
		text := files["example.yaml"]
		if err != nil || !strings.Contains(string(text), want) || !strings.Contains(string(text), "# Too warm.\n      - alert: Hot\n") {
			t.Errorf("for %q: %v\n%s", changedFor, err, text)
		}
		if plain := string(WithoutComments(text)); strings.Contains(plain, "warm") || !strings.Contains(plain, "quorate_heat") {
			t.Errorf("without comments:\n%s", plain)
		}
	}
}
