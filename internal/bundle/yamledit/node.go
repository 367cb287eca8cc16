package yamledit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/yamlfile"
)

// Parse returns the top mapping of a file, with aliases and merge keys resolved, and without comments.
func Parse(text []byte) (*yaml.Node, error) {
	root, err := parseAsWritten(text)
	if err != nil {
		return nil, err
	}
	flat, mistake := yamlfile.Flatten(root)
	if mistake != nil {
		return nil, fmt.Errorf("line %d: %s", mistake.Line, mistake.WithoutValues())
	}
	return Clone(flat), nil
}

// parseAsWritten returns the top mapping of a file without resolving aliases, so each node has its own position in the text.
func parseAsWritten(text []byte) (*yaml.Node, error) {
	// Refuse NUL, and line ends other than LF and CRLF. The parser counts those as line ends too, so its line numbers would differ from
	// ours.
	if !utf8.Valid(text) || strings.ContainsAny(strings.ReplaceAll(string(text), "\r\n", ""), "\x00\r\u0085\u2028\u2029") {
		return nil, errors.New("unsupported encoding or line ends: save the file as UTF-8, with LF or CRLF")
	}

	var document, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte(byteOrderMark))))
	err := decoder.Decode(&document)
	if errors.Is(err, io.EOF) {
		return nil, errors.New("the file is empty: restore it; if you redirected the output of `quorate bundle` to it, the shell has emptied it: use --write instead")
	}
	if err == nil {
		err = document.Decode(new(map[string]any)) // finds repeated keys, and aliases that contain themselves
	}
	if err != nil {
		return nil, Redact(err)
	}

	// A final --- with nothing after it is an empty second document, which is allowed.
	err = decoder.Decode(&second)
	if err == nil && second.Content[0].Tag != nullTag {
		return nil, fmt.Errorf("line %d: a second YAML document begins: remove it", second.Line)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, Redact(err)
	}
	if document.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("the file has no settings: give the configuration file that is in use")
	}
	return document.Content[0], nil
}

var lineNumber = regexp.MustCompile(`line \d+: `)

// Redact reduces an error of the YAML library to its line and its kind. The library's errors quote values, and a value can be a password.
func Redact(err error) error {
	problem := "invalid YAML: check the indentation, quotes and aliases"
	switch {
	case strings.Contains(err.Error(), "already defined"):
		problem = "a key is repeated: put its entries below the first one"
	case strings.Contains(err.Error(), "cannot unmarshal"):
		problem = "a value has the wrong type: correct it"
	}
	return errors.New(lineNumber.FindString(err.Error()) + problem)
}

// Clone returns a deep copy of a resolved node, without comments.
func Clone(n *yaml.Node) *yaml.Node {
	c := &yaml.Node{Kind: n.Kind, Style: n.Style, Tag: n.Tag, Value: n.Value, Line: n.Line, Column: n.Column}
	if n.Tag == nullTag {
		c.Value = "null" // in flow style, the library would write an empty null as an empty string
	}
	if strings.Contains(n.Value, "\n") {
		c.Style = yaml.DoubleQuotedStyle // unlike a block scalar, this stays valid at any indentation
	}
	for _, child := range n.Content {
		c.Content = append(c.Content, Clone(child))
	}
	return c
}

// entry returns a key of a mapping and its value, or nil.
func entry(mapping *yaml.Node, name string) (key, value *yaml.Node) {
	if mapping != nil && mapping.Kind == yaml.MappingNode {
		for pair := range slices.Chunk(mapping.Content, 2) {
			if pair[0].Value == name {
				return pair[0], pair[1]
			}
		}
	}
	return nil, nil
}

// Get returns the value at a path of keys, or nil.
func Get(n *yaml.Node, path ...string) *yaml.Node {
	for _, name := range path {
		_, n = entry(n, name)
	}
	return n
}

// Text returns the string at a path of keys, or "".
func Text(n *yaml.Node, path ...string) string {
	if n = Get(n, path...); n == nil || n.Tag == nullTag {
		return ""
	}
	return n.Value
}

// Items returns the entries of the list at a path of keys, if there is one.
func Items(n *yaml.Node, path ...string) []*yaml.Node {
	if n = Get(n, path...); n != nil && n.Kind == yaml.SequenceNode {
		return n.Content
	}
	return nil
}

// Set adds or replaces a key of a mapping.
func Set(mapping *yaml.Node, name string, value *yaml.Node) {
	if old := Get(mapping, name); old != nil {
		*old = *value
		return
	}
	mapping.Content = append(mapping.Content, String(name), value)
}

// String returns the node of a string.
func String(s string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s} }

// Sequence returns the node of a list.
func Sequence(items ...*yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Content: items}
}

// Canonical returns a text that is equal for two nodes exactly if they have the same content, whatever their style and order of keys. The
// nodes must have no aliases. An empty list counts as equal to null.
func Canonical(n *yaml.Node) string {
	var parts []string
	switch {
	case n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			parts = append(parts, Canonical(pair[0])+":"+Canonical(pair[1]))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ",") + "}"
	case n.Kind == yaml.SequenceNode, n.Tag == nullTag:
		for _, item := range n.Content {
			parts = append(parts, Canonical(item))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	return strconv.Quote(n.Value)
}

// Encode returns the text of a node.
func Encode(n *yaml.Node) (string, error) {
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(n), encoder.Close()); err != nil {
		return "", Redact(err)
	}
	return out.String(), nil
}
