package steps

import "github.com/quorate/quorate/provision/engine"

// MetadataServers creates the metadata servers. They are not active before there is a file system.
func MetadataServers(e *Env) engine.Step {
	want := DaemonSet{Kind: "mds", Title: "metadata server", Nodes: e.Want().Ceph.MDS}
	return daemonStep(e, want, engine.Step{Name: "ceph-mds", Title: "Ceph metadata servers", Needs: []string{"ceph-mgrs"}})
}
