package chaos

import (
	"strings"
	"testing"
	"time"
)

// wantHeadline checks the headline of the status page.
func (r *tokenRun) wantHeadline(want string) {
	if headline, head := r.page(); headline != want {
		r.t.Errorf("at %s, want %q, but the page says: %s", r.now, want, head)
	}
}

func TestTheTokensPageTellsAStopFromACrash(t *testing.T) {
	const restart = 6 * time.Minute
	stops := func(r *tokenRun) { r.stopByHand(r.plainGuest()) }
	crashes := func(r *tokenRun) { r.endProcess(r.plainGuest(), false) }

	playTokenCases(t, []tokenCase{
		{name: "a stop is no fault, also after a restart", begin: stops, look: func(r *tokenRun) {
			restartAt(restart)(r)
			switch since := r.now - warmUp - restart; {
			case since == 0, since == usualInterval: // this exporter has no saved state
				r.wantHeadline("healthy, but the disks of pve1, pve2, pve3 are not read yet")
			case r.now > warmUp:
				r.wantHeadline("healthy")
			}
		}},
		{name: "a crash is not healthy at any time after a restart", begin: crashes, want: []string{guestIsDown}, look: func(r *tokenRun) {
			restartAt(restart)(r)
			switch since := r.now - warmUp - restart; {
			case since >= time.Minute:
				r.wantHeadline("NOT HEALTHY")
			case since == 0, since == usualInterval:
				r.wantHeadline("healthy, but 1 guest does not run")
			}
		}},
	})
}

func TestTheTokensPageNamesTheNodesThatQuorumLacks(t *testing.T) {
	twoDie := func(r *tokenRun) {
		r.cutPower(r.nodeNamed("pve1"), never)
		r.cutPower(r.nodeNamed("pve2"), never)
	}

	playTokenCases(t, []tokenCase{{
		name:    "two of three die",
		cluster: rowCluster{withoutHA: true},
		begin:   twoDie,
		want:    []string{"ClusterQuorumLost"},
		look: func(r *tokenRun) {
			if r.now != warmUp+time.Minute && r.now != warmUp+10*time.Minute {
				return
			}

			_, head := r.page()
			for _, want := range []string{"pve1 is not reached from pve3", "pve2 is not reached from pve3"} {
				if !strings.Contains(head, want) {
					r.t.Errorf("at %s, the page lacks %q: %s", r.now, want, head)
				}
			}
		},
	}})
}
