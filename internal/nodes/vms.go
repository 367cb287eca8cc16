package nodes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// readsPerNode is the number of requests that one reader sends to a node at the same time. pveproxy has three workers.
const readsPerNode = 3

// A VMReader reads the configurations of many VMs.
type VMReader struct {
	Targets []Target // each is asked for its own VMs
	Member  Target   // a node with quorum; it is asked for the VMs of other nodes
	// FromFiles reads the files in /etc/pve of Member with one command. That is for the transport ViaSSH, where each request starts pvesh.
	FromFiles bool
}

// Read returns the configurations of the VMs by their IDs, with the changes that wait for the next start.
func (r VMReader) Read(ctx context.Context, vms []pve.Guest) map[int]Known[pve.VM] {
	configs := map[int]Known[pve.VM]{}
	if r.FromFiles && len(vms) > 0 {
		configs = r.readFiles(ctx, vms)
	}

	left := map[string][]pve.Guest{} // by node
	for _, vm := range vms {
		if configs[vm.VMID].Err() != nil {
			left[vm.Node] = append(left[vm.Node], vm)
		}
	}

	var mu sync.Mutex
	var all sync.WaitGroup
	for node, vms := range left {
		all.Go(func() {
			ofNode := r.readNode(ctx, node, vms)
			mu.Lock()
			defer mu.Unlock()
			for n, vm := range vms {
				configs[vm.VMID] = ofNode[n]
			}
		})
	}
	all.Wait()
	return configs
}

// readFiles returns the configurations whose files it finds. The command fails if a file changes meanwhile, and a migration moves a file.
// Read then asks the API, which also has the error for a file that is really missing.
func (r VMReader) readFiles(ctx context.Context, vms []pve.Guest) map[int]Known[pve.VM] {
	dirs := map[string]bool{}
	for _, vm := range vms {
		dirs[pve.GuestDir(vm.Node, pve.KindVM)] = true
	}
	files, _ := readClusterFiles(ctx, r.Member.Shell, slices.Sorted(maps.Keys(dirs)))

	configs := map[int]Known[pve.VM]{}
	for _, vm := range vms {
		if text := files[fmt.Sprintf("%s/%d.conf", pve.GuestDir(vm.Node, pve.KindVM), vm.VMID)]; text != "" {
			configs[vm.VMID] = Is(pve.ParseVMFile(text))
		}
	}
	return configs
}

// readNode reads the VMs of one node from the API. If the node does not answer, it skips the other requests, each of which would wait for
// the same timeout.
func (r VMReader) readNode(ctx context.Context, node string, vms []pve.Guest) []Known[pve.VM] {
	api := r.Member.API
	if i := slices.IndexFunc(r.Targets, func(t Target) bool { return t.Name == node }); i >= 0 {
		api = r.Targets[i].API
	}

	var lost atomic.Pointer[error]
	configs, _ := parallel.MapLimit(vms, readsPerNode, func(vm pve.Guest) (Known[pve.VM], error) {
		if err := lost.Load(); err != nil {
			return Unknown[pve.VM](*err), nil
		}
		config := knownFirst(pve.VMConfig(node, vm.VMID).List(ctx, api))
		if err := config.Err(); Unreachable(err) && !pve.IsKind(err, pve.Forbidden) { // an ACL can hide a single VM
			lost.Store(&err)
		}
		return config, nil // Known carries the error
	})
	return configs
}

// readTogether calls functions that read from one node, readsPerNode at a time.
func readTogether(reads ...func()) {
	_, _ = parallel.MapLimit(reads, readsPerNode, func(read func()) (struct{}, error) {
		read()
		return struct{}{}, nil
	})
}
