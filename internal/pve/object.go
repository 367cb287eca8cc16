package pve

import (
	"cmp"
	"encoding"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// An object of the configuration, such as a Storage, is a struct. Each field with a tag `pve:"NAME"` holds the property NAME, which this
// program uses. The field Rest has all other properties, so that a changed object keeps them. The first field is the name of the object.
//
// The tag `unset` is the default of a property. The tag `sep` is the separator of a list, by default a comma.

// readObject fills the object to which o points from the properties in s.
func readObject(s Settings, o any) {
	v := reflect.ValueOf(o).Elem()
	rest := maps.Clone(s)
	for i := range v.NumField() {
		name := v.Type().Field(i).Tag.Get("pve")
		text, ok := s[name]
		if name == "" || !ok {
			continue
		}
		if readField(v.Field(i), text) != nil {
			v.Field(i).SetZero() // a value that does not fit the type of its field stays in Rest
			continue
		}
		delete(rest, name)
	}
	v.FieldByName("Rest").Set(reflect.ValueOf(rest))
}

// readField sets a field of an object from the text of its property.
func readField(f reflect.Value, text string) error {
	var err error
	switch p := f.Addr().Interface().(type) {
	case *string:
		*p = text
	case *int:
		if text != "" {
			*p, err = strconv.Atoi(text)
		}
	case *Int:
		err = p.UnmarshalJSON([]byte(strconv.Quote(text)))
	case *Bool:
		err = p.UnmarshalJSON([]byte(strconv.Quote(text)))
	case *List:
		*p = ParseList(text)
	case *Properties:
		*p = ParseProperties(text)
	case *Weights:
		*p = ParseWeights(text)
	case encoding.TextUnmarshaler:
		err = p.UnmarshalText([]byte(text))
	default:
		panic(fmt.Sprintf("pve: no object has fields of type %s", f.Type()))
	}
	return err
}

// settings returns the properties of an object as text, without the empty ones.
func settings(o any) Settings {
	v := reflect.ValueOf(o)
	out := Settings{}
	maps.Copy(out, v.FieldByName("Rest").Interface().(Settings))
	for i := range v.NumField() {
		t := v.Type().Field(i)
		if name := t.Tag.Get("pve"); name != "" {
			if text := fieldText(v.Field(i), t.Tag.Get("sep")); text != "" {
				out[name] = text
			}
		}
	}
	return out
}

// fieldText returns a field of an object as the text of its property, or "" if the field is not set. sep separates the words of a List.
func fieldText(f reflect.Value, sep string) string {
	switch x := f.Interface().(type) {
	case Int:
		if x.Known {
			return strconv.FormatInt(x.V, 10)
		}
		return ""
	case Bool:
		switch {
		case !x.Known:
			return ""
		case x.V:
			return "1"
		}
		return "0"
	case List:
		return strings.Join(x, cmp.Or(sep, ","))
	}
	if f.IsZero() {
		return ""
	}
	return fmt.Sprint(f.Interface())
}

// A Difference is a property whose current value (From) is not the wanted one (To). "" means that the property is not set.
type Difference struct{ Field, From, To string }

// Differences returns the properties in which two objects differ. A property that is not set equals its default, and the order of a list
// does not matter.
func Differences[T any](have, want T) []Difference {
	from, to := settings(have), settings(want)
	var out []Difference
	// The two maps are merged only to get each property name that occurs in either object.
	for _, name := range slices.Sorted(maps.Keys(Properties(from).With(Properties(to)))) {
		if !sameSetting[T](name, from[name], to[name]) {
			out = append(out, Difference{name, from[name], to[name]})
		}
	}
	return out
}

// sameSetting reports whether a and b mean the same as values of the property name of an object of type T.
func sameSetting[T any](name, a, b string) bool {
	if a == b {
		return true
	}
	t := reflect.TypeFor[T]()
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Tag.Get("pve") != name {
			continue
		}
		a, b = cmp.Or(a, f.Tag.Get("unset")), cmp.Or(b, f.Tag.Get("unset"))
		if f.Type == reflect.TypeFor[List]() {
			return slices.Equal(slices.Sorted(slices.Values(ParseList(a))), slices.Sorted(slices.Values(ParseList(b))))
		}
	}
	return a == b
}
