// Package cephconf parses ceph.conf and keyrings. It is separate from package ceph, so that its users do not need librados.
package cephconf

import (
	"fmt"
	"strings"
)

// A File has the options of a file in the format of ceph.conf(5), by section and then by option name.
type File map[string]map[string]string

// Parse reads a ceph.conf or a keyring. Ceph treats spaces, dashes and underscores in option names alike, so Parse returns all names with
// underscores. An error begins with the line number.
func Parse(text []byte) (File, error) {
	section := map[string]string{}
	conf := File{"global": section}
	n := 0
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", " ")) {
		n++
		if comment := strings.IndexAny(line, ";#"); comment >= 0 {
			line = line[:comment]
		}
		line = strings.TrimSpace(line)

		key, value, isOption := strings.Cut(line, "=")
		switch {
		case line == "":
		case strings.HasPrefix(line, "["):
			if !strings.HasSuffix(line, "]") {
				return nil, fmt.Errorf("%d: the name of the section does not end with ]", n)
			}
			name := strings.Trim(line, "[] ")
			if section = conf[name]; section == nil {
				section = map[string]string{}
				conf[name] = section
			}
		case isOption:
			words := strings.FieldsFunc(key, func(r rune) bool { return strings.ContainsRune(" \t_-", r) })
			key = strings.Join(words, "_")
			section[key] = strings.Trim(strings.TrimSpace(value), `"'`)
		default:
			return nil, fmt.Errorf("%d: expected a section or key = value", n)
		}
	}
	return conf, nil
}
