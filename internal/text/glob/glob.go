// Package glob finds files by a pattern. Unlike fs.Glob, it reports a directory that cannot be read, instead of treating it as empty.
package glob

import (
	"errors"
	"io/fs"
	"path"
	"syscall"
)

// Files is fs.Glob, but fails if a directory exists and cannot be read.
func Files(fsys fs.FS, pattern string) ([]string, error) {
	recorder := &errorRecorder{FS: fsys}
	names, err := fs.Glob(recorder, pattern)
	if err != nil {
		return nil, err
	}
	if recorder.err != nil {
		return nil, recorder.err
	}
	return names, nil
}

// Read returns the content of the files that match, by their names without the folders.
func Read(fsys fs.FS, pattern string) (map[string][]byte, error) {
	names, err := Files(fsys, pattern)
	if err != nil {
		return nil, err
	}

	files := map[string][]byte{}
	for _, name := range names {
		if files[path.Base(name)], err = fs.ReadFile(fsys, name); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// An errorRecorder is a file system that keeps the first error of ReadDir or Stat, because fs.Glob ignores these errors. A path that does
// not exist is not an error.
type errorRecorder struct {
	fs.FS
	err error
}

// ReadDir implements fs.ReadDirFS.
func (r *errorRecorder) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(r.FS, name)
	if err != nil && !r.isFile(name) { // fs.Glob also calls ReadDir for regular files that match a pattern such as */
		r.record(err)
	}
	return entries, err
}

// Stat implements fs.StatFS.
func (r *errorRecorder) Stat(name string) (fs.FileInfo, error) {
	info, err := fs.Stat(r.FS, name)
	r.record(err)
	return info, err
}

func (r *errorRecorder) isFile(name string) bool {
	info, err := fs.Stat(r.FS, name)
	return err == nil && !info.IsDir()
}

func (r *errorRecorder) record(err error) {
	if r.err == nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		r.err = err
	}
}
