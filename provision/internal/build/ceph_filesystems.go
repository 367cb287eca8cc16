package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// Filesystems returns the step that creates CephFS file systems. Each of them needs an active metadata server.
func Filesystems(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ceph-fs",
		Title:  "CephFS file systems",
		Needs:  []string{"ceph-mds", "ceph-osds", "ceph-config"},
		Unused: len(e.Want().Ceph.Filesystems) == 0,
		Resume: e.Resume("cephfscreate"),
		Plan:   e.Plan(planFilesystems),
		Wait: e.Do(func(o *op.Op) error {
			if err := waitForMetadataServers(o); err != nil {
				return err
			}
			return cephop.WaitForPGs(o)
		}),
		WaitInUse: e.DoAfter(func(o *op.Op, made []engine.Change) error {
			if err := waitForMetadataServers(o); err != nil {
				return err
			}
			return cephop.WaitForPeering(o, made)
		}),
	}
}

func planFilesystems(o *op.Op) ([]engine.Change, error) {
	existing, err := cephop.Read[[]pve.Filesystem](o, "fs")
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for _, f := range o.Want().Ceph.Filesystems {
		if slices.ContainsFunc(existing, func(is pve.Filesystem) bool { return is.Name == f.Name }) {
			continue
		}
		c, err := refuseWithoutOSDs(o, engine.Change{
			Text: fmt.Sprintf("create the CephFS file system %s (%d PGs, copies on all OSDs)", f.Name, f.PGNum), Path: "cephfs/" + f.Name,
			Summary: "create the CephFS file system " + f.Name,
			To:      fmt.Sprintf("%d PGs", f.PGNum), Action: engine.Create, Risk: engine.Low,
			Do: o.Do(func(o *op.Op) error {
				return cephop.Start(o, "POST", "fs/"+f.Name, pve.Params{"add-storage": false, "pg_num": f.PGNum})
			}),
		})
		if err != nil {
			return nil, err
		}

		servers, err := countMetadataServers(o)
		if err != nil {
			return nil, err
		}
		if needed := len(existing) + len(changes) + 1; servers < needed {
			c = op.Forbidden(c, fmt.Sprintf("each file system needs its own metadata server, and there are %d for %d; add a node to spec.ceph.mds",
				servers, needed))
		}

		for _, name := range []string{f.Name + "_data", f.Name + "_metadata"} {
			if _, inFile := o.Spec.Pool(name); inFile {
				c.Text = c.Summary
				c = op.Forbidden(c, "Proxmox VE creates its pool "+name+" itself; remove that pool from the file, apply, and then add it again to change it")
			}
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// countMetadataServers returns how many metadata servers the cluster has after the step ceph-mds. Proxmox VE creates a file system only
// if one of them is in standby.
func countMetadataServers(o *op.Op) (int, error) {
	all, err := cephop.Read[[]pve.CephDaemon](o, "mds")
	count := len(all)
	for _, node := range o.Want().Ceph.MDS {
		if !slices.ContainsFunc(all, func(d pve.CephDaemon) bool { return d.Host == node || d.Name == node }) {
			count++
		}
	}
	return count, err
}

func waitForMetadataServers(o *op.Op) error {
	want := len(o.Want().Ceph.Filesystems)
	return o.Wait("an active Ceph metadata server", op.CephLimit, func(o *op.Op) (bool, string, error) {
		all, err := cephop.Read[[]pve.CephDaemon](o, "mds")
		if err != nil {
			return false, "", err
		}

		active := 0
		for _, d := range all {
			if strings.Contains(d.State, "active") {
				active++
			}
		}
		return active >= want, fmt.Sprintf("%d of %d are active", active, want), nil
	})
}
