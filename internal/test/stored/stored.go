// Package stored has a small file of each format that a release has stored. The package that reads a format has the test that opens it.
//
// Each folder of testdata is named after a commit, whose code has written its files: in a lab, or on the simulator. People write alerts
// files, so those are examples of that commit, as is e515c1a/cluster.yaml. A file state-*.json is the faults.0 of a node without its first
// line. by-hand.tar.gz and connect.tar.gz have the files of one machine, before and after `quorate connect`.
// That of 8f85599b is from a new Debian 12, on which the command has installed Prometheus and Alertmanager.
// In 1355c151, that code got a value for each field, so a file can have a mix that no cluster has. People write the file notify too.
// compose.tar.gz has the files that Compose keeps in its volumes, and silences.json is the answer of a real Alertmanager.
// Never write a file again with newer code. The keys protect nothing.
//
// Saved plans of the formats 1 and 2, the first format of a shutdown, and a merged alertmanager.yml are beside their tests.
package stored

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
)

//go:embed testdata
var files embed.FS

// Read returns the content of a file, such as "687bd9d4/sent.json".
func Read(t testing.TB, name string) []byte {
	t.Helper()
	data, err := files.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Copy writes a file into a new directory, and returns its path.
func Copy(t testing.TB, name string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), path.Base(name))
	if err := os.WriteFile(file, Read(t, name), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Section returns one section of a stored state of the exporter.
func Section(t testing.TB, file, name string) []byte {
	t.Helper()
	text := Read(t, file)
	var state struct{ Sections map[string]json.RawMessage }
	if err := json.Unmarshal(text[bytes.IndexByte(text, '{'):], &state); err != nil { // a line with the checksum can come first
		t.Fatal(err)
	}
	if state.Sections[name] == nil {
		t.Fatalf("%s lacks the section %s", file, name)
	}
	return state.Sections[name]
}

// WantWhole fails the test unless read, as JSON, has each value of the stored JSON text. It may have further keys.
func WantWhole[T any](t testing.TB, text []byte, read T) {
	t.Helper()
	again, err := json.Marshal(read)
	if err != nil {
		t.Fatal(err)
	}

	var want, got any
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(again, &got); err != nil {
		t.Fatal(err)
	}
	for _, lost := range lostValues("", want, got) {
		t.Error(lost)
	}
}

// lostValues describes the values below a path of decoded JSON that got lacks, or that differ in it.
func lostValues(path string, want, got any) (lost []string) {
	switch want := want.(type) {
	case map[string]any:
		have, _ := got.(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(want)) {
			lost = append(lost, lostValues(path+"/"+key, want[key], have[key])...)
		}
		return lost
	case []any:
		have, _ := got.([]any)
		if len(have) != len(want) {
			return []string{fmt.Sprintf("%s has %d items, but %d were stored", path, len(have), len(want))}
		}
		for i := range want {
			lost = append(lost, lostValues(fmt.Sprint(path, "/", i), want[i], have[i])...)
		}
		return lost
	case nil:
		return nil
	}

	isOmittedZero := got == nil && reflect.ValueOf(want).IsZero()
	if got == want || isOmittedZero {
		return nil
	}
	return []string{fmt.Sprintf("%s is %v, but %v was stored", path, got, want)}
}
