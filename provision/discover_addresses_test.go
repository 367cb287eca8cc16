package provision

import (
	"context"
	"io/fs"
	"testing"
)

// After a boot, pmxcfs has no address of a node that is still off. The firewall may not allow SSH on the network of corosync.
func TestFileFromClusterRemembersTheAddressOfANode(t *testing.T) {
	dir := t.TempDir()
	for _, pve2 := range []string{`"online": 1, "ip": "10.77.0.12"`, `"online": 0`, `"online": 0`} {
		files := map[string]string{
			".members": `{"nodename": "pve1", "cluster": {"name": "lab", "nodes": 2, "quorate": 1},
				"nodelist": {"pve1": {"id": 1, "online": 1, "ip": "10.77.0.11"}, "pve2": {"id": 2, ` + pve2 + `}}}`,
			"corosync.conf": "nodelist {\n  node {\n    nodeid: 2\n    name: pve2\n    ring0_addr: 10.88.0.12\n  }\n}\n",
		}
		c, err := FileFromCluster(t.Context(), func(_ context.Context, name string) ([]byte, error) {
			if text, ok := files[name]; ok {
				return []byte(text), nil
			}
			return nil, fs.ErrNotExist
		}, dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := hosts(c)[1].SSH; got != "10.77.0.12" {
			t.Errorf("with %s, the address is %s", pve2, got)
		}
	}
}
