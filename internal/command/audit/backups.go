package audit

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/promtext"
)

const backupsTimeout = 20 * time.Second

// A GuestBackup says what is known about the newest backup of a guest.
type GuestBackup struct {
	Guest     string    `json:"guest"` // such as vm:100
	GuestName string    `json:"guestName,omitempty"`
	State     string    `json:"state"` // such as verified, stored or task OK
	Storage   string    `json:"storage,omitempty"`
	Time      time.Time `json:"time,omitzero"`
}

// readNodeMetrics returns the metrics of the exporter of each node. One that cannot be read has none; the state reports that.
func readNodeMetrics(ctx context.Context, set nodes.Set, names []string) []collector.MetricSet {
	ctx, cancel := context.WithTimeout(ctx, backupsTimeout)
	defer cancel()

	all, _ := parallel.Map(names, func(node string) (collector.MetricSet, error) {
		shell := set.Shell(node)
		process, err := shell.Run(ctx, nodes.ExporterProcess())
		if err != nil {
			return nil, nil
		}
		out, err := nodes.FindExporter(ctx, shell, process.Stdout).ReadAll(ctx)
		if err != nil {
			return nil, nil
		}
		families, _ := promtext.Parse(out.Stdout)
		return families, nil
	})
	return all
}

// checkBackups adds what some exporters know about the backups. It ignores the exporters of other clusters.
func (r *Report) checkBackups(s cluster.State, exporters []collector.MetricSet) {
	for _, metrics := range exporters {
		seen := metrics.ClusterState(s.At)
		if _, hasNode := seen.Node(s.SourceNode); hasNode && seen.Name == s.Name {
			s.Backups.Add(seen.Backups)
		}
	}
	isPBS := func(v cluster.Storage) bool { return v.Type == "pbs" }
	if len(s.Backups.ByGuest) == 0 && !slices.ContainsFunc(s.Storages, isPBS) {
		return
	}

	for _, storage := range slices.Sorted(maps.Keys(s.Backups.Read)) {
		if reason := s.Backups.Read[storage]; pbs.Reason(reason).IsFailure() {
			r.notRead("the backups on %s (%s); `quorate check` shows why", storage, reason)
		}
	}

	r.BackupNote = s.BackupNote()
	for _, g := range s.Guests {
		if g.Template {
			continue
		}
		b := s.BackupOf(g, time.Time{})
		r.Backups = append(r.Backups, GuestBackup{Guest: g.ID().String(), GuestName: g.Name, State: b.State.String(), Storage: b.Storage, Time: b.At()})
		r.addBackupFindings(s, g)
	}
}

func (r *Report) addBackupFindings(s cluster.State, g pve.Guest) {
	for _, b := range s.Backups.ByGuest[g.ID()] {
		if s.BackupSeverity(g, b) == cluster.Warning {
			r.add(b.Alert(), g.ID().String(), "%s: %s", cluster.GuestOf(g), b.Sentence(s.At))
		}
	}
}

// writeBackups writes the guests in each state, the best first.
func (r *Report) writeBackups(b *strings.Builder) {
	if r.BackupNote == "" {
		return
	}

	b.WriteString("\nThe newest backup of each guest (`-o json` has the times)\n")
	for _, state := range slices.Backward(cluster.BackupStates()) {
		var guests []string
		for _, g := range r.Backups {
			if g.State == state.String() {
				guests = append(guests, g.Guest+operation.Brackets(g.GuestName))
			}
		}
		if guests != nil {
			fmt.Fprintf(b, "  %s, %s: %s\n", state, human.Count(len(guests), "guest"), human.ShortList(guests))
		}
	}
	b.WriteString(r.BackupNote + "\n")
}
