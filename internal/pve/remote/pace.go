package remote

import (
	"sync/atomic"
	"time"
)

const (
	// minHeadStart is how long only the first endpoint is asked, if it has been quick.
	minHeadStart = 500 * time.Millisecond
	// maxHeadStart leaves another endpoint the time to answer within a scrape. As the limit of a confirmation, it leaves half of
	// viewTimeout for /cluster/status.
	maxHeadStart = viewTimeout / 2
	// tooSlowToConfirm is the time for /cluster/status from which both requests would no longer fit into viewTimeout.
	tooSlowToConfirm = 2 * time.Second
)

// A pace is how long an endpoint has lately taken to answer. The waits follow it, so that a slow answer does not count as a missing one.
type pace struct{ took atomic.Int64 }

// note records a read. A confirmation is quicker than /cluster/status, so it can only make the pace slower.
func (p *pace) note(v View, took time.Duration) {
	switch {
	case v.Err != nil:
		p.took.Store(0)
	case !v.isConfirmed(), int64(took) > p.took.Load():
		p.took.Store(int64(took))
	}
}

// twice returns the time of two answers, up to maxHeadStart.
func (p *pace) twice() time.Duration { return min(2*time.Duration(p.took.Load()), maxHeadStart) }

// headStart returns how long no other endpoint is asked.
func (p *pace) headStart() time.Duration { return max(p.twice(), minHeadStart) }

// patience returns how long an answer is awaited before dearer requests replace it.
func (p *pace) patience() time.Duration { return max(p.twice(), 2*minHeadStart) }
