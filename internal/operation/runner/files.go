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

// The files in such a directory.
const (
	requestFile = "request.json"
	startsFile  = "starts.json"
	eventsFile  = "events.jsonl"
	resultFile  = "result.json"
	stopFile    = "stop"    // the command asks the unit to stop
	seenFile    = "seen"    // the command has read the result
	programFile = "quorate" // a copy of a program that is not installed
)

// commandLimit is the time limit of each command.
const commandLimit = 15 * time.Second

// run runs commands until one fails, each within commandLimit.
func run(ctx context.Context, shell nodes.Shell, commands ...nodes.Command) (stdout string, err error) {
	return nodes.Run(ctx, nodes.WithTimeout(shell, commandLimit), commands...)
}

// A directory has the files of one operation.
type directory struct {
	shell nodes.Shell
	id    string
}

func (d directory) path(name string) string { return path.Join(operationsDir, d.id, name) }

func (d directory) unit() string { return "quorate-operation-" + d.id + ".service" }

// has reports whether a file exists. After an error, that is unknown.
func (d directory) has(ctx context.Context, name string) (bool, error) {
	_, err := nodes.Read(ctx, nodes.WithTimeout(d.shell, commandLimit), d.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (d directory) create(ctx context.Context, name string) error {
	_, err := run(ctx, d.shell, nodes.WriteFile(d.path(name), "0600", nil))
	return err
}

// readFile reads a JSON file, which must have a key.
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

// write replaces a file. After a power cut, it has the old or the new content.
func (d directory) write(ctx context.Context, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = run(ctx, d.shell, nodes.ReplaceFile(d.path(name), "0600", text)...)
	return err
}

func recordFile(k progress.Kind) string { return path.Join(pve.DefaultFilesRoot, k.File()) }

// stopRequestFile has the ID of an operation that has to stop. It also reaches an operation whose node reboots.
func stopRequestFile(k progress.Kind) string {
	return strings.TrimSuffix(recordFile(k), ".json") + ".stop"
}

// writeRecord replaces a record as a whole. Each operation has a temporary file of its own.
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

// ReadRecords returns the records of all kinds, and the time of the node. Without records, the time is zero.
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
