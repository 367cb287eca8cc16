package testkit

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// Quick returns whether a test runs as with a plain `go test`. QUORATE_SLOW asks for the slow tests and the labs, and so do
// QUORATE_RELEASE and QUORATE_LAB=required. The flag -short overrides all three. QUORATE_ONE_IN limits them to a sample of the tests.
func Quick(t testing.TB) bool {
	isAsked := os.Getenv("QUORATE_SLOW") != "" || InReleaseCheck() || areDaemonsRequired()
	return testing.Short() || !isAsked || isLeftOut(t)
}

// Slow skips a test in a quick run. It is for a test that takes a second or more, or starts a daemon.
func Slow(t testing.TB) {
	t.Helper()
	if Quick(t) {
		t.Skip("slow, or starts a daemon: set QUORATE_SLOW=1")
	}
}

// Need skips a test if err says that the machine lacks a program or a right. With QUORATE_LAB=required, as in CI, the test fails.
func Need(t testing.TB, err error) {
	t.Helper()
	switch {
	case err == nil:
	case areDaemonsRequired():
		t.Fatalf("QUORATE_LAB=required: %v", err)
	default:
		t.Skip(err)
	}
}

// Program returns the path of a program of a Debian package. Without the program, the test ends as with Need.
func Program(t testing.TB, name, debianPackage string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Need(t, fmt.Errorf("needs %s: install the Debian package %s", name, debianPackage))
	}
	return path
}

func areDaemonsRequired() bool { return os.Getenv("QUORATE_LAB") == "required" }
