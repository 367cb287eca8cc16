package preflight

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

func cephVersion(r *run) {
	const at = "spec.ceph.release"
	c := r.spec.Ceph
	major := r.spec.PVE.Major
	usual := spec.DefaultCeph(major)
	all := spec.CephReleases()
	use := "write release: " + usual.Name

	i := slices.IndexFunc(all, func(release spec.CephRelease) bool { return release.Name == c.Release })
	if _, isLater := spec.LaterCeph(c.Release); isLater {
		r.add(Warning, at, "check the name with `pveceph help install` on a node", "Ceph %s is newer than this quorate, and not tested with it", c.Release)
		return
	}
	if i < 0 {
		r.add(Error, at, use, "there is no Ceph release %q", c.Release)
		return
	}

	release := all[i]
	ended := !release.End.IsZero() && r.Now.After(release.End)
	end := release.End.Format(time.DateOnly)
	supported := slices.Contains(release.PVE, major)
	switch {
	case !supported && ended:
		r.add(Error, at, use, "the support for Ceph %s ended on %s, and Proxmox VE %d has no packages for it", c.Release, end, major)
	case !supported:
		r.add(Error, at, use, "Proxmox VE %d has no packages for Ceph %s", major, c.Release)
	case ended && c.Release == usual.Name:
		r.add(Warning, at, "plan the upgrade to the next major release of Proxmox VE", "the support for Ceph %s ended on %s, and Proxmox VE %d has no newer release", c.Release, end, major)
	case ended:
		r.add(Error, at, use, "the support for Ceph %s ended on %s", c.Release, end)
	}
}

func monsOdd(r *run) {
	const at, fix = "spec.ceph.monitors", "use 3 monitors, or 5 in a large cluster"
	switch n := len(r.spec.Ceph.Monitors); {
	case n < 3:
		r.add(Error, at, fix, "with %s, the loss of one stops Ceph", human.Count(n, "monitor"))
	case n%2 == 0:
		r.add(Error, at, fix, "%d monitors survive no more failures than %d monitors", n, n-1)
	case n > 5:
		r.add(Warning, at, fix, "%d monitors are slower than 5, and not safer", n)
	}
}

func mgrStandby(r *run) {
	if len(r.spec.Ceph.Managers) < 2 {
		r.add(Warning, "spec.ceph.managers", "use at least two nodes", "Ceph has no standby manager: metrics, balancer and autoscaler stop if the manager fails")
	}
}

// countOSDHosts returns the number of nodes with OSDs.
func (r *run) countOSDHosts() int {
	n := 0
	for _, node := range r.spec.Nodes {
		if len(node.OSDs) > 0 {
			n++
		}
	}
	return n
}

// forEachReplicatedPool calls f for each replicated pool, with its path in the file. That includes the metadata pool of an erasure code,
// if apply is known to create it.
func (r *run) forEachReplicatedPool(f func(p spec.Pool, at string)) {
	for i, p := range r.spec.Ceph.Pools {
		at := fmt.Sprintf("spec.ceph.pools[%d]", i)
		if p.Erasure == nil {
			f(p, at)
		} else if r.Facts != nil && !r.poolExists(p) {
			f(spec.Pool{Name: p.Name + "-metadata", Size: cmp.Or(p.Size, 3), MinSize: cmp.Or(p.MinSize, 2)}, at)
		}
	}
}

// spreadsOverHosts returns whether a pool has the failure domain host. An import that has not read the rules has none.
func spreadsOverHosts(p spec.Pool) bool { return cmp.Or(p.FailureDomain, "host") == "host" }

func poolSize(r *run) {
	hosts := r.countOSDHosts()
	r.forEachReplicatedPool(func(p spec.Pool, at string) {
		if spreadsOverHosts(p) && hosts > 0 && p.Size > hosts {
			r.add(Error, at+".size", fmt.Sprintf("write size: %d, or add OSDs on more nodes", hosts),
				"pool %s needs %d nodes with OSDs for its copies, but there %s only %d: it would never become active+clean",
				p.Name, p.Size, human.Plural(hosts, "is", "are"), hosts)
		}
		if p.Size < 3 {
			r.add(Warning, at+".size", "write size: 3", "pool %s has only %d %s: a second failure during recovery causes data loss or stops the pool",
				p.Name, p.Size, human.Plural(p.Size, "copy", "copies"))
		}
	})
}

