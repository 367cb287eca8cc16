package pve

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Settings are the properties of an object as text, as Proxmox VE accepts them in a request.
type Settings map[string]string

// UnmarshalJSON reads an object, and leaves out the properties whose value is null.
func (s *Settings) UnmarshalJSON(b []byte) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(b, &raw); err != nil {
		return err
	}
	*s = Settings{}
	for name, value := range raw {
		if string(value) == "null" {
			continue
		}
		text, err := settingText(value)
		if err != nil {
			return fmt.Errorf("field %q: %w", name, err)
		}
		(*s)[name] = text
	}
	return nil
}

// settingText returns a JSON value as the text of a property. The API returns some property strings as objects and some lists as arrays,
// but accepts only strings in a request.
func settingText(b json.RawMessage) (string, error) {
	if s, ok := scalar(b); ok {
		return s, nil
	}
	if b[0] == '{' {
		var inner Settings
		err := json.Unmarshal(b, &inner)
		return Properties(inner).String(), err
	}

	var items []json.RawMessage
	if err := json.Unmarshal(b, &items); err != nil {
		return "", err
	}
	texts := make([]string, len(items))
	for i, item := range items {
		var err error
		if texts[i], err = settingText(item); err != nil {
			return "", err
		}
	}
	return strings.Join(texts, ","), nil
}

// Properties are a property string, such as vm-storage:vm-100-disk-0,size=8G. The part without = has the key "".
type Properties map[string]string

// ParseProperties reads a property string.
func ParseProperties(s string) Properties {
	out := Properties{}
	for _, part := range strings.Split(s, ",") {
		key, value, ok := strings.Cut(strings.TrimSpace(part), "=")
		switch {
		case part == "":
		case ok:
			out[key] = value
		default:
			out[""] = key
		}
	}
	return out
}

// String returns the part without a key first, then the others sorted by key.
func (p Properties) String() string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(p)) {
		if k == "" {
			parts = append(parts, p[k])
			continue
		}
		parts = append(parts, k+"="+p[k])
	}
	return strings.Join(parts, ",")
}

// With returns p with the properties of more, which replace those of the same key.
func (p Properties) With(more Properties) Properties {
	out := Properties{}
	maps.Copy(out, p)
	maps.Copy(out, more)
	return out
}

// A List is a list of words. Their order has no meaning.
type List []string

// ParseList splits at commas, semicolons and blanks, as Proxmox VE does.
func ParseList(s string) List {
	return strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ';' || r == ' ' || r == '\t' || r == '\n' })
}

// With returns l and those words of more that l does not have.
func (l List) With(more ...string) List {
	out := slices.Clone(l)
	for _, w := range more {
		if !slices.Contains(out, w) {
			out = append(out, w)
		}
	}
	return out
}

// Weights are nodes with their priorities: pve1:2,pve2:1,pve3.
type Weights map[string]int

// ParseWeights reads Weights. A node without a number has the priority 0.
func ParseWeights(s string) Weights {
	out := Weights{}
	for _, item := range ParseList(s) {
		name, number, _ := strings.Cut(item, ":")
		out[name], _ = strconv.Atoi(number)
	}
	return out
}

// String returns the highest priority first.
func (w Weights) String() string {
	names := slices.SortedFunc(maps.Keys(w), func(a, b string) int { return cmp.Or(w[b]-w[a], strings.Compare(a, b)) })
	for i, n := range names {
		if w[n] != 0 {
			names[i] = fmt.Sprintf("%s:%d", n, w[n])
		}
	}
	return strings.Join(names, ",")
}
