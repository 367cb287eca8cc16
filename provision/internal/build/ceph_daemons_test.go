package build

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/internal/operation"
)

func TestTheAdviceNamesTheNodeWhoseDaemonIsMissing(t *testing.T) {
	o := opOn(t, replies{"/nodes/pve1/ceph/mgr": `[{"name":"pve1","state":"active"},{"name":"pve2","state":"stopped"}]`}, nil)

	err := WaitForDaemons(o, DaemonSet{Kind: "mgr", Title: "manager", Nodes: []string{"pve1", "pve2"}, Active: 1})
	advice, ok := errors.AsType[*operation.Advice](err)
	if !ok || advice.Node != "pve2" || advice.Do != "check `journalctl -u ceph-mgr@pve2` on this node" {
		t.Errorf("got %v, want the journal of pve2", err)
	}
}
