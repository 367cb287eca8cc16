package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
)

// A FileEntry is a line of an @FILE, or the lines from a flag to its value.
type FileEntry struct {
	Text     string
	Args     []string // as --NAME=VALUE or --NAME; a comment has none
	Includes bool     // it names another file, whose arguments are in Args
}

// Entries splits an @FILE of a command, so that a program can edit it. It reads the file as Expand does, but accepts a file without
// arguments, and a flag that is repeated in another entry. After an error, it returns the entries before the mistake.
func (p Program) Entries(command, name string, data []byte, files Files) (entries []FileEntry, _ error) {
	var entry FileEntry
	watched := Files{Exists: files.Exists, Read: func(included string) ([]byte, error) {
		entry.Includes = true
		return files.Read(included)
	}}
	e := expansion{line: &line{root: p.Root, command: p.Root.Find(command)}, files: watched, open: []string{name}, places: map[string]string{}}

	lines := splitLines(textfile.Decode(data))
	if last := len(lines) - 1; lines[last] == "" {
		lines = lines[:last]
	}

	first := 0
	for i, text := range lines {
		if err := e.addLine(text, fmt.Sprintf("%s:%d", name, i+1)); err != nil {
			return entries, err
		}
		if e.line.awaitingValue != nil {
			continue
		}

		entry.Text = strings.Join(lines[first:i+1], "\n")
		entry.Args = slices.Clone(e.words)
		entries = append(entries, entry)

		entry = FileEntry{}
		first = i + 1
		e.words = nil
		clear(e.places)
	}
	return entries, e.valueMissingInFile()
}
