// Package jsonfile reads the JSON files that Quorate has stored.
package jsonfile

import (
	"encoding/json"
	"fmt"
)

// Unmarshal is json.Unmarshal for an object that must have these keys. A value can be null, as that of an empty list.
// json.Unmarshal alone reads null, {} and the content of another file as empty.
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
