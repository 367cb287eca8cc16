package op

import (
	"testing"

	"github.com/quorate/quorate/provision/engine"
)

func TestAChangeWithoutDetailsHasNoBrackets(t *testing.T) {
	for details, want := range map[string]string{
		"":              "create HA resource vm:101",
		"max_restart 2": "create HA resource vm:101 (max_restart 2)",
	} {
		if got := WithDetails(engine.Change{Text: "create HA resource vm:101"}, details).Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
