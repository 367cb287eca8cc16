package spec

import (
	"fmt"
	"reflect"
	"strings"
)

// Position is a place in the file. Line and Column count from 1; zero means unknown.
type Position struct{ Line, Column int }

// Position returns where a field such as spec.nodes[1].name is in the file. For a field that is not in the file, it
// returns the position of the nearest parent, and zero for a Cluster that was not read from a file.
func (c *Cluster) Position(path string) Position {
	for {
		if p, ok := c.positions[path]; ok || path == "" {
			return p
		}
		parentEnd := max(strings.LastIndexAny(path, ".["), 0)
		path = path[:parentEnd]
	}
}

// File returns the name of the cluster file, or "" for a Cluster that was not read from a file.
func (c *Cluster) File() string { return c.file }

// InvisibleText returns the paths of the texts in quotes that have invisible characters, such as a zero-width space.
func (c *Cluster) InvisibleText() []string { return c.invisible }

// inFile returns whether the file contains a field.
func (c *Cluster) inFile(path string) bool {
	_, ok := c.positions[path]
	return ok
}

// Given returns whether the user has chosen the value of the field at path: it is in the file, or was set after the file was read. It is
// false for a default value. Steps use defaults only for new objects, so an existing object keeps the settings that the file does not
// mention.
func (c *Cluster) Given(path string, value any) bool {
	if c.allGiven || c.inFile(path) {
		return true
	}
	text, hasDefault := c.defaults[path]
	isDefault := hasDefault && text == fmt.Sprint(value)
	return !reflect.ValueOf(value).IsZero() && !isDefault
}

// WithAllGiven returns a copy of c in which the defaults count as given too.
func (c *Cluster) WithAllGiven() *Cluster {
	all := *c
	all.allGiven = true
	return &all
}
