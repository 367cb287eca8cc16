package pve

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// maxRows limits the length of a list. No cluster has that many guests, nodes and storages.
const maxRows = 20_000

// decodeRows reads the rows of {"data":[…]}. It leaves out each row that is malformed or incomplete, and returns the other rows with an
// error about the first bad one. It reads the reply as a stream, because json.Unmarshal would pass over it four times, and every scrape
// reads lists with thousands of rows.
func decodeRows[T any](body []byte, complete func(*T) bool) (all []T, err error) {
	d := json.NewDecoder(bytes.NewReader(body))
	if err := readDelim(d, '{'); err != nil {
		return nil, err
	}

	var wrong error
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, err
		}
		if key == "data" {
			all, wrong, err = readRows(d, body, complete)
		} else {
			err = d.Decode(new(json.RawMessage)) // skips the value
		}
		if err != nil {
			return nil, err
		}
	}

	if err := readDelim(d, '}'); err != nil {
		return nil, err
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, errors.New("the reply does not end after its JSON")
	}
	if all == nil {
		return nil, errNoData
	}
	return all, wrong
}

// readRows reads the JSON list that comes next in d, and returns the rows for which complete is true. wrong describes the first row that
// was left out, and err means that the list as a whole cannot be read. body is the text that d reads.
func readRows[T any](d *json.Decoder, body []byte, complete func(*T) bool) (all []T, wrong, err error) {
	if err := readDelim(d, '['); err != nil {
		return nil, nil, err
	}

	// The text "},{" separates two rows, so its count gives the size to allocate.
	estimatedRows := bytes.Count(body, []byte("},{")) + 1
	all = make([]T, 0, min(estimatedRows, maxRows/2))
	// Decode moves this variable to the heap. Reusing it for all rows saves one allocation for each row.
	var row T
	for i := 0; d.More(); i++ {
		// The size limit of a reply does not limit the memory enough: a tiny row such as null takes a hundred times its size as a struct.
		if i == maxRows {
			return nil, nil, &Error{Kind: TooLarge, Text: fmt.Sprintf("the reply has more than %d rows", maxRows)}
		}

		row = *new(T)
		start := d.InputOffset()
		err := d.Decode(&row)
		if _, isSyntax := errors.AsType[*json.SyntaxError](err); isSyntax || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, nil, err
		}

		text := bytes.TrimLeft(body[start:d.InputOffset()], ", \t\r\n")
		if err != nil && bytes.HasPrefix(text, []byte("{")) {
			row, err = decodeRow[T](text) // the row may be usable without its optional fields
		}
		if err == nil && complete(&row) {
			all = append(all, row)
		} else if wrong == nil {
			wrong = rowError(i, cmp.Or(err, errIncompleteRow), text)
		}
	}
	return all, wrong, readDelim(d, ']')
}

// readDelim reads the opening or closing bracket of a list or an object.
func readDelim(d *json.Decoder, want json.Delim) error {
	switch t, err := d.Token(); {
	case err != nil:
		return err
	case t == nil:
		return errors.New("the reply contains no list but null")
	case t != want:
		return fmt.Errorf("the reply contains no %s but %v", map[json.Delim]string{'[': "list", '{': "object"}[want], t)
	}
	return nil
}
