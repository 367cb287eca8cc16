// Package jsonfile reads the JSON files that Quorate has stored.
package jsonfile

import (
	"encoding/json"
	"fmt"
)

// Unmarshal is json.Unmarshal for an object that must have these keys. json.Unmarshal alone would accept null, {} or the content of an
// unrelated file, and give an empty result. The value of a key may be null, because Go writes an empty list as null.
func Unmarshal[T any](text []byte, into *T, keys ...string) error {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return err
	}

	for _, key := range keys {
		if _, has := values[key]; !has {
			return fmt.Errorf("the key %q is missing", key)
		}
	}
	return json.Unmarshal(text, into)
}
