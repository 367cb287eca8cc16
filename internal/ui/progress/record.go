// Package progress has the record that a long operation publishes in the cluster file system, and the text that `quorate status` and the
// status page make from it. The package only reads, so the exporter can use it.
package progress

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Kind is a group of operations that share one record. Each operation overwrites the record of the previous one of its kind.
type Kind string

// The kinds of operations.
const (
	Shutdown      Kind = "shutdown" // includes the start of the cluster after the shutdown
	RollingUpdate Kind = "rolling-update"
	Maintenance   Kind = "maintenance"
	OSD           Kind = "osd"  // osd replace
	Node          Kind = "node" // node add and node remove
)

// Kinds returns all kinds, in the order in which they are shown.
func Kinds() []Kind { return []Kind{Shutdown, RollingUpdate, Maintenance, OSD, Node} }

// File returns the path of the record below /etc/pve.
func (k Kind) File() string { return "priv/quorate-operation-" + string(k) + ".json" }

// A running operation writes its record at least every Heartbeat. If the record is older than Silence, the operation does not count as
// running.
const (
	Heartbeat = 10 * time.Second
	Silence   = 45 * time.Second
)

// A Wait is what an operation waits for.
type Wait struct {
	For   string    `json:"for"`            // completes "waits for …"
	Until time.Time `json:"until,omitzero"` // zero without a time limit
	End   string    `json:"end,omitempty"`  // what ends the wait; default: the command that stops the operation
}

// A Record is the state of the last operation of a kind.
type Record struct {
	Kind    Kind      `json:"kind"`
	ID      string    `json:"id"`
	Serial  int       `json:"serial"`         // one more than the serial of the previous operation
	Command string    `json:"command"`        // without "quorate": maintenance enable pve2
	Host    string    `json:"host"`           // the node, or the other machine, that runs it
	Unit    string    `json:"unit,omitempty"` // the systemd unit; "" if the operation runs in a terminal
	Began   time.Time `json:"began"`
	Alive   time.Time `json:"alive"`          // when this was written, by the clock of the nodes
	Step    string    `json:"step,omitempty"` // the last change
	Wait    *Wait     `json:"wait,omitempty"`
	Back    time.Time `json:"back,omitzero"` // while Host reboots: the time by which the operation should continue

	Ended bool   `json:"ended,omitempty"`
	Exit  int    `json:"exit,omitempty"`
	Error string `json:"error,omitempty"`
	Seen  bool   `json:"seen,omitempty"` // a person has got the result
}

// Parse reads the JSON of one record, or of several that are concatenated.
func Parse(text []byte) ([]Record, error) {
	var all []Record
	decoder := json.NewDecoder(bytes.NewReader(text))
	for {
		var r Record
		switch err := decoder.Decode(&r); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return all, fmt.Errorf("a file %s/%s is damaged; remove it: %w", pve.DefaultFilesRoot, Kind("*").File(), err)
		}
		all = append(all, r)
	}
}

// ReadFiles reads the records from /etc/pve.
func ReadFiles(etcPVE fs.FS) ([]Record, error) {
	var text []byte
	for _, k := range Kinds() {
		one, err := fs.ReadFile(etcPVE, k.File())
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		text = append(text, one...)
	}
	return Parse(text)
}
