// Package yamledit adds marked blocks to the lists of a YAML file, and keeps the user's text around them. It parses each result, and
// refuses an edit that changes anything else. Its errors never quote the file.
package yamledit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	beginMarker = "# BEGIN quorate"
	endMarker   = "# END quorate"
	// replacedMarker begins each line that CommentOut has changed.
	replacedMarker = "# replaced by quorate: "
)

// ByConnect is the Block.By of `quorate connect`.
const ByConnect = "quorate connect"

// A Block is the entries that Quorate adds to one list of the file, between a begin and an end marker.
type Block struct {
	Path  []string // the keys that lead to the list; missing ones are added
	Items string   // a YAML list in block style, not indented
	Note  string   // a comment to write below the begin marker, or ""
	By    string   // the command that replaces the block; "" for `quorate bundle`

	// First puts the block before the user's entries instead of after them. If the user has put entries above the block of an earlier
	// run, they stay above it. In a list in flow style, the block is always first.
	First bool
	// Pinned, with First, also moves the block above such entries.
	Pinned bool
}

// Theirs parses only the user's part of a file: like Parse, but without Quorate's blocks. The nodes keep the line numbers of text.
func Theirs(text []byte) (*yaml.Node, error) {
	blanked, err := replaceBlocks(text, "#\n")
	if err != nil {
		return nil, err
	}
	return Parse(blanked)
}

// Strip removes our blocks. A key that Merge has added stays, because the user can have entries below it.
func Strip(text []byte) ([]byte, error) { return replaceBlocks(text, "") }

// replaceBlocks replaces each line of Quorate's blocks, including the markers, by with. It fails if a marker lacks its partner.
func replaceBlocks(text []byte, with string) ([]byte, error) {
	s := newSource(text)
	begun := 0 // the line number of the open block's begin marker; 0 outside of a block
	for i, line := range s.lines {
		marker, _, _ := strings.Cut(strings.TrimSpace(line), ":")
		if marker == beginMarker {
			if begun > 0 {
				break // the previous block has no end marker, which is reported below
			}
			begun = i + 1
		}

		if begun > 0 {
			s.lines[i] = with
		}
		if marker == endMarker {
			if begun == 0 {
				return nil, fmt.Errorf("line %d: %q has no %q: add it above the entries of Quorate", i+1, endMarker, beginMarker)
			}
			begun = 0
		}
	}

	if begun > 0 {
		return nil, fmt.Errorf("line %d: %q has no %q: add it below the entries of Quorate", begun, beginMarker, endMarker)
	}
	return s.bytes(), nil
}

// Merge removes all of Quorate's blocks from text, and adds the given ones. There may be only one block for each list.
func Merge(text []byte, blocks ...Block) ([]byte, error) {
	want, err := Theirs(text)
	if err != nil {
		return nil, err
	}
	stripped, err := Strip(text)
	if err != nil {
		return nil, err
	}

	s := newSource(stripped)
	positions := make([]int, len(blocks))
	for i, b := range blocks {
		if !b.Pinned {
			positions[i] = entriesBeforeBlock(text, want, b.Path)
		}
	}

	// Add all missing keys and line breaks first, and only then the blocks. A later run finds the keys and line breaks already there, so
	// this order makes both runs give the same result.
	for _, b := range blocks {
		if !s.addKeys(b.Path, want) || !s.breakAfterBracket(b.Path) || !s.parsesTo(want) {
			return nil, cannotEditError(b.Path)
		}
	}

	for i, b := range blocks {
		if err := s.addBlock(b, positions[i], want); err != nil {
			return nil, err
		}
		if !s.parsesTo(want) {
			return nil, cannotEditError(b.Path)
		}
	}
	return s.bytes(), nil
}

// entriesBeforeBlock returns how many of the user's entries of a list are above our block. It is 0 if the list has no block.
func entriesBeforeBlock(text []byte, theirs *yaml.Node, path []string) int {
	whole, err := Parse(text)
	if err != nil {
		return 0 // the block is not valid, and is replaced
	}
	own := Items(theirs, path...)
	for i, item := range Items(whole, path...) {
		if i == len(own) || item.Line != own[i].Line {
			return i
		}
	}
	return 0
}

func cannotEditError(path []string) error {
	return fmt.Errorf("cannot edit `%s` without changing your settings: write it as a list with dashes, without an anchor or alias, "+
		"and end the file with a line break", strings.Join(path, "."))
}

// parsesTo reports whether the text has exactly this content.
func (s *source) parsesTo(want *yaml.Node) bool {
	got, err := Parse(s.bytes())
	return err == nil && Canonical(got) == Canonical(want)
}

