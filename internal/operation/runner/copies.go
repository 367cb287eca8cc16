package runner

import (
	"io/fs"
	"maps"
	"sync"
)

// Files are the files of the machine on which a command was typed.
type Files interface {
	Read(path string) ([]byte, error)
	Write(path string, data []byte, mode uint32) error
	Remove(path string) error
}

// A FileRecorder keeps a copy of each file that a command reads for its plan. A unit on another machine gets these copies, so that it
// can make the same plan.
type FileRecorder struct {
	Files
	copies FileCopies
}

// Read implements Files.
func (r *FileRecorder) Read(path string) ([]byte, error) {
	data, err := r.Files.Read(path)
	if err != nil {
		return nil, err
	}
	return data, r.copies.Write(path, data, 0)
}

// Recorded returns the content of each file that was read, by path.
func (r *FileRecorder) Recorded() map[string][]byte {
	r.copies.mu.Lock()
	defer r.copies.mu.Unlock()
	return maps.Clone(r.copies.files)
}

// FileCopies are Files in memory. A unit uses them if the command was typed on another machine. The paths belong to that machine, so the
// unit must not read or change the node's files with the same paths.
type FileCopies struct {
	mu    sync.Mutex
	files map[string][]byte
}

// NewFileCopies returns Files with the contents that FileRecorder.Recorded has returned.
func NewFileCopies(files map[string][]byte) *FileCopies { return &FileCopies{files: files} }

// Read implements Files.
func (c *FileCopies) Read(path string) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	data, found := c.files[path]
	if !found {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return data, nil
}

// Write implements Files.
func (c *FileCopies) Write(path string, data []byte, _ uint32) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.files == nil {
		c.files = map[string][]byte{}
	}
	c.files[path] = data
	return nil
}

// Remove implements Files.
func (c *FileCopies) Remove(path string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.files, path)
	return nil
}
