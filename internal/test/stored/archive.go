package stored

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"testing"
)

// A File is a file of a machine.
type File struct {
	Text string
	Mode fs.FileMode
}

// Machine returns the files in an archive, such as "b245259e/connect.tar.gz", by their absolute paths.
func Machine(t testing.TB, name string) map[string]File {
	t.Helper()
	unpacked, err := gzip.NewReader(bytes.NewReader(Read(t, name)))
	if err != nil {
		t.Fatal(err)
	}

	all := map[string]File{}
	for archive := tar.NewReader(unpacked); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		all["/"+header.Name] = File{Text: string(text), Mode: header.FileInfo().Mode()}
	}
}
