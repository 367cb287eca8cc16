package statuspage

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

const (
	// minSpaceLines is the number of storages that the card lists even if they have no forecast and no fault.
	minSpaceLines = 3
	// poolGrowthHorizon is how far the alert CephPoolGrowth looks ahead. The alert also finds a growth that began today, but gives no date.
	poolGrowthHorizon = 5 * 24 * time.Hour
	// noForecast is the time until a storage is full if it has no forecast. Such a storage sorts last.
	noForecast = time.Duration(math.MaxInt64)
)

// A space is a storage, a root file system, a pool of Ceph or a file system of a guest, with its forecast.
type space struct {
	name     string
	link     string
	severity cluster.Severity
	used     float64 // from 0 to 1
	fullIn   time.Duration
	forecast string // fullIn in words; "" with noForecast
}

// spaceCard lists the storages in the order in which they become full. Those without a forecast follow, the fullest first.
func spaceCard(s cluster.State, latest history.Latest, containers []containerSpace, ofGuests ...space) card {
	c := card{Title: "What fills up next", Tab: "storages", Severity: cluster.Info, links: map[string]string{}}
	all, unknown := spaces(s, latest)
	if all == nil || !s.HasQuorum() {
		c.setUnknown()
		return c
	}

	all = append(all, ofGuests...)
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
		c.links[v.name] = v.link
		c.Severity = cluster.Worst(c.Severity, v.severity)
	}

	// A fault must not be hidden behind forecasts that are months away.
	slices.SortStableFunc(c.lines[1:], func(a, b verdict.Line) int { return urgency(a.Severity) - urgency(b.Severity) })

	c.Answer = all[0].name + ": " + all[0].forecast
	switch {
	case all[0].forecast != "":
	case s.Remote:
		c.Title = "Fullest storage"
		c.Answer = all[0].name + ": " + c.lines[0].Text
	default:
		c.Answer = "no forecast; the fullest is " + all[0].name
	}
	c.addContainers(containers)

	switch {
	case latest.Full == nil || latest.WithTrend == nil || latest.PoolUsed == nil || latest.PoolFull == nil || latest.GrowingPools == nil:
		c.Note = needsPrometheus(s, "Forecasts")
	case len(latest.WithTrend) == 0:
		c.Note = "Forecasts need two days of data."
	default:
		c.Note = growthNote(latest)
	}
	if unknown != nil {
		c.Note = strings.TrimSpace(c.Note + " Unknown: " + human.ShortList(unknown) + ".")
	}
	return c
}

func growthNote(latest history.Latest) string {
	if latest.IsTrendOfWeeks {
		return "From the growth of up to two weeks."
	}
	return "From the growth of the last two days."
}

// guestSpaces returns the file systems of guests that have a forecast or a fault. nearlyFullContainers has the faults of containers.
func guestSpaces(s cluster.State, guests []verdict.GuestCondition, load loads, latest history.Latest) (all []space) {
	for _, g := range guests {
		for _, f := range fileSystemsOf(s, g, load, latest) {
			isListed := f.fullIn > 0
			if f.severity != "" {
				isListed = g.Kind == pve.KindVM
			}
			if isListed {
				usage := verdict.StorageUsage{Severity: cmp.Or(f.severity, cluster.Info), Used: f.Share(), IsFull: f.severity == cluster.Critical}
				v := newSpace(g.Guest.String()+" "+f.MountPoint, usage, f.fullIn)
				v.link = guestLink(g.ID())
				all = append(all, v)
			}
		}
	}
	return all
}

