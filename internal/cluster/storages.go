package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/human"
)

// Limits from which a storage is a problem or a risk. The first two are those of the alerts StorageFull and StorageNearFull.
const (
	storageFull     = 0.98
	storageNearFull = 0.9
	cephNearFull    = 0.85                // the nearfull ratio of Ceph
	growthHorizon   = 90 * 24 * time.Hour // a storage that is nearly full within this time is a risk
	minHistory      = 7 * 24 * time.Hour  // a shorter history does not show how fast a storage grows
)

// unusableSpace is the free space, in bytes, that a storage can still report when writes fail. For example, ext4 keeps 16 MiB for itself.
const unusableSpace = 32 << 20

// rootStorage is the name of a root file system in alerts.
const rootStorage = "/"

// A Storage is a storage as one node reports it.
type Storage struct {
	Name      string
	Node      string
	Type      string // dir, lvmthin, rbd, …
	Content   string // images, rootdir, backup, …, separated by commas
	Shared    bool
	Available bool
	Size      int64 // Size and Used are in bytes
	Used      int64

	usageUnknown bool
}

func (v Storage) inCeph() bool { return v.Type == "rbd" || v.Type == "cephfs" }

func (v Storage) hasGuestDisks() bool {
	return strings.Contains(v.Content, "images") || strings.Contains(v.Content, "rootdir")
}

// use returns the used fraction, from 0 to 1. It returns 0 for thick LVM: each disk has all its space from the start there, so a full
// storage stops no guest.
func (v Storage) use() float64 {
	if v.Size <= 0 || v.Type == "lvm" {
		return 0
	}
	return float64(v.Used) / float64(v.Size)
}

// hasFreeSpace reports whether guests can still write new data.
func (v Storage) hasFreeSpace() bool { return v.Size-v.Used > unusableSpace }

// A StorageCondition is the state of a storage. A shared storage has one condition for the whole cluster, whose Node is "".
type StorageCondition struct {
	Storage
	Condition
	code    Code     // of its problem or risk, "" if it has none of its own
	missing []string // online nodes on which it is not available
	guests  []Guest  // the guests that run on the nodes in missing and have disks on the storage
}

func (c StorageCondition) title() string {
	if c.Node == "" {
		return "storage " + c.Name
	}
	return "storage " + c.Name + " on " + c.Node
}

// StorageConditions returns the state of each storage, ordered by name and node. It ignores the reports of nodes that are offline or whose
// pvestatd hangs.
func (s State) StorageConditions() (all []StorageCondition) {
	type key struct{ name, node string }
	reports := map[key][]Storage{}
	for _, v := range s.Storages {
		k := key{v.Name, v.Node}
		if v.Shared {
			k.node = ""
		}
		reports[k] = append(reports[k], v)
	}
	for k, of := range reports {
		c := s.storageCondition(of)
		c.Node = k.node
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b StorageCondition) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
	})
	return all
}

// storageCondition judges what the nodes report about one storage.
func (s State) storageCondition(reports []Storage) StorageCondition {
	first := reports[0]
	c := StorageCondition{Storage: Storage{Name: first.Name, Type: first.Type, Content: first.Content, Shared: first.Shared}}

	for _, v := range reports {
		switch n, _ := s.Node(v.Node); {
		case !n.Online || n.Silent:
		case v.Available && v.usageUnknown && c.Available:
			// This report lacks the usage. Another node has already reported the storage as available, and its report may have the usage,
			// so keep that one.
		case v.Available:
			c.Storage = v
		default:
			c.missing = append(c.missing, v.Node)
		}
	}

	c.guests = s.guestsWithDisks(c.Storage, c.missing)
	pool, poolIsBroken := s.brokenPoolOf(first)
	pgsAreUnknown := s.Ceph == nil || s.Ceph.NoPGs
	hasDisksOrBackups := c.hasGuestDisks() || strings.Contains(c.Content, "backup")
	isLossWorse := c.guests != nil && c.hasFreeSpace() // some guests have lost the storage, and the others can still write

	switch {
	case poolIsBroken:
		c.Condition = Condition{Critical, "pool " + pool.Name + " does not work"}
	case c.inCeph() && s.Ceph != nil && s.Ceph.Silent:
		c.Condition = Condition{s.silentCephProblem().Severity, "Ceph does not answer"}
	case c.inCeph() && s.Ceph.isIOBlocked():
		c.Condition = Condition{Critical, "I/O is blocked"}
	case c.inCeph() && s.Ceph.hasCheck(cephhealth.OSDFull):
		c.Condition = Condition{Critical, "writes are blocked"}
	case !s.HasQuorum():
		c.Condition = Condition{Unknown, "unknown"}
	case !c.Shared && s.isOffline(first.Node):
		c.Condition = Condition{Warning, "node is offline"}
	case c.use() > storageFull && c.hasGuestDisks() && !isLossWorse:
		c.code = StorageFull
		c.Condition = Condition{Critical, "full"}
	case c.missing != nil:
		c.code = StorageUnavailable
		c.Condition = Condition{Warning, "not available"}
		if c.guests != nil {
			c.code = GuestStorageLost
			c.Severity = Critical
		}
		if c.Available {
			c.Text += " on " + human.ShortList(c.missing)
		}
	case s.isInFullPool(first): // Proxmox VE does not show it yet
		c.Condition = Condition{Critical, "full"}
	case c.inCeph() && s.Ceph.hasCheck(cephhealth.PoolFull): // the health check does not name the pool
		c.Condition = Condition{Warning, "a pool in Ceph is full"}
	case !c.Available, c.inCeph() && pgsAreUnknown:
		c.Condition = Condition{Unknown, "unknown"}
	case c.use() > storageNearFull && hasDisksOrBackups:
		c.code = StorageNearFull
		c.Condition = Condition{Warning, "nearly full"}
	case c.usageUnknown:
		c.Condition = Condition{Unknown, "usage unknown"}
	default:
		c.Condition = Condition{OK, "available"}
	}
	return c
}

