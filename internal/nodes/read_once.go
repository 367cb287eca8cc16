package nodes

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
)

// ReadOnce returns a Set that sends each request to the API of a node only once, and gives its reply to all callers. Such a reply gets
// old, so the Set refuses each change, and is only for a command that reports and ends.
func ReadOnce(s Set) Set {
	r := &replyStore{replies: map[string]func() (json.RawMessage, error){}}
	return ReadOnly(interceptor{s, r.do})
}

// A replyStore is the state of a Set from ReadOnce.
type replyStore struct {
	mu      sync.Mutex
	replies map[string]func() (json.RawMessage, error) // by call.requestKey
}

func (r *replyStore) do(ctx context.Context, c call, send sender) error {
	// Callers read these again to see a change: the node of a guest that has moved, or the end of a task.
	isWatched := strings.Contains(c.what, "/cluster/resources") || strings.Contains(c.what, "/tasks")
	if c.transport != "API" || isWatched || c.out == nil {
		err := send(ctx, c.out)
		r.forget(c, err)
		return err
	}

	r.mu.Lock()
	read := r.replies[c.requestKey()]
	if read == nil {
		read = sync.OnceValues(func() (reply json.RawMessage, err error) {
			err = send(ctx, &reply)
			return reply, err
		})
		r.replies[c.requestKey()] = read
	}
	r.mu.Unlock()

	reply, err := read()
	if err != nil {
		r.forget(c, err)
		return err
	}
	if string(reply) == "null" || json.Unmarshal(reply, c.out) != nil {
		return send(ctx, c.out) // only the transport has the error for a wrong or missing reply
	}
	return nil
}

// forget drops a request that has failed. If a node does not answer, it drops all replies, because the next try must see that the node has
// left the cluster.
func (r *replyStore) forget(c call, err error) {
	if err == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.replies, c.requestKey())
	if Unreachable(err) && Passing(err) {
		clear(r.replies)
	}
}
