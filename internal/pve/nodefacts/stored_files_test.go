package nodefacts

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"

	storedfiles "github.com/quorate/quorate/internal/test/stored"
)

// A frozenStore has the section of a stored state, and drops each save.
type frozenStore []byte

func (frozenStore) IsLasting() bool       { return true }
func (s frozenStore) Load() []byte        { return s }
func (frozenStore) Save([]byte) error     { return nil }
func (frozenStore) SaveLater([]byte)      {}
func (frozenStore) LoadNote() []byte      { return nil }
func (frozenStore) SaveNote([]byte) error { return nil }

// keepWhole gives a reader a stored state, and returns what it would store. It fails the test if a value is lost.
func keepWhole(t *testing.T, r *Reader, file string) []byte {
	t.Helper()
	section := storedfiles.Section(t, file, "nodeFacts")
	if err := r.Keep(frozenStore(section)); err != nil {
		t.Fatal(err)
	}

	again, err := r.marshal()
	if err != nil {
		t.Fatal(err)
	}
	storedfiles.WantWhole(t, section, json.RawMessage(again))
	return again
}

// openWhole returns a reader that continues from a stored state at a time. It fails the test if a value is lost.
func openWhole(t *testing.T, file string, at time.Time) *Cluster {
	t.Helper()
	c := NewCluster(nil, true, func() time.Time { return at }, slog.New(slog.DiscardHandler))
	c.AddGuestRequests(nil)
	again := keepWhole(t, c.Reader, file)
	for _, key := range []string{`"restarts":`, `"bytes":`} { // their stored values are empty, which WantWhole takes for omitted
		if !bytes.Contains(again, []byte(key)) {
			t.Errorf("the key %s is no longer stored", key)
		}
	}
	return c
}

// In this state, smartctl hangs on pve2, and pve1 has a failing disk and a degraded pool.
func TestStoredFactsOpenWhole(t *testing.T) {
	c := openWhole(t, "24f8d7a6/faults.0", time.Date(2027, 1, 8, 12, 52, 0, 0, time.UTC))
	c.Observe([]Node{{Name: "pve2", Online: true, Uptime: 4100}})
	if hangs := c.Hangs(); len(hangs) != 1 || !strings.Contains(hangs[0].Repair(), "--pve.skip-smart") {
		t.Errorf("want the hang of smartctl on pve2, got %v", hangs)
	}
}

func TestAStoredTimeoutIsNotRepeated(t *testing.T) {
	c := openWhole(t, "b245259e/faults.1", time.Date(2027, 1, 9, 7, 7, 0, 0, time.UTC))
	c.Observe([]Node{{Name: "pve2", Online: true, Uptime: 4992}})
	if hangs := c.Hangs(); len(hangs) != 1 || hangs[0].Fact != "thin pools" || hangs[0].IsRepeated {
		t.Errorf("want the hang of lvs on pve2, got %v", hangs)
	}
}

func TestAStoredRequestAboutVMsStillHangs(t *testing.T) {
	c := openWhole(t, "1355c151/state-token.json", time.Date(2027, 1, 9, 7, 7, 0, 0, time.UTC))
	c.Observe([]Node{{Name: "pve2", Online: true, Uptime: 4992}})
	if hangs := c.Hangs(); len(hangs) != 1 || c.holds[0].Lane != OfGuests {
		t.Errorf("want the hang of a request about the VMs of pve2, got %v", hangs)
	}
}

func TestTheStoredLoadOfTheOwnNodeOpensWhole(t *testing.T) {
	l := NewLocal(nil, "pve1", func() bool { return true }, time.Now, slog.New(slog.DiscardHandler))
	keepWhole(t, l.Reader, "1355c151/state-node.json")
}
