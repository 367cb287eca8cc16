package steps

import (
	"bytes"

	"github.com/quorate/quorate/provision/internal/op"
)

// A Program is the quorate binary that is copied to the nodes.
type Program = op.Program

// A ProgramSource returns the program. It reads the file only once.
type ProgramSource = op.ProgramSource

// RunningProgram returns a ProgramSource for the binary of this process.
func RunningProgram() ProgramSource { return op.RunningProgram() }

// IsDeb returns whether data begins like a Debian package.
func IsDeb(data []byte) bool { return bytes.HasPrefix(data, []byte("!<arch>\ndebian-binary")) }
