package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/human"
)

// Limits from which the growth of a storage is a risk.
const (
	cephNearFull  = 0.85                // the nearfull ratio of Ceph
	growthHorizon = 90 * 24 * time.Hour // a storage that is nearly full within this time is a risk
	minHistory    = 7 * 24 * time.Hour  // a shorter history does not show how fast a storage grows
)

// A StorageCondition is the state of a storage. A shared storage has one condition for the whole cluster, whose Node is "".
type StorageCondition struct {
	cluster.Storage
	Condition
	code    cluster.Code    // of its problem or risk, "" if it has none of its own
	missing []string        // online nodes on which it is not available
	hangsOn []string        // silent nodes that probably wait for it
	guests  []cluster.Guest // the guests that run on the nodes in missing and hangsOn, and have disks on the storage
}

func (c StorageCondition) title() string {
	if c.Node == "" {
		return "storage " + c.Name
	}
	return "storage " + c.Name + " on " + c.Node
}

// runningGuestsHave returns the start of a sentence about the guests, such as "2 running guests have".
func runningGuestsHave(count int) string {
	return human.Count(count, "running guest") + human.Plural(count, " has", " have")
}

// StorageConditions returns the state of each storage, ordered by name and node. It ignores the reports of nodes that are offline or
// silent.
func StorageConditions(s cluster.State) (all []StorageCondition) {
	type key struct{ name, node string }
	reports := map[key][]cluster.Storage{}
	for _, v := range s.Storages {
		k := key{v.Name, v.Node}
		if v.Shared {
			k.node = ""
		}
		reports[k] = append(reports[k], v)
	}
	for k, of := range reports {
		c := storageCondition(s, of)
		c.Node = k.node
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b StorageCondition) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), human.CompareNames(a.Node, b.Node))
	})
	return all
}

// storageCondition judges what the nodes report about one storage.
func storageCondition(s cluster.State, reports []cluster.Storage) StorageCondition {
	first := reports[0]
	c := StorageCondition{Storage: cluster.Storage{Name: first.Name, Type: first.Type, Content: first.Content, Shared: first.Shared}}

	for _, v := range reports {
		switch n, _ := s.Node(v.Node); {
		case !n.Online || n.Silent, s.IsHiddenBySAN(v):
		case v.Available && v.UsageUnknown && c.Available:
			// This report lacks the usage. Another node has already reported the storage as available, and its report may have the usage,
			// so keep that one.
		case v.Available:
			c.Storage = v
		default:
			c.missing = append(c.missing, v.Node)
		}
	}

	c.guests = guestsWithDisks(s, c.Storage, unexcusedNodes(s, cluster.GuestStorageLost, c))
	c.addHang(s, reports)
	isMissing := c.missing != nil
	if c.guests == nil { // no excuse of a storage covers the guests that need it
		c.missing = unexcusedNodes(s, cluster.StorageUnavailable, c)
	}
	object := normal.Object{Storage: first.Name}
	if !first.Shared {
		object.Node = first.Node
	}
	pool, poolIsBroken := brokenPoolOf(s, first)
	pgsAreUnknown := s.Ceph == nil || s.Ceph.NoPGs
	isLossWorse := c.guests != nil && c.HasFreeSpace() // some guests have lost the storage, and the others can still write

	switch {
	case poolIsBroken:
		c.Condition = Condition{cluster.Critical, "pool " + pool.Name + " does not work"}
	case c.InCeph() && s.Ceph != nil && s.Ceph.Silent:
		c.Condition = Condition{silentCephProblem(s).Severity, "Ceph does not answer"}
	case c.InCeph() && isIOBlocked(s.Ceph):
		c.Condition = Condition{cluster.Critical, "I/O is blocked"}
	case c.InCeph() && s.Ceph.HasCheck(cephhealth.OSDFull):
		c.Condition = Condition{cluster.Critical, "writes are blocked"}
	case !s.HasQuorum():
		c.Condition = Condition{cluster.Unknown, "unknown"}
	case !c.Shared && s.IsOffAsUsual(first.Node):
		c.Condition = Condition{cluster.Info, "node is shut down"}
	case !c.Shared && s.IsOffline(first.Node):
		c.Condition = Condition{cluster.Warning, "node is offline"}
	case c.hangsOn != nil:
		c.code = cluster.GuestStorageLost
		c.Condition = Condition{cluster.Critical, "probably hangs"}
	case s.IsAboveLimit(cluster.StorageFull, object, c.UsedFraction()) && c.HasGuestDisks() && !isLossWorse:
		c.code = cluster.StorageFull
		c.Condition = Condition{cluster.Critical, "full"}
	case c.missing != nil:
		c.code = cluster.StorageUnavailable
		c.Condition = Condition{cluster.Warning, "not available"}
		if c.guests != nil {
			c.code = cluster.GuestStorageLost
			c.Severity = cluster.Critical
		}
		if c.Available {
			c.Text += " on " + human.ShortList(c.missing)
		}
	case isInFullPool(s, first): // Proxmox VE does not show it yet
		c.Condition = Condition{cluster.Critical, "full"}
	case c.InCeph() && s.Ceph.HasCheck(cephhealth.PoolFull): // the health check does not name the pool
		c.Condition = Condition{cluster.Warning, "a pool in Ceph is full"}
	case !c.Available && (isMissing || s.Excuses(cluster.StorageUnavailable, object)): // each node that lacks it is excused
		c.Condition = Condition{cluster.Info, "not available, as usual"}
	case !c.Available, c.InCeph() && pgsAreUnknown:
		c.Condition = Condition{cluster.Unknown, "unknown"}
	case s.IsAboveLimit(cluster.StorageNearFull, object, c.UsedFraction()) && c.CanFillUp():
		c.code = cluster.StorageNearFull
		c.Condition = Condition{cluster.Warning, "nearly full"}
	case c.UsageUnknown:
		c.Condition = Condition{cluster.Unknown, "usage unknown"}
	default:
		c.Condition = Condition{cluster.OK, "available"}
	}
	return c
}

