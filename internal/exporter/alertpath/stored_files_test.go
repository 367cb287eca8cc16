package alertpath

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredSettingsOpenWhole(t *testing.T) {
	text := stored.Read(t, "1355c151/watch.json")
	settings, err := ParseSettings(text)
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, settings)
}

// A frozenRecord has the section of a stored state, and drops each save.
type frozenRecord []byte

func (r frozenRecord) Load() []byte    { return r }
func (frozenRecord) Save([]byte) error { return nil }

func TestAStoredFaultOpensWholeAndKeepsItsCodes(t *testing.T) {
	section := stored.Section(t, "1355c151/state-token.json", "alertPath")
	m := loadMemory(frozenRecord(section), slog.New(slog.DiscardHandler))
	stored.WantWhole(t, section, m)

	want := []Code{PrometheusDown, NotScraped, NotStored, NoRules, NoAlertmanager, AlertmanagerDown, LoginRejected, NoRoute, SendsFail}
	if !slices.Equal(m.Worked, want) {
		t.Errorf("the links that have worked are %q, want %q", m.Worked, want)
	}
}
