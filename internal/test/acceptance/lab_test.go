package acceptance

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

var programs = &testkit.Build{Programs: []string{"quorate", "quorate-lab"}}

func TestMain(m *testing.M) {
	lab.Setup()
	programs.Main(m)
}

// program returns the path of the quorate that was built.
func program(t testing.TB) string {
	t.Helper()
	testkit.Slow(t)
	return programs.Path(t, "quorate")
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
