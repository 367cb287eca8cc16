package verdict

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestTheLineOfANodeNamesTheVMsThatDoNotRun(t *testing.T) {
	s := named()
	s.SetGuests([]pve.Guest{
		{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "running"},
		{VMID: 101, Kind: "qemu", Name: "db", Node: "pve1", Status: "paused"},
		{VMID: 102, Kind: "qemu", Name: "mail", Node: "pve1", Status: "io-error"},
		{VMID: 103, Kind: "qemu", Name: "wiki", Node: "pve1", Status: "running"},
		{VMID: 104, Kind: "qemu", Name: "old", Node: "pve1", Status: "stopped"},
		{VMID: 105, Kind: "qemu", Name: "dns", Node: "pve2", Status: "paused"},
	})
	s.Halted = []cluster.HaltedVM{{VMID: "103", Status: "paused"}} // the exporter sees a pause before Proxmox VE does

	const want = ", 1 running guest; paused: vm:101 (db), vm:103 (wiki); io-error: vm:102 (mail)"
	if got := nodeLine(s, s.Nodes[0]).Text; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the end %q", got, want)
	}
	if got := s.Nodes[0].Running; got != 4 {
		t.Errorf("runningGuests in the JSON is %d, want all 4 guests that have a process", got)
	}
}
