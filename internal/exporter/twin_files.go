package exporter

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"syscall"

	"github.com/quorate/quorate/internal/exporter/privsep"
)

// twinFiles stores data in two files, so that one complete copy survives a reset of the node during a write. Writing a new file and
// renaming it is not possible: the web process has no access to the directory, and gets only open files from the root process. Each save
// overwrites the older file. The first line of a file has the number of the save and the CRC-32 of the rest.
type twinFiles struct {
	open  func(ctx context.Context, i int) (*os.File, error)
	files [2]*os.File
	saves uint64 // number of the last save, which is in files[saves%2]
}

// maxTwinSize is enough for 50,000 guests.
const maxTwinSize = 16 << 20

// newTwinFiles returns twinFiles that the root process opens in response to the requests first and second.
func newTwinFiles(root *privsep.Client, first, second privsep.Request) *twinFiles {
	requests := [2]privsep.Request{first, second}
	return &twinFiles{open: func(ctx context.Context, i int) (*os.File, error) { return call[*os.File](ctx, root, requests[i]) }}
}

// file returns file 0 or 1. It opens the file if it is not open yet.
func (t *twinFiles) file(ctx context.Context, i int) (f *os.File, err error) {
	if t.files[i] == nil {
		t.files[i], err = t.open(ctx, i)
	}
	return t.files[i], err
}

// load returns the newest undamaged data. If one file cannot be read, it returns the data of the other one together with the error.
func (t *twinFiles) load(ctx context.Context) (newest []byte, errs error) {
	for i := range t.files {
		saves, data, err := t.read(ctx, i)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("file %d: %w", i, err))
		}
		if saves > t.saves {
			t.saves = saves
			newest = data
		}
	}
	return newest, errs
}

func (t *twinFiles) read(ctx context.Context, i int) (saves uint64, data []byte, err error) {
	f, err := t.file(ctx, i)
	if err != nil {
		return 0, nil, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, maxTwinSize))
	if err != nil || len(text) == 0 {
		return 0, nil, err
	}

	head, data, _ := bytes.Cut(text, []byte("\n"))
	var sum uint32
	_, err = fmt.Sscanf(string(head), "%d %x", &saves, &sum)
	if err != nil || len(data) == 0 || sum != crc32.ChecksumIEEE(data) {
		return 0, nil, errors.New("it is damaged")
	}
	return saves, data, nil
}

func (t *twinFiles) save(ctx context.Context, data []byte) error {
	next := t.saves + 1
	f, err := t.file(ctx, int(next%2))
	if err != nil {
		return err
	}
	text := fmt.Appendf(nil, "%d %08x\n%s", next, crc32.ChecksumIEEE(data), data)
	if err := overwrite(f, text); err != nil {
		_ = f.Close() // the next save opens it again, because the file system may be writable by then
		t.files[next%2] = nil
		return err
	}
	t.saves = next
	return nil
}

func overwrite(f *os.File, text []byte) error {
	_, err := f.WriteAt(text, 0)
	if errors.Is(err, syscall.EBADF) {
		return fmt.Errorf("%s can only be read: check whether its file system is read-only", f.Name())
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(int64(len(text))), f.Sync())
}

func (t *twinFiles) close() {
	for _, f := range t.files {
		if f != nil {
			_ = f.Close() // nothing is lost, because each save syncs the file
		}
	}
}
