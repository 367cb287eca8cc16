package nodes

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
)

// PackFiles returns a command that prints a compressed tar archive of files and directories. A missing file is no error. args are options
// of tar, such as --exclude, followed by absolute paths.
func PackFiles(args ...string) Command {
	var relative []string
	for _, arg := range args {
		relative = append(relative, strings.TrimPrefix(arg, "/"))
	}
	return pack(relative...)
}

// A PackedFile is a regular file of an archive.
type PackedFile struct {
	Path string // absolute
	Text string
}

// ErrArchiveTooLarge means that the files of an archive exceed the limit.
var ErrArchiveTooLarge = errors.New("the archive is too large")

// Unpack returns the regular files in the output of PackFiles. It fails with ErrArchiveTooLarge after limit uncompressed bytes. With any
// error, it also returns the files that it has read until then.
func Unpack(archive string, limit int64) (files []PackedFile, err error) {
	unzipped, err := gzip.NewReader(strings.NewReader(archive))
	if err != nil {
		return nil, fmt.Errorf("output of tar: %w", err)
	}

	limited := &io.LimitedReader{R: unzipped, N: limit}
	r := tar.NewReader(limited)
	for {
		header, err := r.Next()
		if limited.N == 0 {
			return files, ErrArchiveTooLarge
		}
		if errors.Is(err, io.EOF) {
			return files, nil
		}

		var text []byte
		if err == nil {
			text, err = io.ReadAll(r)
		}
		if err != nil {
			return files, fmt.Errorf("output of tar: %w", err)
		}
		if header.Typeflag == tar.TypeReg {
			files = append(files, PackedFile{Path: "/" + header.Name, Text: string(text)})
		}
	}
}

// NotPacked returns an error if tar could not read an existing file. stderr is the error output of the command from PackFiles. The exit
// code is of no use for this, because tar only prints a warning.
func NotPacked(stderr string) error {
	for line := range strings.Lines(stderr) {
		notOpened := strings.Contains(line, "Cannot ") && !strings.Contains(line, noSuchFile)
		if notOpened || strings.Contains(line, "Read error") {
			return errors.New(strings.TrimSpace(line))
		}
	}
	return nil
}
