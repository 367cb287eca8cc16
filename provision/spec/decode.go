package spec

import (
	"encoding"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// A decoder fills Go values from YAML. The YAML library could do this too, but its errors have no field names, and it stops
// at the first bad address or size.
type decoder struct {
	file      string
	errs      Errors
	positions map[string]Position // by path
	invisible []string            // paths of texts with invisible characters
}

// rules are the constraints on a value, from the struct tags of its field: need (required), form, enum, min and max.
type rules struct {
	need     bool
	hasForm  bool
	enum     []string
	min, max *int
}

func rulesOf(f reflect.StructField) rules {
	r := rules{need: f.Tag.Get("need") != "", hasForm: f.Tag.Get("form") != ""}
	if e := f.Tag.Get("enum"); e != "" {
		r.enum = strings.Split(e, ",")
	}
	if n, err := strconv.Atoi(f.Tag.Get("min")); err == nil {
		r.min = &n
	}
	if n, err := strconv.Atoi(f.Tag.Get("max")); err == nil {
		r.max = &n
	}
	return r
}

// yamlKeys returns the YAML keys of a struct's fields, in their order. Fields without a key must be at the end of the struct, so that an
// index into the result is also the index of the field.
func yamlKeys(t reflect.Type) []string {
	var names []string
	for i := range t.NumField() {
		if name := t.Field(i).Tag.Get("yaml"); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// joinPath returns the path of a key in the mapping at path, such as spec.nodes.
func joinPath(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// fail adds a mistake at the position of n. fix is the advice for the user. If it is "" and the value has a flaw that is hard to see, such
// as an invisible character, the advice names that flaw.
func (d *decoder) fail(path string, n *yaml.Node, fix, format string, args ...any) {
	if cause := textfile.Cause(n.Value); cause != "" && fix == "" {
		fix = "it " + cause
	}
	message := fmt.Sprintf(format, args...)
	d.errs.add(Error{File: d.file, Line: n.Line, Column: n.Column, Path: path, Message: message, Fix: fix})
}

var (
	secretType    = reflect.TypeFor[Secret]()
	unmarshalType = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// value decodes a node of any type into v.
func (d *decoder) value(path string, n *yaml.Node, v reflect.Value, r rules) {
	isFreeText := v.Kind() == reflect.String && !r.hasForm && r.enum == nil
	n = d.withoutInvisible(path, n, isFreeText)

	switch {
	case d.errs.isFull():
	case n.Style&yaml.TaggedStyle != 0:
		d.fail(path, n, "remove the tag", "the YAML tag %s is not supported", n.Tag)
	case yamlfile.IsNull(n):
		if r.need {
			d.fail(path, n, "add a value, or remove the key", "the value is missing")
		}
	case v.Type() == secretType:
		d.secret(path, n, v)
	case reflect.PointerTo(v.Type()).Implements(unmarshalType):
		d.unmarshalText(path, n, v)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		d.value(path, n, v.Elem(), r)
	case v.Type() == reflect.TypeFor[Storage]() && d.refuseOtherStorage(path, n):
	case v.Kind() == reflect.Struct:
		d.object(path, n, v)
	case v.Kind() == reflect.Map:
		d.mapping(path, n, v, r)
	case v.Kind() == reflect.Slice:
		d.list(path, n, v, r)
	case v.Kind() == reflect.String:
		d.string(path, n, v, r)
	case v.Kind() == reflect.Int:
		d.int(path, n, v, r)
	default:
		d.bool(path, n, v)
	}
}

// unmarshalText decodes a value whose type parses its own text: an address, a network or a size.
func (d *decoder) unmarshalText(path string, n *yaml.Node, v reflect.Value) {
	if n.Kind != yaml.ScalarNode {
		d.fail(path, n, "", "must be %s, not %s", describeType(v.Type()), describeNode(n))
		return
	}

	err := v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(n.Value))
	switch {
	case err == errNoUnit:
		d.fail(path, n, "write "+n.Value+"G or "+n.Value+"GB", "the size %s has no unit", n.Value)
	case err != nil:
		d.fail(path, n, "", "%q is not %s", n.Value, describeType(v.Type()))
	}
}

// withoutInvisible returns n without the invisible characters in its quoted value. Free text, such as a file name, may contain them on
// purpose. So with isFreeText, n is returned unchanged, and its path is recorded for a warning.
func (d *decoder) withoutInvisible(path string, n *yaml.Node, isFreeText bool) *yaml.Node {
	if !yamlfile.IsQuoted(n) || !strings.ContainsFunc(n.Value, textfile.IsInvisible) {
		return n
	}
	clean := *n // a copy, because YAML aliases can refer to the same node
	clean.Value = textfile.Clean([]byte(n.Value))
	if !isFreeText {
		return &clean
	}
	if clean.Value != n.Value {
		d.invisible = append(d.invisible, path)
	}
	return n
}

func (d *decoder) bool(path string, n *yaml.Node, v reflect.Value) {
	word := strings.ToLower(n.Value)
	// YAML 1.1 also has the words yes, on, no and off.
	on := slices.Contains([]string{"true", "yes", "on"}, word)
	off := slices.Contains([]string{"false", "no", "off"}, word)
	isBool := on || off
	if n.Kind != yaml.ScalarNode || !isBool {
		d.fail(path, n, "", "must be true or false, not %s", describeNode(n))
		return
	}
	v.SetBool(on)
}

// entries calls visit for each key of a mapping, with its path and its name.
func (d *decoder) entries(path string, n *yaml.Node, visit func(at, name string, key, value *yaml.Node)) {
	lines := map[string]int{}
	for i := 0; i < len(n.Content) && !d.errs.isFull(); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		name := key.Value
		// In {qdevice:}, the YAML library takes the colon for a part of the key.
		if yamlfile.IsNull(value) {
			name = strings.TrimSuffix(name, ":")
		}
		if line := lines[name]; line > 0 {
			d.fail(joinPath(path, name), key, "remove one of them", "the key is already in line %d", line)
			continue
		}
		lines[name] = key.Line
		visit(joinPath(path, name), name, key, value)
	}
}

// object decodes a mapping with known keys into a struct.
func (d *decoder) object(path string, n *yaml.Node, v reflect.Value) {
	known := yamlKeys(v.Type())
	if n.Kind != yaml.MappingNode {
		d.fail(path, n, "its keys are "+strings.Join(known, ", "), "must be a mapping, not %s", describeNode(n))
		return
	}

	given := map[string]bool{}
	d.entries(path, n, func(at, name string, key, value *yaml.Node) {
		i := slices.Index(known, name)
		if i < 0 {
			d.fail(at, key, suggest(name, known), "unknown key: use one of %s", strings.Join(known, ", "))
			return
		}
		given[name] = true
		if !yamlfile.IsNull(value) {
			d.positions[at] = Position{key.Line, key.Column}
		}
		d.value(at, value, v.Field(i), rulesOf(v.Type().Field(i)))
	})

	for i, name := range known {
		if rulesOf(v.Type().Field(i)).need && !given[name] {
			d.fail(joinPath(path, name), n, "add "+name+":", "the key is missing")
		}
	}
}

// mapping decodes a mapping with any keys into a map.
func (d *decoder) mapping(path string, n *yaml.Node, v reflect.Value, r rules) {
	if n.Kind != yaml.MappingNode {
		d.fail(path, n, "", "must be a mapping, not %s", describeNode(n))
		return
	}
	v.Set(reflect.MakeMap(v.Type()))
	r.need = true
	d.entries(path, n, func(at, name string, key, value *yaml.Node) {
		d.positions[at] = Position{key.Line, key.Column}
		element := reflect.New(v.Type().Elem()).Elem()
		d.value(at, value, element, r)
		v.SetMapIndex(reflect.ValueOf(name), element)
	})
}

// maxEntries is the maximum length of a list: twice the number of guests of a very large cluster.
const maxEntries = 10_000

func (d *decoder) list(path string, n *yaml.Node, v reflect.Value, r rules) {
	if n.Kind != yaml.SequenceNode {
		d.fail(path, n, "write [a, b], or one line with \"- \" for each entry", "must be a list, not %s", describeNode(n))
		return
	}
	if len(n.Content) > maxEntries {
		d.fail(path, n, "", "the list has %d entries: the maximum is %d", len(n.Content), maxEntries)
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), len(n.Content), len(n.Content)))
	r.need = true
	for i, item := range n.Content {
		if d.errs.isFull() {
			return
		}
		at := fmt.Sprintf("%s[%d]", path, i)
		d.positions[at] = Position{item.Line, item.Column}
		d.value(at, item, v.Index(i), r)
	}
}

func (d *decoder) string(path string, n *yaml.Node, v reflect.Value, r rules) {
	word := n.Value
	// Tools for YAML 1.1 rewrite on and off as true and false, so translate these back.
	if n.ShortTag() == "!!bool" && slices.Contains(r.enum, "off") {
		word = "off"
		if strings.EqualFold(n.Value, "true") {
			word = "on"
		}
	}
	// The values of an enum are accepted in upper and lower case.
	if i := slices.IndexFunc(r.enum, func(e string) bool { return strings.EqualFold(e, word) }); i >= 0 {
		word = r.enum[i]
	}

	allowed := strings.Join(r.enum, ", ")
	if len(r.enum) > 1 {
		allowed = "one of " + allowed
	}
	switch {
	case n.Kind != yaml.ScalarNode:
		d.fail(path, n, "", "must be text, not %s", describeNode(n))
	case len(r.enum) > 0 && !slices.Contains(r.enum, word):
		d.fail(path, n, suggestValue(n.Value, r.enum), "must be %s, not %q", allowed, n.Value)
	case r.need && n.Value == "":
		d.fail(path, n, "add a value", "the value is empty")
	}
	v.SetString(word)
}

func (d *decoder) int(path string, n *yaml.Node, v reflect.Value, r rules) {
	i, err := strconv.Atoi(n.Value)
	switch {
	case n.Kind != yaml.ScalarNode || err != nil:
		d.fail(path, n, "", "must be a whole number, not %s", describeNode(n))
	case r.min != nil && i < *r.min:
		d.fail(path, n, "", "%d is too small: the minimum is %d", i, *r.min)
	case r.max != nil && i > *r.max:
		d.fail(path, n, "", "%d is too large: the maximum is %d", i, *r.max)
	}
	v.SetInt(int64(i))
}

// describeType says what a valid value looks like, for an error about an address, a network, a size or an amount of memory.
func describeType(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[netip.Addr]():
		return "an IP address such as 10.0.10.11"
	case reflect.TypeFor[netip.Prefix]():
		return "a network such as 10.0.10.0/24"
	case reflect.TypeFor[Bytes]():
		return "a size such as 512M, 8G or 960GB"
	}
	return "an amount of memory such as 2048 (MiB) or 2G"
}

