package spec

import (
	"fmt"
	"slices"
	"strings"
)

// trialSize is the number of objects that one trial tests. So the file of a trial stays far below maxSize.
const trialSize = 200

// keepValid returns those of the objects in all that a cluster file accepts, and adds a note for each of the others. A cluster can have
// such objects, and they must not make the whole file invalid. path is the place of their list in the file, name describes an object in
// a note, and set replaces that list in a Spec.
func keepValid[T any](i *importer, path string, all []T, name func(T) string, set func(*Spec, []T)) (valid []T) {
	set(&i.c.Spec, nil)
	for list := range slices.Chunk(all, trialSize) {
		// A mistake can hide others, so the trial is repeated until it finds none.
		for len(list) > 0 {
			mistakes := i.trial(func(s *Spec) { set(s, list) })
			var rest []T
			for n, object := range list {
				if why := mistakes.about(path, n); why != "" {
					i.omit("%s: %s", name(object), why)
					continue
				}
				rest = append(rest, object)
			}

			if len(rest) == len(list) {
				break
			}
			list = rest
		}
		valid = append(valid, list...)
	}
	return valid
}

// trial writes and parses a copy of the file that change has edited, and returns its mistakes.
func (i *importer) trial(change func(*Spec)) Errors {
	c := *i.c
	// No other part of the file refers to guests, backup jobs or notes, so the copy does not need them.
	c.Spec.Guests = nil
	c.Spec.Containers = nil
	c.Spec.Backup.Jobs = nil
	c.notes = nil
	change(&c.Spec)

	text, err := Marshal(&c)
	if err != nil {
		return nil // writing the real file reports the same error
	}
	_, errs := parse("", text)
	return errs
}

// about returns the first mistake in item n of the list at path or in that list as a whole, or "".
func (errs Errors) about(path string, n int) string {
	if len(errs) == 0 {
		return ""
	}
	item := fmt.Sprintf("%s[%d]", path, n)
	for _, e := range errs {
		if e.Path == path || strings.HasPrefix(e.Path, item) {
			return e.Message
		}
	}
	return ""
}
