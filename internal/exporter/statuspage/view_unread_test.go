package statuspage

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
)

func TestTheHeadlineNamesNodesWhoseDisksAreNotReadYet(t *testing.T) {
	facts := told(t, sample{nodes: 3, guests: 3}.metrics())
	state := facts.ClusterState(time.Unix(100000, 0))
	state.UnknownDisks = []string{"pve2", "pve3"}

	got := newView(state, facts, history.Day{}, history.ErrNoPrometheus).Verdict()
	if want := "healthy, but the disks of pve2, pve3 are not read yet"; got != want {
		t.Errorf("the headline is %q, want %q", got, want)
	}
}
