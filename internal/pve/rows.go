package pve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/quorate/quorate/internal/text/measured"
)

// A partialRow is a row of a list that stays usable if some of its fields are unreadable, such as sizes and rates. The fields that identify
// the row or give its state are never optional.
type partialRow interface {
	// optionalFields returns the JSON names of the fields that are treated as not known if their value is unreadable.
	optionalFields() []string
}

// decodeRow reads a row. If that fails for a partialRow, it drops the unreadable optional fields and reads the rest.
func decodeRow[T any](text []byte) (row T, err error) {
	err = json.Unmarshal(text, &row)
	if err == nil {
		return row, nil
	}
	partial, isPartial := any(&row).(partialRow)
	var fields map[string]json.RawMessage
	if !isPartial || json.Unmarshal(text, &fields) != nil {
		return row, err
	}

	// Decode each optional field alone, to find out which of them are unreadable.
	for _, name := range partial.optionalFields() {
		onlyThisField := fmt.Appendf(nil, "{%q:%s}", name, fields[name])
		if json.Unmarshal(onlyThisField, new(T)) != nil {
			delete(fields, name)
		}
	}

	var rest T
	if text, err = json.Marshal(fields); err == nil {
		err = json.Unmarshal(text, &rest)
	}
	return rest, err
}

var errIncompleteRow = errors.New("a required field is missing")

// readAllRows reads a list for a command. Unlike the lists of a scrape, it fails if any row is incomplete, because a command must not
// conclude from a dropped row that a guest or a node does not exist.
func readAllRows[T any](ctx context.Context, api API, path string, complete func(*T) bool) ([]T, error) {
	texts, err := Read[[]json.RawMessage](ctx, api, path)
	if err != nil {
		return nil, err
	}
	if texts == nil {
		return nil, requestError(http.MethodGet, path, errNoData)
	}
	rows := make([]T, len(texts))
	for i, text := range texts {
		rows[i], err = decodeRow[T](text)
		if err == nil && !complete(&rows[i]) {
			err = errIncompleteRow
		}
		if err != nil {
			return nil, requestError(http.MethodGet, path, rowError(i, err, text))
		}
	}
	return rows, nil
}

// rowError returns the error for a row of a list. It names the row by the first of its identifying fields that can be read.
func rowError(index int, cause error, text []byte) error {
	where := ""
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(text, &fields) // a row that is no object has no name
	for _, key := range []string{"id", "upid", "sid", "vmid", "storage", "name", "node"} {
		if name, ok := scalar(fields[key]); ok && name != "" {
			where = fmt.Sprintf(" in %s %.100q", key, name)
			break
		}
	}
	return &Error{Kind: Type, Text: fmt.Sprintf("row %d: %v%s", index, cause, where)}
}

// forgetNegative marks each negative size or count as not known.
func forgetNegative(all ...*Int) {
	for _, n := range all {
		if n.V < 0 {
			*n = Int{}
		}
	}
}

// forgetImpossible marks a rate or a duration as not known if its value is impossible, for example negative.
func forgetImpossible(all ...*Float) {
	for _, n := range all {
		if !measured.Possible(n.V) {
			*n = Float{}
		}
	}
}
