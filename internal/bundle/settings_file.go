package bundle

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

const (
	settingsVersion = 2
	settingsHeader  = "# The settings of `quorate bundle write`. Run it again after you change this file.\n"
)

type storedSettings struct {
	Version  int `yaml:"version"`
	Settings `yaml:",inline"`
}

// ReadSettings returns the settings of the bundle in dir, or the zero value if it has none.
func ReadSettings(dir string) (Settings, error) {
	file := filepath.Join(dir, SettingsFile)
	data, err := textfile.Read(file, textfile.MaxConfig)
	if errors.Is(err, fs.ErrNotExist) {
		return Settings{}, nil
	}
	if err != nil {
		return Settings{}, err
	}

	stored, err := parseSettings(data)
	if stored.Version > settingsVersion {
		return Settings{}, fmt.Errorf("%s is from a newer version of Quorate: use that version", file)
	}
	if err == nil {
		err = stored.Validate()
	}
	if err != nil {
		return Settings{}, fmt.Errorf("%s: %w (correct the file, or remove it and give all flags again)", file, err)
	}

	if stored.Version <= 1 && stored.ChooseNames {
		stored.PrefixAllInKubernetes = true
	}
	stored.Stored = true
	return stored.Settings, nil
}

// parseSettings reads a SettingsFile. It returns the version even if another key is unknown or has the wrong type.
func parseSettings(data []byte) (stored storedSettings, err error) {
	docs, invalid := yamlfile.Documents(data)
	switch {
	case invalid != nil:
		if old, ok := uneditedVersion1(data); ok {
			return old, nil
		}
		return stored, lineError(invalid)
	case len(docs) == 0:
		return stored, errors.New("the file is empty")
	case len(docs) > 1:
		return stored, fmt.Errorf("line %d: a second YAML document begins here: remove the --- above, and keep one list of clusters",
			docs[1].Line)
	}
	root, invalid := yamlfile.Flatten(docs[0])
	if invalid != nil {
		return stored, lineError(invalid)
	}

	decodeErr := root.Decode(&stored)
	if err := checkStructure(root, reflect.TypeFor[storedSettings]()); err != nil {
		return stored, err
	}
	return stored, decodeErr
}

// uneditedVersion1 returns the settings if data is exactly what Quorate wrote for them in version 1 of the format. That
// version has no quotes around values that look like typing errors, such as the label ’s-Hertogenbosch.
func uneditedVersion1(data []byte) (stored storedSettings, ok bool) {
	if yaml.Unmarshal(data, &stored) != nil || stored.Version != 1 {
		return stored, false
	}
	written, err := marshal(settingsHeader, stored)
	return stored, err == nil && bytes.Equal(data, written)
}

func lineError(e *yamlfile.Error) error { return fmt.Errorf("line %d: %s", e.Line, e.Text) }

// checkStructure returns an error if the keys, lists and values below n do not fit the type t.
func checkStructure(n *yaml.Node, t reflect.Type) error {
	if yamlfile.IsNull(n) {
		return nil
	}

	switch t.Kind() {
	case reflect.Struct, reflect.Map:
		if slip := yamlfile.MissingSpace(n); slip != nil {
			return lineError(slip)
		}
		if n.Kind != yaml.MappingNode {
			return fmt.Errorf("line %d: expected KEY: VALUE", n.Line)
		}
		return checkEntries(n, t)
	case reflect.Slice:
		if n.Kind != yaml.SequenceNode {
			return fmt.Errorf("line %d: expected a list: begin each entry with a dash and a space", n.Line)
		}
		for _, item := range n.Content {
			if err := checkStructure(item, t.Elem()); err != nil {
				return err
			}
		}
	case reflect.Bool:
		if n.Decode(new(bool)) != nil {
			return fmt.Errorf("line %d: expected true or false, without quotes", n.Line)
		}
	default:
		if n.Kind != yaml.ScalarNode {
			return fmt.Errorf("line %d: expected a single value", n.Line)
		}
	}
	return nil
}

// checkEntries is checkStructure for the entries of a mapping.
func checkEntries(mapping *yaml.Node, t reflect.Type) error {
	for entry := range slices.Chunk(mapping.Content, 2) {
		valueType, err := typeOfKey(entry[0], t)
		if err != nil {
			return err
		}
		if err := checkStructure(entry[1], valueType); err != nil {
			return err
		}
	}
	return nil
}

// typeOfKey returns the type that the value of a key has in the struct or map t.
func typeOfKey(key *yaml.Node, t reflect.Type) (reflect.Type, error) {
	if t.Kind() == reflect.Map {
		return t.Elem(), nil
	}

	var known []string
	for _, field := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if name == "" || name == "-" {
			continue
		}
		if name == key.Value {
			return field.Type, nil
		}
		known = append(known, name)
	}
	return nil, fmt.Errorf("line %d: unknown key %.70q: expected %s", key.Line, key.Value, human.Either(known))
}

// Write stores the settings in dir. If the file already has the same settings, it is not rewritten, so the user's comments stay.
func (s Settings) Write(dir string) error {
	if old, err := ReadSettings(dir); err == nil && old.Stored && reflect.DeepEqual(old, s) {
		return nil
	}

	s.PrefixAllInKubernetes = s.PrefixAllInKubernetes && s.ChooseNames // it has no effect once the names are chosen
	var root yaml.Node
	if err := root.Encode(storedSettings{settingsVersion, s}); err != nil {
		return err
	}
	if err := protectValues(&root); err != nil {
		return err
	}

	text, err := marshal(settingsHeader, &root)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, SettingsFile), yamlfile.EscapeHidden(text), 0o644)
}

// protectValues puts the values below n in quotes that ReadSettings would otherwise change. It returns an error for a
// value that ReadSettings refuses even in quotes.
func protectValues(n *yaml.Node) error {
	if strings.Contains(n.Value, "\ufffd") {
		return fmt.Errorf("the setting %.70q contains a damaged character: type it again", n.Value)
	}
	if yamlfile.NeedsQuotes(n.Value) {
		n.Style = yaml.DoubleQuotedStyle
	}

	for _, child := range n.Content {
		if err := protectValues(child); err != nil {
			return err
		}
	}
	return nil
}
