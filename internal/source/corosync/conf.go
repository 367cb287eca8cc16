package corosync

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync/nodelist"
)

// A Config has the nodes of a corosync.conf.
type Config struct {
	Nodes    []ConfNode // in the order of the file
	Problems []string   // a message for each part of the file that is not valid
}

// A ConfNode is a node in corosync.conf.
type ConfNode = nodelist.Node

// ReadConfig reads a corosync.conf. An error that matches fs.ErrNotExist means that the node is in no cluster.
func ReadConfig(path string) (Config, error) {
	text, err := source.ReadFile(path)
	if err != nil {
		return Config{}, fmt.Errorf("read corosync configuration: %w", err)
	}
	return ParseConfig(text, path), nil
}

type section struct {
	name string
	line int
	keys map[string]setting
}

type setting struct {
	value string
	line  int
}

// ParseConfig parses a corosync.conf as corosync does: each line opens a section, closes one, or sets a key. If a key is set twice, the
// last value is used. file is only used as the file name in Config.Problems.
func ParseConfig(text []byte, file string) (c Config) {
	note := func(line int, format string, args ...any) {
		c.Problems = append(c.Problems, fmt.Sprintf("%s:%d: ", file, line)+fmt.Sprintf(format, args...))
	}

	// open is the stack of the open sections. Its first element stands for the top level of the file.
	open := []section{{keys: map[string]setting{}}}
	closeLast := func() {
		isNode := len(open) == 3 && open[1].name == "nodelist" && open[2].name == "node"
		if isNode {
			c.addNode(open[2], note)
		}
		open = open[:len(open)-1]
	}

	line := 0
	for t := range strings.Lines(string(text)) {
		line++
		t = strings.TrimSpace(t)
		switch {
		case t == "" || t[0] == '#':
		case strings.Contains(t, "{"): // as in corosync, a line with both a brace and a colon opens a section
			name, rest, _ := strings.Cut(t, "{")
			if name = strings.TrimRight(name, ": \t"); name == "" {
				note(line, "a section has no name before {")
			}
			if rest = strings.TrimSpace(rest); rest != "" {
				note(line, "text after {: %q; put it on its own line", rest)
			}
			open = append(open, section{name, line, map[string]setting{}})
		case strings.Contains(t, ":"):
			key, value, _ := strings.Cut(t, ":")
			open[len(open)-1].keys[strings.TrimSpace(key)] = setting{strings.TrimSpace(value), line}
		case t != "}":
			note(line, "expected a section, } or key: value, found %q", t)
		case len(open) == 1:
			note(line, "} without an open section")
		default:
			closeLast()
		}
	}

	if last := open[len(open)-1]; len(open) > 1 {
		note(last.line, "section %s is not closed", last.name)
	}
	for len(open) > 1 {
		closeLast()
	}
	return c
}

// addNode adds the node of a section "node", unless its ID is missing or used twice. It reports wrong values with note.
func (c *Config) addNode(s section, note func(line int, format string, args ...any)) {
	number := func(key string, byDefault uint32) uint32 {
		set, ok := s.keys[key]
		if !ok {
			return byDefault
		}
		n, err := strconv.ParseUint(set.value, 10, 32)
		if err != nil {
			note(set.line, "%s: %q is not a whole number in the allowed range", key, set.value)
			return byDefault
		}
		return uint32(n)
	}

	n := ConfNode{ID: number("nodeid", 0), Votes: number("quorum_votes", 1), Rings: map[int]string{}}
	first := ""
	for l := range maxLinks {
		if addr := s.keys[fmt.Sprintf("ring%d_addr", l)].value; addr != "" {
			n.Rings[l] = addr
			first = cmp.Or(first, addr)
		}
	}
	n.Name = cmp.Or(s.keys["name"].value, first, strconv.FormatUint(uint64(n.ID), 10))

	switch {
	case n.ID == 0:
		note(s.line, "node %q has no valid nodeid: set a number above 0", n.Name)
	case slices.ContainsFunc(c.Nodes, func(o ConfNode) bool { return o.ID == n.ID }):
		note(s.line, "nodeid %d of node %q is used twice", n.ID, n.Name)
	default:
		c.Nodes = append(c.Nodes, n)
	}
}