// storageProblems returns the problems of storages and root file systems that are full or not available.
func (s State) storageProblems() (all []Problem) {
	for _, p := range s.storageFindings() {
		if p.Code != StorageNearFull {
			all = append(all, p)
		}
	}
	return all
}

// storageFindings returns both the problems and the risks of storages and root file systems. The risks have the code StorageNearFull.
func (s State) storageFindings() (all []Problem) {
	for _, c := range s.StorageConditions() {
		n, _ := s.Node(c.Node)
		p := Problem{Code: c.code, Severity: c.Severity, Subject: c.title(), otherSubjects: append(c.missing, c.Node), object: c.Name}

		switch {
		case c.code == "":
			continue
		case c.code == StorageUnavailable:
			p.Text = c.title() + " is " + c.Text
		case c.code == GuestStorageLost:
			guestsHave := human.Count(len(c.guests), "running guest") + human.Plural(len(c.guests), " has", " have")
			p.Text = fmt.Sprintf("%s is %s, and %s disks there", c.title(), c.Text, guestsHave)
			p.Guests = c.guests
			p.Next = "such guests hang or get I/O errors, and HA does not move them"
			p.otherAlerts = []Code{StorageUnavailable}
			if c.inCeph() {
				p.otherAlerts = append(p.otherAlerts, CephNodeCutOff)
			}
		case c.Type == "dir" && c.Size == n.RootSize:
			// A directory storage with the same size as the root file system lies on that file system. rootFindings reports it.
			continue
		default:
			p.Text = fmt.Sprintf("%s is %s: %.0f %% of %s are used", c.title(), c.Text, 100*c.use(), human.Size(c.Size))
		}
		if c.code == StorageFull {
			p.Next = "guests stop when they write and no space is left"
		}
		all = append(all, p)
	}

	return append(all, s.rootFindings()...)
}

// RootOf returns the root file system of a node. Proxmox VE counts the blocks that ext4 reserves for root as free, so the share
// from the node's exporter counts if it is higher.
func (s State) RootOf(n Node) Storage {
	measured := int64(s.RootUse[n.Name] * float64(n.RootSize))
	return Storage{Name: rootStorage, Node: n.Name, Size: n.RootSize, Used: max(n.RootUsed, measured)}
}

// rootFindings returns the problems and risks of root file systems that are full or nearly full.
func (s State) rootFindings() (all []Problem) {
	for _, n := range s.Nodes {
		use := s.RootOf(n).use()
		p := Problem{Code: StorageNearFull, Severity: Warning, Subject: n.Name, object: rootStorage}
		word := "nearly full"
		if use > storageFull {
			p.Code = StorageFull
			p.Severity = Critical
			word = "full"
		}
		p.Text = fmt.Sprintf("the root file system of %s is %s: %.0f %% of %s are used", n.Name, word, 100*use, human.Size(n.RootSize))
		if n.Online && use > storageNearFull {
			all = append(all, p)
		}
	}
	return all
}

// A Growth is the used space of a storage on Ceph over time.
type Growth struct {
	Storage string
	Times   []float64 // Unix times
	Used    []float64 // bytes at these times
	Size    float64
}

// risks returns a risk if the storage is nearly full, or will be within growthHorizon at its past rate of growth.
func (g Growth) risks() []Problem {
	p := Problem{Code: StorageGrowth, Severity: Warning, Subject: "storage " + g.Storage, object: g.Storage}
	switch left, ok := fullIn(g.Times, g.Used, g.Size*cephNearFull); {
	case !ok || left > growthHorizon:
		return nil
	case left <= 0:
		p.Text = fmt.Sprintf("storage %s on Ceph is more than %.0f %% full", g.Storage, cephNearFull*100)
	default:
		p.Text = fmt.Sprintf("storage %s on Ceph will be %.0f %% full in %s, at the rate of the last weeks",
			g.Storage, cephNearFull*100, human.Duration(left))
	}
	return []Problem{p}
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
