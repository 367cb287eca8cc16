package exporter

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
)

// addFailoverHandlers adds the handlers for the failover forecast. The configurations of guests stay in the root process, because they can
// contain passwords. The web process gets only the names of volumes, bridges and devices.
func (f *PVEConfig) addFailoverHandlers(all map[privsep.Request]privsep.Handler, node string) {
	files := &pve.FailoverFiles{}
	config := handler("pmxcfs", pve.FromFiles(f.Etc, files.Read)) // never called concurrently
	local := source.NewFlight[map[string]bool](source.NewStats("the needs of guests", nil), 0)
	all[readFailoverStamp] = handler("pmxcfs", pve.FromFiles(f.Etc, pve.ReadFailoverStamp))
	all[readFailoverConfig] = config
	all[readLocalNeeds] = privsep.Handler{Read: func(ctx context.Context) (any, error) {
		c, err := config.Read(ctx)
		if err != nil {
			return nil, err
		}
		return local.Do(ctx, func() (map[string]bool, error) { return c.(pve.FailoverConfig).LocalNeeds(node, os.DirFS("/")), nil })
	}}
}

// openFailover opens the source of the failover forecast. It uses a separate API client, because its requests can fail while the API of
// this node works: another node may be down, or the token may lack a privilege that only the forecast needs. With the collectors' client,
// such errors would mark the API as failing.
func (f *PVEConfig) openFailover(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) error {
	client, err := f.Client(ctx, root, slog.New(slog.DiscardHandler))
	if client == nil {
		return err
	}
	w := watch.NewFailoverWatch(watch.FailoverSources{
		Members: privsep.NewRemote[pve.Members](root, "pmxcfs", readMembers).Read,
		Stamp:   privsep.NewRemote[uint64](root, "pmxcfs", readFailoverStamp).Read,
		Config:  privsep.NewRemote[pve.FailoverConfig](root, "pmxcfs", readFailoverConfig).Read,
		Local:   privsep.NewRemote[map[string]bool](root, "pmxcfs", readLocalNeeds).Read,
		API:     client,
		Now:     time.Now,
		Log:     source.NewChangeLog(log, "a part of the forecast is unknown", "the forecast reads all nodes again"),
	})
	s.Loop(w.Run)
	s.Failover = w.Failover
	return nil
}
