package chaos

import (
	"runtime/debug"
	"testing"
)

// A sequence keeps little memory, so with the usual settings the garbage collector would run all the time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(1000)
	debug.SetMemoryLimit(4 << 30)
	m.Run()
}
