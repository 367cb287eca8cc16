package nodes

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Sums returns the SHA-256 sums of files on a node, by path. A file that does not exist is left out. A file that exists but cannot be read
// is an error.
func Sums(ctx context.Context, shell Shell, paths ...string) (map[string]string, error) {
	text, err := Run(ctx, shell, Query(append([]string{"sha256sum"}, paths...)...))
	sums := map[string]string{}
	for line := range strings.SplitSeq(text, "\n") {
		if sum, path, ok := strings.Cut(line, "  "); ok {
			sums[path] = sum
		}
	}
	if err == nil {
		return sums, nil
	}

	// sha256sum exits with 1 for a missing file and for an unreadable one. Only the second is an error, so check each file without a sum.
	if !ExitedWith(err, 1) {
		return nil, err
	}
	for _, path := range paths {
		if sums[path] == "" && !IsMissing(err, path) {
			return nil, err
		}
	}
	return sums, nil
}

// DiskUsage returns the bytes that a directory uses, or 0 if it does not exist. Files that are removed during the count are not an error.
func DiskUsage(ctx context.Context, shell Shell, dir string) (int64, error) {
	text, err := Run(ctx, shell, Query("du", "--summarize", "--block-size=1", dir))
	if err != nil && !strings.Contains(Stderr(err), noSuchFile) {
		return 0, err
	}
	used, _, found := strings.Cut(text, "\t")
	if !found {
		return 0, nil
	}
	bytes, err := strconv.ParseInt(used, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("du prints no size of %s: %q", dir, text)
	}
	return bytes, nil
}

// Stderr returns the error output of a command that has failed, or "" for other errors.
func Stderr(err error) string {
	if failed, ok := errors.AsType[*CommandError](err); ok {
		return failed.Stderr
	}
	return ""
}

// MoveClusterFile returns a command that renames a file in /etc/pve. Moving the configuration file of a guest into the directory of another
// node assigns the guest to that node.
func MoveClusterFile(from, to string) Command { return Change("mv", "-f", from, to) }

// RemoveClusterLock returns a command that removes a lock of pmxcfs. Such a lock is an empty directory in /etc/pve/priv/lock.
func RemoveClusterLock(path string) Command { return Change("rmdir", path) }

// LinkCephConfig returns a command that makes CephConfigFile a link to the configuration in /etc/pve.
func LinkCephConfig() Command { return Change("ln", "-sf", "/etc/pve/ceph.conf", CephConfigFile) }
