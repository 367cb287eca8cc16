package testkit

import (
	"fmt"
	"strings"
	"testing"
)

// A recordedTest notes how a helper would end a test.
type recordedTest struct {
	testing.TB
	name   string
	result string
}

func (r *recordedTest) Name() string     { return r.name }
func (r *recordedTest) Skip(args ...any) { r.result = "skip: " + fmt.Sprint(args...) }

func (r *recordedTest) Fatalf(format string, args ...any) {
	r.result = "fail: " + fmt.Sprintf(format, args...)
}

func clearTestSettings(t *testing.T) {
	for _, name := range []string{"QUORATE_SLOW", "QUORATE_RELEASE", "QUORATE_LAB", "QUORATE_ONE_IN"} {
		t.Setenv(name, "")
	}
}

func TestASlowTestRunsOnlyIfAskedFor(t *testing.T) {
	clearTestSettings(t)
	plain := &recordedTest{TB: t}
	Slow(plain)
	if !strings.HasPrefix(plain.result, "skip: ") || !strings.Contains(plain.result, "QUORATE_SLOW=1") {
		t.Errorf("a plain run gives %q", plain.result)
	}

	for name, value := range map[string]string{"QUORATE_SLOW": "1", "QUORATE_RELEASE": "1", "QUORATE_LAB": "required"} {
		clearTestSettings(t)
		t.Setenv(name, value)
		if Quick(t) != testing.Short() {
			t.Errorf("with %s=%s, Quick is %t", name, value, Quick(t))
		}
	}
}

func TestAMissingProgramFailsOnlyWhereDaemonsAreRequired(t *testing.T) {
	for setting, want := range map[string]string{
		"":         "skip: needs no-such-daemon: install the Debian package daemons",
		"required": "fail: QUORATE_LAB=required: needs no-such-daemon: install the Debian package daemons",
	} {
		t.Setenv("QUORATE_LAB", setting)
		test := &recordedTest{TB: t}
		Program(test, "no-such-daemon", "daemons")
		if test.result != want {
			t.Errorf("got %q, want %q", test.result, want)
		}
	}
}

// With testing.Short, a slow test would be part of a plain `go test`.
func TestOnlyQuickReadsTheFlagShort(t *testing.T) {
	for _, f := range testCode(t) {
		if strings.Contains(string(f.text), "testing.Short()") && !strings.HasPrefix(f.name, "internal/test/testkit/slow") {
			t.Errorf("%s calls testing.Short: use testkit.Slow or testkit.Quick", f.name)
		}
	}
}
