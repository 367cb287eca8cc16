package packaging

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// pushed makes the directory of a probe a repository whose upstream branch has all of it.
const pushed = commitAll + commitAll + "git branch pushed && git branch -q --set-upstream-to=pushed && "

// threePackages has a part, a package that tests it, and another one.
func threePackages() map[string]string {
	return map[string]string{
		"part/a.go": "", "part/a_test.go": "", "proof/a_test.go": "", "other/a.go": "", "README": "",
		".ci/subjects":   "shared .\nthe-part part\n",
		".ci/slow-tests": "proof the-part\n",
	}
}

func TestCISelectsThePackagesThatAChangeTouches(t *testing.T) {
	testkit.Slow(t)
	const (
		edit = "echo b >>part/a.go && "
		push = "git branch -f pushed && "

		none, both, all = "No package .*", "./part ./proof", "./part ./proof ./other"
	)
	for _, tt := range []struct{ name, before, touched string }{
		{"a file of no package", pushed + "echo b >>README && " + commitAll, none},
		{"an uncommitted change", pushed + edit, both},
		{"a test", pushed + "echo b >>part/a_test.go && ", "./part"},
		{"a new file below a package", pushed + "mkdir other/testdata && touch other/testdata/new.go && ", "./other"},
		{"a moved file", pushed + "git mv other/a.go README.go && touch other/b.go && " + commitAll, "./other"},
		{"an earlier commit that is not pushed", pushed + edit + commitAll + commitAll, both},
		{"the last commit of a new clone", pushed + edit + commitAll + push, both},
		{"an earlier commit of a new clone", pushed + edit + commitAll + commitAll + push, none},
		{"a base before the change", pushed + edit + commitAll + commitAll + push + "QUORATE_BASE=HEAD~2 ", both},
		{"a base after the change", pushed + edit + commitAll + commitAll + "QUORATE_BASE=HEAD~1 ", none},
		{"an unknown base", pushed + "QUORATE_BASE=0000000 ", all},
		{"a branch without an upstream", commitAll + "git update-ref refs/remotes/origin/HEAD HEAD && " + edit + commitAll + commitAll, both},
		{"no origin", commitAll + edit + commitAll, both},
		{"no earlier commit", commitAll, all},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inProbe(t, threePackages(), tt.before+".ci/select touched '"+all+"' echo", 0, "^"+tt.touched+"\n$")
		})
	}
}

// These use the lists of the project. Each change can break a test that is slow, or only in the release check.
func TestAChangeAffectsTheTestsThatReadIt(t *testing.T) {
	const (
		inCI      = `awk '!/^#/ { print $1, $1, $2 }' .ci/slow-tests`
		inRelease = `awk '!/^#/ { print $4, $3, "shared," $5 }' .ci/release-tests/*`
	)
	for _, tt := range []struct{ changed, lines, affected string }{
		{".ci/unless-old", inCI, "packaging"},
		{"internal/nodes/a.go", inCI, "internal/test/provisionproof"},
		{"internal/test/chaos/a_test.go", inRelease, "slow-model"},
		{"internal/test/provisionproof/a.go", inRelease, "TestLabReplaceOSDs"},
		{"internal/secure/a.go", inRelease, "TestLabHonestScrapesBesideEveryAttack"},
		{"packaging/prometheus/prometheus.yml", inRelease, "TestFixedSeedsGetNoWorse"},
	} {
		t.Run(tt.changed, func(t *testing.T) {
			files := map[string]string{"changes": tt.changed + "\n", "internal/nodes/a.go": "", "internal/test/chaos/a.go": ""}
			inProbe(t, files, "git init -q && "+tt.lines+" | .ci/affected changes", 0, "(?m)^"+tt.affected+"$")
		})
	}
}

func TestALongPackageRunsWholeOnlyForItsOwnChange(t *testing.T) {
	files := threePackages()
	files[".ci/slow-tests"] = "proof the-part third\n"
	const parts = "for part in touched related others; do .ci/select $part './part ./proof ./other' echo; done"

	inProbe(t, files, pushed+"echo b >>part/a.go && "+parts, 0, "^./part\n./proof\n./other\n$")
	inProbe(t, files, pushed+"echo b | tee -a part/a.go >>proof/a_test.go && "+parts, 0, "^./part ./proof\nNo package .*\n./other\n$")
}

