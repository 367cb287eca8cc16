package jsonfile

import "testing"

func TestAFileWithoutItsKeyIsRefused(t *testing.T) {
	for text, wantOK := range map[string]bool{
		`{"list":[1]}`:  true,
		`{"list":[]}`:   true,
		`{"list":null}`: true,
		`{"other":[1]}`: false,
		`{"list":"1"}`:  false,
		`{}`:            false,
		`[]`:            false,
		`null`:          false,
		``:              false,
	} {
		var file struct{ List []int }
		if err := Unmarshal([]byte(text), &file, "list"); (err == nil) != wantOK {
			t.Errorf("%q: error %v", text, err)
		}
	}
}
