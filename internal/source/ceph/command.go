package ceph

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// A Commander sends commands to the cluster. A call cannot be cancelled, but librados limits its time. Errors are *Error.
type Commander interface {
	Send(Command) ([]byte, error)
}

// A Command is a command for the monitors or the manager, as `ceph` sends it.
type Command struct {
	Prefix string   `json:"prefix"`
	Format string   `json:"format"`
	Detail string   `json:"detail,omitempty"`       // the argument of `df`
	Dump   []string `json:"dumpcontents,omitempty"` // the argument of `pg dump`
	States []string `json:"states,omitempty"`       // the argument of `pg ls`
}

// A reading sends the commands for one part of a Snapshot, and collects their errors.
type reading struct {
	Commander
	failed int   // the number of commands that have failed
	errs   error // the joined errors of these commands
	// noAnswer is set after a timeout or a lost connection. No further commands are sent then, because each would wait just as long.
	noAnswer error
}

// get sends a command and returns its decoded answer. If the command fails, get records the error in r and returns nil.
func get[T any](r *reading, c Command) *T {
	if r.noAnswer != nil {
		return nil
	}

	c.Format = "json"
	answer := new(T)
	text, err := r.Send(c)
	if err == nil {
		err = decode(c.Prefix, text, answer)
	}
	if err == nil {
		return answer
	}

	if errors.Is(err, ErrTimeout) || errors.Is(err, ErrNotConnected) {
		r.noAnswer = err
	}
	r.failed++
	r.errs = errors.Join(r.errs, err)
	return nil
}

// nullOrNotFinite matches null, inf and nan, which Ceph writes for a floating-point number that is not finite. It also matches each whole
// JSON string, which Unmarshal then leaves unchanged. In this way, these words are not replaced inside a string.
var nullOrNotFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|null|-?(?:inf|nan)\b`)

// Unmarshal decodes JSON that Ceph has written, and ignores unknown fields. A value that is null, not finite or of the wrong type makes a
// field of type measured.Number unknown. In a field of any other type, such a value is an error.
func Unmarshal(text []byte, into any) error {
	if bytes.Contains(text, []byte("null")) || !json.Valid(text) {
		text = nullOrNotFinite.ReplaceAllFunc(text, func(match []byte) []byte {
			if match[0] == '"' {
				return match
			}
			// Replace the value by one that fails to decode: no Go number can hold 1e999. A null would be decoded silently as 0 or "".
			return []byte("1e999")
		})
	}
	if err := json.Unmarshal(text, into); err != nil {
		return err
	}
	if v, ok := into.(validator); ok {
		return v.validate()
	}
	return nil
}

// decode reads the answer to a command.
func decode(command string, text []byte, into any) error {
	if err := Unmarshal(text, into); err != nil {
		return newError(ErrAnswer, err, "unexpected answer to %q", command)
	}
	if pgs, ok := into.(interface{ ready() bool }); ok && !pgs.ready() {
		return newError(ErrNoManager, nil, "%q: no statistics yet, because the manager has just started", command)
	}
	return nil
}

// pgReady is the field pg_ready, which all answers with PG statistics have. It is false for a while after the manager has started, and
// the statistics are then only zeros.
type pgReady struct {
	Ready bool `json:"pg_ready"`
}

func (r pgReady) ready() bool { return r.Ready }

// A Recording is a Commander that reads its answers from files. A file is named after its command: status.json, df_detail.json.
type Recording struct {
	FS      fs.FS
	Missing func(command string) // called for each command that has no file; may be nil
}

// Send implements Commander.
func (r Recording) Send(c Command) ([]byte, error) {
	words := slices.Concat(strings.Fields(c.Prefix+" "+c.Detail), c.Dump, c.States)
	text, err := fs.ReadFile(r.FS, strings.Join(words, "_")+".json")
	if err == nil {
		return text, nil
	}
	command := strings.Join(words, " ")
	if r.Missing != nil {
		r.Missing(command)
	}
	return nil, newError(ErrCommand, err, "%q is not recorded", command)
}
