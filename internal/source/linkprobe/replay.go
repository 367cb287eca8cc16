package linkprobe

import (
	"time"

	"golang.org/x/time/rate"
)

const (
	// The limit of the replies to one socket of a peer. It sends one probe per interval. After a restart, or with a shorter
	// interval, it needs more for a moment.
	repliesPerSecond = 20
	maxReplies       = 40 // at once

	// maxSenders is the number of sockets of a peer that are remembered. A peer uses one at a time. The others are old, or
	// their packets were recorded and are replayed.
	maxSenders = 16
)

// senders are the sockets of one peer, by nonce. Each has its own rate limit, and a packet is answered only once. So
// replayed packets do not use up the limit of the real ones, which would look like packet loss.
type senders map[uint64]*sender

type sender struct {
	last     uint64 // highest sequence number
	seen     uint64 // bit n: last-n has arrived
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

// isNew returns whether seq arrives for the first time. Packets can overtake each other by less than 64.
func (s *sender) isNew(seq uint64) bool {
	if s.seen == 0 || seq > s.last {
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