func poolMinSize(r *run) {
	r.forEachReplicatedPool(func(p spec.Pool, at string) {
		switch {
		case p.MinSize < 2:
			r.add(Error, at+".minSize", "write minSize: 2", "pool %s with min_size %d accepts writes with a single copy: if this disk fails, the data is lost", p.Name, p.MinSize)
		case p.MinSize > p.Size:
			r.add(Error, at+".minSize", fmt.Sprintf("write minSize: %d", max(2, p.Size-1)), "pool %s has min_size %d, but only %d %s: it would never work",
				p.Name, p.MinSize, p.Size, human.Plural(p.Size, "copy", "copies"))
		case p.MinSize == p.Size:
			r.add(Warning, at+".minSize", fmt.Sprintf("write minSize: %d", max(2, p.Size-1)), "pool %s stops if one of its %d copies is missing, for example when a node reboots", p.Name, p.Size)
		}
	})
}

func ecFits(r *run) {
	hosts := r.countOSDHosts()
	for i, p := range r.spec.Ceph.Pools {
		if p.Erasure == nil || !spreadsOverHosts(p) || hosts == 0 {
			continue
		}
		at := fmt.Sprintf("spec.ceph.pools[%d].erasure", i)
		k, m := p.Erasure.K, p.Erasure.M
		switch {
		case k+m > hosts:
			r.add(Error, at, fmt.Sprintf("use k + m of at most %d, or failureDomain: osd", hosts), "pool %s needs %d + %d = %d nodes with OSDs, but there %s only %d",
				p.Name, k, m, k+m, human.Plural(hosts, "is", "are"), hosts)
		case m == 1:
			r.add(Warning, at, "use m: 2 with more nodes, or a pool with copies", "pool %s survives only one failure, and accepts writes after it: a second failure then causes data loss", p.Name)
		case k+m == hosts:
			r.add(Warning, at, "add a node", "pool %s uses all %d nodes with OSDs: after a node fails, Ceph cannot restore the redundancy until this node is back", p.Name, hosts)
		}
	}
}

// warnOfSimilarRacks warns about two rack names that differ only in case or in separators, and so probably mean the same rack.
func warnOfSimilarRacks(r *run) {
	separators := strings.NewReplacer("-", "", "_", "", ".", "")
	first := map[string]string{}
	for i, n := range r.spec.Nodes {
		key := strings.ToLower(separators.Replace(n.Rack))
		if other, seen := first[key]; !seen {
			first[key] = n.Rack
		} else if other != n.Rack {
			r.add(Warning, fmt.Sprintf("spec.nodes[%d].rack", i), "write "+other+" if it is the same rack",
				"%s and %s are two racks for Ceph, so each can get a copy of the same data", other, n.Rack)
		}
	}
}

func racksFit(r *run) {
	warnOfSimilarRacks(r)
	racks := len(r.Spec.Racks())
	for i, p := range r.spec.Ceph.Pools {
		if p.FailureDomain != "rack" {
			continue
		}
		// If the pool exists although the cluster file has no racks, its racks were created by hand. The step "ceph-pools" checks those
		// racks when it plans a change of the pool.
		if racks == 0 && r.poolExists(p) {
			continue
		}

		at := fmt.Sprintf("spec.ceph.pools[%d].failureDomain", i)
		if racks < p.Places() {
			r.add(Error, at, "add rack: to the nodes, or write failureDomain: host",
				"pool %s needs %s with OSDs, but the nodes are in %d: it would never become active+clean", p.Name, human.Count(p.Places(), "rack"), racks)
			continue
		}
		for _, n := range r.spec.Nodes {
			if n.Rack == "" && len(n.OSDs) > 0 {
				r.add(Error, at, "add rack: to this node", "%s is in no rack, so its OSDs would get no data of pool %s", n.Name, p.Name)
			}
		}
	}
}

func (r *run) poolExists(p spec.Pool) bool {
	if r.Facts == nil {
		return false
	}
	return slices.ContainsFunc(r.Facts.Ceph.Pools.Or(nil), func(existing pve.Pool) bool {
		return existing.Name == p.Name || existing.Name == p.Name+"-data" // Proxmox VE gives an erasure-coded pool this suffix
	})
}

