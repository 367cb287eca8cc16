package testkit

import (
	"os"
	"path/filepath"
	"testing"
)

func TestABuildRunsOnceWithItsFlagsAndEnvironment(t *testing.T) {
	dir := t.TempDir()
	const fakeGo = "#!/bin/sh\necho \"CGO_ENABLED=$CGO_ENABLED $*\" >>\"$0.log\"\n"
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(fakeGo), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	t.Setenv("TMPDIR", dir)
	t.Setenv("CGO_ENABLED", "0")

	b := &Build{Programs: []string{"quorate", "quorate-lab"}, Flags: []string{"-trimpath"}, Env: []string{"CGO_ENABLED=1"}}
	if got, want := b.Path(t, "quorate"), b.Dir(t)+"/quorate"; got != want {
		t.Errorf("the program is %s, want %s", got, want)
	}

	want := "CGO_ENABLED=1 build -o " + b.Dir(t) + "/ -trimpath " + module + "cmd/quorate " + module + "cmd/quorate-lab\n"
	if got, err := os.ReadFile(filepath.Join(dir, "go.log")); string(got) != want {
		t.Errorf("the calls of go are %q, want %q (%v)", got, want, err)
	}
}
