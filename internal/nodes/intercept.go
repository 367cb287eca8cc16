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
	node    string
	way     string // API or SSH
	what    string // "GET /version" or "`uname -r`"
	reads   bool
	reboots bool
	forLock bool // a command of a Lock
	out     any  // for the reply of the API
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
	c := call{node: n.node, way: "API", what: method + " " + path, reads: pve.IsRead(method), out: out}
	return n.i.do(ctx, c, func(ctx context.Context, out any) error {
		return n.i.Set.API(n.node).Do(ctx, method, path, params, out)
	})
}

func (n interceptedNode) Run(ctx context.Context, command Command) (out Output, err error) {
	c := call{
		node:    n.node,
		way:     "SSH",
		what:    "`" + command.String() + "`",
		reads:   command.Reads(),
		reboots: command.reboots,
		forLock: command.OfLock(),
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

// ReadOnly refuses changes.
func ReadOnly(s Set) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		if !c.reads {
			return &WriteError{c.node, c.what}
		}
		return send(ctx, c.out)
	}}
}

// Observed calls begin before each call, with a name such as "pve1 (SSH)", and its result after the call.
func Observed(s Set, begin func(peer string) (done func())) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		peer := c.node + " (" + c.way + ")"
		if strings.HasPrefix(c.what, "`ceph ") || strings.Contains(c.what, "/ceph/") {
			peer = "Ceph on " + c.node
		}
		done := begin(peer)
		defer done()
		return send(ctx, c.out)
	}}
}

// Guard allows changes only while the lock is held.
func (l *Lock) Guard(s Set) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		var err error
		switch {
		case c.reboots:
			err = l.checkNow(ctx)
		case !c.reads && c.way == "API": // a shutdown has saved the states of guests and HA, and its start would undo the change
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

type Limits struct {
	Read, Write time.Duration
	Report      func(string) // gets what the program waits for, and which nodes do not answer
}

const (
	reportAfter = 5 * time.Second // a shorter wait is not reported
	shortWait   = 3 * time.Second // a failure after less time may be gone at the next call
)

// Limited ends each call after its limit. A node that did not answer is not called again: the same error comes at once.
func Limited(s Set, limits Limits) Set {
	var mu sync.Mutex
	failed := map[string]error{} // by node and way, or by node and what was called
	report := func(text string) {
		mu.Lock()
		defer mu.Unlock()
		limits.Report(text)
	}
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		node, request := c.node+" "+c.way, c.node+" "+c.what
		mu.Lock()
		err := errors.Join(failed[node], failed[request])
		mu.Unlock()
		if err != nil {
			return err
		}
		limit := limits.Write
		if c.reads {
			limit = limits.Read
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		end, _ := limited.Deadline() // ctx may have an earlier one
		defer time.AfterFunc(reportAfter, func() {
			report(fmt.Sprintf("waiting for %s until %s: %s", c.node, end.Format(time.TimeOnly), shortened(c.what)))
		}).Stop()
		began := time.Now()
		err = send(limited, c.out)
		if time.Since(began) < shortWait || !Unreachable(err) || !Passing(err) || errors.Is(ctx.Err(), context.Canceled) {
			return err
		}
		key, name := node, c.node
		if ctx.Err() != nil { // the caller's limit was shorter: only this request hangs, such as Ceph without quorum
			if c.forLock {
				return err // the lock is renewed until it is lost
			}
			key, name = request, c.node+" ("+shortened(c.what)+")"
		}
		mu.Lock()
		first := failed[key] == nil
		failed[key] = err
		mu.Unlock()
		if first {
			report(name + " does not answer and is skipped from now on")
		}
		return err
	}}
}

// shortened returns a command without most of its arguments.
func shortened(what string) string {
	if words := strings.Fields(what); len(words) > 4 {
		return strings.Join(words[:4], " ") + " …`"
	}
	return what
}

var (
	slowRequest = regexp.MustCompile(`^GET .*(/apt/versions|/disks/list|/disks/list\?include-partitions=1)$`)
	// changesSlow matches calls that may change the replies to slow requests.
	changesSlow = regexp.MustCompile(`apt|dpkg|pveceph|disk|osd|ceph|lvm|zfs|wipe`)
)

// Cached keeps replies that take a node seconds. A call that may have changed packages or disks clears the cache.
func Cached(s Set) Set {
	var mu sync.Mutex
	replies := map[string]func() (json.RawMessage, error){} // by node and request

	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		// A task of another run ends unnoticed, but its caller reads its status.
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
