package exporter

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/exporter/store"
)

func TestTheLastGoodAlertsFileStaysInEffect(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alerts.yaml")
	kept, err := store.Open(nil)
	if err != nil {
		t.Fatal(err)
	}
	var logged bytes.Buffer
	log := slog.New(slog.NewTextHandler(&logged, nil))
	file := newAlertsFile(kept.AlertsFile(), log)

	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		file.take(readAlertsText(path))
	}
	want := func(spare, mistake string) {
		t.Helper()
		s := file.Settings()
		if !s.IsSpare(spare) || !strings.Contains(s.Mistake.Text, mistake) || file.Status().Configured != (mistake != "") {
			t.Errorf("want the spare %s and the mistake %q, got %+v", spare, mistake, s)
		}
	}

	write("spareNodes: [pve5]\n")
	want("pve5", "")
	write("spareNodes: [pve4]\nalert: {}\n")
	want("pve5", path+", line 2: unknown key")
	write("spareNodes: [pve4]\nalert: {}\n")
	if got := strings.Count(logged.String(), "line 2"); got != 1 {
		t.Errorf("the log names the line %d times: %s", got, &logged)
	}

	saved, err := kept.Bytes()
	if err == nil {
		kept, err = store.Open(saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	file = newAlertsFile(kept.AlertsFile(), log)
	write(strings.Repeat("#", alertconfig.MaxSize+1))
	want("pve5", "cannot read the alerts file")
	write("spareNodes: [pve4]\n")
	want("pve4", "")

	file.take(readAlertsText(filepath.Join(path, "alerts.yaml"))) // an error that does not say that the file is gone
	want("pve4", "cannot read the alerts file")
	file.take(alertsText{Path: path, Hidden: "open the folder"})
	want("pve4", "open the folder")

	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if file.take(readAlertsText(path)); file.Settings().SpareNodes != nil {
		t.Error("a file that was deleted stays in effect")
	}
	if !strings.Contains(logged.String(), "the alerts file is gone") {
		t.Errorf("the log does not tell of the deletion: %s", &logged)
	}

	// An installation of an earlier release has a closed folder, and no file.
	if file.take(alertsText{Path: path, Hidden: "open the folder"}); file.Status().Configured {
		t.Errorf("a closed folder alone is a mistake: %+v", file.Settings())
	}
}

func TestEachExporterFindsItsAlertsFile(t *testing.T) {
	f := Config{PVE: PVEConfig{Etc: "/etc/pve"}, FlagsFile: "/etc/quorate/pve/flags"}
	if got := f.alertsPath(machine{}); got != "/etc/quorate/pve/alerts.yaml" {
		t.Errorf("with a token: %s", got)
	}
	if got := f.alertsPath(machine{Node: true}); got != alertconfig.Path {
		t.Errorf("on a node: %s", got)
	}
	if f.AlertsFile = "own.yaml"; f.alertsPath(machine{Node: true}) != "own.yaml" {
		t.Error("the flag does not count")
	}
}
