package textfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Limits of the size of files, in bytes. docs/reference/files.md lists them.
const (
	// MaxCluster is the limit of the cluster file. It allows 5,000 guests with several disks each.
	MaxCluster = 8 << 20
	// MaxConfig is the limit of the other files that people write, and of keys and certificates.
	MaxConfig = 8 << 20
	// MaxPlan is the limit of a saved plan. It allows the plan that creates 5,000 guests.
	MaxPlan = 32 << 20
	// MaxPackage is several times the size of Quorate's Debian package.
	MaxPackage = 256 << 20
)

// Read returns the content of a file of at most limit bytes. It also reads pipes and devices, and waits for their end.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return ReadRest(f, limit)
}

// ReadRest is Read for an open file. It refuses a regular file that is too large without reading it.
func ReadRest(f *os.File, limit int64) ([]byte, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Mode().IsRegular() && info.Size() > limit {
		return nil, &fs.PathError{Op: "read", Path: f.Name(), Err: tooLargeError{limit}}
	}
	data, err := ReadAll(f, limit)
	if _, tooLarge := err.(tooLargeError); tooLarge {
		return nil, &fs.PathError{Op: "read", Path: f.Name(), Err: err}
	}
	return data, err
}

// ReadAll is io.ReadAll for at most limit bytes.
func ReadAll(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, tooLargeError{limit}
	}
	return data, nil
}

// ReadText returns the decoded content of a file of at most MaxConfig bytes.
func ReadText(path string) ([]byte, error) {
	data, err := Read(path, MaxConfig)
	if err != nil {
		return nil, err
	}
	return []byte(Decode(data)), nil
}

type tooLargeError struct{ limit int64 }

func (e tooLargeError) Error() string {
	return fmt.Sprintf("the file is larger than %d MiB: check that it is the right file", e.limit>>20)
}

// A Reloader reads a file again and again, to see its changes. It is not safe for concurrent use.
type Reloader struct {
	piped []byte // the content of a pipe, which can be read only once
}

// Read returns the current content of a file of at most MaxConfig bytes. path must be the same in each call.
func (r *Reloader) Read(path string) ([]byte, error) {
	if len(r.piped) > 0 {
		return r.piped, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	data, err := ReadRest(f, MaxConfig)
	if info.Mode()&fs.ModeNamedPipe != 0 {
		r.piped = data
	}
	return data, err
}
