package operatelab

import (
	"strings"
	"testing"
)

// WantRunning checks whether a guest runs.
func (l *Lab) WantRunning(vmid int, want bool) {
	l.T.Helper()
	if _, runs := l.Fake.GuestNode(vmid); runs != want {
		l.T.Errorf("guest %d runs: %v", vmid, runs)
	}
}

// WantWords checks that a text contains all words.
func WantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q is missing in\n%s", w, text)
		}
	}
}

// WantNoSavedState checks that no rolling update, and no maintenance of pve1 or pve2, has left its file.
func (l *Lab) WantNoSavedState() {
	l.T.Helper()
	for _, name := range []string{"rolling-update", "maintenance-pve1", "maintenance-pve2", "without-ha"} {
		file := "/etc/pve/priv/quorate-" + name + ".json"
		if code, text, _ := l.Fake.RunCommand(3, "cat "+file, ""); code == 0 {
			l.T.Errorf("%s is left: %s", file, text)
		}
	}
}
