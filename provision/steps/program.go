package steps

import (
	"bytes"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
)

// A Program is the quorate binary that is copied to the nodes.
type Program = op.Program

// A ProgramSource returns the program. It reads the file only once.
type ProgramSource = op.ProgramSource

// RunningProgram returns a ProgramSource for the binary of this process.
func RunningProgram() ProgramSource { return op.RunningProgram() }

// Sum returns the SHA-256 sum as sha256sum(1) prints it.
func Sum(data []byte) string { return op.Sum(data) }

// IsDeb returns whether data begins like a Debian package.
func IsDeb(data []byte) bool { return bytes.HasPrefix(data, []byte("!<arch>\ndebian-binary")) }

// ProgramPaths returns where quorate can be installed on a node.
func ProgramPaths() []string { return nodes.ProgramPaths() }
