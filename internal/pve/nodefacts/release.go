package nodefacts

import (
	"context"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// release returns the fact of a node's version. It differs between the nodes during an upgrade.
func release() Fact[pve.Version] {
	return Fact[pve.Version]{
		Name:  "the version",
		Lane:  InProxy,
		Every: time.Hour,
		Read: func(ctx context.Context, api pve.API, node string, _ pve.Version) (pve.Version, error) {
			status, err := pve.Read[struct{ PVEVersion pve.Text }](ctx, api, pve.NodePath(node, "status"))
			_, version, _ := strings.Cut(string(status.PVEVersion), "/") // pve-manager/9.3.1/COMMIT
			return pve.Version{Version: pve.Text(version)}, err
		},
	}
}

// addSince93 adds a fact that a release before Proxmox VE 9.3 would refuse.
func addSince93[T any](r *Reader, releases *Values[pve.Version], f Fact[T]) (values *Values[T]) {
	f.Unwanted = "it needs Proxmox VE 9.3"
	f.Wanted = func(n Node) bool { // the Reader has its lock
		last := releases.byNode[n.Name]
		if last == nil || last.Read.At.IsZero() {
			return values.byNode[n.Name] != nil // a restart must not drop what was stored
		}
		major, minor := last.Value.Numbers()
		return major > 9 || major == 9 && minor >= 3
	}
	values = Add(r, f)
	return values
}
