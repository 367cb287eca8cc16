package provisionproof

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/steps"
)

func TestTagsAreAddedAndNeverRemoved(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	g := &w.Spec.Spec.Guests[0]
	g.Tags = []string{"no-alert"}
	if plan := planned(t, w); !strings.Contains(plan, "tags no-alert") {
		t.Errorf("the plan of a new VM lacks its tag:\n%s", plan)
	}
	apply(t, w)
	const config = "/nodes/pve1/qemu/100/config"
	if got := output(t, w, 1, "pvesh get "+config+" --output-format json"); !strings.Contains(got, `"quorate;no-alert"`) {
		t.Errorf("the new VM: %s", got)
	}

	// Proxmox VE stores the tag Web as web.
	output(t, w, 1, "pvesh set "+config+" --tags 'by-hand;web' --output-format json")
	g.Tags = []string{"Web", "no-alert"}
	w.Change = func(e *steps.Env) { e.Prune = true }
	apply(t, w)
	if got := output(t, w, 1, "pvesh get "+config+" --output-format json"); !strings.Contains(got, `"by-hand;web;no-alert"`) {
		t.Errorf("the changed VM: %s", got)
	}
}
