package bundle

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const releasedSettings = "# The settings of `quorate bundle write`. Run it again after you change this file.\n" + `version: 1
clusters:
  - name: east
    nodes:
      - pve1
    labels:
      env: test
`

func readSettingsText(t *testing.T, text string) (Settings, error) {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, dir, SettingsFile, text)
	return ReadSettings(dir)
}

func clustersWithLabel(value string) []Cluster {
	return []Cluster{{Name: "east", Nodes: []string{"pve1"}, Labels: map[string]string{"env": value}}}
}

func TestSettingsAreReadAsTheyLook(t *testing.T) {
	for _, tt := range []struct{ old, new, label string }{
		{"test", "“test”", "test"},
		{"test", `"“test”"`, "“test”"},
		{"pve1", "pve1\u200b", "test"},
		{"version", "---\n---\nversion", "test"},
		{"test", "test\n---\n# the end", "test"},
		{"env: test", "<<: {env: 010}", "010"},
	} {
		for encoding, data := range testkit.Encodings(strings.Replace(releasedSettings, tt.old, tt.new, 1)) {
			s, err := readSettingsText(t, string(data))
			if err != nil || !reflect.DeepEqual(s.Clusters, clustersWithLabel(tt.label)) {
				t.Errorf("%q in %s: %+v, %v", tt.new, encoding, s.Clusters, err)
			}
		}
	}
}

func TestSettingsWithAMistakeAreRefusedWithItsLine(t *testing.T) {
	for _, tt := range []struct{ old, new, want string }{
		{"test", "test\n---\nclusters: [{name: west, nodes: [pve4]}]", "line 10: a second YAML document"},
		{"test", "“rack #1”", "line 8: the line contains"},
		{"test", "[a, b]", "line 8: expected a single value"},
		{"test", "test\nmimir: \"true\"", "line 9: expected true or false"},
		{"env: ", "env:", "line 8: the line has no space after the colon"},
		{"labels", "label", `line 7: unknown key "label"`},
		{"- pve1", "pve1", "line 6: expected a list"},
		{"test", "test\nclusters: []", `line 9: mapping key "clusters" already defined`},
		{"version: 1", "more: 1\nversion: 3", "from a newer version"},
	} {
		_, err := readSettingsText(t, strings.Replace(releasedSettings, tt.old, tt.new, 1))
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%q: %v, want %q", tt.new, err, tt.want)
		}
	}
}

func TestSettingsOfVersion1KeepUnusualValues(t *testing.T) {
	for _, label := range []string{"’s-Hertogenbosch", "salle:\u00a0B"} {
		s, err := readSettingsText(t, strings.Replace(releasedSettings, "test", label, 1))
		if err != nil || !reflect.DeepEqual(s.Clusters, clustersWithLabel(label)) {
			t.Errorf("%q: %+v, %v", label, s.Clusters, err)
		}
	}
}

func TestSettingsAreReadAsTheyWereWritten(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"a", "no", "1", " ", "“", "”", "’", "\u00a0", "\u200b", ":", "#", "---", `"`, `\`, "{{", "ü"}
	dir := t.TempDir()
	for range 100 {
		want := Settings{Stored: true}
		for range 1 + random.IntN(4) {
			want.AlertsFile += parts[random.IntN(len(parts))]
		}

		if err := want.Write(dir); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSettings(dir); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is read as %q: %v", want.AlertsFile, got.AlertsFile, err)
		}
	}

	if err := (Settings{AlertsFile: "\ufffd"}).Write(dir); err == nil {
		t.Error("a file was written that cannot be read")
	}
}
