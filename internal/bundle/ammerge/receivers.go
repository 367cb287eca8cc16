package ammerge

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// receiverPrefix and a name from the example make the name of one of our receivers.
const receiverPrefix = "quorate-"

const copiesNote = "These are copies of your receivers. After you change an address or a password in yours,\n" +
	"run `quorate bundle alertmanager FILE --write`. Until then, the alerts of Quorate use the old one."

// placeholder matches the addresses in Debian's default file and in our example.
var placeholder = regexp.MustCompile(`"to":"[^"]*@example\.org"|"http://127\.0\.0\.1:9095/(page|day)"`)

func quoted(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, strconv.Quote(name))
	}
	return strings.Join(all, ", ")
}

// deriveReceiver returns a receiver with copies of the integrations of the user's receivers. The copies use our templates.
func deriveReceiver(theirs *yaml.Node, name string, from []string) (*yaml.Node, error) {
	receivers := yamledit.Items(theirs, "receivers")
	var names []string
	for _, r := range receivers {
		if yamledit.Text(r, "name") == name {
			return nil, fmt.Errorf("line %d: the receiver name %q is reserved for Quorate: rename or remove this receiver", r.Line, name)
		}
		names = append(names, yamledit.Text(r, "name"))
	}
	derived := &yaml.Node{Kind: yaml.MappingNode}
	yamledit.Set(derived, "name", yamledit.String(name))
	for _, source := range from {
		i := slices.Index(names, source)
		if i < 0 || source == "" {
			return nil, fmt.Errorf("the file has no receiver %q: choose from [%s] with --critical-receiver and --warning-receiver", source, quoted(names))
		}
		for pair := range slices.Chunk(yamledit.Clone(receivers[i]).Content, 2) {
			kind := pair[0].Value
			for _, integration := range yamledit.Items(pair[1]) {
				if err := useTemplates(integration, kind); err != nil {
					return nil, err
				}
				yamledit.Set(derived, kind, yamledit.Sequence(append(yamledit.Items(derived, kind), integration)...))
			}
		}
	}
	return derived, nil
}

func useTemplates(integration *yaml.Node, kind string) error {
	if integration.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: an entry of a receiver has no settings: complete or remove it", integration.Line)
	}
	for _, field := range amtemplate.Fields()[kind] {
		var value yaml.Node
		if err := yaml.Unmarshal([]byte(field.Value), &value); err != nil {
			return err
		}
		parent := integration
		if field.Parent != "" {
			if old := yamledit.Get(integration, field.Parent); old == nil || old.Kind != yaml.MappingNode {
				yamledit.Set(integration, field.Parent, &yaml.Node{Kind: yaml.MappingNode})
			}
			parent = yamledit.Get(integration, field.Parent)
		}
		for pair := range slices.Chunk(parent.Content, 2) {
			if strings.EqualFold(pair[0].Value, field.Key) { // Alertmanager rejects a mail header in two spellings
				field.Key = pair[0].Value
			}
		}
		yamledit.Set(parent, field.Key, value.Content[0])
	}
	return nil
}

// sendsNothing reports whether a derived receiver has only its name.
func sendsNothing(derived *yaml.Node) bool { return len(derived.Content) == 2 }
