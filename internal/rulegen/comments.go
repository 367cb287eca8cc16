package rulegen

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// comments are the YAML comments of a group or a rule. Each line begins with #.
type comments struct {
	above    string
	duration string // in the line of "for" or "interval"
}

// commentsOf returns the comments of a group or a rule. Those at its other keys move above it, because a generated rule has other keys
// than its source.
func commentsOf(item *yaml.Node) (c comments) {
	above := []string{item.HeadComment}
	for i := 0; i+1 < len(item.Content); i += 2 {
		key, value := item.Content[i], item.Content[i+1]
		above = append(above, key.HeadComment)
		if key.Value == "for" || key.Value == "interval" {
			c.duration = value.LineComment
		} else {
			above = append(above, value.LineComment)
		}
	}

	c.above = strings.TrimSpace(strings.Join(above, "\n"))
	return c
}

// commentAboveFirstKey returns the comment at the top of a document, without a part that an empty line separates from the first key.
func commentAboveFirstKey(document *yaml.Node) string {
	if len(document.Content) == 0 || len(document.Content[0].Content) == 0 {
		return ""
	}
	return document.Content[0].Content[0].HeadComment
}

// itemsOf returns the entries of the list that a mapping or a document has under a key.
func itemsOf(node *yaml.Node, key string) []*yaml.Node {
	if node.Kind == yaml.DocumentNode {
		node = node.Content[0]
	}
	for i := 0; i+1 < len(node.Content); i += 2 {
		if node.Content[i].Value == key {
			return node.Content[i+1].Content
		}
	}
	return nil
}

// readComments adds the comments in the text of a source file to its decoded states, groups and rules.
func (f *sourceFile) readComments(text []byte) error {
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return err
	}

	f.comment = root.HeadComment + "\n" + commentAboveFirstKey(&root)
	for i, state := range itemsOf(&root, "states") {
		f.States[i].comments = commentsOf(state)
	}
	for i, group := range itemsOf(&root, "groups") {
		f.Groups[i].comments = commentsOf(group)
		for j, rule := range itemsOf(group, "rules") {
			f.Groups[i].Rules[j].comments = commentsOf(rule)
		}
	}
	return nil
}

// withComments gives the rules that were generated from one rule of the source their comments. The last of them is that rule itself.
func (g generator) withComments(source sourceRule, generated []alerts.Rule) (all []Rule) {
	for i, rule := range generated {
		c := source.comments
		switch {
		case i == len(generated)-1:
		case rule.Record == source.RecordedAs:
			c = comments{above: "# The fault that " + source.Alert + " reports."}
		default:
			c = comments{above: "# Above 0 once the fault has lasted, and 0 at its end. Without data, " + source.Alert + " reads the last value."}
		}
		if g.Changes[source.Alert].For != "" {
			c.duration = "" // it has the reason for the shipped time
		}
		all = append(all, Rule{Rule: rule, comments: c})
	}
	return all
}

// WithoutComments returns the text of a generated rule file without its comments, for a search for the names that the rules use.
func WithoutComments(text []byte) []byte {
	var out []byte
	for line := range strings.Lines(string(text)) {
		content := strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(content, "#"):
		case strings.HasPrefix(content, "for: "), strings.HasPrefix(content, "interval: "):
			value, _, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " #")
			out = append(out, value+"\n"...)
		default:
			out = append(out, line...)
		}
	}
	return out
}
