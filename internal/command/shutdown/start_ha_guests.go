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

// shouldRunInHA reports whether HA had to keep a guest running when the shutdown began. It is false once the cluster runs again.
func (s savedState) shouldRunInHA(sid string) bool {
	return s.HA[sid] == pve.HARequestStarted && s.Disarm == ""
}

// addHAGuests adds the guests that HA has to start, and that the shutdown has not seen running, as after a crash of their node.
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

// failoverTimeout is how long HA can need to move a guest off a lost node: a new master, the delay of the fence, and the lock of that node.
const failoverTimeout = 5 * time.Minute

// awaitsFence reports whether a guest has to run, and HA has not fenced its offline node yet. A guest that stays in the state
// recovery has no other node.
func (v *startRun) awaitsFence(g Guest, now clusterSnapshot) bool {
	s, _ := now.ha.Service(g.sid())
	isStuck := s.State == pve.HAServiceRecovery || s.State == pve.HAServiceError

	return v.state.shouldRunInHA(g.sid()) && !v.online(g.Node) && !isStuck
}

// awaitFailover waits until HA has given the guests of offline nodes another node. If their storage fails at that time, HA gives
// them up, and only a start that still runs can end that.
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

// retryHAGuests repeats the start once if HA was armed while a storage of its guests did not work. HA can have used up its tries
// in that time. While Ceph still does not work, the start stays incomplete, so that the units continue it.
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
