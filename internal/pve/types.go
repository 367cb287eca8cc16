package pve

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/measured"
)

// Perl has one type for numbers, strings and truth values. How it writes a value in JSON depends on how the value was used last. So the
// types Int, Float, Bool and Text each read all forms that Proxmox VE sends. For Int and Float, null and "" mean "not known".

// An Int is a whole number, or not known.
type Int struct {
	V     int64
	Known bool
}

// A Float is a number, or not known.
type Float struct {
	V     float64
	Known bool
}

// A Measured is a size, a count or a rate. Unlike a measured.Number, it is also unknown if the JSON omits it.
type Measured Float

// A Bool is a truth value, or not known.
type Bool struct {
	V     bool
	Known bool
}

// A Text is a string that may come as a number or truth value.
type Text string

// UnmarshalJSON reads 12, "12", 12.0, true, false, "" and null.
func (i *Int) UnmarshalJSON(b []byte) error {
	if n, err := strconv.ParseInt(string(b), 10, 64); err == nil { // fast path for a plain integer, without an allocation
		*i = Int{n, true}
		return nil
	}

	*i = Int{}
	s, ok := scalar(b)
	if n, err := strconv.ParseInt(s, 10, 64); ok && err == nil {
		*i = Int{n, true}
		return nil
	}

	var f Float
	if err := f.UnmarshalJSON(b); err != nil || f.V != math.Trunc(f.V) || math.Abs(f.V) >= 1<<63 {
		return fmt.Errorf("%s is not a whole number", describeValue(b))
	}
	*i = Int{int64(f.V), f.Known}
	return nil
}

// UnmarshalJSON reads 1.5, "1.5", true, false, "" and null.
func (f *Float) UnmarshalJSON(b []byte) error {
	*f = Float{}
	s, ok := scalar(b)
	if ok && s == "" {
		return nil
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || strings.ContainsAny(s, "xXnN_") { // ParseFloat also accepts hexadecimal numbers, Inf and NaN
		return fmt.Errorf("%s is not a number", describeValue(b))
	}
	*f = Float{n, true}
	return nil
}

// UnmarshalJSON reads what measured.Number reads.
func (m *Measured) UnmarshalJSON(b []byte) error {
	var n measured.Number
	err := n.UnmarshalJSON(b)
	*m = Measured{V: n.Or(0), Known: n.Known()}
	return err
}

// UnmarshalJSON reads 0, 1, "0", "1", true, false and null. "" is false in Perl.
func (v *Bool) UnmarshalJSON(b []byte) error {
	*v = Bool{}
	if string(b) == "null" {
		return nil
	}
	s, ok := scalar(b)
	switch {
	case ok && s == "1":
		*v = Bool{true, true}
	case ok && s == "0", ok && s == "":
		*v = Bool{false, true}
	default:
		return fmt.Errorf("%s is not a truth value", describeValue(b))
	}
	return nil
}

// UnmarshalJSON reads strings, numbers, true, false and null, which is "".
func (t *Text) UnmarshalJSON(b []byte) error {
	s, ok := scalar(b)
	if !ok {
		return fmt.Errorf("%s is not text", describeValue(b))
	}
	*t = Text(s)
	return nil
}

// scalar returns a JSON scalar as Perl would print it. ok is false for objects and lists.
func scalar(b []byte) (s string, ok bool) {
	switch {
	case len(b) == 0, b[0] == '{', b[0] == '[':
		return "", false
	case b[0] == '"':
		if q := b[1 : len(b)-1]; bytes.IndexByte(q, '\\') < 0 {
			return string(q), true
		}
		var unescaped string // a separate variable, because passing &s would allocate s in each call
		err := json.Unmarshal(b, &unescaped)
		return unescaped, err == nil
	case string(b) == "null":
		return "", true
	case string(b) == "true":
		return "1", true
	case string(b) == "false":
		return "0", true
	}
	return string(b), true
}

// describeValue names a JSON value for an error. It shows a text or a number, and of an object or a list only the kind.
func describeValue(b []byte) string {
	switch {
	case strings.HasPrefix(string(b), "{"):
		return "an object"
	case strings.HasPrefix(string(b), "["):
		return "a list"
	}
	return fmt.Sprintf("%.40s", b)
}
