package spec

import (
	"bytes"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// sectionComments returns the comments above parts of the file.
func sectionComments() map[string]string {
	return map[string]string{
		"metadata":        "At most 15 characters. The name cannot be changed later.",
		"spec.access":     "Access to the nodes. A secret is {env: NAME}, {file: PATH} or {prompt: TEXT}.",
		"spec.networks":   "Networks for management, corosync, Ceph and live migrations.",
		"spec.nodes":      "The first node creates the cluster. The others join in this order.",
		"spec.ceph":       "The Ceph cluster.",
		"spec.storage":    "Storages of Proxmox VE (storage.cfg). An rbd storage cannot contain backups.",
		"spec.ha":         "Groups become HA groups on Proxmox VE 8 and node-affinity rules on 9.",
		"spec.guests":     "Virtual machines. Other guests are not changed.",
		"spec.containers": "Existing containers under HA. Quorate does not create containers.",
		"spec.backup":     "Schedules are calendar events such as 02:00, not cron lines.",
		"spec.monitoring": "The exporter and its account.",
	}
}

// Marshal writes a cluster file with comments. Parse returns the same Cluster from it. For a secret, the file says only where it is read
// from.
func Marshal(c *Cluster) ([]byte, error) {
	node := encode(reflect.ValueOf(*c), "", sectionComments())
	if len(c.notes) > 0 {
		node.FootComment = "Not in this file, because the format does not support it. `apply` does not change it:"
	}
	for _, note := range c.notes {
		node.FootComment += "\n" + plaintext.Line(note)
	}
	var b bytes.Buffer
	w := yaml.NewEncoder(&b)
	w.SetIndent(2)
	if err := w.Encode(node); err != nil {
		return nil, fmt.Errorf("write the cluster as YAML: %w", err)
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("write the cluster as YAML: %w", err)
	}
	return yamlfile.EscapeHidden(b.Bytes()), nil
}

// encode returns the YAML node for the value at path. comments has the comments to write above fields, by path.
func encode(v reflect.Value, path string, comments map[string]string) *yaml.Node {
	switch x := v.Interface().(type) {
	case Secret:
		return oneLine(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{textNode(x.kind), textNode(x.place)}})
	case Value:
		return plainNode(string(x))
	case encoding.TextMarshaler: // an address, a network or a size
		text, _ := x.MarshalText() // these types never return an error
		return plainNode(string(text))
	}

	n := &yaml.Node{Kind: yaml.MappingNode}
	switch v.Kind() {
	case reflect.Pointer:
		return encode(v.Elem(), path, comments)
	case reflect.Struct:
		for i, name := range yamlKeys(v.Type()) {
			f := v.Type().Field(i)
			isAlwaysWritten := f.Tag.Get("keep") != "" || rulesOf(f).need
			if isAlwaysWritten || !isEmpty(v.Field(i)) {
				at := joinPath(path, name)
				key := textNode(name)
				key.HeadComment = comments[at]
				n.Content = append(n.Content, key, encode(v.Field(i), at, comments))
			}
		}
	case reflect.Map:
		byName := func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }
		for _, key := range slices.SortedFunc(slices.Values(v.MapKeys()), byName) {
			n.Content = append(n.Content, textNode(key.String()), encode(v.MapIndex(key), joinPath(path, key.String()), comments))
		}
	case reflect.Slice:
		n.Kind = yaml.SequenceNode
		for i := range v.Len() {
			n.Content = append(n.Content, encode(v.Index(i), fmt.Sprintf("%s[%d]", path, i), comments))
		}
	case reflect.Int, reflect.Bool:
		return plainNode(fmt.Sprint(v.Interface()))
	default:
		return textNode(v.String())
	}
	return oneLine(n)
}

// flowEntries returns each entry of a map as one line of YAML, sorted by key.
func flowEntries[V Bond | Bridge](entries map[string]V) (lines []string, err error) {
	for _, key := range sortedKeys(entries) {
		value := encode(reflect.ValueOf(entries[key]), "", nil)
		value.Style = yaml.FlowStyle
		text, err := yaml.Marshal(&yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{textNode(key), value}})
		if err != nil {
			return nil, fmt.Errorf("write %s as YAML: %w", key, err)
		}
		lines = append(lines, strings.TrimSpace(string(text)))
	}
	return lines, nil
}

// isEmpty returns whether a field can be omitted. A section is empty if all its fields are.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Struct:
		if names := yamlKeys(v.Type()); len(names) > 0 {
			for i := range names {
				if !isEmpty(v.Field(i)) {
					return false
				}
			}
			return true
		}
	}
	return v.IsZero()
}

// textNode returns a string, with quotes if YAML would read it as something else.
func textNode(s string) *yaml.Node {
	n := &yaml.Node{}
	n.SetString(s)
	if yamlfile.NeedsQuotes(s) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

// plainNode returns a node for s without quotes if s is an integer or a boolean, and otherwise the same as textNode.
func plainNode(s string) *yaml.Node {
	if n := (&yaml.Node{Kind: yaml.ScalarNode, Value: s}); n.ShortTag() == "!!int" || n.ShortTag() == "!!bool" {
		return n
	}
	return textNode(s)
}

// maxFlowWidth is the maximum width of a mapping or list on one line.
const maxFlowWidth = 100

// oneLine writes a short mapping or list as {a: b} or [a, b].
func oneLine(n *yaml.Node) *yaml.Node {
	if width, ok := flowWidth(n, 2); ok && width <= maxFlowWidth {
		n.Style = yaml.FlowStyle
	}
	return n
}

// flowWidth returns the width that a node has if it is written on one line. ok is false if that is not possible: the node is nested deeper
// than levels, or has a comment or a line break.
func flowWidth(n *yaml.Node, levels int) (width int, ok bool) {
	if n.Kind == yaml.ScalarNode {
		return len(n.Value) + 2, n.HeadComment == "" && !strings.Contains(n.Value, "\n")
	}
	for _, c := range n.Content {
		w, ok := flowWidth(c, levels-1)
		if !ok || levels == 0 {
			return 0, false
		}
		width += w + 2
	}
	return width, true
}
