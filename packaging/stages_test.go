package packaging

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // without the variables of the stage that runs this test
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

func TestAStageFailsIfItSkipsAllItsTests(t *testing.T) {
	inProbe(t, nil, ".ci/tests-ran echo 'DONE 2 tests, 2 skipped in 1s'", 1, "all were skipped")
	inProbe(t, nil, ".ci/tests-ran echo 'DONE 12 tests, 2 skipped in 1s'", 0)
}

func TestFurtherLabsRunUntilTheDeadline(t *testing.T) {
	testkit.Program(t, "setsid", "util-linux")
	files := map[string]string{
		"p/a_test.go": "func TestLabOfCI(t *T) {\n}\nfunc TestLabRare(t *T) {\n\tlab.Soak(t)\n}\nfunc TestLabLong(t *T) {\n\tlab.Soak(t)\n}\n",
	}

	inProbe(t, files, ".ci/further-labs 9999999999 Long echo", 0,
		`^(-- TestLabRare\n-run \^TestLabRare\$ ./p\n|This stage leaves out TestLabLong.\n){2}$`)
	inProbe(t, files, ".ci/further-labs 9999999999 Long false", 1)
	inProbe(t, files, ".ci/further-labs 1 Long false", 0, `No time was left for TestLabRare in ./p.`)

	// This lab ends with the exit code of timeout.
	files["cut"] = "#!/bin/sh\necho \"{\\\"Action\\\":\\\"$1\\\"}\" >$GOTESTSUM_JSONFILE\nexit 124\n"
	inProbe(t, files, ".ci/further-labs 9999999999 Long ./cut pass", 0, "cut off TestLabRare")
	inProbe(t, files, ".ci/further-labs 9999999999 Long ./cut fail", 1, "cut off TestLabRare")
}
