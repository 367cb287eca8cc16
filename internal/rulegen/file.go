package rulegen

import (
	"bytes"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// A File is a rule file with its comments.
type File struct {
	Groups  []Group
	comment string // at the top, below the header
}

// A Group is a group of rules with its comments.
type Group struct {
	Name     string
	Interval string `yaml:",omitempty"`
	Rules    []Rule
	comments comments
}

// A Rule is an alert or a recording rule with its comments.
type Rule struct {
	alerts.Rule `yaml:",inline"`
	comments    comments
}

// ParseFile reads a rule file. Its header is not kept.
func ParseFile(text []byte) (f File, err error) {
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return f, err
	}
	if err := root.Decode(&f); err != nil {
		return f, err
	}

	f.comment = commentAboveFirstKey(&root)
	for i, group := range itemsOf(&root, "groups") {
		f.Groups[i].comments = commentsOf(group)
		for j, rule := range itemsOf(group, "rules") {
			f.Groups[i].Rules[j].comments = commentsOf(rule)
		}
	}
	return f, nil
}

// Marshal returns the text of the file. header is its first line, which must be a comment.
func (f File) Marshal(header string) ([]byte, error) {
	var plain bytes.Buffer
	encoder := yaml.NewEncoder(&plain)
	encoder.SetIndent(2)
	if err := encoder.Encode(f); err != nil {
		return nil, err
	}

	var remaining []comments // of the groups and rules, in the order of the text
	for _, group := range f.Groups {
		remaining = append(remaining, group.comments)
		for _, rule := range group.Rules {
			remaining = append(remaining, rule.comments)
		}
	}

	out := bytes.NewBufferString(header + "\n")
	writeComment(out, "", f.comment)

	// The encoder cannot write empty lines, so its text is edited. Lines within a value are indented further than the ones matched here.
	var current comments
	for line := range strings.Lines(plain.String()) {
		isItem := strings.HasPrefix(line, "  - ") || strings.HasPrefix(line, "      - ")
		isDuration := strings.HasPrefix(line, "    interval: ") || strings.HasPrefix(line, "        for: ")
		switch {
		case isItem:
			current, remaining = remaining[0], remaining[1:]
			if !bytes.HasSuffix(out.Bytes(), []byte(":\n")) {
				out.WriteString("\n")
			}
			indent, _, _ := strings.Cut(line, "-")
			writeComment(out, indent, current.above)
		case isDuration && current.duration != "":
			line = strings.TrimSuffix(line, "\n") + " " + current.duration + "\n"
		}
		out.WriteString(line)
	}
	return out.Bytes(), nil
}

func writeComment(out *bytes.Buffer, indent, comment string) {
	for line := range strings.SplitSeq(comment, "\n") {
		if line != "" {
			fmt.Fprintln(out, indent+line)
		}
	}
}
