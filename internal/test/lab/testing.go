package lab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// program is the environment variable by which Setup tells New which program plays a lab's roles.
const program = "QUORATE_LAB_PROGRAM"

// Setup is the first line of TestMain in each package with labs: the test program is also what a lab starts as its
// daemons. The test program ends with the go command that started it, and its labs end with the test program.
func Setup() {
	exe, err := os.Executable()
	switch {
	case len(os.Args) > 1 && os.Args[1] == RoleCommand:
		if err = PlayRole(context.Background(), os.Args[2:]); err == nil {
			os.Exit(0)
		}
	case err == nil:
		err = errors.Join(os.Setenv(program, exe), endWithParent())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Need skips the test in a quick run, and if such a lab cannot run: without root, or without the daemons. With
// QUORATE_LAB=required in the environment, a missing program is a failure.
func Need(t testing.TB, ceph bool) {
	t.Helper()
	testkit.Slow(t)
	testkit.Need(t, requirements(Options{Ceph: ceph}))
}

// TestDir is a new directory for the lab of a test. Paths of sockets below t.TempDir would be too long.
func TestDir() string { return filepath.Join("/var/tmp", "quorate-test-"+rand.Text()[:10]) }

// New starts a lab that is removed with the test. It waits until the machine has enough free cores and memory.
func New(t testing.TB, o Options) *Lab {
	t.Helper()
	if !strings.HasPrefix(t.Name(), "TestLab") {
		t.Fatal("the name of a test with a lab must begin with TestLab: the Makefile runs these apart from other tests")
	}
	Need(t, o.Ceph)
	if o.Self == "" {
		if o.Self = os.Getenv(program); o.Self == "" {
			t.Fatal("TestMain of this package must begin with Setup()")
		}
	}
	o.Dir, o.Queue = TestDir(), !o.NoQueue
	if o.Log == nil {
		o.Log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	began := time.Now()
	l, err := Up(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("lab up in %s", time.Since(began).Round(time.Millisecond))
	t.Cleanup(func() {
		if err := l.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return l
}
