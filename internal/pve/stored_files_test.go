package pve

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/quorate/quorate/internal/test/stored"
)

func TestStoredDrillsOpenWhole(t *testing.T) {
	text := stored.Read(t, "8a97bdc/quorate-drills.json")
	drills, err := ParseDrills(string(text))
	if err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, text, drills)
}

func TestStoredAcceptedRisksOpenWhole(t *testing.T) {
	want := Accepted{
		{Risk: "GuestNotBackedUp", Subject: "vm:200", Comment: "built again each night", Line: 2},
		{Risk: "SingleCorosyncLink", Line: 3},
	}
	if diff := cmp.Diff(want, ParseAccepted(string(stored.Read(t, "8a97bdc/quorate-accepted-risks.cfg")))); diff != "" {
		t.Error(diff)
	}
}
