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

// bootHandler adds a background function to s, which reads the reason for the last boot from the journal. It returns a handler that only
// serves the stored result, so a request never starts journalctl.
func (f *Config) bootHandler(s *Sources, node string, log *slog.Logger) privsep.Handler {
	config := bootwatch.Config{Node: node, Root: os.DirFS("/"), Journalctl: bootwatch.Journalctl, Now: time.Now, Log: log}
	if f.StateDir != "" {
		config.StateFile = filepath.Join(f.StateDir, "boot")
	}
	watch := bootwatch.New(config)
	s.Loop(func(ctx context.Context) error { watch.Run(ctx); return nil })
	return handler("the journal", func() (bootwatch.View, error) { return watch.View(context.Background()) })
}
