package build

import (
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// MetadataServers returns the step that creates the metadata servers. They stay in standby until there is a file system, so the step does
// not wait for an active one.
func MetadataServers(e *op.Env) engine.Step {
	want := DaemonSet{Kind: "mds", Title: "metadata server", Nodes: e.Want().Ceph.MDS}
	return daemonStep(e, want, engine.Step{Name: "ceph-mds", Title: "Ceph metadata servers", Needs: []string{"ceph-mgrs"}})
}
