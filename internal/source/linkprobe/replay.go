package linkprobe

import (
	"time"

	"golang.org/x/time/rate"
)

const (
	// The rate limit for the replies to one socket of a peer. A peer normally sends one probe a second. The limit leaves room for a
	// restart of the peer, and for a peer with a shorter interval.
	repliesPerSecond = 20
	maxReplies       = 40 // the size of a burst

	// maxSenders is how many sockets of one peer are remembered. A peer uses only one socket at a time. The other entries are its earlier
	// sockets, or come from recorded packets that someone replays.
	maxSenders = 16
)

// senders has the sockets of one peer, by their nonce. Each socket has its own rate limit, and each packet is answered only once. Otherwise
// someone who replays recorded packets could use up the limit. The real probes would then get no reply, and the peer would count them as
// lost.
type senders map[uint64]*sender

type sender struct {
	last     uint64 // the highest sequence number that has arrived
	seen     uint64 // bit n is set if the sequence number last-n has arrived
	limit    *rate.Limiter
	lastUsed time.Time
}

// allow returns whether an authentic request gets a reply.
func (all senders) allow(p packet, now time.Time) bool {
	s := all[p.nonce]
	if s == nil {
		if len(all) >= maxSenders {
			all.removeOldest()
		}
		s = &sender{limit: rate.NewLimiter(repliesPerSecond, maxReplies)}
		all[p.nonce] = s
	}
	if !s.isNew(p.seq) {
		return false
	}
	s.lastUsed = now
	return s.limit.AllowN(now, 1)
}

// removeOldest removes the sender that has sent nothing new for the longest time.
func (all senders) removeOldest() {
	var oldest *sender
	var oldestNonce uint64
	for nonce, s := range all {
		if oldest == nil || s.lastUsed.Before(oldest.lastUsed) {
			oldest = s
			oldestNonce = nonce
		}
	}
	delete(all, oldestNonce)
}

// isNew records seq, and reports whether it arrives for the first time. Packets may arrive out of order, but one that is 64 or more
// behind the newest counts as already seen.
func (s *sender) isNew(seq uint64) bool {
	if s.seen == 0 || seq > s.last {
		// Shift the bits so that bit 0 stands for seq, and set that bit.
		s.seen = s.seen<<(seq-s.last) | 1
		s.last = seq
		return true
	}

	behind := s.last - seq
	if behind >= 64 || s.seen&(1<<behind) != 0 {
		return false
	}
	s.seen |= 1 << behind
	return true
}
