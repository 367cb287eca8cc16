package nodes

import "strings"

// maxLoginOutput is the room for what a login shell prints before the output of a command, in bytes.
const maxLoginOutput = 1 << 20

// An OutputBuffer collects the standard output of a command, up to the limit of that command.
type OutputBuffer struct {
	text  strings.Builder
	limit int // 0 means no limit
}

// NewOutputBuffer returns an empty buffer for the output of c.
func NewOutputBuffer(c Command) *OutputBuffer { return &OutputBuffer{limit: c.maxOutput} }

// Write discards what exceeds the limit. It never fails, because a command over SSH hangs if its output is not read.
func (b *OutputBuffer) Write(p []byte) (int, error) {
	kept := len(p)
	if b.limit > 0 {
		kept = min(kept, b.limit-b.text.Len())
	}

	b.text.Grow(kept) // doubles the capacity, so that a large output is seldom copied
	b.text.Write(p[:kept])
	return len(p), nil
}

func (b *OutputBuffer) String() string { return b.text.String() }
