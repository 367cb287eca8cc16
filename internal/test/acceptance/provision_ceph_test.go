package acceptance

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/spec"
)

// realConfig checks that the real Ceph has the file's settings.
func realConfig(t *testing.T, l *lab.Lab, file map[string]map[string]spec.Value) {
	t.Helper()
	want := map[string]map[string]string{}
	for who, settings := range file {
		want[who] = map[string]string{}
		for name, value := range settings {
			want[who][name] = string(value)
		}
	}
	type row struct{ Section, Name, Value string }
	have := map[string]map[string]string{}
	for _, r := range askCeph[[]row](t, l, "config", "dump") {
		if want[r.Section][r.Name] == "" {
			continue // the lab's own
		}
		if have[r.Section] == nil {
			have[r.Section] = map[string]string{}
		}
		have[r.Section][r.Name] = r.Value
	}
	if len(want) == 0 || !reflect.DeepEqual(have, want) {
		t.Errorf("Ceph's configuration has %v, want %v", have, want)
	}
}

// realClient checks the exporter's client, and that every node can log in as it with what it was given.
func realClient(t *testing.T, l *lab.Lab, fake *pvesim.Cluster, name, path string) {
	t.Helper()
	type entity struct {
		Entity string
		Caps   map[string]string
	}
	who := askCeph[[]entity](t, l, "auth", "get", name)
	if len(who) != 1 || who[0].Entity != name || !reflect.DeepEqual(who[0].Caps, map[string]string{"mon": "allow r", "mgr": "allow r"}) {
		t.Errorf("Ceph has %+v, want %s that may read from monitors and managers", who, name)
	}
	for _, node := range l.Nodes() {
		keyring, mode, ok := fake.FileOf(node, path)
		if !ok || mode != "0600" {
			t.Errorf("%s: %s is there: %v, mode %q; want 0600", lab.NodeName(node), path, ok, mode)
			continue
		}
		file := filepath.Join(l.NodeDir(node), "exporter.keyring")
		if err := os.WriteFile(file, []byte(keyring), 0o600); err != nil {
			t.Fatal(err)
		}
		text, err := l.Run(t.Context(), node, "ceph", "--connect-timeout", "10", "-n", name, "--keyring", file, "status", "--format", "json")
		if err != nil || !strings.Contains(text, `"HEALTH_OK"`) {
			t.Errorf("%s as %s: %v, %.100q", lab.NodeName(node), name, err, text)
		}
	}
}

// realImages checks the images of a pool: their bytes by name.
func realImages(t *testing.T, l *lab.Lab, pool string, want map[string]int64) {
	t.Helper()
	text, err := l.Run(t.Context(), 1, "rbd", "ls", "-l", pool, "--format", "json")
	var rows []struct {
		Image string
		Size  int64
	}
	if err == nil {
		err = json.Unmarshal([]byte(text), &rows)
	}
	have := map[string]int64{}
	for _, r := range rows {
		have[r.Image] = r.Size
	}
	if err != nil || !reflect.DeepEqual(have, want) {
		t.Errorf("images in %s: %v, %v; want %v", pool, have, err, want)
	}
}
