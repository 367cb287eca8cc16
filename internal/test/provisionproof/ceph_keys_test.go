package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestVerifyPassesWithChecksAboutKeyTypes(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	if err := w.Fake.UpdateCephMonitors(); err != nil {
		t.Fatal(err)
	}
	if r := report(t, w); !r.OK() {
		t.Errorf("%+v", r.Checks)
	}
	if err := w.Fake.SetCephHealth("HEALTH_ERR", map[string]string{"OSD_SCRUB_ERRORS": "1 scrub errors"}); err != nil {
		t.Fatal(err)
	}
	if r := report(t, w); r.OK() {
		t.Errorf("another error is hidden: %+v", r.Checks)
	}
}
