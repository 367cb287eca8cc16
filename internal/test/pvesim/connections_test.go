package pvesim

import "testing"

// This was measured on the daemons of Proxmox VE 9.3.
func TestOnlyAnAnswerOfPvedaemonClosesTheConnection(t *testing.T) {
	c := newCluster(t, Options{RealConnections: true, Guests: []Guest{{VMID: 101, Node: 2}}})
	client := root(t, c)

	for path, want := range map[string]struct{ closes, isForwarded bool }{
		"/cluster/resources":          {},
		"/cluster/status":             {closes: true},
		"/nodes/pve1/status":          {},
		"/nodes/pve1/hosts":           {closes: true},
		"/nodes/pve2/qemu/101/config": {isForwarded: true},
		"/nodes/pve2/hosts":           {closes: true, isForwarded: true},
	} {
		client.must(path)
		client.must("/version")

		calls := c.Calls()
		call, next := calls[len(calls)-2], calls[len(calls)-1]
		if next.IsNewConnection != want.closes || call.IsForwarded != want.isForwarded {
			t.Errorf("%s: got %+v and then %+v, want %+v", path, call, next, want)
		}
	}
}