func TestEachPackageThatIsNotTouchedHasItsTurnInTheSample(t *testing.T) {
	const packages = " './part ./proof ./other' echo"
	before := pushed + "echo b >>part/a_test.go && "
	inProbe(t, threePackages(), before+".ci/select others"+packages, 0, "^./proof ./other\n$")

	eightSeeds := "for seed in 11 12 13 14 15 16 17 18; do QUORATE_SEED=$seed .ci/select some-others" + packages + "; done | grep -v '^No' | sort"
	inProbe(t, threePackages(), before+eightSeeds, 0, "^./other\n./proof\n$")
}

// slowTests returns a test file. Each line is a test, or a row as TEST/ROW, and the case in which it fails.
func slowTests(lines ...string) string {
	const isSlow = `flag.Lookup("test.short").Value.String() == "false"`
	conditions := map[string]string{
		"":           "false",
		"always":     "true",
		"slow":       isSlow,
		"seed":       `os.Getenv("QUORATE_SEED") == "7"`,
		"slow panic": isSlow + ` && func() bool { panic("fault") }()`,
		"slow hang":  isSlow + ` && func() bool { go panic("test timed out after 1h0m0s"); select {} }()`, // as the alarm of go test does
	}

	text := "package p\nimport (\"flag\"; \"os\"; \"testing\")\nvar _, _ = flag.Lookup, os.Getenv\n"
	for _, line := range lines {
		name, when, _ := strings.Cut(line, " ")
		test, row, _ := strings.Cut(name, "/")
		text += fmt.Sprintf("func %s(t *testing.T) { t.Run(%q, func(t *testing.T) { if %s { t.Fail() } }) }\n", test, row, conditions[when])
	}
	return text
}

func TestASampleFailsOnlyForAFaultOfTheChange(t *testing.T) {
	testkit.Slow(t)
	const old, broken = `probe/p TestA fails on \w+ too`, "the change has broken them"
	for _, tt := range []struct {
		name, before, after string
		code                int
		printed             string
	}{
		{"no fault", slowTests("TestA"), slowTests("TestA"), 0, "^$"},
		{"an old fault", slowTests("TestA slow"), slowTests("TestA slow", "TestB"), 0, old},
		{"a new fault", slowTests("TestA"), slowTests("TestA slow"), 1, broken},
		{"a new fault beside an old one", slowTests("TestA slow", "TestB"), slowTests("TestA slow", "TestB slow"), 1, broken + ":\nprobe/p TestB\n"},
		{"another row", slowTests("TestA/one slow"), slowTests("TestA/two slow"), 1, broken + ":\nprobe/p TestA/two\n"},
		{"an old fault of a quick test", slowTests("TestA always"), slowTests("TestA always"), 1, "FAIL: TestA"},
		{"an old fault of a quick test with this seed", slowTests("TestA seed"), slowTests("TestA seed"), 0, old},
		{"a new fault behind an old panic", slowTests("TestA slow panic", "TestB"), slowTests("TestA slow panic", "TestB always"), 1, "FAIL: TestB"},
		{"a new hang beside an old fault", slowTests("TestA slow", "TestB"), slowTests("TestA slow", "TestB slow hang"), 1, "^$"},
		{"a package that has never compiled", "package p\nfunc (", "package p\nfunc (", 1, "^$"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := map[string]string{
				"go.mod": "module probe\n", ".gitignore": "/bin/\n/after\n", "p/p_test.go": tt.before, "after": tt.after,
				"bin/gotestsum": "#!/bin/sh\nexec go test -json -vet=off \"$@\" >\"$GOTESTSUM_JSONFILE\" 2>&1\n",
			}
			inProbe(t, files, pushed+"cp after p/p_test.go && "+commitAll+"QUORATE_SEED=7 .ci/unless-old bin/gotestsum ./p", tt.code, tt.printed)
		})
	}
}
