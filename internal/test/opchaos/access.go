package opchaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// An apiFault is what the API of a node does wrong.
type apiFault int

const (
	apiWorks apiFault = iota
	apiRefuses
	apiHangs
	apiFailsSometimes // a third of the writes fail, and another third lose their reply
)

// Times of the network and of the product's clients.
const (
	noRouteTime    = 3 * time.Second
	requestTimeout = 60 * time.Second
)

// A connection is the way of a process to a node. It implements pve.API and nodes.Shell.
type connection struct {
	p *process
	n *node
	// local is true for commands that the process runs itself, without SSH.
	local bool
}

// API implements nodes.Set.
func (p *process) API(node string) pve.API { return connection{p: p, n: p.w.node(node)} }

// Shell implements nodes.Set.
func (p *process) Shell(node string) nodes.Shell { return connection{p: p, n: p.w.node(node)} }

// travel waits for 5 to 50 ms. The time depends only on the call, so that parallel calls arrive in the same order in each run.
func (c connection) travel(ctx context.Context, call string) error {
	h := fnv.New32a()
	_, _ = h.Write(append([]byte{byte(c.p.id), byte(c.n.id)}, call...)) // it never fails
	return wait.Sleep(ctx, 5*time.Millisecond+time.Duration(h.Sum32())%(45*time.Millisecond))
}

// Do implements pve.API.
func (c connection) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	if c.n == nil {
		return errNoSuchNode
	}
	failure := &pve.Error{Kind: pve.Timeout, Method: method, Path: path}
	if err := c.travel(ctx, method+path); err != nil {
		failure.Text = err.Error()
		return errors.Join(failure, err)
	}
	var reply []byte
	var after time.Duration
	c.p.w.locked(func() { reply, after = c.request(failure, params) })
	if reply != nil {
		if out == nil {
			return nil
		}
		return json.Unmarshal(reply, out)
	}
	if err := wait.Sleep(ctx, after); err != nil {
		return errors.Join(&pve.Error{Kind: pve.Timeout, Method: method, Path: path, Text: err.Error()}, err)
	}
	return fmt.Errorf("%s: %w", c.n.name, failure)
}

// request returns the reply. Without one, it describes the failure, and returns how long that takes.
func (c connection) request(e *pve.Error, params pve.Params) (reply []byte, after time.Duration) {
	w, n := c.p.w, c.n
	var fails, losesReply bool
	if n.apiFault == apiFailsSometimes && e.Method != "GET" { // the client repeats reads
		dice := w.random.IntN(3)
		fails, losesReply = dice == 0, dice == 1
	}
	switch {
	case c.p.killed || !n.powered:
		e.Kind, e.Text = pve.Dial, "no route to host"
		return nil, noRouteTime
	case !n.api || n.apiFault == apiRefuses:
		e.Kind, e.Text = pve.Refused, "connection refused"
		return nil, 0
	case n.apiFault == apiHangs:
		e.Kind, e.Text = pve.Timeout, "no answer"
		return nil, requestTimeout
	case fails:
		e.Kind, e.Status, e.Text = pve.Server, 503, "Service Unavailable"
		return nil, 0
	}
	text := map[string]string{}
	for name, value := range params.Wire() {
		text[name] = fmt.Sprint(value)
	}
	data, err := w.answer(n, e.Method, e.Path, text, byQuorate)
	if e.Method != "GET" || err != nil {
		w.trace(c.p, "%s: %s %s %v: %v", n.name, e.Method, e.Path, text, err)
	}
	if e.Method != "GET" {
		w.wrote(c)
	}
	if losesReply {
		e.Kind, e.Text = pve.Truncated, "unexpected EOF"
		return nil, 0
	}
	if err == nil {
		if reply, err = json.Marshal(data); err == nil {
			return reply, 0
		}
	}
	r := &refusal{status: 500}
	errors.As(err, &r)
	e.Kind, e.Status, e.Text = errorKind(r.status, err), r.status, err.Error()
	return nil, r.after
}

func errorKind(status int, err error) pve.Kind {
	switch {
	case errors.Is(err, errNoQuorum):
		return pve.NoQuorum
	case status == 400:
		return pve.Client4xx
	case status == 501:
		return pve.NotImplemented
	case status >= 595:
		return pve.NodeUnreachable
	}
	return pve.Server
}

// Run implements nodes.Shell. A command goes on if its caller has ended.
func (c connection) Run(ctx context.Context, command nodes.Command) (nodes.Output, error) {
	if c.n == nil {
		return nodes.Output{}, errNoSuchNode
	}
	line := strings.Join(command.Argv, " ")
	lost := func(err error) error { return &nodes.LostError{Node: c.n.name, What: "ssh", Err: err} }
	if err := c.travel(ctx, command.Argv[0]+stablePart(line)); err != nil {
		return nodes.Output{}, lost(err)
	}
	w, n := c.p.w, c.n
	var s *shell
	var err error
	var done chan struct{}
	w.locked(func() {
		switch {
		case c.p.killed:
			err = lost(errors.New("killed"))
		case c.local:
		case !n.powered:
			err = lost(errNoRoute)
		case !n.ssh || n.sshDown:
			err = lost(errors.New("connection refused"))
		case !n.pmxcfs && !n.remounts: // authorized_keys is a link into /etc/pve. An open connection survives a restart.
			err = &nodes.LoginError{Node: n.name, Addr: n.address(), Err: errors.New("no supported methods remain")}
		}
		if err != nil {
			return
		}
		if s = w.startCommand(n, command); !s.done {
			done = make(chan struct{})
			w.spawn(nil, func(caller *activity) {
				defer close(done)
				caller.until(func() bool { return !s.a.runs() || !n.ssh && !c.local })
			})
		}
		if !command.Reads() {
			w.trace(c.p, "%s: %s %.300q: %v", n.name, line, command.Stdin, s.status)
			w.wrote(c)
		}
	})
	if errors.Is(err, errNoRoute) {
		_ = wait.Sleep(ctx, noRouteTime) // the call fails in both cases
	}
	if err != nil {
		return nodes.Output{}, err
	}
	if done != nil {
		select {
		case <-done:
		case <-ctx.Done():
			return nodes.Output{}, lost(ctx.Err())
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !s.done {
		return nodes.Output{}, lost(errors.New("connection closed"))
	}
	return s.result()
}

var (
	errNoRoute    = errors.New("no route to host")
	errNoSuchNode = errors.New("the node is not in the cluster file")
)

// stablePart is the beginning of a command. Its end can have random names.
func stablePart(line string) string { return line[:min(len(line), 32)] }

func (s *shell) result() (nodes.Output, error) {
	out := nodes.Output{Stdout: s.stdout, Stderr: s.status.stderr}
	if s.status.code == 0 {
		return out, nil
	}
	return out, &nodes.CommandError{Node: s.n.name, Command: strings.Join(s.argv, " "), Code: s.status.code, Stderr: out.Stderr}
}
