package connect

import (
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/advice"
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

func TestAMachineWithoutItsFilesNamesTheOldToken(t *testing.T) {
	w := newWorld(t)
	if out := w.connect(w.host(1)); strings.Contains(out, "earlier setup") {
		t.Errorf("the first run names a token:\n%s", out)
	}
	old := regexp.MustCompile(`quorate-[\w-]+`).FindString(w.tokens())

	must(t, w.runUnit("stop", "quorate@pve"))
	rebuilt := newWorld(t)
	rebuilt.clusters = w.clusters
	connect := rebuilt.noteOf(rebuilt.newRun(w.host(1)), "earlier setup")
	advice.Follow(t, "of an earlier setup stays", connect, func(reason advice.Reason) {
		wantText(t, w.tokens(), old)
		w.onNode(reason.Command("pveum user token remove"))
	})
	if strings.Contains(w.tokens(), old) {
		t.Errorf("the advice does not remove %s", old)
	}
	rebuilt.wantWorking("pve", 3)
}
