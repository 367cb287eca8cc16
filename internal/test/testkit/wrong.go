package testkit

import (
	"bytes"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"testing"
)

// A Wrong is a JSON text in which one value is replaced.
type Wrong struct {
	Path  string // such as .data.3.maxdisk
	Field string // the last name in Path
	Value string
	Text  []byte
}

func (w Wrong) String() string { return w.Path + " = " + w.Value }

// WrongValues replaces each value of a JSON text in turn: with null, with another type, and a number with impossible ones.
// In a quick run, it replaces a field only in the first element of a list that has it.
func WrongValues(t testing.TB, text []byte) iter.Seq[Wrong] {
	t.Helper()
	if Quick(t) {
		return NewWrongValues(t, text, map[string]bool{})
	}
	return NewWrongValues(t, text, nil)
}

// NewWrongValues is WrongValues for the kinds of fields that are not in seen, which it adds. With nil, it replaces all.
func NewWrongValues(t testing.TB, text []byte, seen map[string]bool) iter.Seq[Wrong] {
	t.Helper()
	var root any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&root); err != nil {
		t.Fatal(err)
	}
	return func(yield func(Wrong) bool) {
		for _, p := range (place{value: root}).below() {
			if seen[p.kind] {
				continue
			}
			if seen != nil {
				seen[p.kind] = true
			}
			for _, value := range wrongFor(p.value) {
				p.set(json.RawMessage(value))
				changed, err := json.Marshal(root)
				p.set(p.value)
				if err != nil {
					t.Fatal(err)
				}
				if !yield(Wrong{Path: p.path, Field: p.field, Value: value, Text: changed}) {
					return
				}
			}
		}
	}
}

func wrongFor(value any) []string {
	switch value.(type) {
	case json.Number:
		return []string{"null", `"NaN"`, "-24123", "18446744054835569093"}
	case string, bool:
		return []string{"null", "[7]"}
	}
	return []string{"null", `"x"`}
}

// A place is a value in a JSON text.
type place struct {
	path, field string
	kind        string // the path without the numbers of elements
	value       any
	set         func(any)
}

// below returns all places inside of an object or a list.
func (p place) below() (all []place) {
	add := func(child place) { all = append(append(all, child), child.below()...) }
	switch v := p.value.(type) {
	case map[string]any:
		rowType, _ := v["type"].(string)
		for _, key := range slices.Sorted(maps.Keys(v)) {
			add(place{p.path + "." + key, key, p.kind + rowType + "." + key, v[key], func(to any) { v[key] = to }})
		}
	case []any:
		for i := range v {
			add(place{p.path + "." + strconv.Itoa(i), p.field, p.kind + "[]", v[i], func(to any) { v[i] = to }})
		}
	}
	return all
}
