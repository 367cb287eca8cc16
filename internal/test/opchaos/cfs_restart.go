package opchaos

import (
	"math/rand/v2"
	"strings"
	"time"
)

const pmxcfsRestarts = "pmxcfs-restarts"

// A cfsRestart waits for a command of the product. A restart takes only seconds, so at a random moment it would rarely meet one.
type cfsRestart struct {
	event
	word string // that the command contains
	skip int    // so many of these commands come first
}

// newRestarts returns the restarts of pmxcfs in a sequence.
func newRestarts(r *rand.Rand) (events []event) {
	for range oneOf(r, 0, 0, 1, 2) {
		events = append(events, event{
			action: pmxcfsRestarts,
			at:     oneOf(r, 0, between(r, 0, 5*time.Minute)),
			lasts:  between(r, time.Second, 8*time.Second),
			pick:   r.IntN(1000),
		})
	}
	return events
}

// armRestart restarts pmxcfs at one of the next commands for a file in /etc/pve, on the node that runs it. A replay has no
// such commands, and gets the time and the node from the original.
func armRestart(w *world, _ *activity, e event) {
	if w.isReplay() {
		if n := w.pickNode(e); n.api && n.pmxcfs {
			w.restartCFS(n, e.lasts, []string{"the replay"})
		}
		return
	}

	saved := "cat " + etcPVE + "/priv/quorate-"
	words := []string{saved, saved, "tee " + etcPVE, "mv -f " + etcPVE, "rm -f " + etcPVE, lockDir, etcPVE[1:]}
	w.restarts = append(w.restarts, &cfsRestart{event: e, word: words[e.pick%len(words)], skip: e.pick / len(words) % 4})
}

// meetRestart begins a restart that has waited for this command.
func (s *shell) meetRestart() {
	for _, r := range s.restarts {
		if !s.n.api || !s.n.pmxcfs || !strings.Contains(strings.Join(s.argv, " "), r.word) {
			continue
		}
		r.skip--
		if r.skip == -1 {
			s.restartCFS(s.n, r.lasts, s.argv)
		}
	}
}

func (w *world) restartCFS(n *node, lasts time.Duration, during []string) {
	w.note("FAULT %s: %s, during %s", pmxcfsRestarts, n.name, during[0])
	w.noteEvent(event{action: pmxcfsRestarts, lasts: lasts, pick: n.id - 1})
	n.pmxcfs = false
	n.remounts = true
	w.restartedAt = w.now
	w.pendingEvents++
	w.after(nil, lasts, func() {
		w.pendingEvents--
		n.remounts = false
		if !n.powered || !n.member { // the node has gone off meanwhile
			return
		}
		n.pmxcfs = true
		if w.quorate(n) {
			n.staleCFS = nil
		}
		w.note("REPAIRED %s: %s", pmxcfsRestarts, n.name)
	})
}
