package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/internal/ui/progress"
)

// operationsDir has a directory for each operation that a node has run.
const operationsDir = "/var/lib/quorate/operations"

// The files in the directory of an operation.
const (
	requestFile = "request.json"
	startsFile  = "starts.json"
	eventsFile  = "events.jsonl"
	resultFile  = "result.json"
	stopFile    = "stop"    // the client creates it to ask the unit to stop
	seenFile    = "seen"    // the client creates it when it has read the result
	programFile = "quorate" // a copy of quorate, if the program of the client is not in an installed path
)

// commandLimit is the time limit of each shell command that this package runs on a node.
const commandLimit = 15 * time.Second

// run runs commands until one fails, each within commandLimit.
func run(ctx context.Context, shell nodes.Shell, commands ...nodes.Command) (stdout string, err error) {
	return nodes.Run(ctx, nodes.WithTimeout(shell, commandLimit), commands...)
}

// A directory is the local directory of one operation on the node that runs its unit.
type directory struct {
	shell nodes.Shell
	id    string
}

func (d directory) path(name string) string { return path.Join(operationsDir, d.id, name) }

// unit returns the name of the systemd unit of the operation.
func (d directory) unit() string { return "quorate-operation-" + d.id + ".service" }

// has reports whether a file of the operation exists. If that cannot be read, it returns false and the error.
func (d directory) has(ctx context.Context, name string) (bool, error) {
	_, err := nodes.Read(ctx, nodes.WithTimeout(d.shell, commandLimit), d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// create writes an empty file.
func (d directory) create(ctx context.Context, name string) error {
	_, err := run(ctx, d.shell, nodes.WriteFile(d.path(name), "0600", nil))
	return err
}

// readFile reads the JSON file name of an operation. key is a JSON key that the file must have; without it, the file counts as damaged,
// which is an error. A file that does not exist is no error.
func readFile[T any](ctx context.Context, d directory, name, key string, into *T) (found bool, err error) {
	text, err := nodes.Read(ctx, nodes.WithTimeout(d.shell, commandLimit), d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := jsonfile.Unmarshal([]byte(text), into, key); err != nil {
		return false, fmt.Errorf("%s: %w", d.path(name), err)
	}
	return true, nil
}

// write replaces a file with value as JSON. After a power cut, the file has either the old or the new content.
func (d directory) write(ctx context.Context, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = run(ctx, d.shell, nodes.ReplaceFile(d.path(name), "0600", text)...)
	return err
}

// recordFile returns the path in /etc/pve of the record for a kind of operation.
func recordFile(k progress.Kind) string { return path.Join(pve.DefaultFilesRoot, k.File()) }

// stopRequestFile returns the path of the file that asks an operation to stop. The file contains the ID of that operation. It is in
// /etc/pve, so it can be written through another node while the node of the operation reboots.
func stopRequestFile(k progress.Kind) string {
	return strings.TrimSuffix(recordFile(k), ".json") + ".stop"
}

// writeRecord replaces a record atomically. The temporary file is named after the operation, because two operations of one kind can
// write at the same time.
func writeRecord(ctx context.Context, shell nodes.Shell, r progress.Record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	_, err = run(ctx, shell, nodes.ReplaceClusterFileAs(r.ID, recordFile(r.Kind), append(text, '\n'))...)
	return err
}

func readRecordFiles(ctx context.Context, shell nodes.Shell, kinds ...progress.Kind) (string, error) {
	var paths []string
	for _, k := range kinds {
		paths = append(paths, recordFile(k))
	}
	ctx, cancel := context.WithTimeout(ctx, commandLimit)
	defer cancel()
	return nodes.ConcatClusterFiles(ctx, shell, paths...)
}

// ReadRecords returns the records of all kinds of operations, and the current time of the node. Without records, the time is zero.
func ReadRecords(ctx context.Context, shell nodes.Shell) ([]progress.Record, time.Time, error) {
	text, err := readRecordFiles(ctx, shell, progress.Kinds()...)
	if err != nil || text == "" {
		return nil, time.Time{}, err
	}
	now, err := nodeTime(ctx, shell)
	if err != nil {
		return nil, now, err
	}
	records, err := progress.Parse([]byte(text))
	return records, now, err
}

// nodeTime reads the clock of a node, because the clock of a workstation can be wrong.
func nodeTime(ctx context.Context, shell nodes.Shell) (time.Time, error) {
	text, err := run(ctx, shell, nodes.Query("date", "+%s.%N"))
	if err != nil {
		return time.Time{}, err
	}
	var seconds, nanoseconds int64
	if _, err := fmt.Sscanf(text, "%d.%d", &seconds, &nanoseconds); err != nil {
		return time.Time{}, fmt.Errorf("read the time %q: %w", text, err)
	}
	return time.Unix(seconds, nanoseconds), nil
}
