package pve

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
)

// ReadStrict is Read with UnmarshalStrict.
func ReadStrict[T any](ctx context.Context, api API, path string) (T, error) {
	var out T
	text, err := Read[json.RawMessage](ctx, api, path)
	if err != nil {
		return out, err
	}
	err = UnmarshalStrict(text, &out)
	return out, requestError(http.MethodGet, path, err)
}

// UnmarshalStrict is json.Unmarshal, but null and negative numbers are errors. json.Unmarshal reads null as the zero value, which
// would look like a real answer: no health checks, no OSDs, a disk that is not used. A missing field is no error. The tag `allow` of a
// field permits more:
//
//	null      the value null, which Perl writes for a value that is not set
//	negative  a number below 0
//	wrong     any wrong value; the field is unknown then, and the others stay valid
//
// The method UnmarshalJSON of a struct can call UnmarshalStrict on its own receiver: that causes no endless recursion.
func UnmarshalStrict[T any](text []byte, out *T) error {
	v := reflect.ValueOf(out).Elem()
	switch {
	case len(text) == 0, string(text) == "null":
		return errNoData
	case v.Kind() == reflect.Struct:
		return decodeFields(text, v)
	}
	return decodeValue(text, v, "")
}

// decodeValue reads text into v with the rules of UnmarshalStrict. allow is the tag `allow` of the field.
func decodeValue(text []byte, v reflect.Value, allow string) error {
	into := v.Addr().Interface()
	_, decodesItself := into.(json.Unmarshaler)
	switch {
	case decodesItself && v.Kind() == reflect.Float64: // a measured.Number must see null too, to mark itself as unknown
		return json.Unmarshal(text, into)
	case string(text) == "null" && strings.Contains(allow, "null"):
		return nil
	case string(text) == "null":
		return errors.New("the value is null")
	case text[0] == '-' && !strings.Contains(allow, "negative"):
		return fmt.Errorf("%.40s is negative", text)
	}

	err := json.Unmarshal(text, into)
	if decodesItself {
		return err
	}
	if err == nil && !mayHideWrongValue(text) {
		return nil
	}

	// Either json.Unmarshal has failed, or the text may contain null or a negative number. Read each part separately, so that the tag
	// `allow` of each field can be applied.
	switch v.Kind() {
	case reflect.Struct:
		return decodeFields(text, v)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return decodeValue(text, v.Elem(), allow)
	case reflect.Slice:
		return decodeList(text, v)
	case reflect.Map:
		return decodeMap(text, v)
	}
	return err
}

// mayHideWrongValue reports whether text may contain null or a negative number, which json.Unmarshal accepts silently. If the result is
// false, the caller can skip the slow second pass that reads the text value by value.
func mayHideWrongValue(text []byte) bool {
	for _, sign := range []string{"null", ":-", " -", "[-", ",-"} {
		if bytes.Contains(text, []byte(sign)) {
			return true
		}
	}
	return false
}

// decodeFields reads a JSON object into the struct v field by field, each with its own tag `allow`.
func decodeFields(text []byte, v reflect.Value) error {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return err
	}
	for i := range v.NumField() {
		tag := v.Type().Field(i).Tag
		name, _, _ := strings.Cut(tag.Get("json"), ",")
		if name == "" || values[name] == nil {
			continue
		}
		switch err := decodeValue(values[name], v.Field(i), tag.Get("allow")); {
		case err == nil:
		case tag.Get("allow") == "wrong":
			v.Field(i).SetZero()
		default:
			return fmt.Errorf("field %q: %w", name, err)
		}
	}
	return nil
}

func decodeList(text []byte, v reflect.Value) error {
	var values []json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return err
	}
	v.Set(reflect.MakeSlice(v.Type(), len(values), len(values)))
	for i, value := range values {
		if err := decodeValue(value, v.Index(i), ""); err != nil {
			return fmt.Errorf("row %d: %w", i, err)
		}
	}
	return nil
}

func decodeMap(text []byte, v reflect.Value) error {
	values := reflect.New(reflect.MapOf(v.Type().Key(), reflect.TypeFor[json.RawMessage]()))
	if err := json.Unmarshal(text, values.Interface()); err != nil {
		return err
	}
	v.Set(reflect.MakeMap(v.Type()))
	for key, value := range values.Elem().Seq2() {
		element := reflect.New(v.Type().Elem()).Elem()
		if err := decodeValue(value.Bytes(), element, ""); err != nil {
			return fmt.Errorf("%v: %w", key, err)
		}
		v.SetMapIndex(key, element)
	}
	return nil
}

// decodeTexts reads those fields of a JSON object for which isUsed is true, with the rules of UnmarshalStrict. The other fields can have
// any form.
func decodeTexts(text []byte, isUsed func(key string) bool) (map[string]Text, error) {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return nil, err
	}
	if values == nil {
		return nil, errNoData
	}

	texts := map[string]Text{}
	for key, value := range values {
		if !isUsed(key) {
			continue
		}
		var t Text
		if err := decodeValue(value, reflect.ValueOf(&t).Elem(), ""); err != nil {
			return nil, fmt.Errorf("field %q: %w", key, err)
		}
		texts[key] = t
	}
	return texts, nil
}
