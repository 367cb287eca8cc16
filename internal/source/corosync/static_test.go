//go:build static

package corosync

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

func TestAStaticBuildReadsOnlyTheConfiguration(t *testing.T) {
	conf := filepath.Join(t.TempDir(), "corosync.conf")
	c := New(conf, slog.New(slog.DiscardHandler))
	if s, err := c.Quorum(t.Context()); err != nil || !s.Standalone {
		t.Errorf("%+v, %v", s, err)
	}
	if err := os.WriteFile(conf, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Quorum(t.Context()); !errors.Is(err, ErrNotBuilt) {
		t.Error(err)
	}
}
