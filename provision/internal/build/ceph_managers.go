package build

import (
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Managers returns the step that creates the Ceph managers. Proxmox VE creates the first one together with the first monitor.
func Managers(e *op.Env) engine.Step {
	want := DaemonSet{Kind: "mgr", Title: "manager", Nodes: e.Want().Ceph.Managers, Active: 1}
	return daemonStep(e, want, engine.Step{Name: "ceph-mgrs", Title: "Ceph managers", Needs: []string{"ceph-mons"}})
}
