package status

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestStatusNamesAGuestThatAMaintenanceHasLeftOffUntilItHasRun(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	m := maintenance.Request{Node: "pve2", Leave: []int{200}}
	if _, err := maintenance.Enable(t.Context(), l.Cluster, m); err != nil {
		t.Fatal(err)
	}
	l.Fake.FailStart("vm:200", true)
	if r, err := maintenance.Disable(t.Context(), l.Cluster, m); err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}

	l.Fake.Advance(time.Hour)
	if r, text := statusOf(t, l); r.OK() || !strings.Contains(text, "vm:200 (build) does not run") {
		t.Errorf("the guest is not named:\n%s", text)
	}

	l.Fake.FailStart("vm:200", false)
	l.Fake.StartGuest(200)
	l.Fake.Advance(time.Minute)
	l.Fake.KillGuest(200) // as by `poweroff` in the guest
	l.Fake.Advance(time.Hour)
	if r, text := statusOf(t, l); !r.OK() {
		t.Errorf("the guest has run since, and still counts:\n%s", text)
	}
}
