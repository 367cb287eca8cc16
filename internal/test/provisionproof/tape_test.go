package provisionproof

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// A use is one request, command or access to a local file.
type use struct {
	way   string // API, SSH or file
	node  string
	what  string
	data  string // parameters or standard input
	write bool
}

func (u use) String() string { return strings.TrimSpace(u.node + " " + u.what) }

// An answer is the result of a use.
type answer struct {
	data   []byte
	err    error
	writes int // that were made before
}

// A tape is the nodes, the local files and the clock of one part of a step. It records the answers of a World. A copy plays them
// back without the World, so a change can be repeated for each of its reads.
type tape struct {
	world *World    // nil while playing
	nodes nodes.Set // of the World
	began time.Time

	mu      sync.Mutex
	now     time.Time
	answers map[use][]answer // in their order; the last one is repeated
	played  map[use]int
	log     []use // without the read that failed

	fail     use // this read fails once, after it was answered `after` times
	after    int
	failure  error
	failedAt int // index in log, or -1
}

func newTape(w *World, set nodes.Set) *tape {
	return &tape{world: w, nodes: set, began: w.Now(), answers: map[use][]answer{}, failedAt: -1}
}

// rewound returns a tape that plays the answers from their beginning.
func (t *tape) rewound() *tape {
	return &tape{now: t.began, answers: t.answers, played: map[use]int{}, failedAt: -1}
}

var errNotRecorded = errors.New("the recording has no answer to this")

// answer records the result of live, or plays it back.
func (t *tape) answer(u use, live func() answer) answer {
	if t.world != nil {
		a := live()
		t.mu.Lock()
		defer t.mu.Unlock()
		a.writes = len(t.writes())
		t.answers[u] = append(t.answers[u], a)
		t.log = append(t.log, u)
		return a
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failure != nil && t.failedAt < 0 && u == t.fail && t.played[u] == t.after {
		t.failedAt = len(t.log)
		return answer{err: t.failure}
	}
	all := t.answers[u]
	if u.write {
		t.log = append(t.log, u)
	}
	if len(all) == 0 {
		return answer{err: errNotRecorded}
	}
	a := all[min(t.played[u], len(all)-1)]
	if a.writes > len(t.writes()) { // it shows the result of a write that was not made this time
		return answer{err: errNotRecorded}
	}
	if !u.write {
		t.log = append(t.log, u)
	}
	t.played[u]++
	return a
}

func (t *tape) writes() []use {
	var all []use
	for _, u := range t.log {
		if u.write {
			all = append(all, u)
		}
	}
	return all
}

func (t *tape) Now() time.Time {
	if t.world != nil {
		return t.world.Now()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.now
}

func (t *tape) Sleep(ctx context.Context, d time.Duration) error {
	if t.world != nil {
		return t.world.Sleep(ctx, d)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now = t.now.Add(d)
	return nil
}

// A deck holds the tape that an Env uses. The changes of a plan keep their Env, and get another tape than the plan.
type deck struct{ *tape }

func (d *deck) API(node string) pve.API { return tapedNode{d.tape, node} }

func (d *deck) Shell(node string) nodes.Shell { return tapedNode{d.tape, node} }

func (d *deck) Read(path string) ([]byte, error) {
	a := d.answer(use{way: "file", what: "read " + path}, func() answer {
		data, err := d.world.Files.Read(path)
		return answer{data: data, err: err}
	})
	return a.data, a.err
}

func (d *deck) Write(path string, data []byte, mode uint32) error {
	u := use{way: "file", what: "write " + path, data: string(data), write: true}
	return d.answer(u, func() answer { return answer{err: d.world.Files.Write(path, data, mode)} }).err
}

func (d *deck) Remove(path string) error {
	u := use{way: "file", what: "remove " + path, write: true}
	return d.answer(u, func() answer { return answer{err: d.world.Files.Remove(path)} }).err
}

type tapedNode struct {
	*tape
	name string
}

func (n tapedNode) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	u := use{way: "API", node: n.name, what: method + " " + path, data: fmt.Sprint(p), write: method != "GET"}
	a := n.answer(u, func() answer {
		var reply json.RawMessage
		err := n.nodes.API(n.name).Do(ctx, method, path, p, &reply)
		return answer{data: reply, err: err}
	})
	if a.err != nil || out == nil || len(a.data) == 0 {
		return a.err
	}
	return json.Unmarshal(a.data, out)
}

func (n tapedNode) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	u := use{way: "SSH", node: n.name, what: c.String(), data: fmt.Sprintf("%x", sha256.Sum256(c.Stdin)), write: !c.Reads()}
	a := n.answer(u, func() answer {
		out, err := n.nodes.Shell(n.name).Run(ctx, c)
		return answer{data: []byte(out.Stdout), err: err}
	})
	return nodes.Output{Stdout: string(a.data)}, a.err
}
