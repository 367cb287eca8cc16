// Package retention chooses how much history a Prometheus keeps that Quorate has set up.
package retention

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	// Days is the longest range of the status page. Prometheus keeps 15 days by default.
	Days = 90
	// Flag is the start of each flag of Prometheus that sets a retention.
	Flag = "--storage.tsdb.retention"
)

// Args returns the arguments of Prometheus for a limit in bytes. Its MB are MiB.
func Args(size int64) string {
	return fmt.Sprintf("%s.time=%dd %[1]s.size=%[3]dMB", Flag, Days, size>>20)
}

// SizeFor returns the limit for the data in a directory, which need not exist. That is half of the free space, so that a compaction has
// room, plus the data that exists, so that none of it is deleted.
func SizeFor(dir string) (int64, error) {
	used, free, err := space(dir)
	if err != nil {
		return 0, fmt.Errorf("read the space for the data of Prometheus: %w", err)
	}
	return limit(used, free), nil
}

// limit returns whole GiB, or whole 128 MiB on a small disk. It is never 0, which would be no limit.
func limit(used, free int64) int64 {
	unit := int64(1 << 30)
	if free < 8*unit {
		unit = 128 << 20
	}
	return max((used+free/2)/unit, used/unit+1) * unit
}

// space returns the bytes of the files in a directory, and those that a service can still write there.
func space(path string) (used, free int64, err error) {
	var disk unix.Statfs_t
	for parent := path; ; parent = filepath.Dir(parent) {
		if err = unix.Statfs(parent, &disk); !errors.Is(err, fs.ErrNotExist) || parent == filepath.Dir(parent) {
			break
		}
	}
	if err != nil {
		return 0, 0, err
	}

	// With a slash at its end, the directory can be a link.
	err = filepath.WalkDir(path+"/", func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // the service has just removed it, or has never run
			return nil
		case err == nil && !info.IsDir():
			used += info.Size()
		}
		return err
	})
	return used, int64(disk.Bavail) * int64(disk.Bsize), err
}
