package verdict

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestFurtherGuestsThatDoNotRunDoNotShareTheReasonOfTheFirst(t *testing.T) {
	down := func(id, text string) cluster.Problem {
		return cluster.Problem{Code: cluster.GuestDown, Subject: id, Guests: []cluster.Guest{{ID: id}}, Text: id + text}
	}

	for onlyAlert, want := range map[bool]string{
		false: "- 2 more guests do not run: vm:201, vm:202",
		true:  "- 2 more guests were not seen running: vm:201, vm:202",
	} {
		all := []cluster.Problem{down("vm:101", " waits for its HA agent"), down("vm:201", " does not run"), down("vm:202", " does not run")}
		all[2].OnlyAlert = onlyAlert

		if got := newStory(all).Lines; len(got) != 2 || got[1] != want {
			t.Errorf("got %q, want the second line %q", got, want)
		}
	}
}
