package packaging

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// inProbe runs a line of the shell in a directory with our scripts and some files. It checks the exit code, and patterns of the output.
func inProbe(t *testing.T, files map[string]string, line string, code int, patterns ...string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir+"/.ci", os.DirFS("../.ci")); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(os.Environ(), isOfAStage)
	out, err := cmd.CombinedOutput()

	if cmd.ProcessState.ExitCode() != code {
		t.Errorf("%s: %v, want exit code %d:\n%s", line, err, code, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("%s: nothing matches %s:\n%s", line, pattern, out)
		}
	}
}

// isOfAStage returns whether a variable belongs to the make command that runs this test.
func isOfAStage(variable string) bool {
	return regexp.MustCompile(`^(QUORATE_|GOTESTSUM_|MAKE|MFLAGS=)`).MatchString(variable)
}

func TestStagesGoOnAfterAFailureAndEndWithOneReport(t *testing.T) {
	files := map[string]string{
		"Makefile":      "outer:; .ci/stages broken\nbroken:; false\ngood:; cp events $$GOTESTSUM_JSONFILE\n",
		"bin/gotestsum": "#!/bin/sh\necho p TestSlow 9s\n",
		"events": `{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:7: needs \"root\"\n"}
{"Action":"output","Package":"p","Test":"TestB","Output":"    a_test.go:9: runs in another stage\n"}
{"Action":"skip","Package":"p","Test":"TestA"}
{"Action":"skip","Package":"p","Test":"TestB"}
{"Action":"pass","Package":"p","Test":"TestB"}
`,
	}

	inProbe(t, files, ".ci/stages good", 0, `total +\d+:\d\d +passed\n$`)
	inProbe(t, files, ".ci/stages outer good", 1,
		`slowest tests of good\np TestSlow 9s\n`,
		`and why\n +1 needs "root"\n\n`,
		`outer/broken .* FAILED\nouter .* FAILED\ngood .* passed\ntotal .* FAILED\n$`)
}

func TestAGateThatFailsEndsTheRun(t *testing.T) {
	files := map[string]string{"Makefile": "outer:; .ci/stages broken good\nbroken:; false\ngood:; true\n"}

	inProbe(t, files, "QUORATE_GATES='outer broken' .ci/stages outer good", 1,
		`minutes\nouter/broken .* FAILED\nouter .* FAILED\ntotal .* FAILED\n$`)
	inProbe(t, files, "QUORATE_GATES=good .ci/stages good broken good", 1,
		`minutes\ngood .* passed\nbroken .* FAILED\ngood .* passed\ntotal .* FAILED\n$`)
}

// The stage passes only after the other target has begun, and that one would take an hour.
func TestATargetBesideTheStagesEndsWithThem(t *testing.T) {
	testkit.Program(t, "setsid", "util-linux")
	files := map[string]string{"Makefile": "beside:; echo $$$$ >pid; exec sleep 3600\ngood:; until [ -s pid ]; do sleep 0.05; done\n"}

	const ends = `timeout 60 sh -c 'while grep -qs "(sleep) [RS]" /proc/$(cat pid)/stat; do sleep 0.05; done'`
	inProbe(t, files, "QUORATE_BESIDE=beside timeout 60 .ci/stages good && "+ends, 0, `total .* passed\n$`)
}

// commitAll makes the directory of a probe a repository, or adds a commit to it.
const commitAll = "git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm change --allow-empty && "

func TestAStageFailsIfItSkipsAllItsTests(t *testing.T) {
	inProbe(t, nil, ".ci/tests-ran echo 'DONE 2 tests, 2 skipped in 1s'", 1, "all were skipped")
	inProbe(t, nil, ".ci/tests-ran echo 'DONE 12 tests, 2 skipped in 1s'", 0)
}
