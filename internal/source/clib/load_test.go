//go:build linux && (amd64 || arm64) && !static

package clib

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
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

func TestASmallStackIsAnErrorAndNoCrash(t *testing.T) {
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_STACK, &before); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_STACK, &syscall.Rlimit{Cur: 512 << 10, Max: before.Max}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setrlimit(syscall.RLIMIT_STACK, &before) }() // it had this limit before

	if err := (Library{File: "libc.so.6"}).Load(); !strings.Contains(fmt.Sprint(err), "ulimit -s") {
		t.Errorf("got %v", err)
	}
}
