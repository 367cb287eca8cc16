package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A call is a request to the API of a node, or a command on it.
type call struct {
	node      string
	transport string // API or SSH
	what      string // "GET /version" or "`uname -r`"
	reads     bool
	reboots   bool
	forLock   bool // the command reads or changes the files of the cluster lock
	out       any  // for the reply of the API
}

// A sender carries out a call. The reply of the API is decoded into out.
type sender func(ctx context.Context, out any) error

// An interceptor is a Set that passes each call to do, which carries it out with send or refuses it.
type interceptor struct {
	Set
	do func(ctx context.Context, c call, send sender) error
}

func (i interceptor) API(node string) pve.API { return interceptedNode{i, node} }

func (i interceptor) Shell(node string) Shell { return interceptedNode{i, node} }

type interceptedNode struct {
	i    interceptor
	node string
}

func (n interceptedNode) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	c := call{node: n.node, transport: "API", what: method + " " + path, reads: pve.IsRead(method), out: out}
	return n.i.do(ctx, c, func(ctx context.Context, out any) error {
		return n.i.Set.API(n.node).Do(ctx, method, path, params, out)
	})
}

func (n interceptedNode) Run(ctx context.Context, command Command) (out Output, err error) {
	c := call{
		node:      n.node,
		transport: "SSH",
		what:      "`" + command.String() + "`",
		reads:     command.Reads(),
		reboots:   command.reboots,
		forLock:   command.OfLock(),
	}
	err = n.i.do(ctx, c, func(ctx context.Context, _ any) error {
		out, err = n.i.Set.Shell(n.node).Run(ctx, command)
		return err
	})
	return out, err
}

// A WriteError is a change that was refused because only reads are allowed.
type WriteError struct{ Node, What string }

func (e *WriteError) Error() string {
	return fmt.Sprintf("%s: %s would change the cluster, but this command is read-only", e.Node, e.What)
}

// ReadOnly returns a Set that refuses each change with a *WriteError.
func ReadOnly(s Set) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		if !c.reads {
			return &WriteError{c.node, c.what}
		}
		return send(ctx, c.out)
	}}
}

// Observed returns a Set that reports each call. It calls begin before the call, and done after it. peer names what the call waits for,
// such as "pve1 (SSH)" or "Ceph on pve1".
func Observed(s Set, begin func(peer string) (done func())) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		peer := c.node + " (" + c.transport + ")"
		if strings.HasPrefix(c.what, "`ceph ") || strings.Contains(c.what, "/ceph/") {
			peer = "Ceph on " + c.node
		}
		done := begin(peer)
		defer done()
		return send(ctx, c.out)
	}}
}

// Guard returns a Set that allows changes only while this run holds the lock.
func (l *Lock) Guard(s Set) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		var err error
		switch {
		case c.reboots:
			err = l.checkNow(ctx)
		case !c.reads && c.transport == "API":
			// `quorate shutdown` may have taken the lock over, and saved the states of the guests and of HA. If we changed such a state
			// now, the next start of the cluster would restore the saved one and undo our change. So check for a takeover first.
			l.noticeTakeOver(ctx)
			err = l.Check(ctx)
		case !c.reads:
			err = l.Check(ctx)
		}
		if err != nil {
			return err
		}
		return send(ctx, c.out)
	}}
}

// Limits are the time limits of a Set from Limited: for one call that reads, and for one that changes something.
type Limits struct {
	Read, Write time.Duration
	Report      func(string) // gets messages for the user: what the program waits for, and which nodes do not answer
}

const (
	reportAfter = 5 * time.Second // a shorter wait is not reported
	shortWait   = 3 * time.Second // a node is not skipped after a call that fails in less time, because trying again is cheap
)

// Limited returns a Set that cancels each call after its time limit. If a node has not answered, later calls to it are not sent, and return
// the same error at once.
func Limited(s Set, limits Limits) Set {
	l := &callLimiter{limits: limits, failed: map[string]error{}}
	return interceptor{s, l.do}
}

// A callLimiter is the state of a Set from Limited.
type callLimiter struct {
	limits Limits

	mu sync.Mutex // protects failed, and serializes the calls of limits.Report
	// failed has the errors of the calls that got no answer. The key is call.connectionKey if the node does not answer at all, and
	// call.requestKey if only one request hangs.
	failed map[string]error
}

