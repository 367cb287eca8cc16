package exporter

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

// bootHandler starts to read the reason for the last boot from the journal, in the background. Its handler only returns the result, so a
// request never starts journalctl.
func (f *Config) bootHandler(s *Sources, node string, log *slog.Logger) privsep.Handler {
	config := bootwatch.Config{Node: node, Root: os.DirFS("/"), Journalctl: bootwatch.Journalctl, Now: time.Now, Log: log}
	if f.StateDir != "" {
		config.StateFile = filepath.Join(f.StateDir, "boot")
	}
	watch := bootwatch.New(config)
	s.Loop(func(ctx context.Context) error { watch.Run(ctx); return nil })
	return handler("the journal", func() (bootwatch.View, error) { return watch.View(context.Background()) })
}
