package install

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// RepairSilences removes an incomplete entry from the end of Alertmanager's file of silences, and returns whether there
// was one. Alertmanager must not run.
//
// On a full disk, Alertmanager 0.28 replaces the file with the part that it could write, and then refuses to start.
// The repair needs no free space.
func RepairSilences(file string) (repaired bool, err error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read the silences: %w", err)
	}

	end := endOfWholeEntries(data)
	if end == len(data) {
		return false, nil
	}

	if err := os.Truncate(file, int64(end)); err != nil {
		return false, fmt.Errorf("repair the silences: %w; delete the file, so that Alertmanager can start", err)
	}
	return true, nil
}

// endOfWholeEntries returns the offset after the last complete entry. Each entry begins with its size, as a varint.
func endOfWholeEntries(data []byte) (end int) {
	for {
		size, header := binary.Uvarint(data[end:])
		if header <= 0 || size > uint64(len(data)-end-header) {
			return end
		}
		end += header + int(size)
	}
}
