package acceptance

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
)

// TestMain builds the program once for all tests that want it.
func TestMain(m *testing.M) {
	lab.Setup()
	dir, err := os.MkdirTemp("", "quorate-acceptance-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	buildDir = dir
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

var buildDir string

// build builds the programs once, and returns the path of quorate.
var build = sync.OnceValues(func() (string, error) {
	// Not with -race: its memory and speed are no user's.
	out, err := exec.Command("go", "build", "-o", buildDir+"/node/", "github.com/quorate/quorate/cmd/...").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return buildDir + "/node/quorate", nil
})

// program returns the path of the quorate that was built.
func program(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds the program: not under -short")
	}
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// labProgram returns the path of the quorate-lab that was built.
func labProgram(t testing.TB) string {
	t.Helper()
	return filepath.Join(filepath.Dir(program(t)), "quorate-lab")
}

// newLab starts a lab that is removed with the test.
func newLab(t testing.TB, o lab.Options) *lab.Lab {
	t.Helper()
	lab.Need(t, o.Ceph)
	o.Self = labProgram(t)
	return lab.New(t, o)
}
