package engine_test

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision/engine"
)

// The first plan has an impact on a guest, the second a refusal with its values of --accept, and the third a container.
func TestStoredPlansOpenWhole(t *testing.T) {
	for _, file := range []string{"24f8d7a6/plan.json", "24f8d7a6/plan-refused.json", "b245259e/plan.json"} {
		text := stored.Read(t, file)
		plan, err := engine.ReadPlan(bytes.NewReader(text))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		stored.WantWhole(t, text, plan)
	}
}
