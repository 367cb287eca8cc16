package store

import "sync"

// emptyNote replaces the note of a state that is dropped.
const emptyNote = "{}"

// A note is a small text with its own files and its own lock, so that it never costs a write of the state.
type note struct {
	write func([]byte) error // nil without KeepNote

	mu        sync.Mutex
	data      []byte
	isDropped bool
}

// KeepNote continues from a saved note, which can be empty, and sets the function that writes it. That is never called concurrently.
func (s *Store) KeepNote(saved []byte, write func([]byte) error) {
	s.note.data = saved
	s.note.write = write
}

// LoadNote returns the text of the last SaveNote, or nil. A Store has one note, so only one Record may use it.
func (r Record) LoadNote() []byte {
	n := &r.store.note
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.data
}

// SaveNote replaces the note, and returns when that is written.
func (r Record) SaveNote(data []byte) error {
	n := &r.store.note
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.save(data)
}

// drop empties the note, now and in each later save.
func (n *note) drop() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isDropped = true
	return n.save(nil)
}

// save needs n.mu.
func (n *note) save(data []byte) error {
	if n.isDropped {
		data = []byte(emptyNote)
	}
	n.data = data
	if n.write == nil {
		return nil
	}
	return n.write(data)
}

// Empty returns a new Store in place of one that was of another cluster. It has the function that writes the note, and empties that.
func (s *Store) Empty() (*Store, error) {
	empty, _ := Open(nil) // never fails
	empty.KeepNote(nil, s.note.write)
	return empty, s.note.drop()
}
