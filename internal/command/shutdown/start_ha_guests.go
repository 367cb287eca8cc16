package shutdown

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// shouldRunInHA reports whether HA had to keep a guest running when the shutdown began. It is false once the cluster runs again.
func (s savedState) shouldRunInHA(sid string) bool {
	return s.HA[sid] == pve.HARequestStarted && s.Disarm == ""
}

// addHAGuests adds the guests that HA has to start, and that the shutdown has not seen running, as after a crash of their node.
func (v *startRun) addHAGuests(now clusterNow) {
	for _, vmid := range slices.Sorted(maps.Keys(now.guests)) {
		g := now.guests[vmid]
		if v.state.shouldRunInHA(g.SID()) && now.managed[g.SID()] == pve.HARequestStarted && v.state.index(vmid) < 0 {
			v.state.put(newGuest(g))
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

// retryHAGuests repeats the start once if HA was armed while a storage of its guests did not work. HA can have used up its tries
// in that time. While Ceph still does not work, the start stays incomplete, so that the units continue it.
func (v *startRun) retryHAGuests(ctx context.Context) error {
	if _, off := v.firstGuestIn(guestOfHA, guestBlocked); off == nil || !v.haLackedStorage || v.skipsMissing() {
		return nil
	}
	for _, step := range []func(context.Context) error{v.startGuests, v.restoreHA, v.awaitRemaining} {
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
