package exporter

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// twinFiles keep data across a reset, for a process that gets open files and cannot rename them. Each save overwrites the older file.
// The first line of a file has the number of the save and the CRC-32 of the rest.
type twinFiles struct {
	open  func(ctx context.Context, i int) (*os.File, error)
	files [2]*os.File
	saves uint64 // the last one is in files[saves%2]
}

// maxTwinSize is enough for 50,000 guests.
const maxTwinSize = 16 << 20

func (t *twinFiles) file(ctx context.Context, i int) (f *os.File, err error) {
	if t.files[i] == nil {
		t.files[i], err = t.open(ctx, i)
	}
	return t.files[i], err
}

// load returns the newest data that is whole, also beside an error about the other file.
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
	if _, err := fmt.Sscanf(string(head), "%d %x", &saves, &sum); err != nil || len(data) == 0 || sum != crc32.ChecksumIEEE(data) {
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
	if _, err := f.WriteAt(text, 0); err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(int64(len(text))), f.Sync()); err != nil {
		return err
	}
	t.saves = next
	return nil
}

func (t *twinFiles) close() {
	for _, f := range t.files {
		if f != nil {
			_ = f.Close() // each save has synced it
		}
	}
}
