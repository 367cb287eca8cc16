package spec

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// ceph describes the daemons, options, pools and file systems of Ceph.
func (i *importer) ceph() {
	f := i.inventory.Ceph
	c := &i.c.Spec.Ceph
	if len(f.Global.Or(nil)) == 0 {
		return
	}

	c.Release = i.cephRelease()
	c.Monitors = i.daemonNodes(f.Mons.Or(nil))
	c.Managers = i.daemonNodes(f.Mgrs.Or(nil))
	c.MDS = i.daemonNodes(f.MDSs.Or(nil))

	c.Config = map[string]map[string]Value{}
	for _, s := range f.Config.Or(nil) {
		section := s.Who()
		if !cephSection.MatchString(section) || !cephOption.MatchString(s.Name) || s.Value == "" || hasControl(string(s.Value)) {
			i.omit("Ceph option %s %s", section, s.Name)
			continue
		}
		if c.Config[section] == nil {
			c.Config[section] = map[string]Value{}
		}
		c.Config[section][s.Name] = Value(s.Value)
	}

	i.osds()
	i.pools()
	c.Pools = keepValid(i, "spec.ceph.pools", c.Pools,
		func(p Pool) string { return "pool " + p.Name },
		func(s *Spec, list []Pool) { s.Ceph.Pools = list })
	c.Filesystems = keepValid(i, "spec.ceph.filesystems", c.Filesystems,
		func(f Filesystem) string { return "file system " + f.Name },
		func(s *Spec, list []Filesystem) { s.Ceph.Filesystems = list })
}

// cephRelease returns the release that the monitors run, or "" if it is not known or they run several.
func (i *importer) cephRelease() string {
	var names []string
	for _, d := range i.inventory.Ceph.Mons.Or(nil) {
		if name := ReleaseOfDaemon(d); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	switch len(names) {
	case 0:
		i.omit("the release of Ceph: no monitor reports a known version")
		return ""
	case 1:
		return names[0]
	}
	i.omit("the release of Ceph: the monitors run %s", strings.Join(names, " and "))
	return ""
}

// daemonNodes returns the nodes that run one of the daemons. Proxmox VE names a daemon after its node, so the name counts as well as the
// host.
func (i *importer) daemonNodes(daemons []pve.CephDaemon) []string {
	return slices.DeleteFunc(i.c.NodeNames(), func(node string) bool {
		return !slices.ContainsFunc(daemons, func(d pve.CephDaemon) bool { return d.Host == node || d.Name == node })
	})
}

// pools describes the pools and the file systems of Ceph. Proxmox VE creates two Ceph pools for each file system and for each erasure-coded
// pool, and each such pair becomes one entry in the file.
func (i *importer) pools() {
	f := i.inventory.Ceph
	c := &i.c.Spec.Ceph
	all := f.Pools.Or(nil)
	named := func(name string) (pve.Pool, bool) {
		return find(all, func(p pve.Pool) bool { return p.Name == name })
	}

	done := map[string]bool{} // pools that belong to a file system or to an erasure-coded pool
	for _, fs := range f.Filesystems.Or(nil) {
		done[fs.MetadataPool] = true
		done[fs.DataPool] = true
		data, _ := named(fs.DataPool)
		c.Filesystems = append(c.Filesystems, Filesystem{Name: fs.Name, PGNum: max(data.PGNum, 8)})

		meta, _ := named(fs.MetadataPool)
		for _, p := range []pve.Pool{data, meta} {
			i.omitOwnRule(p)
			if p.Name != "" && p.Size != 3 {
				i.omit("the size of pool %s: it has %d copies", p.Name, p.Size)
			}
		}
	}

	for _, p := range all {
		base, isData := strings.CutSuffix(p.Name, "-data")
		meta, ok := named(base + "-metadata")
		if !p.Erasure() || !isData || !ok {
			continue
		}

		done[p.Name] = true
		done[meta.Name] = true
		e := i.erasureOf(p)
		if e == nil {
			i.omit("pool %s: its erasure code cannot be read; that needs `ceph osd dump` over SSH", base)
			continue
		}

		pool := i.pool(p)
		pool.Name = base
		pool.Size = meta.Size
		pool.MinSize = meta.MinSize
		pool.Erasure = e
		c.Pools = append(c.Pools, pool)
		i.omitOwnRule(meta)
	}

	for _, p := range all {
		switch {
		case done[p.Name]:
		case strings.HasPrefix(p.Name, "."):
			i.omitOwnRule(p)
		case p.Erasure():
			i.omit("pool %s: an erasure-coded pool that was not created by Proxmox VE", p.Name)
		default:
			c.Pools = append(c.Pools, i.pool(p))
		}
	}

	if i.inventory.Layout.Rules.Err() != nil && len(c.Pools) > 0 {
		i.omit("failureDomain and deviceClass of the pools, and their other settings: that needs `ceph` over SSH")
	}
}

// erasureOf returns the code of an erasure-coded pool, or nil if it is not known. The size of such a pool is k+m. Its min_size does not
// show k: it is 3 for both 3+1 and 2+2, and the user can change it.
func (i *importer) erasureOf(p pve.Pool) *Erasure {
	if k, known := i.inventory.Ceph.DataChunks.Or(nil)[p.Name]; known {
		return &Erasure{K: k, M: p.Size - k}
	}
	if p.Size == 3 { // Ceph requires a k of at least 2, so only one code has this size
		return &Erasure{K: 2, M: 1}
	}
	return nil
}

// pool describes a pool without its erasure code.
func (i *importer) pool(p pve.Pool) Pool {
	out := Pool{Name: p.Name, Size: p.Size, MinSize: p.MinSize, PGNum: p.PGNum, Autoscale: p.Autoscale}
	for _, a := range []string{"rgw", "cephfs", "rbd"} {
		if _, ok := p.Applications[a]; ok {
			out.Application = a
		}
	}
	if options := i.inventory.Layout.PoolOptions.Or(nil)[p.Name]; len(options) > 0 {
		i.omit("other settings of pool %s: %s", p.Name, strings.Join(options, ", "))
	}

	placement, isSimple := i.inventory.Layout.Rules.Or(nil).Placement(p.Rule, p.Size)
	if isSimple && slices.Contains([]string{"osd", "host", "rack"}, placement.Domain) {
		out.FailureDomain = placement.Domain
		out.DeviceClass = placement.Class
	} else {
		i.omitOwnRule(p)
	}
	return out
}

// omitOwnRule names the CRUSH rule of a pool for which the file has none, unless it does the same as the default rule.
func (i *importer) omitOwnRule(p pve.Pool) {
	rules, known := i.inventory.Layout.Rules.Get()
	placement, isSimple := rules.Placement(p.Rule, p.Size)
	switch {
	case !known || p.Name == "" || placement == crush.DefaultPlacement():
	case isSimple:
		i.omit("the CRUSH rule %s of pool %s: %s", p.Rule, p.Name, placement)
	default:
		i.omit("the CRUSH rule %s of pool %s: see `ceph osd crush rule dump %[1]s`", p.Rule, p.Name)
	}
}
