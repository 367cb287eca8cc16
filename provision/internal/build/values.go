package build

import (
	"fmt"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// isGiven returns whether a value is set in the cluster file, as opposed to being a default. Defaults are only used for new objects. path
// and args are the format and the arguments for the path of the value in the file.
func isGiven(e *op.Env, value any, path string, args ...any) bool {
	return e.Spec.Given(fmt.Sprintf(path, args...), value)
}

// givenIn returns a function that says whether a value is to be set on an object. A new object gets all values, including defaults. An
// existing one gets only those that the cluster file sets. path is where the object is in that file.
func givenIn(e *op.Env, path string, isNew bool) func(value any, key string) bool {
	return func(value any, key string) bool { return isNew || isGiven(e, value, "%s.%s", path, key) }
}

// setIf sets a field to value if ok is true.
func setIf[T any](ok bool, field *T, value T) {
	if ok {
		*field = value
	}
}

// mergeList returns the list have with the entries in want added. With --prune, the result has only those in want.
func mergeList(e *op.Env, have pve.List, want ...string) pve.List {
	if e.Prune {
		have = nil
	}
	return have.With(want...)
}

func knownBool(b bool) pve.Bool { return pve.Bool{V: b, Known: true} }

func knownInt(n int) pve.Int { return pve.Int{V: int64(n), Known: true} }

// isAtLeastPVE91 returns whether a release of Proxmox VE is 9.1 or newer.
func isAtLeastPVE91(major, minor int) bool {
	if major == 9 {
		return minor >= 1
	}
	return major > 9
}

// fromTo describes a changed value: "from 2 to 3", or "to 3" if there was none.
func fromTo(from, to string) string {
	if from == "" {
		return "to " + to
	}
	return "from " + from + " to " + to
}

// edited returns a copy of an object after an edit.
func edited[T any](object T, edit func(*T)) *T {
	want, _ := pve.Edit(object, edit)
	return &want
}