// secret reads {env: NAME}, {file: PATH} or {prompt: TEXT}. Its messages never quote the file, because a wrong value is
// probably the secret itself.
func (d *decoder) secret(path string, n *yaml.Node, v reflect.Value) {
	const fix = "write {env: NAME}, {file: PATH} or {prompt: TEXT}"
	if n.Kind != yaml.MappingNode || len(n.Content) != 2 {
		d.fail(path, n, fix, "the cluster file must not contain the secret itself")
		return
	}
	key, place := n.Content[0], n.Content[1]
	if place.Kind != yaml.ScalarNode || place.ShortTag() != "!!str" || place.Value == "" {
		d.fail(path, place, fix, "no secret given")
		return
	}
	if !slices.Contains([]string{"env", "file", "prompt"}, key.Value) {
		d.fail(path, key, fix, "unknown source of a secret")
	}
	isFreeText := key.Value != "env" // a path or a prompt
	place = d.withoutInvisible(path, place, isFreeText)
	v.Set(reflect.ValueOf(Secret{key.Value, place.Value}))
}

// describeNode describes a node in error messages.
func describeNode(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Kind == yaml.MappingNode:
		return "a mapping"
	case isPrivateKey(n.Value):
		return "a private key"
	case n.ShortTag() == "!!str":
		return strconv.Quote(n.Value)
	}
	return n.Value
}
