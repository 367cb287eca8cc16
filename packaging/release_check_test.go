package packaging

import (
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const probeLabs = `package p

import (
	"os"
	"testing"
	"time"
)

func TestPasses(t *testing.T)      {}
func TestHangs(t *testing.T)       { time.Sleep(time.Hour) }
func TestSkips(t *testing.T)       { t.Skip() }
func TestSkipsAPart(t *testing.T)  { t.Run("part", func(t *testing.T) { t.Skip() }) }
func TestFails(t *testing.T)       { t.Fail() }
func TestEndsEarly(t *testing.T)   { os.Exit(0) }
`

func TestTheReleaseCheckPassesOnlyIfEachTestHasRunWhole(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	for _, tt := range []struct {
		name, entry string
		code        int
		result      string
	}{
		{"a target that passes", "background 5m make good", 0, "passed"},
		{"a target that fails", "other 5m make bad", 1, "FAILED"},
		{"a hang", "ceph 1s p TestHangs", 1, "TIMED OUT"},
		{"a skip", "alone 5m p TestSkips", 1, "SKIPPED"},
		{"a skipped subtest", "background 5m p TestSkipsAPart", 1, "SKIPPED"},
		{"a failure", "other 5m p TestFails", 1, "FAILED"},
		{"an exit in the middle", "other 5m p TestEndsEarly", 1, "FAILED"},
		{"a renamed test", "other 5m p TestRenamed", 1, "NOT STARTED"},
		{"a package that does not compile", "other 5m broken TestBroken", 1, "NOT STARTED"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := map[string]string{
				"go.mod":                  "module probe\n",
				"Makefile":                "good:; true\nbad:; false\n",
				"p/p_test.go":             probeLabs,
				"broken/broken_test.go":   "package broken\nfunc TestBroken(",
				".ci/release-tests/probe": "# a comment\n" + tt.entry + "\nother 5m p TestPasses\n",
			}

			total := map[int]string{0: "passed", 1: "FAILED"}[tt.code]
			table := `\d:\d\d  ` + tt.result + `\nother +TestPasses +\d+:\d\d  passed\ntotal +\d+:\d\d  ` + total + `\n$`
			inProbe(t, files, ".ci/release-check '' probe", tt.code, table)
		})
	}
}

func TestTheReleaseCheckFailsIfItSelectsNoTest(t *testing.T) {
	inProbe(t, nil, ".ci/release-check '' no-such-part", 1, "has no test")
	inProbe(t, nil, ".ci/release-check NoSuchTest main", 1, "has no test")
}
