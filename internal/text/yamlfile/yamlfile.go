// Package yamlfile reads YAML files that people write. It returns syntax trees of the YAML library, which have line
// numbers for error messages. Flatten replaces their aliases and merge keys (<<) by the values that they stand for.
package yamlfile

import (
	"errors"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
)

// An Error is a mistake in a file.
type Error struct {
	Line   int
	Text   string // can quote the file
	Anchor string // name of an anchor that does not exist, else ""
	Syntax bool   // the file is not valid YAML
	Vague  bool   // Text is from the library, and does not say what to do
}

// WithoutValues returns Text up to its first quotation of the file, which can be a secret.
func (e *Error) WithoutValues() string {
	if i := strings.IndexAny(e.Text, "'\"`"); i >= 0 {
		return e.Text[:i] + "…"
	}
	return e.Text
}

// Documents returns the documents of a file, without empty ones. It removes invisible characters as textfile.Clean does, and treats curly
// quotes around a value as quotes. Two kinds of values stay exactly as they are written: those in straight quotes, and those of the keys
// that secrets lists.
func Documents(data []byte, secrets ...string) ([]*yaml.Node, *Error) {
	text := textfile.Clean(data)
	if err := checkText(text); err != nil {
		return nil, err
	}

	source := original{written: textfile.Decode(data), clean: text, line: 1, column: 1, secrets: secrets}
	needsOriginal := source.written != text || len(secrets) > 0

	var out []*yaml.Node
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var doc yaml.Node
		err := decoder.Decode(&doc)
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, syntaxError(text, err)
		}

		if needsOriginal {
			source.restore(&doc)
		}
		if err := checkScalars(doc.Content[0], false); err != nil {
			return nil, err
		}
		if !IsNull(doc.Content[0]) {
			out = append(out, doc.Content[0])
		}
	}
}

// IsNull returns whether a node has no value. A key without a value counts as missing.
func IsNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// Flatten returns a tree without aliases and merge keys, which shares scalars with n. Merged keys come after a mapping's own keys. If
// both have the same name, the mapping's own key wins.
func Flatten(n *yaml.Node) (*yaml.Node, *Error) {
	if err := (&expandedSize{}).add(n, 0, 0); err != nil {
		return nil, err
	}
	return flatten(n), nil
}

// flatten is Flatten without the check of the size. It would not end for an alias that contains itself.
func flatten(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Kind == yaml.ScalarNode && n.Anchor == "" {
		return n
	}

	out := *n
	out.Content = nil
	out.Anchor = ""
	if n.Kind != yaml.MappingNode {
		for _, c := range n.Content {
			out.Content = append(out.Content, flatten(c))
		}
		return &out
	}
	out.Content = flattenMapping(n)
	return &out
}

// flattenMapping returns the keys and values of a mapping: first its own, then the merged ones whose keys it does not have.
func flattenMapping(n *yaml.Node) (content []*yaml.Node) {
	var merged []*yaml.Node
	names := map[string]bool{}
	for i := 0; i < len(n.Content); i += 2 {
		key, value := flatten(n.Content[i]), flatten(n.Content[i+1])
		switch {
		case key.ShortTag() != "!!merge":
			names[key.Value] = true
			content = append(content, key, value)
		case value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		default:
			merged = append(merged, value)
		}
	}

	for _, m := range merged {
		if m.Kind != yaml.MappingNode {
			continue
		}
		for i := 0; i < len(m.Content); i += 2 {
			if name := m.Content[i].Value; !names[name] {
				names[name] = true
				content = append(content, m.Content[i], m.Content[i+1])
			}
		}
	}
	return content
}
