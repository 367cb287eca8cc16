package status

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestStatusNamesAStoredGuestThatWasLeftOff(t *testing.T) {
	const named = "vm:200 (build) does not run"
	l := newLab(t, pvesim.V93)
	l.Fake.KillGuest(200)
	l.Fake.Advance(10 * time.Minute)
	if _, text := statusOf(t, l); strings.Contains(text, named) {
		t.Fatalf("the guest is named without the file:\n%s", text)
	}

	l.Fake.SetFile(1, "/etc/pve/priv/quorate-left-off.json", string(stored.Read(t, "b245259e/quorate-left-off.json")))
	if r, text := statusOf(t, l); r.OK() || !strings.Contains(text, named) {
		t.Errorf("the guest is not named:\n%s", text)
	}
}
