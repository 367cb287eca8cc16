package exporter

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

// watchJournal adds a background function to s, which reads the reason for the last boot from the journal. The returned Watch only
// serves the stored result, so a request never starts journalctl.
func (f *Config) watchJournal(s *Sources, node string, log *slog.Logger) *bootwatch.Watch {
	config := bootwatch.Config{Node: node, Root: os.DirFS("/"), Journalctl: bootwatch.Journalctl, Now: time.Now, Log: log}
	if f.StateDir != "" {
		config.StateFile = filepath.Join(f.StateDir, "boot")
	}
	watch := bootwatch.New(config)
	s.Loop(func(ctx context.Context) error { watch.Run(ctx); return nil })
	return watch
}
