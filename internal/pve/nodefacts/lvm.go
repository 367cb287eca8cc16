package nodefacts

import (
	"context"
	"net/url"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// While a shared volume group hangs, each command of LVM on its nodes hangs too. Proxmox VE 9.3 gives up after 15 s for the status of a
// storage, and then reports all of LVM as inactive. So pvestatd is not silent. The lists of thin pools and of disks have no such limit.

// An LVMStorage is a storage of the type lvm or lvmthin on one node.
type LVMStorage struct {
	Name              string
	Shared, Available bool
}

func (n Node) hasSAN() bool {
	return slices.ContainsFunc(n.LVM, func(s LVMStorage) bool { return s.Shared })
}

// activeLVM returns the name of an available storage of LVM, or "". It prefers a local one, which does not fail with the SAN.
func (n Node) activeLVM() (name string) {
	for _, s := range n.LVM {
		if s.Available && (name == "" || !s.Shared) {
			name = s.Name
		}
	}
	return name
}

// isLVMInactive reports whether the node has storages of LVM, and pvestatd reports none of them as active.
func (n Node) isLVMInactive() bool { return len(n.LVM) > 0 && !n.Silent && n.activeLVM() == "" }

// maySANHang reports whether a command of LVM would probably hang on a node. Without a SAN, an inactive storage is no such sign: many
// nodes lack the pool of local-lvm for good. r.mu must be locked.
func (r *Reader) maySANHang(n Node) bool {
	foundAt, wasFound := r.lvmInactiveAt[n.Name]
	isReportOld := wasFound && n.listedAt.Sub(foundAt).Abs() < maxUptimeAge
	return n.hasSAN() && (n.isLVMInactive() || isReportOld)
}

// findsLVMInactive asks a node with a SAN for the current status of a storage, because its reports repeat the last one for five minutes.
//
// For that answer, the node tests each of its storages for guests, and waits without a limit for a mount that hangs. So a node with such
// a storage on another server is not asked.
func (r *Reader) findsLVMInactive(ctx context.Context, api pve.API, n Node) bool {
	storage := n.activeLVM()
	if !n.hasSAN() || n.HasOtherServer || storage == "" {
		return false
	}

	// Without these content types, the node would also wait for backup servers that are off.
	query := url.Values{"storage": {storage}, "content": {pve.VMDisks + "," + pve.ContainerDisks}}
	rows, err := pve.Read[[]struct{ Active pve.Bool }](ctx, api, pve.NodePath(n.Name, "storage?"+query.Encode()))
	if err != nil || len(rows) != 1 || !rows[0].Active.Known || rows[0].Active.V {
		return false // a request without an answer also fails the read that follows
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.lvmInactiveAt[n.Name] = n.listedAt
	return true
}
