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
	Detail string   `json:"detail,omitempty"`       // of `df`
	Dump   []string `json:"dumpcontents,omitempty"` // of `pg dump`
	States []string `json:"states,omitempty"`       // of `pg ls`
}

// A reading sends the commands for one part of a Snapshot.
type reading struct {
	Commander
	failed   int   // number of commands
	errs     error // of all of them
	noAnswer error // the cluster did not answer a command. No more are sent, because each would take as long
}

// get returns the answer to a command, or nil if it failed.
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

// nullOrNotFinite matches what Ceph writes for a floating-point number that is not finite. It also matches strings, to skip their content.
var nullOrNotFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|null|-?(?:inf|nan)\b`)

// Unmarshal reads the JSON of Ceph. Unknown fields are ignored. A wrong value makes a measured.Number unknown, and is an error in
// any other field.
func Unmarshal(text []byte, into any) error {
	if bytes.Contains(text, []byte("null")) || !json.Valid(text) {
		text = nullOrNotFinite.ReplaceAllFunc(text, func(match []byte) []byte {
			if match[0] == '"' {
				return match
			}
			return []byte("1e999") // fits into no type, whereas null would be read as 0 or ""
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

// pgReady is in all answers with statistics of PGs. After its start, the manager answers zeros for a while.
type pgReady struct {
	Ready bool `json:"pg_ready"`
}

func (r pgReady) ready() bool { return r.Ready }

// A Recording answers commands from files with their names, such as status.json and df_detail.json.
type Recording struct {
	FS      fs.FS
	Missing func(command string) // is called for each file that does not exist. It may be nil
}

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
