//go:build linux && (amd64 || arm64) && !static && !goceph

package ceph

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/cheaders"
)

// An error of Run ends the exporter. The loader reads its path at the start of a process, so the test starts itself again.
func TestADamagedLibradosFailsOnlyTheSourcesOfCeph(t *testing.T) {
	const isChild = "QUORATE_TEST_DAMAGED_LIBRADOS"
	if os.Getenv(isChild) == "" {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "librados.so.2"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), isChild+"=1", "LD_LIBRARY_PATH="+dir)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return
	}

	c := New(func(context.Context) (Access, error) { return Access{}, nil }, slog.New(slog.DiscardHandler))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	_, err := c.Ceph(ctx)
	cancel()
	if err == nil || source.Reason(err) != "no_library" || !strings.Contains(err.Error(), "install the package librados2") {
		t.Errorf("a scrape returns %v", err)
	}
	for _, stats := range c.Stats() {
		if s := stats.Status(); !s.Configured || s.Up {
			t.Errorf("want a source that is down, got %+v", s)
		}
	}
	if err := <-ended; err != nil {
		t.Errorf("Run returned %v", err)
	}
}

func TestDeclarationsEqualTheHeaders(t *testing.T) {
	h := cheaders.New("rados/librados.h")
	h.Library(new(librados).library())
	h.Check(t)
}
