package sites

import (
	"log/slog"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredSettingsOpenWhole(t *testing.T) {
	text := stored.Read(t, "20b01c6f/sites.json")
	settings, err := ParseSettings(text)
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, settings)
	if _, err := NewReader(settings.Others, slog.New(slog.DiscardHandler)); err != nil {
		t.Error(err)
	}
}
