package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func wantFiles(t *testing.T, dir string, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, e.Name()+"="+string(text))
	}
	if !slices.Equal(got, want) {
		t.Errorf("files %q, want %q", got, want)
	}
}

func TestAWriteDuringAnotherOneKeepsBothFiles(t *testing.T) {
	dir := t.TempDir()
	err := Replace(filepath.Join(dir, "a"), func(f *os.File) error {
		_, err := f.WriteString("first")
		return errors.Join(err, Write(filepath.Join(dir, "b"), []byte("second"), 0o644))
	})
	if err != nil {
		t.Fatal(err)
	}
	wantFiles(t, dir, "a=first", "b=second")
}

func TestAFailedWriteLeavesOnlyTheOldFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a")
	if err := Write(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}

	full := errors.New("the disk is full")
	err := Replace(path, func(f *os.File) error {
		_, err := f.WriteString("ne")
		return errors.Join(err, full)
	})
	if !errors.Is(err, full) {
		t.Errorf("error %v", err)
	}
	wantFiles(t, dir, "a=old")
}

func TestTemporaryFilesOfKilledProcessesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	for name, age := range map[string]time.Duration{".quorate-1.tmp": 2 * time.Hour, ".quorate-2.tmp": 0, ".quorate-notes": 2 * time.Hour} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, time.Time{}, time.Now().Add(-age))); err != nil {
			t.Fatal(err)
		}
	}

	if err := Write(filepath.Join(dir, "a"), []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	wantFiles(t, dir, ".quorate-2.tmp=", ".quorate-notes=", "a=new")

	RemoveLeftovers(dir)
	wantFiles(t, dir, ".quorate-notes=", "a=new")
}