func (c call) connectionKey() string { return c.node + " " + c.transport }
func (c call) requestKey() string    { return c.node + " " + c.what }

// do sends a call with its time limit, unless an earlier call has shown that it would get no answer.
func (l *callLimiter) do(ctx context.Context, c call, send sender) error {
	if err := l.earlierFailure(c); err != nil {
		return err
	}

	limit := l.limits.Write
	if c.reads {
		limit = l.limits.Read
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	end, _ := limited.Deadline() // can be earlier than the limit, if ctx has a deadline
	notice := time.AfterFunc(reportAfter, func() {
		l.report(fmt.Sprintf("waiting for %s until %s: %s", c.node, end.Format(time.TimeOnly), shortened(c.what)))
	})
	defer notice.Stop()

	began := time.Now()
	err := send(limited, c.out)
	// The call counts as unanswered if it has waited for a while, and then failed with a temporary error of the connection.
	gotNoAnswer := time.Since(began) >= shortWait && Unreachable(err) && Passing(err)
	if !gotNoAnswer || errors.Is(ctx.Err(), context.Canceled) {
		return err
	}

	switch {
	// The caller still had time, so the node does not answer over this transport.
	case ctx.Err() == nil:
		l.skipFromNowOn(c.connectionKey(), c.node, err)
	case c.forLock:
		// The caller's own deadline has ended a command of the cluster lock. Do not skip that command later, because the lock must be
		// renewed for as long as possible.
	default:
		// The caller's own deadline has ended the call. The node may be fine: for example, a request to Ceph hangs while the monitors have
		// no quorum. So skip only this request.
		l.skipFromNowOn(c.requestKey(), c.node+" ("+shortened(c.what)+")", err)
	}
	return err
}

// earlierFailure returns the error of an earlier unanswered call if c has to be skipped because of it, and otherwise nil.
func (l *callLimiter) earlierFailure(c call) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.failed[c.connectionKey()], l.failed[c.requestKey()])
}

// skipFromNowOn makes all further calls with this key fail with err. The user gets one message for each key; name is the subject of that
// message.
func (l *callLimiter) skipFromNowOn(key, name string, err error) {
	l.mu.Lock()
	first := l.failed[key] == nil
	l.failed[key] = err
	l.mu.Unlock()

	if first {
		l.report(name + " does not answer and is skipped from now on")
	}
}

func (l *callLimiter) report(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.limits.Report(text)
}

// shortened returns the first four words of a command, for messages.
func shortened(what string) string {
	if words := strings.Fields(what); len(words) > 4 {
		return strings.Join(words[:4], " ") + " …`"
	}
	return what
}

var (
	// slowRequest matches the requests whose replies Cached keeps.
	slowRequest = regexp.MustCompile(`^GET .*(/apt/versions|/disks/list|/disks/list\?include-partitions=1)$`)
	// changesSlow matches calls that may change the replies to slow requests.
	changesSlow = regexp.MustCompile(`apt|dpkg|pveceph|disk|osd|ceph|lvm|zfs|wipe`)
)

// Cached returns a Set that keeps the lists of packages and disks, for which a node needs seconds. A call that may have changed packages or
// disks clears the cache.
func Cached(s Set) Set {
	var mu sync.Mutex
	replies := map[string]func() (json.RawMessage, error){} // by node and request

	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		// A task that another run has started can change packages or disks without a write through this Set. The only sign of it is that
		// the caller reads the status of the task, so such a read counts as a change too.
		maybeChanged := !c.reads || strings.Contains(c.what, "/tasks/")
		if maybeChanged && changesSlow.MatchString(c.what) {
			defer func() {
				mu.Lock()
				defer mu.Unlock()
				clear(replies)
			}()
		}
		if !slowRequest.MatchString(c.what) {
			return send(ctx, c.out)
		}

		// Concurrent callers share one request. A failed request is not kept.
		mu.Lock()
		read := replies[c.node+c.what]
		if read == nil {
			read = sync.OnceValues(func() (data json.RawMessage, err error) {
				err = send(ctx, &data)
				return data, err
			})
			replies[c.node+c.what] = read
		}
		mu.Unlock()

		data, err := read()
		if err != nil {
			mu.Lock()
			defer mu.Unlock()
			delete(replies, c.node+c.what)
			return err
		}
		return json.Unmarshal(data, c.out)
	}}
}
