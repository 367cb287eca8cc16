package steps

import "github.com/quorate/quorate/provision/engine"

// managers creates the managers. Proxmox VE creates the first one together with the first monitor.
func managers(e *Env) engine.Step {
	want := daemonSet{kind: "mgr", title: "manager", nodes: e.want().Ceph.Managers, active: 1}
	return daemonStep(e, want, engine.Step{Name: "ceph-mgrs", Title: "Ceph managers", Needs: []string{"ceph-mons"}})
}
