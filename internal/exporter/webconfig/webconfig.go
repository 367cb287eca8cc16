// Package webconfig reads and checks the web configuration of the exporter: TLS and passwords. exporter-toolkit only gets a rewritten copy
// of the file (see File.Inline), so the line numbers in its errors would not match the user's file. That is why this package checks the
// original itself.
package webconfig

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/exporter-toolkit/web"
	"go.yaml.in/yaml/v3"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// The sections of the file that Quorate reads itself.
const (
	tlsSection   = "tls_server_config"
	usersSection = "basic_auth_users"
)

// A File is a web configuration with valid YAML.
type File struct {
	// Contents maps paths to the content that Inline uses instead of reading those files.
	Contents map[string][]byte

	name string
	root *yaml.Node // a mapping without aliases
}

// Parse reads a web configuration. Errors begin with name and the line, and contain no password.
func Parse(name string, data []byte) (*File, error) {
	f := &File{name: name, root: &yaml.Node{Kind: yaml.MappingNode, Line: 1}}
	docs, invalid := yamlfile.Documents(data)
	if invalid == nil && len(docs) > 0 {
		f.root, invalid = yamlfile.Flatten(docs[0])
	}
	switch {
	case invalid != nil:
		return nil, f.errorAt(lineOfHtpasswd(data, invalid))
	case len(docs) > 1 && docs[1].Kind == yaml.MappingNode && f.lacksSectionOf(docs[1]):
		return nil, f.errorAt(docs[1].Line, "a second YAML document begins here, which would be ignored: remove the --- above")
	case f.root.Kind != yaml.MappingNode:
		return nil, f.errorAt(f.root.Line, "expected the sections "+tlsSection+": and "+usersSection+":")
	}
	return f, nil
}

// lacksSectionOf reports whether the YAML document other has a top-level section that f does not have.
func (f *File) lacksSectionOf(other *yaml.Node) bool {
	for i := 0; i < len(other.Content); i += 2 {
		if key, _ := entry(f.root, other.Content[i].Value); key == nil {
			return true
		}
	}
	return false
}

const userSyntaxHint = "write USER: HASH, with a space after the colon"

// lineOfHtpasswd returns the line number and the text to report for a YAML error. A common mistake is a pasted line of htpasswd,
// USER:$2y$…, which lacks the space after the colon. If the parser's message is vague and the file has such a line, that line is reported
// instead.
func lineOfHtpasswd(data []byte, invalid *yamlfile.Error) (int, string) {
	if invalid.Vague {
		for i, line := range textfile.Lines(data) {
			if strings.Contains(line, ":$") {
				return i + 1, userSyntaxHint
			}
		}
	}
	return invalid.Line, invalid.WithoutValues()
}

func (f *File) errorAt(line int, text string) error {
	return fmt.Errorf("web configuration %s, line %d: %s", f.name, line, text)
}

// entry returns a key of a mapping and its value, or nil.
func entry(mapping *yaml.Node, name string) (key, value *yaml.Node) {
	if mapping == nil || mapping.Kind != yaml.MappingNode {
		return nil, nil
	}
	for i := 0; i < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return mapping.Content[i], mapping.Content[i+1]
		}
	}
	return nil, nil
}

// HasTLS reports whether the exporter uses HTTPS. A TLS section with only settings such as min_version does not count, because
// exporter-toolkit then uses HTTP.
func (f *File) HasTLS() bool {
	_, section := entry(f.root, tlsSection)
	for _, name := range []string{"cert", "cert_file", "key", "key_file", "client_ca", "client_ca_file", "client_auth_type"} {
		if _, value := entry(section, name); value != nil && !yamlfile.IsNull(value) && value.Value != "" {
			return true
		}
	}
	return false
}

// UseTLSOf replaces the TLS section by that of another file.
func (f *File) UseTLSOf(other *File) {
	if key, _ := entry(f.root, tlsSection); key != nil {
		i := slices.Index(f.root.Content, key)
		f.root.Content = slices.Delete(f.root.Content, i, i+2)
	}
	if key, section := entry(other.root, tlsSection); key != nil {
		f.root.Content = append(f.root.Content, key, section)
	}
}

// HasUsers returns whether the exporter requires a login.
func (f *File) HasUsers() bool {
	_, section := entry(f.root, usersSection)
	return section != nil && len(section.Content) > 0
}

