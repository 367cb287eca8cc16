package steps

import "github.com/quorate/quorate/provision/engine"

// metadataServers creates the metadata servers. They are not active before there is a file system.
func metadataServers(e *Env) engine.Step {
	want := daemonSet{kind: "mds", title: "metadata server", nodes: e.want().Ceph.MDS}
	return daemonStep(e, want, engine.Step{Name: "ceph-mds", Title: "Ceph metadata servers", Needs: []string{"ceph-mgrs"}})
}