// unexcusedNodes returns the nodes in c.missing for which an alert is not excused.
func unexcusedNodes(s cluster.State, code cluster.Code, c StorageCondition) (nodes []string) {
	for _, node := range c.missing {
		if !s.Excuses(code, normal.Object{Storage: c.Name, Node: node}) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// storageProblems returns the problems of storages and root file systems that are full or not available.
func storageProblems(s cluster.State) (all []cluster.Problem) {
	for _, p := range storageFindings(s) {
		if p.Code != cluster.StorageNearFull {
			all = append(all, p)
		}
	}
	return all
}

// storageFindings returns both the problems and the risks of storages and root file systems. The risks have the code StorageNearFull.
func storageFindings(s cluster.State) (all []cluster.Problem) {
	for _, c := range StorageConditions(s) {
		n, _ := s.Node(c.Node)
		p := cluster.Problem{
			Code:          c.code,
			Severity:      c.Severity,
			Subject:       c.title(),
			OtherSubjects: slices.Concat(c.missing, c.hangsOn, []string{c.Node}),
			Object:        c.Name,
			Used:          c.UsedFraction(),
		}

		switch {
		case c.code == "":
			continue
		case c.code == cluster.StorageUnavailable:
			p.Text = c.title() + " is " + c.Text
		case c.hangsOn != nil:
			p.Text = c.hangText()
			p.Guests = c.guests
			p.Next = "if it does, these guests hang, and HA does not move them"
			p.OtherAlerts = []cluster.Code{cluster.StorageUnavailable}
		case c.code == cluster.GuestStorageLost:
			p.Text = fmt.Sprintf("%s is %s, and %s disks there", c.title(), c.Text, runningGuestsHave(len(c.guests)))
			p.Guests = c.guests
			p.Next = "such guests hang or get I/O errors, and HA does not move them"
			p.OtherAlerts = []cluster.Code{cluster.StorageUnavailable}
			if c.InCeph() {
				p.OtherAlerts = append(p.OtherAlerts, cluster.CephNodeCutOff)
			}
		case c.Type == "dir" && c.Size == n.RootSize:
			// A directory storage with the same size as the root file system lies on that file system. rootFindings reports it.
			continue
		default:
			p.Text = fmt.Sprintf("%s is %s: %.0f %% of %s are used", c.title(), c.Text, 100*c.UsedFraction(), human.Size(c.Size))
		}
		if c.code == cluster.StorageFull {
			p.Next = "guests stop when they write and no space is left"
		}
		all = append(all, p)
	}

	return append(all, rootFindings(s)...)
}

// rootFindings returns the problems and risks of root file systems that are full or nearly full.
func rootFindings(s cluster.State) (all []cluster.Problem) {
	for _, n := range s.Nodes {
		use := s.RootOf(n).UsedFraction()
		p := cluster.Problem{Code: cluster.StorageNearFull, Severity: cluster.Warning, Subject: n.Name, Object: cluster.RootStorage, Used: use}
		object := normal.Object{Storage: cluster.RootStorage, Node: n.Name}
		isFull := s.IsAboveLimit(cluster.StorageFull, object, use)
		word := "nearly full"
		if isFull {
			p.Code = cluster.StorageFull
			p.Severity = cluster.Critical
			word = "full"
		}
		p.Text = fmt.Sprintf("the root file system of %s is %s: %.0f %% of %s are used", n.Name, word, 100*use, human.Size(n.RootSize))
		if n.Online && (isFull || s.IsAboveLimit(cluster.StorageNearFull, object, use)) {
			all = append(all, p)
		}
	}
	return all
}

// growthRisks returns a risk if the storage is nearly full, or will be within growthHorizon at its past rate of growth.
func growthRisks(g cluster.Growth) []cluster.Problem {
	p := cluster.Problem{Code: cluster.StorageGrowth, Severity: cluster.Warning, Subject: "storage " + g.Storage, Object: g.Storage}
	switch left, ok := nearFullIn(g); {
	case !ok || left > growthHorizon:
		return nil
	case left <= 0:
		p.Text = fmt.Sprintf("storage %s on Ceph is more than %.0f %% full", g.Storage, cephNearFull*100)
	default:
		p.Text = fmt.Sprintf("storage %s on Ceph will be %.0f %% full in %s, at the rate of the last weeks",
			g.Storage, cephNearFull*100, human.Duration(left))
	}
	return []cluster.Problem{p}
}

// nearFullIn returns the time until a storage on Ceph is nearly full. It follows the space that is left below the limit, which other pools
// take too. A new OSD hides that trend, so the storage's own growth counts if it leaves less time.
func nearFullIn(g cluster.Growth) (left time.Duration, ok bool) {
	if len(g.Sizes) == 0 {
		return 0, false
	}

	excess := make([]float64, len(g.Used))
	for i, used := range g.Used {
		excess[i] = used - g.Sizes[i]*cephNearFull
	}
	byAll, isByAll := fullIn(g.Times, excess, 0)
	byOwn, isByOwn := fullIn(g.Times, g.Used, g.Sizes[len(g.Sizes)-1]*cephNearFull)
	if isByOwn && (!isByAll || byOwn < byAll) {
		return byOwn, true
	}
	return byAll, isByAll
}

// fullIn returns the time until the used bytes reach a limit, at the rate of their regression line. ok is false if the history is too
// short, or if the line does not rise.
func fullIn(times, used []float64, limit float64) (left time.Duration, ok bool) {
	last := len(times) - 1
	switch {
	case last < 1:
		return 0, false
	case used[last] >= limit:
		return 0, true
	case times[last]-times[0] < minHistory.Seconds():
		return 0, false
	}

	// Least squares, with the time as x and the used bytes as y.
	var sumX, sumY, sumXX, sumXY float64
	for i := range times {
		x := times[i] - times[last]
		sumX += x
		sumY += used[i]
		sumXX += x * x
		sumXY += x * used[i]
	}

	n := float64(len(times))
	rate := (n*sumXY - sumX*sumY) / (n*sumXX - sumX*sumX) // bytes per second
	seconds := (limit - used[last]) / rate
	const century = 100 * 365 * 24 * 3600 // more does not fit into a time.Duration
	return time.Duration(seconds) * time.Second, rate > 0 && seconds < century
}
