//go:build linux && (amd64 || arm64) && !static

package clib

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestALibraryWorksAsSoonAsItIsInstalled(t *testing.T) {
	gcc := testkit.Program(t, "gcc", "gcc")
	var twice func(int32) int32
	library := Library{File: t.TempDir() + "/libprobe.so.1", Package: "libprobe1", Functions: []Function{Func("twice", &twice)}}

	install := func(source string) {
		t.Helper()
		compile := exec.CommandContext(t.Context(), gcc, "-shared", "-nostdlib", "-fPIC", "-x", "c", "-o", library.File, "-")
		compile.Stdin = strings.NewReader(source)
		if out, err := compile.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	wantError := func(cause string) {
		t.Helper()
		text := fmt.Sprint(library.Load())
		if !strings.Contains(text, cause) || !strings.HasSuffix(text, "; install the package libprobe1") {
			t.Fatalf("got %q, want %q and the package", text, cause)
		}
	}

	wantError("No such file")
	install("int older(void) { return 0; }")
	wantError("undefined symbol: twice")
	install("int elsewhere(void); int twice(int n) { return elsewhere(); }")
	wantError("undefined symbol: elsewhere")

	install("int twice(int n) { return 2 * n; }")
	if err := library.Load(); err != nil {
		t.Fatal(err)
	}
	if got := twice(-21); got != -42 {
		t.Errorf("twice(-21) is %d", got)
	}
}
