package statuspage

import (
	"slices"
	"strings"
	"testing"
)

func TestWithATokenTheTableOfNodesHasTheirUpdates(t *testing.T) {
	lines := linesOf(remoteView(t, `quorate_updates_pending{node="pve2"} 12`).Lists[0])
	column := slices.Index(strings.Split(lines[0], "|"), "Updates")
	if column < 0 || strings.Split(lines[2], "|")[column] != "12" {
		t.Errorf("got %q, want 12 updates for pve2", lines)
	}
}
