package guestwatch

import (
	"encoding/json"
	"log/slog"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredGuestsOpenWholeAndKeepTheirMeaning(t *testing.T) {
	section := stored.Section(t, "1355c151/state-token.json", "guests")
	w := New(Auto, time.Now, func() {}, slog.New(slog.DiscardHandler))
	if err := w.Restore(section); err != nil {
		t.Fatal(err)
	}
	again, err := w.Memory()
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, section, json.RawMessage(again))

	for vmid, want := range map[int]struct {
		stuck  pve.StuckReason
		level  level
		before pastState
	}{
		100: {pve.StuckFrozen, levelFull, wasRunning},
		101: {pve.StuckHanging, levelAboveLimit, wasNotRunning},
		102: {pve.StuckLocked, levelNear, wasUnknown},
	} {
		known := w.guests[vmid]
		if known == nil || known.VM == nil {
			t.Fatalf("VM %d is lost", vmid)
		}
		if known.VM.Stuck != want.stuck || known.VM.Listing.Level != want.level || known.Hold.Before != want.before {
			t.Errorf("VM %d is %+v with the hold %+v, want %+v", vmid, known.VM, known.Hold, want)
		}
	}
}