// Unfinished returns an error for a valid file that looks truncated: it is empty, or nothing follows basic_auth_users. An explicit {} is
// accepted in both places, because it says that there are no users on purpose.
func (f *File) Unfinished() error {
	if len(f.root.Content) == 0 && f.root.Style&yaml.FlowStyle == 0 {
		return f.errorAt(1, "the file is empty, which means no TLS and no login: restore it, or write {} if you want that")
	}
	if key, value := entry(f.root, usersSection); key != nil && yamlfile.IsNull(value) {
		return f.errorAt(key.Line, usersSection+" has no user, which means no login: add a user, or remove the line")
	}
	return nil
}

// Check returns the first mistake in the keys and values. It also rewrites the booleans yes, no, on and off as true and false.
func (f *File) Check() error {
	if err := f.checkUsers(); err != nil {
		return err
	}
	return f.checkSection(f.root, reflect.TypeFor[web.Config]())
}

func (f *File) checkUsers() error {
	_, users := entry(f.root, usersSection)
	if users == nil || yamlfile.IsNull(users) {
		return nil
	}
	if users.Kind != yaml.MappingNode {
		return f.errorAt(users.Line, userSyntaxHint+", and without a dash before it")
	}
	if err := f.checkDuplicates(users); err != nil {
		return err
	}

	for i := 0; i < len(users.Content); i += 2 {
		user, hash := users.Content[i], users.Content[i+1]
		if cause := textfile.Cause(hash.Value); cause != "" {
			return f.errorAt(hash.Line, "the line "+cause)
		}
		if _, err := bcrypt.Cost([]byte(hash.Value)); err != nil || len(hash.Value) < bcryptLength {
			return f.errorAt(user.Line, "the password is not a complete bcrypt hash: create one with `htpasswd -nB USER`")
		}
	}
	return nil
}

// bcryptLength is the length of a bcrypt hash such as $2y$…. The bcrypt package also parses a truncated hash, but no password matches it.
const bcryptLength = 60

func (f *File) checkDuplicates(mapping *yaml.Node) error {
	lines := map[string]int{}
	for i := 0; i < len(mapping.Content); i += 2 {
		key := mapping.Content[i]
		if first, twice := lines[key.Value]; twice {
			return f.errorAt(key.Line, fmt.Sprintf("the key is already in line %d: remove one of them", first))
		}
		lines[key.Value] = key.Line
	}
	return nil
}

// checkSection checks the keys and values of a YAML mapping against t, the struct into which exporter-toolkit decodes it.
func (f *File) checkSection(section *yaml.Node, t reflect.Type) error {
	var known []string
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		known = append(known, name)
	}

	if section.Kind != yaml.MappingNode {
		return f.errorAt(section.Line, "expected KEY: VALUE, with a space after the colon; the keys are "+strings.Join(known, ", "))
	}
	if err := f.checkDuplicates(section); err != nil {
		return err
	}

	for i := 0; i < len(section.Content); i += 2 {
		key, value := section.Content[i], section.Content[i+1]
		at := slices.Index(known, key.Value)
		if at < 0 {
			return f.errorAt(key.Line, fmt.Sprintf("unknown key %.40q: check its indentation, or use one of %s", key.Value, strings.Join(known, ", ")))
		}
		if err := f.checkValue(key, value, t.Field(at).Type); err != nil {
			return err
		}
	}
	return nil
}

func (f *File) checkValue(key, value *yaml.Node, t reflect.Type) error {
	if yamlfile.IsNull(value) {
		return nil
	}
	if t.Kind() == reflect.Struct {
		return f.checkSection(value, t)
	}
	if t == reflect.TypeFor[time.Duration]() && value.ShortTag() == "!!int" { // exporter-toolkit accepts a plain number as nanoseconds
		return nil
	}

	var on bool
	// Rewrite a boolean such as yes or off as true or false. Otherwise Inline would write it as a quoted string.
	if t.Kind() == reflect.Bool && value.Decode(&on) == nil {
		value.Tag = "!!bool"
		value.Style = 0
		value.Value = strconv.FormatBool(on)
	}

	err := value.Decode(reflect.New(t).Interface())
	// The text of a TypeError is not shown, because it quotes the value, which can be a private key.
	if _, wrongType := errors.AsType[*yaml.TypeError](err); wrongType {
		return f.errorAt(value.Line, key.Value+": expected "+kindOf(t))
	}
	if err != nil {
		return f.errorAt(value.Line, key.Value+": "+err.Error())
	}
	return nil
}

// kindOf describes the valid values of a type, for an error message.
func kindOf(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Int:
		return "a whole number"
	case reflect.Int64:
		return "a duration such as 1s"
	case reflect.Slice:
		return "a list"
	case reflect.Map:
		return "lines with KEY: VALUE"
	}
	return "a text"
}
