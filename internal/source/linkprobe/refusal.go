package linkprobe

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// onlyReset is the result of a round in which the only answer was a TCP reset. It is never the state of a path, because a reset is
// ambiguous: the peer's kernel sends one if the daemon has ended, and a firewall with the action REJECT sends one too.
const onlyReset Reach = -1

// cephDetectionTime is an upper bound for the time that Ceph needs to notice that a daemon has ended.
const cephDetectionTime = 45 * time.Second

// A refusal tracks a series of rounds in which the daemon's port answered only with a TCP reset.
type refusal struct {
	since      time.Time // the start of the series; zero if the last round had another result
	byFirewall bool      // a firewall sends the resets; this stays set when Ceph then marks the daemon down
}

// interpret translates the result of a round for reachState.update. The result onlyReset becomes Unreachable if a firewall is known to send
// the resets, and becomes unknown otherwise. Other results are returned unchanged, and end the series.
func (r *refusal) interpret(result Reach, known bool, now time.Time) (Reach, bool) {
	switch result {
	case onlyReset:
		if r.since.IsZero() {
			r.since = now
		}
		return Unreachable, r.byFirewall
	case Unreachable:
		r.since = time.Time{}
	default:
		*r = refusal{}
	}
	return result, known
}

// NoteListening takes the addresses of the daemons that Ceph reports as running. If the port of such a daemon has refused connections for
// longer than Ceph needs to notice a dead daemon, a firewall must be blocking it. Its path then counts as unreachable.
func (p *ReachProber) NoteListening(ctx context.Context, daemons []netip.AddrPort, now time.Time) {
	for _, r := range p.refusedPaths(now) {
		if slices.Contains(daemons, r.Daemon) && p.localDaemonsListen(ctx, r.Local, daemons) {
			p.mu.Lock()
			// The series of resets may have ended while the lock was not held.
			r.refusal.byFirewall = !r.refusal.since.IsZero()
			p.mu.Unlock()
		}
	}
}

// refusedPaths returns the paths that have been refused for longer than cephDetectionTime, and not yet attributed to a firewall.
func (p *ReachProber) refusedPaths(now time.Time) (all []*reachPath) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.running {
		if since := r.refusal.since; !since.IsZero() && now.Sub(since) > cephDetectionTime && !r.refusal.byFirewall {
			all = append(all, r)
		}
	}
	return all
}

// localDaemonsListen tests whether Ceph's list of running daemons can be trusted. It connects to those of the daemons that are on this
// node, at the address local, and reports whether all of them accept. No firewall is in the way of these connections. The list can be
// wrong: if all OSDs end together, none is left to report the others, and they stay up in the OSD map for 15 minutes.
func (p *ReachProber) localDaemonsListen(ctx context.Context, local netip.Addr, daemons []netip.AddrPort) bool {
	dialer := net.Dialer{Timeout: p.Interval}
	for _, daemon := range daemons {
		if daemon.Addr() != local {
			continue
		}
		conn, err := dialer.DialContext(ctx, "tcp", daemon.String())
		if err != nil {
			return false
		}
		_ = conn.Close()
	}
	return true
}

// inherit copies the state from an earlier path to the same peer address on the same network. So the state survives a change of the
// daemon's port: an OSD binds to a new port after Ceph has marked it down.
func (r *reachPath) inherit(earlier []*reachPath) {
	for _, old := range earlier {
		if old.Network == r.Network && old.Daemon.Addr() == r.Daemon.Addr() {
			if old.refusal.byFirewall {
				r.refusal = old.refusal
			}
			r.answered = old.answered
			r.reachState = old.reachState
		}
	}
}
