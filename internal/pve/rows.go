package pve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/quorate/quorate/internal/text/measured"
)

// A partialRow is usable without some of its fields. The others say what the row is about, and in which state it is.
type partialRow interface {
	// optionalFields returns the fields that are unknown if their value is unreadable.
	optionalFields() []string
}

// decodeRow reads a row, if necessary without its optional fields that are unreadable.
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

// readAllRows reads a list for a command. It fails if a row is not complete: a command must not take its subject as absent.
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

func rowError(index int, cause error, text []byte) error {
	return &Error{Kind: Type, Text: fmt.Sprintf("row %d: %v in %.200s", index, cause, text)}
}

// forgetNegative makes sizes and counts unknown that cannot be right.
func forgetNegative(all ...*Int) {
	for _, n := range all {
		if n.V < 0 {
			*n = Int{}
		}
	}
}

// forgetImpossible is forgetNegative for rates and durations.
func forgetImpossible(all ...*Float) {
	for _, n := range all {
		if !measured.Possible(n.V) {
			*n = Float{}
		}
	}
}
