package install

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredSettingsOpenWhole(t *testing.T) {
	text := stored.Read(t, "8a97bdc/quorate-pager.json")
	settings, err := ParseSettings(string(text))
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, json.RawMessage(settings.Text()))
}

func TestStoredSilencesStayWhole(t *testing.T) {
	file := stored.Copy(t, "e515c1a/silences")
	if repaired, err := RepairSilences(file); repaired || err != nil {
		t.Fatalf("repaired is %t, error %v", repaired, err)
	}
	if text, err := os.ReadFile(file); err != nil || !bytes.Contains(text, []byte("waits for a new disk")) {
		t.Errorf("the silence is gone: %q, %v", text, err)
	}
}

func TestTheUnitsUseTheDirectoriesWithStoredData(t *testing.T) {
	c := config(t, "me@example.com")
	files, err := c.Files(c.Pagers[0])
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		"StateDirectory=quorate-prometheus\n", " --storage.tsdb.path=/var/lib/quorate-prometheus ",
		"StateDirectory=quorate-alertmanager\n", " --storage.path=/var/lib/quorate-alertmanager ",
		"StateDirectory=quorate-relay\n",
	} {
		if !slices.ContainsFunc(files, func(f File) bool { return bytes.Contains(f.Data, []byte(want)) }) {
			t.Errorf("no unit has %q", want)
		}
	}
}