// spaces returns what can become full, and the names of the storages whose usage is unknown.
func spaces(s cluster.State, latest history.Latest) (all []space, unknown []string) {
	if s.Storages == nil {
		unknown = append(unknown, "all except the root disks")
	}
	for _, n := range s.Nodes {
		if !n.Online && !s.IsOffAsUsual(n.Name) {
			unknown = append(unknown, "storages of "+n.Name)
		}
	}

	pools := poolSpaces(s, latest)
	for _, u := range verdict.StorageUsages(s) {
		pool, hasPool := pools[poolOf(s, u.Name)]
		switch {
		case !u.Known:
			unknown = append(unknown, storageName(u))
		case hasPool && urgency(pool.severity) <= urgency(u.Severity): // the line of its pool stands for it
		default:
			all = append(all, storageSpace(s, u, latest))
		}
	}

	for _, name := range slices.Sorted(maps.Keys(pools)) {
		all = append(all, pools[name])
	}
	return append(all, fullOSDs(s)...), unknown
}

// fullOSDs returns the OSDs that are full or nearly full. One of them stops the writes of a pool that still has space on others.
func fullOSDs(s cluster.State) (all []space) {
	for _, o := range osdsByID(s) {
		if fill := verdict.FillCondition(s.Ceph, o); fill.Severity != "" {
			usage := verdict.StorageUsage{Severity: fill.Severity, Used: s.Ceph.Fill.Used[o.ID], IsFull: fill.Severity == cluster.Critical}
			all = append(all, newSpace(osdName(o)+" on "+o.Node, usage, 0))
		}
	}
	return all
}

// poolOf returns the pool with the data of an RBD storage in the cluster's own Ceph, or "" for any other storage.
func poolOf(s cluster.State, storage string) string {
	if s.Failover == nil {
		return ""
	}
	config := s.Failover.Storages[storage]
	if config.Type != "rbd" || !config.InOwnCeph() {
		return ""
	}
	return cmp.Or(config.DataPool, config.Pool, "rbd")
}

// poolSpaces returns the Ceph pools that have a forecast or a fault, by name.
func poolSpaces(s cluster.State, latest history.Latest) map[string]space {
	pools := map[string]space{}
	for name, used := range latest.PoolUsed {
		u := verdict.PoolUsage(s, name, used)
		v := newSpace("Ceph pool "+name, u, latest.PoolFull[name])
		v.link = address{pool: name}.String()

		growsFast := latest.GrowingPools[name] > 0
		if growsFast || hasSpaceAlert(s, cluster.CephPoolNearFull, u) {
			v.severity = cluster.Worst(v.severity, cluster.Warning)
		}
		if growsFast && v.fullIn > poolGrowthHorizon {
			v.fullIn = poolGrowthHorizon
			v.forecast = "may be full in 5 days"
		}

		if v.forecast != "" || isFault(v.severity) {
			pools[name] = v
		}
	}
	return pools
}

func storageSpace(s cluster.State, u verdict.StorageUsage, latest history.Latest) space {
	v := newSpace(storageName(u), u, latest.Full[u.Node+"/"+u.Name])
	v.link = address{storage: u.Name, node: u.Node}.String()
	if u.IsRoot() {
		v.link = nodeLink(u.Node)
	}
	if hasSpaceAlert(s, cluster.StorageGrowth, u) {
		v.severity = cluster.Worst(v.severity, cluster.Warning)
	}
	return v
}

// newSpace returns a space that is full in secondsLeft. 0 means that it has no forecast.
func newSpace(name string, u verdict.StorageUsage, secondsLeft float64) space {
	v := space{name: name, severity: u.Severity, used: u.Used, fullIn: noForecast}
	switch {
	case u.IsFull:
		v.fullIn = 0
		v.forecast = "full now"
	case secondsLeft > 0:
		v.fullIn = time.Duration(secondsLeft) * time.Second
		v.forecast = fullInText(secondsLeft)
	}
	return v
}

// hasSpaceAlert reports whether the pager has an alert about a storage or a pool.
func hasSpaceAlert(s cluster.State, code cluster.Code, u verdict.StorageUsage) bool {
	return s.AlertState != nil && slices.ContainsFunc(s.AlertState.Alerts, func(a cluster.Alert) bool {
		return a.Code == code && a.Detail == u.Name && a.Node == u.Node
	})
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
