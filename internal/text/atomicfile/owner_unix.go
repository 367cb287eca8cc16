//go:build unix

package atomicfile

import (
	"io/fs"
	"syscall"
)

// WriteLike replaces a file, and gives it the mode and the owner of the file that other describes.
func WriteLike(path string, data []byte, other fs.FileInfo) error {
	var owner *fileOwner
	if stat, ok := other.Sys().(*syscall.Stat_t); ok {
		owner = &fileOwner{uid: int(stat.Uid), gid: int(stat.Gid)}
	}
	return write(path, data, other.Mode().Perm(), owner)
}
