package nodefacts

import (
	"context"
	"sync"
)

// Round is one round of Run. It returns when its requests have ended.
func (r *Reader) Round(ctx context.Context) {
	var round sync.WaitGroup
	r.startRound(ctx, &round)
	round.Wait()
}

// WatchPorts is one look of Run for restarts of pvedaemon. It returns when its requests have ended.
func (r *Reader) WatchPorts(ctx context.Context) {
	var looks sync.WaitGroup
	r.watchPorts(ctx, &looks)
	looks.Wait()
}
