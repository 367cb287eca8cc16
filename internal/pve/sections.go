package pve

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// A Section is an entry of a section file, such as storage.cfg, jobs.cfg or ha/resources.cfg. It is a header "TYPE: ID", followed by
// indented lines "KEY VALUE".
type Section struct {
	Type string // in lower case; empty in a file of mappings
	ID   string
	// Values has a value for each line with the key, in the order of the file. White space inside a value is kept.
	// A key without a value, such as disable, has the empty string.
	Values map[string][]string
}

var (
	typedHeader   = regexp.MustCompile(`^(?P<type>\S+):\s*(?P<id>\S+)\s*$`)
	mappingHeader = regexp.MustCompile(`^(?P<type>)(?P<id>\S+)\s*$`)
)

// ParseSections returns the sections of a file in their order.
//
// As in Proxmox VE (PVE::SectionConfig), only an empty line ends a section. Comments, lines of white space and lines that cannot be
// read are skipped. Unlike in Proxmox VE, a header starts a section even if no empty line precedes it.
func ParseSections(text string) []Section { return parseSections(text, typedHeader) }

// parseMappingSections is ParseSections for the files below mapping/, whose headers are only an ID.
func parseMappingSections(text string) []Section { return parseSections(text, mappingHeader) }

// parseSections reads a section file. The two groups of header match the type and the ID.
func parseSections(text string, header *regexp.Regexp) []Section {
	var sections []Section
	var values map[string][]string // of the current section; nil between sections
	for line := range strings.SplitSeq(text, "\n") {
		words := strings.Fields(line)
		switch {
		case line == "":
			values = nil
		case len(words) == 0, strings.HasPrefix(words[0], "#"):
			continue
		case strings.HasPrefix(line, words[0]): // not indented
			if match := header.FindStringSubmatch(line); match != nil {
				values = map[string][]string{}
				sections = append(sections, Section{Type: strings.ToLower(match[1]), ID: match[2], Values: values})
			}
		case values != nil:
			key := words[0]
			_, value, _ := strings.Cut(line, key)
			values[key] = append(values[key], strings.TrimSpace(value))
		}
	}
	return sections
}

// Settings returns one value for each key. If a key is repeated, the first value counts, as in Proxmox VE.
func (s Section) Settings() Settings {
	settings := make(Settings, len(s.Values))
	for key, values := range s.Values {
		settings[key] = values[0]
	}
	return settings
}

// settingsOf returns the settings of a section for an object of type T. As in Proxmox VE, a key without a value means true for a
// boolean property, and is ignored for another property. A property for which T has no field is taken as a boolean.
func settingsOf[T any](s Section) Settings {
	settings := s.Settings()
	for key, value := range settings {
		if value != "" {
			continue
		}
		needsValue := func(f reflect.StructField) bool { return f.Tag.Get("pve") == key && f.Type != reflect.TypeFor[Bool]() }
		if slices.ContainsFunc(reflect.VisibleFields(reflect.TypeFor[T]()), needsValue) {
			delete(settings, key)
		} else {
			settings[key] = "1"
		}
	}
	return settings
}

// parseObjects returns the sections of a file as objects. idKey is the property that gets the ID of a section.
func parseObjects[T any](text, idKey string) []T {
	sections := ParseSections(text)
	objects := make([]T, len(sections))
	for i, section := range sections {
		settings := settingsOf[T](section)
		settings["type"] = section.Type
		settings[idKey] = section.ID
		readObject(settings, &objects[i])
	}
	return objects
}
