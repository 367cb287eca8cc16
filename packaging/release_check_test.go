package packaging

import (
	"strings"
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

// Each row notes that it runs, and fails if $FAIL has its name.
func TestTable(t *testing.T) {
	for _, row := range []string{"one (1)", "two", "three"} {
		t.Run(row, func(t *testing.T) {
			file, _ := os.OpenFile("../ran", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
			file.WriteString(row + ",")
			if os.Getenv("FAIL") == row {
				t.Fail()
			}
		})
	}
	t.Run("removal of the lab", func(t *testing.T) {
		if os.Getenv("LAB") != "" {
			t.Fail()
		}
	})
	if os.Getenv("FAIL") == "table" {
		t.Fail()
	}
}
`

// probeWith returns the files of a project whose part "probe" has these lines.
func probeWith(lines ...string) map[string]string {
	return map[string]string{
		"go.mod":                  "module probe\n",
		".gitignore":              "/bin/\n/ran\n",
		"Makefile":                "good:; true\nbad:; false\nnote:; printf note, >>ran\nedit:; echo >>go.mod\n",
		"p/p_test.go":             probeLabs,
		"q/q.go":                  "package q\n",
		"notes.md":                "",
		".ci/subjects":            "shared .\nqueue q\nnotes notes.md\n",
		"broken/broken_test.go":   "package broken\nfunc TestBroken(",
		".ci/release-tests/probe": "# a comment\n" + strings.Join(lines, "\n") + "\n",
	}
}

const checkProbe = ".ci/release-check '' probe"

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
		{"a renamed row", "other 5m p TestTable/four", 1, "NOT STARTED"},
		{"a package that does not compile", "other 5m broken TestBroken", 1, "NOT STARTED"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := probeWith(tt.entry, "other 5m p TestPasses")
			total := map[int]string{0: "passed", 1: "FAILED"}[tt.code]
			table := `\d:\d\d  ` + tt.result + `\nother +TestPasses +\d+:\d\d  passed\nthis run +\d+:\d\d  ` + total + `\n$`
			inProbe(t, files, commitAll+checkProbe, tt.code, table)
		})
	}
}

func TestASecondReleaseCheckRunsOnlyWhatHasNotPassed(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	const (
		once      = `note,one \(1\),two,three,`
		secondTry = `TestTable +\d:\d\d  passed, try 2\n +try 1 +\d:\d\d  FAILED`
	)
	for _, tt := range []struct {
		name, test, fails, between string
		table, ran                 string
	}{
		{name: "all has passed", test: "TestTable/", table: `not run again: 2\n`, ran: once},
		{name: "a row has failed", test: "TestTable/", fails: "two", table: secondTry + ` in two\n`, ran: once + "two,"},
		{name: "a table has failed outside of its rows", test: "TestTable/", fails: "table", table: secondTry + `\n`, ran: once + `one \(1\),two,three,`},
		{name: "a row and the lab have failed", test: "TestTable/", fails: "two LAB=fails", table: secondTry, ran: once + `one \(1\),two,three,`},
		{name: "a subtest has failed", test: "TestTable", fails: "two", table: secondTry + ` in two\n`, ran: once + `one \(1\),two,three,`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := probeWith("other 5m make note", "other 5m p "+tt.test)
			line := commitAll + "FAIL=" + tt.fails + " " + checkProbe + " >first.log; " + tt.between + checkProbe + " && cat ran"
			inProbe(t, files, line, 0, tt.table, `  passed\n`+tt.ran+`$`)
		})
	}
}

func TestTheReleaseCheckIgnoresTheFlagsOfMake(t *testing.T) {
	testkit.Program(t, "setsid", "util-linux")
	inProbe(t, probeWith("other 5m make bad"), commitAll+"MAKEFLAGS=i "+checkProbe, 1, `bad +\d:\d\d  FAILED`)
}

func TestALateChangeRepeatsOnlyTheEntriesThatItAffects(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	const (
		commitEdits = "git -c user.name=test -c user.email=test@example.com commit -qam repair && "

		target     = `note,`
		table      = `one \(1\),two,three,`
		keptTarget = `note +\d:\d\d  passed, kept from [0-9a-f]+\n`
		keptTable  = `TestTable +\d:\d\d  passed, kept from [0-9a-f]+\n`
	)
	for _, tt := range []struct{ name, change, again, printed string }{
		{"a note", "echo a >>notes.md && " + commitEdits, "", keptTarget + ".*" + keptTable},
		{"a subject", "echo >>q/q.go && " + commitEdits, target, keptTable},
		{"an uncommitted change of a subject", "echo >>q/q.go; ", target, keptTable},
		{"a new file of a subject", "touch q/new.txt; ", target, keptTable},
		{"a deleted file of a subject", "rm q/q.go; ", target, keptTable},
		{"a test of a subject", "touch q/q_test.go; ", "", keptTarget},
		{"a test of the entry's package", "echo >>p/p_test.go; ", table, keptTarget},
		{"shared code", "echo >>go.mod; ", target + table, `note +\d:\d\d  passed\n`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := probeWith("other 5m make note queue", "other 5m p TestTable/")
			line := commitAll + checkProbe + " >first.log && " + tt.change + checkProbe + " && cat ran"
			inProbe(t, files, line, 0, tt.printed, `  passed\n`+target+table+tt.again+`$`)
		})
	}
}

func TestAFailureStaysInTheTableAfterAnUnrelatedChange(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	line := commitAll + "FAIL=two " + checkProbe + " >first.log; echo >>q/q.go; " + checkProbe
	inProbe(t, probeWith("other 5m p TestTable/"), line, 0, `passed, try 2\n +try 1 +\d:\d\d  FAILED in two\n`)
}

func TestTheEntriesOfATableRunEachRowOnce(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	files := probeWith("other 5m p TestTable/thr|one", "other 5m p TestTable/")
	line := commitAll + "FAIL=three " + checkProbe + " >first.log; " + checkProbe + " && cat ran"
	inProbe(t, files, line, 0, `TestTable\+thr\+one +\d:\d\d  passed, try 2\n`, `  passed\none \(1\),three,two,three,$`)
}

func TestTheRowsOfADeletedLineRunWithTheRestOfTheirTable(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "setsid", "util-linux")

	files := probeWith("other 5m p TestTable/two", "other 5m p TestTable/")
	files[".ci/subjects"] += "notes .ci/release-tests\n"
	line := commitAll + "FAIL=two " + checkProbe + " >first.log; sed -i /two/d .ci/release-tests/probe; FAIL=two " + checkProbe
	inProbe(t, files, line, 1, `TestTable +\d:\d\d  FAILED\n`)
}

func TestAResultDoesNotCountIfTheSourceHasChangedMeanwhile(t *testing.T) {
	testkit.Program(t, "setsid", "util-linux")
	inProbe(t, probeWith("other 5m make edit"), commitAll+checkProbe, 1, "the source has changed", "NOT STARTED")
}

func TestTheReleaseCheckFailsIfItSelectsNoTest(t *testing.T) {
	inProbe(t, nil, commitAll+".ci/release-check '' no-such-part", 1, "has no test")
	inProbe(t, nil, commitAll+".ci/release-check NoSuchTest main", 1, "has no test")
}
