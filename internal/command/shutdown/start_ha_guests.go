package shutdown

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// shouldRunInHA reports whether HA had to keep a resource running when the shutdown began: HA was armed, and the resource was
// requested as started. It is always false after markLate, which drops the saved HA states.
func (s savedState) shouldRunInHA(sid string) bool {
	return s.HA[sid] == pve.HARequestStarted && s.Disarm == ""
}

// addHAGuests completes the state with the HA guests that have to run. Such a guest is missing in the state if the shutdown has not
// seen it running, for example because its node had crashed.
func (v *startRun) addHAGuests(now clusterSnapshot) {
	for _, vmid := range slices.Sorted(maps.Keys(now.guests)) {
		g := now.guests[vmid]
		if v.state.shouldRunInHA(g.SID()) && now.managed[g.SID()] == pve.HARequestStarted && !v.state.hasGuest(vmid) {
			v.state.putGuest(newGuest(g))
		}
	}
}

// waitsForHA reports whether HA has to start a guest, and no storage is known to prevent that.
func (v *startRun) waitsForHA(sid string) bool {
	return v.state.shouldRunInHA(sid) && slices.ContainsFunc(v.state.Guests, func(g Guest) bool {
		s := v.guests[g.VMID]
		return g.sid() == sid && s != nil && s.state == guestOfHA
	})
}

// failoverTimeout is how long HA can need to recover a guest from a lost node. It includes the election of a new master, the delay
// before the node is fenced, and the expiry of that node's lock.
const failoverTimeout = 5 * time.Minute

// awaitsFence reports whether an HA guest has to run, its node is offline, and HA is still going to recover it. HA does not recover a guest
// in the state "error". The state "recovery" does not count either, because a guest stays in it only if no other node can take it.
func (v *startRun) awaitsFence(g Guest, now clusterSnapshot) bool {
	s, _ := now.ha.Service(g.sid())
	isStuck := s.State == pve.HAServiceRecovery || s.State == pve.HAServiceError

	return v.state.shouldRunInHA(g.sid()) && !v.online(g.Node) && !isStuck
}

// awaitFailover waits until HA has recovered the guests of offline nodes on other nodes. If their storage does not work at that
// time, HA puts them into the state "error". The start must still be running then, because nothing else clears that state.
func (v *startRun) awaitFailover(ctx context.Context) error {
	moving := func() (names []string) {
		for _, g := range v.state.Guests {
			if v.guests[g.VMID].failsOver {
				names = append(names, g.String())
			}
		}
		return names
	}
	if len(moving()) == 0 || v.skipsMissing() {
		return nil
	}

	w := progress.Wait{For: "HA to recover the guests of offline nodes", Until: v.Clock.Now().Add(failoverTimeout), End: skipHint}
	err := v.poll(ctx, w, func(ctx context.Context) (bool, string, error) {
		if err := v.startReadyGuests(ctx); err != nil {
			return false, "", err
		}
		return len(moving()) == 0 || v.skipsMissing(), strings.Join(moving(), ", "), nil
	})
	if errors.Is(err, wait.ErrTimeout) { // the report names the guests
		return nil
	}

	return err
}

// retryHAGuests repeats the steps of the start once. It does so if a guest is still off, and a storage did not work while HA had to
// start a guest, because HA may then have used up its tries. If Ceph still does not work, it returns errPending, so that the units of
// the nodes continue the start later.
func (v *startRun) retryHAGuests(ctx context.Context) error {
	if _, off := v.firstGuestIn(guestOfHA, guestBlocked); off == nil || !v.haLackedStorage || v.skipsMissing() {
		return nil
	}

	for _, step := range []func(context.Context) error{v.startGuests, v.restoreHA, v.awaitFailover, v.awaitRemaining} {
		if err := step(ctx); err != nil {
			return err
		}
	}

	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s.byHA && s.needsCeph() && !v.skipsMissing() {
			return v.reportPending(ctx, fmt.Errorf("HA cannot start %s until Ceph works", g))
		}
	}
	return nil
}
