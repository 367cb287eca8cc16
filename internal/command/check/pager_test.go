package check

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReceiversWithoutMessagesAreListed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "undelivered")
	if got := Pager(file); got != nil {
		t.Errorf("without a pager: %v", got)
	}
	for text, want := range map[string]State{"": OK, "address 2 (telegram): message refused: Unauthorized\n": Failed} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := Pager(file); len(got) != 1 || got[0].State != want || !strings.Contains(got[0].Found, strings.TrimSpace(text)) {
			t.Errorf("%q: %v", text, got)
		}
	}
}
