package testkit

import (
	"slices"
	"strconv"
	"testing"
)

func TestSampleDependsOnlyOnCommitSeedAndTest(t *testing.T) {
	t.Setenv("QUORATE_SEED", "")
	all := make([]int, 1000)
	for i := range all {
		all[i] = i
	}
	first := Sample(t, all, 10)
	if again := Sample(t, all, 10); len(first) != 10 || !slices.Equal(first, again) {
		t.Errorf("one commit gave %v and %v", first, again)
	}
	t.Run("another test", func(t *testing.T) {
		if slices.Equal(first, Sample(t, all, 10)) {
			t.Errorf("it also got %v", first)
		}
	})
	t.Setenv("QUORATE_SEED", "7")
	if slices.Equal(first, Sample(t, all, 10)) {
		t.Errorf("QUORATE_SEED has no effect on %v", first)
	}
}

func TestEachSeedRunsOneTestOfAGroupAndEachTestHasItsTurn(t *testing.T) {
	clearTestSettings(t)
	t.Setenv("QUORATE_LAB", "required")
	Slow(t) // for -short

	group := []string{"TestA", "TestB", "TestC"}
	turns := map[string]int{}
	for seed := range 20 {
		t.Setenv("QUORATE_SEED", strconv.Itoa(seed))
		var running []string
		for _, name := range group {
			test := &recordedTest{TB: t, name: name}
			InTurn(test, 1, group...)
			if test.result == "" {
				running = append(running, name)
				turns[name]++
			}
		}
		if len(running) != 1 {
			t.Errorf("seed %d runs %v", seed, running)
		}
	}

	if len(turns) != len(group) {
		t.Errorf("the turns are %v", turns)
	}
}

func TestSeedsInARowRunEachSlowTestOfASampleOnce(t *testing.T) {
	clearTestSettings(t)
	t.Setenv("QUORATE_LAB", "required")
	Slow(t) // for -short

	runs := func(name string) (n int) {
		for seed := range 3 {
			t.Setenv("QUORATE_SEED", strconv.Itoa(seed))
			test, subtest := &recordedTest{TB: t, name: name}, &recordedTest{TB: t, name: name + "/9.2"}
			Slow(test)
			Slow(subtest)
			if test.result != subtest.result {
				t.Errorf("%s gets %q, but its subtest %q", name, test.result, subtest.result)
			}
			if test.result == "" {
				n++
			}
		}
		return n
	}

	for oneIn, want := range map[string]int{"3": 1, "": 3} {
		t.Setenv("QUORATE_ONE_IN", oneIn)
		for _, name := range []string{"TestA", "TestB", "TestC", "TestD"} {
			if got := runs(name); got != want {
				t.Errorf("with QUORATE_ONE_IN=%s, three seeds run %s %d times", oneIn, name, got)
			}
		}
	}
}
