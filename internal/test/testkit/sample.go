package testkit

import (
	"hash/fnv"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Sample returns n of all, in order. The choice depends on the commit and on the name of the
// test: a second run repeats it, and the tests of one run do not all choose the same. QUORATE_SEED replaces the commit.
func Sample[T any](t testing.TB, all []T, n int) []T {
	t.Helper()
	return sample(t, t.Name(), all, n)
}

// InTurn skips a test unless it is among the n of its group that the seed chooses. The group has the names of tests that overlap.
// Only CI, which sets QUORATE_LAB=required, takes this sample. The release check runs all.
func InTurn(t testing.TB, n int, group ...string) {
	t.Helper()
	if !slices.Contains(group, t.Name()) {
		t.Fatalf("add %s to its group %v", t.Name(), group)
	}

	Slow(t)
	if areDaemonsRequired() && !InReleaseCheck() && !slices.Contains(sample(t, group[0], group, n), t.Name()) {
		t.Skip("not in the sample of this seed: run it with QUORATE_SLOW=1")
	}
}

// isLeftOut reports whether QUORATE_ONE_IN=N leaves out a slow test. The seed chooses one in N, and N seeds in a row choose each once.
func isLeftOut(t testing.TB) bool {
	n, err := strconv.ParseUint(os.Getenv("QUORATE_ONE_IN"), 10, 64)
	if err != nil || n == 0 {
		return false
	}
	test, _, _ := strings.Cut(t.Name(), "/")
	return hashOf([]byte(test))%n != seedOf(t)%n
}

// sample makes the same choice for the same key.
func sample[T any](t testing.TB, key string, all []T, n int) (some []T) {
	t.Helper()
	if n >= len(all) {
		return all
	}
	seed := seedOf(t)
	t.Logf("%d of %d with QUORATE_SEED=%d", n, len(all), seed)
	picked := rand.New(rand.NewPCG(seed, hashOf([]byte(key)))).Perm(len(all))[:n]
	slices.Sort(picked)
	for _, i := range picked {
		some = append(some, all[i])
	}
	return some
}

// seedOf returns QUORATE_SEED, or else derives a seed from the current commit. Outside a git repository that is 0.
func seedOf(t testing.TB) uint64 {
	if seed, err := strconv.ParseUint(os.Getenv("QUORATE_SEED"), 10, 64); err == nil {
		return seed
	}

	commit, err := exec.CommandContext(t.Context(), "git", "rev-parse", "HEAD").Output()
	if err != nil {
		return 0
	}
	return hashOf(commit)
}

func hashOf(data []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(data) // never fails
	return h.Sum64()
}
