package linkprobe

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// onlyReset is the result of a round in which only a TCP reset came back. It is never the state of a path: the kernel answers like
// this for a daemon that has ended, and so does a firewall with the action REJECT.
const onlyReset Reach = -1

// cephDetectionTime is longer than Ceph needs to notice that a daemon has ended.
const cephDetectionTime = 45 * time.Second

// A refusal follows the connections that a peer refuses in a row.
type refusal struct {
	since      time.Time // zero if the last round had another result
	byFirewall bool      // it stays if Ceph marks the daemon as down because of the firewall
}

// interpret returns what the result of a round says about the path.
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

// NoteListening takes the addresses of the daemons that run now, as Ceph reports. If such a port keeps refusing connections, a
// firewall blocks it.
func (p *ReachProber) NoteListening(ctx context.Context, daemons []netip.AddrPort, now time.Time) {
	for _, r := range p.refusedPaths(now) {
		if slices.Contains(daemons, r.Daemon) && p.localDaemonsListen(ctx, r.Local, daemons) {
			p.mu.Lock()
			r.refusal.byFirewall = !r.refusal.since.IsZero()
			p.mu.Unlock()
		}
	}
}

// refusedPaths returns the paths that have been refused for long, without a known cause.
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

// localDaemonsListen checks Ceph's list on this node, where no firewall is in the way. If all OSDs end together, none reports the others,
// and they stay up in the map for 15 minutes.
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

// inherit keeps the state of a path if only the port has changed. An OSD takes a new one when it is marked as down.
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
