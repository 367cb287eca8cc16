package connect

import (
	"regexp"
	"strings"
	"testing"
)

// The message about a rejected token gives this advice.
func TestALaterRunReplacesATokenThatWasDeleted(t *testing.T) {
	w := newWorld(t)
	w.connect(w.host(1))
	name := regexp.MustCompile(`quorate-[\w-]+`).FindString(w.tokens())
	w.pvesh("delete /access/users/monitor@pve/token/" + name)
	if strings.Contains(w.tokens(), "tokenid") {
		t.Fatalf("the token is still there: %s", w.tokens())
	}

	w.connect("")
	w.wantWorking("pve", 3)
}
