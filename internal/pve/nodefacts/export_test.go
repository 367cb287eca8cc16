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
