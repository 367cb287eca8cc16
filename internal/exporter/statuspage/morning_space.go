package statuspage

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/text/human"
)

const (
	// minSpaceLines is the number of storages that the card lists even if they have no forecast and no fault.
	minSpaceLines = 3
	// poolGrowthHorizon is how far the alert CephPoolGrowth looks ahead. It is the only forecast for the pools of Ceph, and gives no date.
	poolGrowthHorizon = 5 * 24 * time.Hour
	// noForecast is the time until a storage is full if it has no forecast. Such a storage sorts last.
	noForecast = time.Duration(math.MaxInt64)
)

// A space is a storage, a root file system or a pool of Ceph, with its forecast.
type space struct {
	name     string
	severity cluster.Severity
	used     float64 // from 0 to 1
	fullIn   time.Duration
	forecast string // fullIn in words; "" with noForecast
}

// spaceCard lists the storages in the order in which they become full. Those without a forecast follow, the fullest first.
func spaceCard(s cluster.State, latest history.Latest) card {
	c := card{Title: "Storage that is full first", Tab: "storages", Severity: cluster.Info}
	all, unknown := spaces(s, latest)
	if all == nil || !s.HasQuorum() {
		c.setUnknown()
		return c
	}

	slices.SortStableFunc(all, func(a, b space) int { return cmp.Or(cmp.Compare(a.fullIn, b.fullIn), cmp.Compare(b.used, a.used)) })
	for i, v := range all {
		if i >= minSpaceLines && v.forecast == "" && !isFault(v.severity) {
			continue
		}

		text := fmt.Sprintf("%.0f %% used", 100*v.used)
		if v.forecast != "" {
			text += ", " + v.forecast
		}
		c.add(v.severity, v.name, text)
		c.Severity = cluster.Worst(c.Severity, v.severity)
	}

	c.Answer = all[0].name + ": " + all[0].forecast
	if all[0].forecast == "" {
		c.Answer = "no forecast; the fullest is " + all[0].name
	}

	switch {
	case latest.Full == nil || latest.WithTrend == nil || latest.GrowingPools == nil:
		c.Note = needsPrometheus(s, "Forecasts")
	case len(latest.WithTrend) == 0:
		c.Note = "Forecasts need two days of data."
	default:
		c.Note = "From the growth of the last two days."
	}
	if unknown != nil {
		c.Note += " Unknown: " + human.ShortList(unknown) + "."
	}
	return c
}

// spaces returns what can become full, and the names of the storages whose usage is unknown.
func spaces(s cluster.State, latest history.Latest) (all []space, unknown []string) {
	if s.Storages == nil {
		unknown = append(unknown, "all except the root disks")
	}
	for _, n := range s.Nodes {
		if !n.Online {
			unknown = append(unknown, "storages of "+n.Name)
		}
	}

	for _, u := range verdict.StorageUsages(s) {
		_, isGrowingPool := latest.GrowingPools[u.Name]
		switch {
		case !u.Known:
			unknown = append(unknown, storageName(u))
		case u.InCeph && isGrowingPool: // skipped, because the next loop lists the Ceph pool of the same name
		default:
			all = append(all, storageSpace(s, u, latest))
		}
	}

	for _, pool := range slices.Sorted(maps.Keys(latest.GrowingPools)) {
		all = append(all, space{
			name:     "Ceph pool " + pool,
			severity: cluster.Warning,
			used:     latest.GrowingPools[pool],
			fullIn:   poolGrowthHorizon,
			forecast: "may be full in 5 days",
		})
	}
	return all, unknown
}

func storageSpace(s cluster.State, u verdict.StorageUsage, latest history.Latest) space {
	v := space{name: storageName(u), severity: u.Severity, used: u.Used, fullIn: noForecast}
	seconds, grows := latest.Full[u.Node+"/"+u.Name]
	switch {
	case u.IsFull:
		v.fullIn = 0
		v.forecast = "full now"
	case grows:
		v.fullIn = time.Duration(seconds) * time.Second
		v.forecast = "full in " + human.RoundedDuration(v.fullIn)
	}

	isItsAlert := func(a cluster.Alert) bool {
		return a.Code == cluster.StorageGrowth && a.Detail == u.Name && a.Node == u.Node
	}
	if s.Pager != nil && slices.ContainsFunc(s.Pager.Alerts, isItsAlert) {
		v.severity = cluster.Worst(v.severity, cluster.Warning)
	}
	return v
}

func storageName(u verdict.StorageUsage) string {
	switch {
	case u.IsRoot():
		return "root disk of " + u.Node
	case u.Node != "":
		return u.Name + " on " + u.Node
	}
	return u.Name
}
