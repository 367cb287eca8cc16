package exporter

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func twinsIn(t *testing.T, dir string) *twinFiles {
	files := &twinFiles{open: func(_ context.Context, i int) (*os.File, error) {
		return os.OpenFile(filepath.Join(dir, fmt.Sprint(i)), os.O_RDWR|os.O_CREATE, 0o600)
	}}
	t.Cleanup(files.close)
	return files
}

func TestASaveThatIsCutOffLeavesTheOneBefore(t *testing.T) {
	dir := t.TempDir()
	files := twinsIn(t, dir)
	for _, text := range []string{"the first and longest", "second", "third"} {
		if err := files.save(t.Context(), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := twinsIn(t, dir).load(t.Context()); string(got) != "third" || err != nil {
		t.Fatalf("got %q, %v", got, err)
	}
	newest := filepath.Join(dir, "1")
	whole, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	for size := 1; size < len(whole); size++ {
		if err := os.WriteFile(newest, whole[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := twinsIn(t, dir).load(t.Context()); string(got) != "second" || err == nil {
			t.Errorf("with %d bytes: got %q, %v", size, got, err)
		}
	}
}

func TestFilesThatWereReadOnlyAreSavedOnceTheyAreWritable(t *testing.T) {
	dir := t.TempDir()
	if err := twinsIn(t, dir).save(t.Context(), []byte("first")); err != nil {
		t.Fatal(err)
	}
	files := twinsIn(t, dir)
	writable := files.open
	files.open = func(_ context.Context, i int) (*os.File, error) {
		return os.OpenFile(filepath.Join(dir, fmt.Sprint(i)), os.O_RDONLY|os.O_CREATE, 0o600)
	}
	if got, err := files.load(t.Context()); string(got) != "first" || err != nil {
		t.Fatalf("got %q, %v", got, err)
	}
	if err := files.save(t.Context(), []byte("second")); err == nil || !strings.Contains(err.Error(), "read-only") {
		t.Errorf("error %v", err)
	}

	files.open = writable
	if err := files.save(t.Context(), []byte("third")); err != nil {
		t.Fatal(err)
	}
	if got, err := twinsIn(t, dir).load(t.Context()); string(got) != "third" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// Not even root can open a running program for writing.
func TestAStateFileThatCannotBeWrittenIsRead(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	file, err := openStateFile(program)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if _, err := file.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
}
