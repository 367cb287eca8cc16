package democheck

import (
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/internal/test/incidents"
)

func TestTheManualHasTheIncidents(t *testing.T) {
	text, err := os.ReadFile("../../../docs/guides/demo.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range incidents.All() {
		Contains(t, string(text),
			fmt.Sprintf("| `bin/quorate-lab fault %s` | [%s](../runbooks/%[2]s.md) | %.0f minutes |", i.Name, i.Alert, i.Within.Minutes()))
	}
}
