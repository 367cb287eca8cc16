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

// A Pool is the Ceph pool in which a storage of Proxmox VE keeps its images.
type Pool struct {
	Storage  string `json:"storage"`
	Name     string `json:"name"`
	DataPool string `json:"dataPool,omitempty"` // the erasure-coded pool for the data, if the storage has one
}

// A Plan says what a writer does. Times are in seconds.
type Plan struct {
	Pools    []Pool  `json:"pools"`          // candidates; the first that has free space and uses one of OSDs gets the image
	OSDs     []int   `json:"osds,omitempty"` // the OSDs that the drill will stop
	Objects  int     `json:"objects"`        // the size of the image, in objects of 64 KiB
	Rate     int     `json:"rate"`           // writes of 4 KiB per second
	Lease    float64 `json:"lease"`          // the writer exits if it gets no order for this long
	Lifetime float64 `json:"lifetime"`       // the writer exits after this time in any case
	Patience float64 `json:"patience"`       // how long the writer waits at the end for requests that hang
	Load     *Load   `json:"load,omitempty"`
}

// A Load describes bulk writes to a second image. They run while the order is OrderLoad, and do not resume once they have stopped. Times
// are in seconds.
type Load struct {
	BytesPerSecond int64   `json:"bytesPerSecond"`
	Size           int64   `json:"size"` // of the second image in bytes; a multiple of 1 MiB
	Seconds        float64 `json:"seconds"`
	Lease          float64 `json:"lease"` // the load stops if the writer gets no order for this long
}

// NewPlan returns a plan whose image size and write rate grow with the number of OSDs. With three copies and up to 125 OSDs, each OSD gets
// at least about 12 writes per second, so that even a short pause of a single OSD delays a write.
func NewPlan(pools []Pool, osds int) Plan {
	return Plan{
		Pools:    pools,
		Objects:  min(max(16*osds, 256), 2048),
		Rate:     min(max(4*osds, 50), 500),
		Lease:    (5 * time.Minute).Seconds(),
		Lifetime: (2 * time.Hour).Seconds(),
		Patience: time.Minute.Seconds(), // longer than the 25 s that Ceph needs to notice a dead OSD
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
	Writing  Stage = "writing"  // the warm-up is over, and latencies are recorded
	Checking Stage = "checking" // the writer reads all blocks back
	Removing Stage = "removing" // the images are being removed; Result, Error or Unavailable is set
	Done     Stage = "done"     // the images are removed
	Unknown  Stage = "unknown"  // the writer's state file is gone, because the node has rebooted
)

// A State is what a writer reports.
type State struct {
	Stage       Stage      `json:"stage"`
	Running     bool       `json:"running"`
	PID         int        `json:"pid"`
	Unavailable string     `json:"unavailable"` // why the writer could not start
	Error       string     `json:"error"`       // why the writer has ended without a result
	Storage     string     `json:"storage"`
	Image       string     `json:"image"`       // POOL/NAMESPACE/NAME
	PGs         int        `json:"pgs"`         // the number of placement groups that hold the image
	AffectedPGs int        `json:"affectedPGs"` // how many of PGs use one of Plan.OSDs
	Load        *LoadState `json:"load"`
	Result      *Result    `json:"result"`
}

// Ended reports whether the writer has stopped measuring.
func (s State) Ended() bool { return !s.Running || s.Stage == Removing || s.Stage == Done }

// The final values of LoadState.Stage. The earlier ones are "waiting" and "running".
const (
	LoadDone    = "done"    // the load has run for its whole time
	LoadStopped = "stopped" // the load has ended early: after another order, an expired Load.Lease, or an error
)

// A LoadState says what a Load has written.
type LoadState struct {
	Stage   string  `json:"stage"`
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
	Errors  int     `json:"errors"`
	Waiting int     `json:"waiting"` // writes without an answer yet; once the writer has a Result, these are writes that hang
}

// A Result is what a writer has measured.
type Result struct {
	Rest         *Series `json:"rest"`         // the latencies without the load; nil if no write was measured
	Load         *Series `json:"load"`         // the latencies under load; nil if no write was measured
	Acknowledged int     `json:"acknowledged"` // includes the warm-up writes, whose latencies are not recorded
	Hanging      int     `json:"hanging"`      // writes without an answer; their latency counts until the end of the measurement
	Errors       int     `json:"errors"`       // writes and reads that Ceph answered with an error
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

// A Writer controls the writer process on a node.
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

// Tell gives the writer an order, and returns its state without waiting for the order to take effect. Repeating an order is safe.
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

// command returns the command that runs the script. With -I (isolated mode), Python does not import a file from root's home directory
// in place of a module. The script ignores the argument "quorate-drill-writer"; it makes the process recognizable in ps.
func (w *Writer) command(verb, argument string) nodes.Command {
	return nodes.Command{Argv: []string{"/usr/bin/python3", "-I", "-", "quorate-drill-writer", verb, w.id, argument}, Stdin: []byte(script)}
}
