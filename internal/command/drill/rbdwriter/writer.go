package rbdwriter

import (
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

//go:embed writer.py
var script string

// A Pool is where a storage of Proxmox VE has its images.
type Pool struct {
	Storage  string `json:"storage"`
	Name     string `json:"name"`
	DataPool string `json:"dataPool,omitempty"` // erasure-coded
}

// A Plan says what a writer does. Times are in seconds.
type Plan struct {
	Pools    []Pool  `json:"pools"`          // it takes the first one that has room and uses one of OSDs
	OSDs     []int   `json:"osds,omitempty"` // that will fail
	Objects  int     `json:"objects"`        // of the image, 64 KiB each
	Rate     int     `json:"rate"`           // writes of 4 KiB in a second
	Lease    float64 `json:"lease"`          // without an order, until it ends
	Lifetime float64 `json:"lifetime"`       // until it ends in any case
	Patience float64 `json:"patience"`       // how long it waits at the end for requests that hang
	Load     *Load   `json:"load,omitempty"`
}

// A Load is written to a second image while the order is OrderLoad. It runs only once. Times are in seconds.
type Load struct {
	BytesPerSecond int64   `json:"bytesPerSecond"`
	Size           int64   `json:"size"` // of the image, in whole MiB
	Seconds        float64 `json:"seconds"`
	Lease          float64 `json:"lease"` // without an order, until it stops
}

// NewPlan returns a plan for a Ceph with so many OSDs. With three copies and up to 125 OSDs, each OSD gets about 12 writes in a
// second, so that a short pause of a single OSD is felt too.
func NewPlan(pools []Pool, osds int) Plan {
	return Plan{
		Pools:    pools,
		Objects:  min(max(16*osds, 256), 2048),
		Rate:     min(max(4*osds, 50), 500),
		Lease:    (5 * time.Minute).Seconds(),
		Lifetime: (2 * time.Hour).Seconds(),
		Patience: time.Minute.Seconds(), // Ceph needs 25 s to notice a dead OSD
	}
}

// An Order says what a writer has to do.
type Order string

// The orders.
const (
	OrderWrite  Order = "write"  // continue, without the load
	OrderLoad   Order = "load"   // continue with the load
	OrderFinish Order = "finish" // read back, remove the images, and end with a result
	OrderAbort  Order = "abort"  // remove the images, and end
)

// A Stage is what a writer does now.
type Stage string

// The stages, in their order.
const (
	Starting Stage = "starting"
	Writing  Stage = "writing" // writes count from now on
	Checking Stage = "checking"
	Removing Stage = "removing" // the state has its Result, Error or Unavailable
	Done     Stage = "done"     // the images are removed
	Unknown  Stage = "unknown"  // the node has booted
)

// A State is what a writer reports.
type State struct {
	Stage       Stage      `json:"stage"`
	Running     bool       `json:"running"`
	PID         int        `json:"pid"`
	Unavailable string     `json:"unavailable"` // why it could not start
	Error       string     `json:"error"`       // why it has ended without a result
	Storage     string     `json:"storage"`
	Image       string     `json:"image"`       // POOL/NAMESPACE/NAME
	PGs         int        `json:"pgs"`         // with objects of the image
	AffectedPGs int        `json:"affectedPGs"` // those of them on Plan.OSDs
	Load        *LoadState `json:"load"`
	Result      *Result    `json:"result"`
}

// Ended reports whether the writer measures no more.
func (s State) Ended() bool { return !s.Running || s.Stage == Removing || s.Stage == Done }

// Stages of a load, after "waiting" and "running".
const (
	LoadDone    = "done"    // it has run for its whole time
	LoadStopped = "stopped" // by an order, by the lack of one, or by an error
)

// A LoadState says what a Load has written.
type LoadState struct {
	Stage   string  `json:"stage"`
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
	Errors  int     `json:"errors"`
	Waiting int     `json:"waiting"` // writes without an answer; beside a Result, they hang
}

// A Result is what a writer has measured.
type Result struct {
	Rest         *Series `json:"rest"` // before a load; nil without a write
	Load         *Series `json:"load"`
	Acknowledged int     `json:"acknowledged"` // with the first writes, which are in no series
	Hanging      int     `json:"hanging"`      // writes without an answer; they are in their series with the time until the end
	Errors       int     `json:"errors"`       // of writes and reads
	Lost         int     `json:"lost"`         // acknowledged writes for which a read has returned other data
	Unread       int     `json:"unread"`       // acknowledged writes that could not be read back
}

// A Series has the latencies of writes, in seconds.
type Series struct {
	Count   int     `json:"count"`
	Median  float64 `json:"median"`
	P99     float64 `json:"p99"`
	Longest float64 `json:"longest"`
}

// A Writer is the process on a node.
type Writer struct {
	shell nodes.Shell
	id    string
}

// Start starts a writer, and returns before it has connected to Ceph.
func Start(ctx context.Context, shell nodes.Shell, plan Plan) (*Writer, error) {
	text, err := json.Marshal(plan)
	if err != nil {
		return nil, err
	}
	id := make([]byte, 8)
	_, _ = rand.Read(id) // never fails
	w := &Writer{shell: shell, id: hex.EncodeToString(id)}
	if _, err := shell.Run(ctx, w.command("start", string(text))); err != nil {
		return nil, err
	}
	return w, nil
}

// Tell gives an order, and returns the state from before it takes effect. It can be repeated.
func (w *Writer) Tell(ctx context.Context, order Order) (State, error) {
	out, err := w.shell.Run(ctx, w.command("tell", string(order)))
	if err != nil {
		return State{}, err
	}
	var s State
	err = json.Unmarshal([]byte(out.Stdout), &s)
	if err != nil || !slices.Contains([]Stage{Starting, Writing, Checking, Removing, Done, Unknown}, s.Stage) {
		return State{}, fmt.Errorf("unexpected state of the writer: %.200q", out.Stdout)
	}
	return s, nil
}

// command runs the script. With -I, no file in root's directory can replace a module. The first argument names the process.
func (w *Writer) command(verb, argument string) nodes.Command {
	return nodes.Command{Argv: []string{"/usr/bin/python3", "-I", "-", "quorate-drill-writer", verb, w.id, argument}, Stdin: []byte(script)}
}
