package exporter

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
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