// addKeys adds the missing keys of a path to the text, and also to want, the content that the text must parse to afterwards. It returns
// false if the text cannot be edited at that path.
func (s *source) addKeys(path []string, want *yaml.Node) bool {
	for i, name := range path {
		root, err := parseAsWritten(s.bytes())
		parent := Get(root, path[:i]...)
		if err != nil || parent == nil {
			return false
		}

		empty := "{}"
		if i == len(path)-1 {
			empty = "[]"
		}
		switch value := Get(parent, name); {
		case value != nil && value.Tag != nullTag:
			// The key exists and has a value.
		case value != nil:
			// The key has a null value. Remove the text null or ~, so that entries can follow.
			if value.Line > len(s.lines) {
				return false
			}
			before, from := s.cut(value)
			if isFlow(parent) {
				before += " " + empty
			}
			s.lines[value.Line-1] = before + strings.TrimPrefix(from, value.Value)
		case parent.Tag == nullTag:
			// The parent is empty: the key becomes its first entry.
			key, _ := entry(Get(root, path[:i-1]...), path[i-1])
			s.insertAfter(key.Line, key.Column+1, name+":")
			*want = yaml.Node{Kind: yaml.MappingNode}
		case parent.Kind != yaml.MappingNode:
			return false
		case isFlow(parent):
			// The parent is written as {...}: the key goes right after the brace.
			before, from := s.cut(parent)
			s.lines[parent.Line-1] = before + strings.Replace(from, "{", "{"+name+": "+empty+", ", 1)
		default:
			// The parent is in block style: the key goes below its last entry.
			indent := parent.Content[0].Column - 1
			s.insertAfter(s.lastLine(parent, indent), indent, name+":")
		}

		// Add the same key to the expected content.
		if Get(want, name) == nil {
			if want.Kind != yaml.MappingNode {
				*want = yaml.Node{Kind: yaml.MappingNode}
			}
			Set(want, name, Sequence())
		}
		want = Get(want, name)
	}
	return true
}

// addBlock adds the entries of a block to the text, and also to want, the content that the text must parse to afterwards. If b.First is
// set, at is the number of the user's entries that stay above the block.
func (s *source) addBlock(b Block, at int, want *yaml.Node) error {
	parsed, err := Parse([]byte("items:\n" + b.Items))
	if err != nil {
		return fmt.Errorf("entries for %s: %w", strings.Join(b.Path, "."), err)
	}
	items := Items(parsed, "items")

	root, err := parseAsWritten(s.bytes())
	if err != nil {
		return err
	}
	last := len(b.Path) - 1
	key, list := entry(Get(root, b.Path[:last]...), b.Path[last])
	if key == nil {
		return cannotEditError(b.Path)
	}

	// Find the line below which the block goes, and its indentation. The defaults are those for an empty list.
	line := key.Line
	indent := indentation(s.lines[line-1]) + 2
	switch {
	case list.Tag == nullTag:
	case list.Kind != yaml.SequenceNode:
		return cannotEditError(b.Path)
	case isFlow(list):
		line = list.Line
		at = 0
		if b.Items, err = flowEntries(items); err != nil {
			return err
		}
	default:
		indent = indentation(s.lines[s.dashLine(list.Content[0])-1])
		if !b.First {
			at = len(list.Content)
		}
		if at > 0 {
			line = s.lastLine(list.Content[at-1], indent)
		}
	}

	head := markerOf(b.By) + " replaces this block. Put your own entries outside of it.\n"
	if b.Note != "" {
		head += "# " + strings.ReplaceAll(b.Note, "\n", "\n# ") + "\n"
	}
	s.insertAfter(line, indent, head+strings.TrimSuffix(b.Items, "\n")+"\n"+endMarker)

	// Add the same entries to the expected content.
	wanted := Get(want, b.Path...)
	*wanted = *Sequence(slices.Insert(wanted.Content, at, items...)...)
	return nil
}

func markerOf(command string) string {
	return beginMarker + ": `" + cmp.Or(command, "quorate bundle") + "`"
}

// breakAfterBracket makes room for a block in a list in flow style: it moves what follows the opening bracket to a new line. It returns
// false if the path does not exist.
func (s *source) breakAfterBracket(path []string) bool {
	root, err := parseAsWritten(s.bytes())
	list := Get(root, path...)
	if err != nil || list == nil {
		return false
	}
	if !isFlow(list) {
		return true
	}
	before, from := s.cut(list)
	if anchor, rest, _ := strings.Cut(from, "["); !isBlankOrComment(rest) {
		s.lines[list.Line-1] = before + anchor + "[" + s.newline
		s.lines = slices.Insert(s.lines, list.Line, strings.Repeat(" ", indentation(before)+2)+rest)
	}
	return true
}

// flowEntries returns one line for each entry of a list in flow style.
func flowEntries(items []*yaml.Node) (string, error) {
	var out strings.Builder
	for _, item := range items {
		list := Sequence(item)
		list.Style = yaml.FlowStyle
		text, err := Encode(list)
		if err != nil {
			return "", err
		}
		withoutBrackets := strings.TrimSuffix(strings.TrimPrefix(text, "["), "]\n")
		out.WriteString(withoutBrackets + ",\n")
	}
	return out.String(), nil
}

// CommentOut comments out each of the user's entries of a list for which isObsolete is true, and returns the number of these entries. It
// adds and removes no lines.
func CommentOut(text []byte, path []string, isObsolete func(*yaml.Node) bool) ([]byte, int, error) {
	want, err := Theirs(text)
	if err != nil {
		return nil, 0, err
	}
	items := Items(want, path...)
	if !slices.ContainsFunc(items, isObsolete) {
		return text, 0, nil
	}

	original, edited := newSource(text), newSource(text)
	var kept []*yaml.Node
	for _, item := range items {
		if !isObsolete(item) {
			kept = append(kept, item)
			continue
		}
		first := original.dashLine(item)
		indent := indentation(original.lines[first-1])
		last := original.lastLine(&yaml.Node{Line: first}, indent)
		for i := first - 1; i < last; i++ {
			edited.lines[i] = replacedMarker + original.lines[i]
		}
	}

	Get(want, path...).Content = kept
	if got, err := Theirs(edited.bytes()); err != nil || Canonical(got) != Canonical(want) {
		return nil, 0, cannotEditError(path)
	}
	return edited.bytes(), len(items) - len(kept), nil
}
