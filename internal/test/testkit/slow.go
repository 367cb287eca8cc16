package testkit

import "testing"

// Slow skips a test that takes several seconds under -short, which `make test` and `make check` use. `make test-all` runs it.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long: not with -short")
	}
}
