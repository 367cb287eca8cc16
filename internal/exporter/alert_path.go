package exporter

import (
	"context"
	"log/slog"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/source"
)

// WatchVariable is the environment variable with the path of the alertpath.Settings. `quorate connect` sets it in the unit, and not in the
// file of flags, so that an exporter that a person starts with those flags sends nothing.
const WatchVariable = "QUORATE_WATCH"

// readWatchSettings returns the zero value without a valid file, because the metrics and the page work without it.
func (p *Program) readWatchSettings(log *slog.Logger) (settings alertpath.Settings) {
	if p.WatchFile == "" {
		return settings
	}

	text, err := source.ReadFile(p.WatchFile)
	if err == nil {
		settings, err = alertpath.ParseSettings(text)
	}
	if err != nil {
		log.Error("cannot read the addresses for a fault of the monitoring", "file", p.WatchFile, "err", err)
	}
	return settings
}

// watchAlertPath starts to watch Prometheus and Alertmanager. It returns nil on a node without the user's own Prometheus, because the
// pagers watch each other.
func (p *Program) watchAlertPath(src *Sources, settings alertpath.Settings, exporterID uint32, log *slog.Logger) *alertpath.Watch {
	isRemote := p.Sources.IsRemote()
	if !isRemote && !p.hasOwnPrometheus() {
		return nil
	}

	cfg := alertpath.Config{Settings: settings, ExporterID: exporterID, IsOnNode: !isRemote, Log: log}
	if p.hasOwnPrometheus() {
		cfg.Prometheus = p.Prometheus
	}
	// The default directory is that of a run by hand, which must not miss the Prometheus of an earlier one.
	if p.StateDirGiven || !isRemote {
		cfg.Record = src.alertPath
	}

	w := alertpath.New(cfg)
	src.Loop(func(ctx context.Context) error { w.Run(ctx); return nil })
	return w
}

// monitoringDisk returns the source for the file system of a directory, or nil for "". The first run of `quorate connect` creates that
// directory after the start of the exporter, so an error is no fault.
func monitoringDisk(dir string, log *slog.Logger) func(context.Context) (collector.DiskSpace, bool) {
	if dir == "" {
		return nil
	}

	flight := source.NewFlight[collector.DiskSpace](source.NewStats("disk", nil), 0)
	read := func() (collector.DiskSpace, error) {
		var stat unix.Statfs_t
		err := unix.Statfs(dir, &stat)
		block := uint64(stat.Bsize)
		return collector.DiskSpace{Used: (stat.Blocks - stat.Bfree) * block, Available: stat.Bavail * block}, err
	}
	return func(ctx context.Context) (collector.DiskSpace, bool) {
		space, err := flight.Do(ctx, read)
		if err != nil {
			log.Debug("the free space of Prometheus is unknown", "dir", dir, "err", err)
		}
		return space, err == nil
	}
}
