package operation

import "context"

// Ask is [TCPProbe.Probe].
//
// Deprecated: Use Probe.
func (p TCPProbe) Ask(ctx context.Context) error { return p.Probe(ctx) }

// Settle is [Tasks.Resume].
//
// Deprecated: Use [Tasks.Resume].
func (t Tasks) Settle(ctx context.Context, names []string, report Reporter, types ...string) error {
	return t.Resume(ctx, names, report, types...)
}

// Tail returns the last n lines of the log of a task.
//
// Deprecated: Use [Tasks.Log].
func (t Tasks) Tail(ctx context.Context, upid string, n int) ([]string, error) {
	return t.Log(upid, n).Read(ctx)
}