// Limits for the number of placement groups per OSD. maxPGs is the default of mon_max_pg_per_osd, above which Ceph refuses to create a
// pool.
const (
	minPGs    = 50
	maxPGs    = 250
	targetPGs = 100
)

func pgTarget(r *run) {
	osds := spec.CountOSDs(r.spec.Nodes...)
	pools := r.spec.Ceph.Pools
	filesystems := r.spec.Ceph.Filesystems
	if osds == 0 || len(pools) == 0 {
		return
	}

	// Count the copies of all placement groups. The pool .mgr always exists, and has one placement group with three copies.
	copies := 3
	for _, p := range pools {
		if p.Erasure == nil {
			copies += p.PGNum * p.Size
		} else {
			copies += p.PGNum*(p.Erasure.K+p.Erasure.M) + 32*p.Size // plus the replicated metadata pool that Proxmox VE adds
		}
	}
	for _, f := range filesystems {
		copies += 3 * (f.PGNum + f.PGNum/4) // a data pool, and a metadata pool with a quarter of its placement groups
	}

	// The advice assumes three copies, and the same pg_num for all pools.
	pgsPerPool := max(1, osds*targetPGs/3/(len(pools)+len(filesystems)))
	fix := fmt.Sprintf("use about pgNum: %d", floorPowerOfTwo(pgsPerPool))
	if len(pools) > 1 {
		fix += fmt.Sprintf(" for each of the %d pools", len(pools))
	}

	const at = "spec.ceph.pools"
	switch perOSD := copies / osds; {
	case perOSD > maxPGs:
		r.add(Error, at, fix, "%d placement groups per OSD are too many: Ceph creates no pool above %d", perOSD, maxPGs)
	case perOSD > 2*targetPGs:
		r.add(Warning, at, fix, "%d placement groups per OSD are many: about %d are recommended, and the number grows when a node fails", perOSD, targetPGs)
	case perOSD < minPGs:
		r.add(Warning, at, fix, "%s per OSD %s few: with less than %d the disks fill unevenly",
			human.Count(perOSD, "placement group"), human.Plural(perOSD, "is", "are"), minPGs)
	}
}

// floorPowerOfTwo returns the largest power of two up to n.
func floorPowerOfTwo(n int) int { return 1 << (bits.Len(uint(n)) - 1) }

func pgPowerOfTwo(r *run) {
	for i, p := range r.spec.Ceph.Pools {
		if p.PGNum > 0 && p.PGNum != floorPowerOfTwo(p.PGNum) {
			low := floorPowerOfTwo(p.PGNum)
			r.add(Warning, fmt.Sprintf("spec.ceph.pools[%d].pgNum", i), fmt.Sprintf("write pgNum: %d or %d", low, 2*low), "pool %s has %d placement groups, which is not a power of two: some placement groups become twice as large as others", p.Name, p.PGNum)
		}
	}
}

func autoscaler(r *run) {
	pools := map[string][]string{} // by mode
	for _, p := range r.spec.Ceph.Pools {
		pools[p.Autoscale] = append(pools[p.Autoscale], p.Name)
	}
	if on := pools["on"]; len(on) > 0 {
		r.add(Info, "spec.ceph.pools", "write autoscale: off to keep your pgNum", "Ceph can change the pgNum of %s, because the autoscaler is on", strings.Join(on, ", "))
	}
	if warn := pools["warn"]; len(warn) > 0 {
		r.add(Info, "spec.ceph.pools", "write autoscale: off to keep your pgNum without a warning", "Ceph shows the warning POOL_TOO_MANY_PGS as long as %s contains little data", strings.Join(warn, ", "))
	}
}

func rbdCache(r *run) {
	_, given := r.spec.Ceph.Config["client"]["rbd_cache"]
	usesWriteback := slices.ContainsFunc(r.spec.Guests, func(g spec.Guest) bool {
		return slices.ContainsFunc(g.Disks, func(d spec.Disk) bool { return d.Cache == "writeback" })
	})
	if given && !usesWriteback {
		r.add(Info, "spec.ceph.config.client.rbd_cache", "write cache: writeback for the disks of the guests", "rbd_cache has no effect on guests: QEMU uses the cache mode of the disk")
	}
}
