package alertconfig

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredChangesOfAlertsOpenWhole(t *testing.T) {
	config, err := Parse(stored.Read(t, "8a97bdc/quorate-alerts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := config.Apply(rulegen.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}

	backups := string(files["backups.yaml"])
	if strings.Contains(backups, "alert: GuestNotBackedUp") {
		t.Error("GuestNotBackedUp is on")
	}
	for _, want := range []string{"quorate:storage_used:ratio > 0.95", "for: 12h"} {
		if !strings.Contains(backups, want) {
			t.Errorf("StorageNearFull lacks %q", want)
		}
	}
	if !strings.Contains(string(files[OwnFile]), "{{ $labels.id }} has little free memory") {
		t.Errorf("the user's rules are\n%s", files[OwnFile])
	}
}
