package hardware

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A ZFSCache is the size of the cache of ZFS (ARC).
type ZFSCache struct {
	Known bool
	Bytes uint64 // 0 if the module of ZFS is not loaded
}

// readZFSCache reads the line "size TYPE BYTES" of arcstats. That takes no lock of a pool, so it also works while a disk hangs.
func (r *PoolReader) readZFSCache() ZFSCache {
	text, err := os.ReadFile(filepath.Join(r.root, zfsStats, "arcstats"))
	if err != nil {
		return ZFSCache{Known: errors.Is(err, fs.ErrNotExist)}
	}

	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[0] == "size" {
			bytes, err := strconv.ParseUint(fields[2], 10, 64)
			return ZFSCache{Known: err == nil, Bytes: bytes}
		}
	}
	return ZFSCache{}
}
