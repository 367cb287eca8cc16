package exporter

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/wait"
)

// diskHandler adds a background function to s that reads the disks, and returns a handler for its last result. journal
// is nil if the journal is not read.
func (f *Config) diskHandler(s *Sources, smartctl, node string, journal *bootwatch.Watch, log *slog.Logger) privsep.Handler {
	disks := hardware.NewDiskReader(smartctl, node)
	disks.LogTo(log)
	if f.StateDir != "" {
		disks.RememberIn(filepath.Join(f.StateDir, "disks"))
	}
	if journal != nil {
		disks.CountErrorsFrom(func() hardware.KernelErrors { return hardware.KernelErrors(journal.DiskErrors()) })
	}

	s.Loop(func(ctx context.Context) error { disks.Run(ctx); return nil })
	return privsep.Handler{Read: func(ctx context.Context) (any, error) { return disks.Disks(ctx) }, Status: disks.Status}
}

// poolHandler adds background functions to s that read the local pools and the root file system, and returns a handler
// for their last results.
func poolHandler(s *Sources, node string) privsep.Handler {
	pools := hardware.NewPoolReader(node)
	root := hardware.NewRootReader()
	s.Loop(func(ctx context.Context) error { pools.Run(ctx); return nil })
	s.Loop(func(ctx context.Context) error { root.Run(ctx); return nil })
	s.Loop(func(ctx context.Context) error { keepProgramCached(ctx); return nil })

	return handler("pools", func() (hardware.Pools, error) {
		all, poolErr := pools.Pools(context.Background())
		state, rootErr := root.State()
		all.Node = node // the first reading of the pools may not have ended
		all.Root = state
		return all, errors.Join(poolErr, rootErr)
	})
}

// keepProgramCached reads the file of this program each minute, until ctx ends. The kernel drops unused code from its
// cache, such as the code that handles errors. If the boot disk dies then, the exporter crashes and cannot report it.
// Unlike locked memory, the cache is still free for guests that need it.
func keepProgramCached(ctx context.Context) {
	for wait.Sleep(ctx, time.Minute) == nil {
		if program, err := os.Open("/proc/self/exe"); err == nil {
			_, _ = io.Copy(io.Discard, program) // a RootReader reports a file system that cannot be read
			_ = program.Close()
		}
	}
}
