package testkit

import (
	"os"
	"testing"
)

// InReleaseCheck returns whether QUORATE_RELEASE is set, as in `make release-check`. Each test that asks, also through ReleaseOnly,
// Effort or InTurn, must be in a list of .ci/release-tests.
func InReleaseCheck() bool { return os.Getenv("QUORATE_RELEASE") != "" }

// ReleaseOnly skips a test or a subtest that is too long for CI.
func ReleaseOnly(t testing.TB) {
	t.Helper()
	if !InReleaseCheck() {
		t.Skip("a part of `make release-check`: set QUORATE_RELEASE=1")
	}
}

// Effort is the factor for the size of a sample: 5 in the release check, and 1 elsewhere.
func Effort() int {
	if InReleaseCheck() {
		return 5
	}
	return 1
}
