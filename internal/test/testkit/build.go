package testkit

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// A Build compiles programs of this module for the tests of one package: once, when the first test needs them. The package has it
// in a variable, and calls Main from its TestMain.
//
// The programs are built without -race, even if the tests run with it, so that they have the memory and speed that users see.
type Build struct {
	Programs []string // folders or patterns below cmd/, such as "quorate" or "..."
	Flags    []string // of go build
	Env      []string // added to the environment of go build

	once sync.Once
	dir  string
	err  error
}

// Main runs all tests of a package, removes the programs, and ends the process.
func (b *Build) Main(m *testing.M) {
	code := m.Run()
	if b.dir != "" {
		_ = os.RemoveAll(b.dir) // a folder that is left does not change the result of the tests
	}
	os.Exit(code)
}

// Dir returns the folder with the programs. Tests share it, and must not change it.
func (b *Build) Dir(t testing.TB) string {
	t.Helper()
	b.once.Do(func() { b.err = b.compile() })
	if b.err != nil {
		t.Fatal(b.err)
	}
	return b.dir
}

// Path returns the file of one program, such as "quorate".
func (b *Build) Path(t testing.TB, program string) string {
	t.Helper()
	return filepath.Join(b.Dir(t), program)
}

func (b *Build) compile() error {
	dir, err := os.MkdirTemp("", "quorate-programs-")
	if err != nil {
		return err
	}
	b.dir = dir

	args := append([]string{"build", "-o", dir + "/"}, b.Flags...)
	for _, program := range b.Programs {
		args = append(args, "github.com/quorate/quorate/cmd/"+program)
	}
	cmd := exec.Command("go", args...)
	cmd.Env = append(os.Environ(), b.Env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}
