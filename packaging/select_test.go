package packaging

import (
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
		{".ci/select", inCI, "packaging"},
		{"provision/internal/op/gate_backups.go", inCI, "internal/test/provisionproof"},
		{"alerts/core.yaml", inCI, "internal/test/chaos"},
		{"internal/nodes/a.go", inCI, "internal/test/provisionproof"},
		{"internal/operation/a.go", inCI, "internal/test/provisionproof"},
		{"internal/notify/a.go", inCI, "provision/connect/stack"},
		{"internal/test/chaos/a_test.go", inRelease, "slow-model"},
		{"internal/test/provisionproof/a.go", inRelease, "TestLabReplaceOSDs"},
		{"internal/secure/a.go", inRelease, "TestLabHonestScrapesBesideEveryAttack"},
		{"packaging/prometheus/prometheus.yml", inRelease, "TestFixedSeedsGetNoWorse"},
	} {
		t.Run(tt.changed, func(t *testing.T) {
			files := map[string]string{"changes": tt.changed + "\n"}
			for _, dir := range []string{"nodes", "notify", "operation", "test/chaos"} {
				files["internal/"+dir+"/a.go"] = ""
			}
			inProbe(t, files, "git init -q && "+tt.lines+" | .ci/affected changes", 0, "(?m)^"+tt.affected+"$")
		})
	}
}

func TestAChangeOfSharedCodeTouchesEachPackage(t *testing.T) {
	const parts = "for part in touched others; do .ci/select --shared $part './part ./proof ./other' echo; done"

	inProbe(t, threePackages(), pushed+"echo b >>other/a.go && "+parts, 0, "^./part ./proof ./other\nNo package .*\n$")
	inProbe(t, threePackages(), pushed+"echo b >>part/a.go && "+parts, 0, "^./part ./proof\n./other\n$")
}

// With a sample that the commit chooses, a change could fail for the fault of another one.
func TestTheSampleOfCIIsTheSameForEachCommit(t *testing.T) {
	commands := commandsOf(t, "long-sample", "labs-sample", "race-sample")
	if n := strings.Count(commands, "QUORATE_SEED=${QUORATE_SEED:-1} "); n != 3 {
		t.Errorf("%d of three stages have the fixed seed:\n%s", n, commands)
	}

	const sample = ".ci/select some-others './part ./proof ./other' echo"
	inProbe(t, threePackages(), pushed+"echo b >>part/a_test.go && "+sample, 0, "^./proof\n$")
}
