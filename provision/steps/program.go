package steps

import (
	"bytes"

	"github.com/quorate/quorate/internal/nodes"
)

// IsDeb returns whether data begins like a Debian package.
func IsDeb(data []byte) bool { return bytes.HasPrefix(data, []byte("!<arch>\ndebian-binary")) }

// ProgramPaths returns where quorate can be installed on a node.
func ProgramPaths() []string { return nodes.ProgramPaths() }
