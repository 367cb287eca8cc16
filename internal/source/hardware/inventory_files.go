package hardware

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A savedFile is the file of an entry, as it was read or written last.
type savedFile struct {
	name string // "" if there is none
	text []byte
}

var notInFileName = lazyregexp.New(`[^A-Za-z0-9-]+`)

// fileName returns the name of the entry's file: MODEL_SERIAL, as in /dev/disk/by-id. Without a serial number, the device name is used.
func (e *entry) fileName() string {
	return notInFileName.ReplaceAllLiteralString(e.Model+"_"+cmp.Or(e.Serial, e.Device), "_")
}

// load adds the entries from the files in the directory. After a call without errors, further calls do nothing.
//
// A damaged file is reported in each call until it is rewritten or removed, because it could describe a disk that is missing.
func (inv *inventory) load() error {
	if inv.dir == "" || inv.loaded {
		return nil
	}

	files, err := os.ReadDir(inv.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the known disks: %w", err)
	}

	known := map[string]bool{}
	for _, e := range inv.entries {
		known[e.file.name] = true
	}
	var errs []error
	for _, f := range files {
		if known[f.Name()] || strings.HasPrefix(f.Name(), ".") {
			continue
		}
		name := filepath.Join(inv.dir, f.Name())
		e, err := readEntry(name)
		if err != nil {
			errs = append(errs, fmt.Errorf("read the known disk %s (remove this file): %w", name, err))
			continue
		}
		inv.entries = append(inv.entries, e)
	}

	inv.loaded = errs == nil
	return errors.Join(errs...)
}

func readEntry(name string) (*entry, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	e := &entry{file: savedFile{name: filepath.Base(name), text: text}}
	if info.ModTime().Unix() > 0 { // writeFile uses the time 0 for a disk that never gave a report
		e.readAt = info.ModTime()
	}
	return e, jsonfile.Unmarshal(text, e, "permanent")
}

// fileWasRemoved returns whether the user has removed the file of a disk.
func (inv *inventory) fileWasRemoved(e *entry) bool {
	if e.file.name == "" {
		return false
	}
	_, err := os.Stat(filepath.Join(inv.dir, e.file.name))
	return errors.Is(err, fs.ErrNotExist)
}

// save writes a file for each entry that is permanent or has had I/O errors, and removes the files of the other entries
// and of the forgotten ones.
func (inv *inventory) save(forgotten []*entry) error {
	if inv.dir == "" {
		return nil
	}

	var errs []error
	for _, e := range forgotten {
		errs = append(errs, inv.removeFile(e))
	}
	for _, e := range inv.entries {
		needsFile := e.Permanent || e.IOErrors != ioErrorCount{}
		if !needsFile || e.file.name != e.fileName() {
			errs = append(errs, inv.removeFile(e))
		}
		if needsFile {
			errs = append(errs, inv.writeFile(e))
		}
	}

	if err := cmp.Or(errs...); err != nil {
		return fmt.Errorf("save the known disks (the directory must be writable, and have free space): %w", err)
	}
	return nil
}

func (inv *inventory) removeFile(e *entry) error {
	if e.file.name == "" {
		return nil
	}
	if err := os.Remove(filepath.Join(inv.dir, e.file.name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	e.file = savedFile{}
	return nil
}

// writeFile writes the file of an entry if its content has changed. The time of the last report is stored as the file's modification time
// and not in its content, so that the file is not rewritten at each reading.
func (inv *inventory) writeFile(e *entry) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	name := filepath.Join(inv.dir, e.fileName())
	if !bytes.Equal(text, e.file.text) || inv.fileWasRemoved(e) {
		if err := os.MkdirAll(inv.dir, 0o700); err != nil {
			return err
		}
		if err := atomicfile.Write(name, text, 0o600); err != nil {
			return err
		}
		e.file = savedFile{name: e.fileName(), text: text}
	}
	return os.Chtimes(name, time.Time{}, cmp.Or(e.readAt, time.Unix(0, 0)))
}
