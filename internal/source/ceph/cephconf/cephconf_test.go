package cephconf

import "testing"

func TestOptionsHaveBlanksOrUnderscores(t *testing.T) {
	got, err := Parse([]byte("[global]\n\tpublic network = 10.0.0.0/24\n\tcluster-network = 10.1.0.0/24\n# fsid = no\n[client]\n\tpublic network = 10.9.0.0/24\n"))
	if global := got["global"]; err != nil || global["public_network"] != "10.0.0.0/24" || global["cluster_network"] != "10.1.0.0/24" || len(global) != 2 {
		t.Errorf("got %v, %v", got, err)
	}
}
