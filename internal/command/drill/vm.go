package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// The test VM, and its time limits.
const (
	drillVMName    = "quorate-drill" // name and tag of a test VM
	drillMemory    = 512 << 20
	drillData      = 1 << 20 // bytes of random data on the VM's disk; they must be unchanged at the end
	serviceLimit   = 3 * time.Minute
	haRoundsLimit  = 30 * time.Second // three rounds of the HA manager
	vmCleanupLimit = 10 * time.Minute
)

// isDrillVM reports whether a guest is the test VM of this or an earlier drill. Such a VM has drillVMName as its name and as a tag.
func isDrillVM(g pve.Guest) bool {
	tags := strings.FieldsFunc(g.Tags, func(r rune) bool { return r == ';' || r == ',' || r == ' ' })
	return g.Kind == "qemu" && g.Name == drillVMName && slices.Contains(tags, drillVMName)
}

// A drillVM is a small VM under HA, without an operating system.
type drillVM struct {
	guest pve.Guest
	image string // the RBD image of the VM's disk, with its pool and namespace
	sum   string // SHA-256 of the image, "" if there is no data to check
}

// createTestVM creates a test VM, and waits until the HA manager has started it. If it returns both a VM and an error, the VM may exist,
// and the caller has to remove it. slow limits the migration speed, so that a migration of this tiny VM lasts some seconds.
func createTestVM(
	ctx context.Context, c *operation.Cluster, s cluster.State, node string, slow bool, log *operation.EventLog,
) (vm *drillVM, err error) {
	api := c.Nodes.API(s.SourceNode)
	storage, place, err := c.RBDStorage(ctx, s.SourceNode)
	if err != nil {
		return nil, err
	}
	if storage == "" {
		return nil, errors.New("the test VM needs a storage of type rbd on the Ceph of this cluster, and there is none; create one first")
	}

	id, err := pve.Read[pve.Int](ctx, api, "/cluster/nextid")
	if err != nil {
		return nil, err
	}

	status, err := pve.Read[struct {
		CPU struct {
			HVM pve.Text `json:"hvm"` // "1" if the CPU supports virtualization; often missing on a node that is itself a VM
		} `json:"cpuinfo"`
	}](ctx, c.Nodes.API(node), "/nodes/"+node+"/status")
	if err != nil {
		return nil, err
	}

	vm = &drillVM{
		guest: pve.Guest{VMID: int(id.V), Kind: "qemu", Name: drillVMName, Node: node, Memory: drillMemory, Tags: drillVMName},
	}
	sid := vm.guest.SID()
	log.Change(node, fmt.Sprintf("create the test VM %s with a disk on %s", vm.guest, storage))
	p := pve.Params{
		"vmid": id.V, "name": drillVMName, "tags": drillVMName, "memory": "512", "cores": 1,
		"ostype": "l26", "scsihw": "virtio-scsi-single", "scsi0": storage + ":1",
	}
	if slow {
		p["migrate_speed"] = 1 // MB/s
	}
	if status.CPU.HVM != "1" {
		p["kvm"] = 0
	}

	if err := c.Tasks(operation.TaskLimit).Start(ctx, s.SourceNode, "POST", "/nodes/"+node+"/qemu", p, log.Reporter); err != nil {
		return vm, fmt.Errorf("cannot create the test VM %s: %w", vm.guest, err)
	}

	// Put random data on the disk, and note its checksum for the comparison at the end of the drill.
	config, err := pve.Read[pve.Settings](ctx, api, fmt.Sprintf("/nodes/%s/qemu/%d/config", node, id.V))
	if err != nil {
		return vm, err
	}
	disk, _, _ := strings.Cut(config["scsi0"], ",")
	_, name, _ := strings.Cut(disk, ":")
	vm.image = place + "/" + name
	if err := fillEmptyImage(ctx, c.Nodes.Shell(s.Ceph.Node), vm.image); err != nil {
		return vm, err
	}
	if vm.sum, err = checksum(ctx, c, s.Ceph.Node, vm); err != nil {
		return vm, err
	}

	resource := pve.Params{"sid": sid, "state": "started", "comment": drillVMName}
	if err := api.Do(ctx, "POST", "/cluster/ha/resources", resource, nil); err != nil {
		return vm, err
	}
	started := func(ctx context.Context, v pve.HAService) (bool, string, error) {
		if v.State == pve.HAServiceError {
			return false, "", fmt.Errorf("the HA manager could not start %s%s", vm.guest, c.WhyNotStarted(ctx, vm.guest.VMID, v.Node))
		}
		return v.State == pve.HAServiceStarted && v.Running && v.Node == node, "", nil
	}
	return vm, c.ShownIn(log, node).WaitService(ctx, "start", vm.guest, serviceLimit, started)
}

// fillEmptyImage writes random data to an empty image. It refuses an image that already has data, because that could be the disk of another
// guest.
func fillEmptyImage(ctx context.Context, shell nodes.Shell, image string) error {
	out, err := nodes.Run(ctx, shell, nodes.ImageExtents(image))
	if err != nil {
		return fmt.Errorf("cannot read image %s: %w", image, err)
	}
	var extents []struct{}
	if err := json.Unmarshal([]byte(out), &extents); err != nil {
		return fmt.Errorf("cannot read the extents of image %s: %w", image, err)
	}
	if len(extents) > 0 {
		return fmt.Errorf("image %s already has data, so the drill does not write to it; check the pool and the namespace of the storage", image)
	}
	data := make([]byte, drillData)
	_, _ = rand.Read(data) // never fails
	if _, err := nodes.Run(ctx, shell, nodes.FillImage(image, data)); err != nil {
		return fmt.Errorf("cannot write data to %s: %w", image, err)
	}
	return nil
}

// checksum returns the SHA-256 of the image of a test VM. The VM must not be running.
func checksum(ctx context.Context, c *operation.Cluster, node string, vm *drillVM) (string, error) {
	out, err := c.Nodes.Shell(node).Run(ctx, nodes.SumImage(vm.image))
	if err != nil {
		return "", fmt.Errorf("cannot read image %s: %w", vm.image, err)
	}
	sum, _, _ := strings.Cut(out.Stdout, " ")
	if len(sum) != hex.EncodedLen(sha256.Size) {
		return "", fmt.Errorf("cannot read image %s: %s", vm.image, cmp.Or(strings.TrimSpace(out.Stderr), "no data"))
	}
	return sum, nil
}

// checkIsDrillVM refuses a guest that no drill has created.
func checkIsDrillVM(ctx context.Context, api pve.API, g pve.Guest) error {
	if isDrillVM(g) {
		return nil
	}

	// For some seconds, the list of resources lacks the name of a new guest, or has a placeholder.
	config, err := pve.Read[pve.Settings](ctx, api, fmt.Sprintf("/nodes/%s/%s/%d/config", g.Node, g.Kind, g.VMID))
	if err != nil {
		return err
	}
	if isDrillVM(pve.Guest{Kind: g.Kind, Name: config["name"], Tags: config["tags"]}) {
		return nil
	}

	// A creation that has failed can leave a configuration without any setting.
	delete(config, "digest")
	delete(config, "lock")
	if g.Kind == "qemu" && len(config) == 0 {
		return nil
	}
	return fmt.Errorf("%s lacks the name and the tag %s, so it is no test VM of a drill", g.SID(), drillVMName)
}

// removeVM stops and removes a test VM. same says whether the data on its disk is unchanged, and is nil if that was not checked. If the
// data has changed, the VM is kept, and that is an error.
func removeVM(ctx context.Context, c *operation.Cluster, vm *drillVM, log *operation.EventLog) (same *bool, err error) {
	s, err := c.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	g, exists := s.Guest(vm.guest.VMID)
	if !exists {
		return nil, nil
	}

	sid := g.SID()
	api := c.Nodes.API(s.SourceNode)
	if err := checkIsDrillVM(ctx, api, g); err != nil {
		return nil, err
	}

	log.Change(g.Node, "remove the test VM "+g.String())
	if service, ha := s.HA.Service(sid); ha {
		if service.State == pve.HAServiceStarted && !s.IsOffline(g.Node) {
			requestHardStop(ctx, c.ShownIn(log, g.Node), api, g)
		}

		// The request "disabled" stops the VM, and also ends its HA state "error".
		if err := operation.RequestHAState(ctx, api, sid, pve.HARequestDisabled); err != nil {
			return nil, err
		}
		stopped := func(_ context.Context, v pve.HAService) (bool, string, error) {
			return v.State == pve.HAServiceStopped || !v.Known, "", nil
		}
		if err := c.ShownIn(log, g.Node).WaitService(ctx, "stop", g, serviceLimit, stopped); err != nil {
			return nil, err
		}
		if err := api.Do(ctx, "DELETE", "/cluster/ha/resources/"+sid, nil, nil); err != nil {
			return nil, err
		}
	} else if g.IsOn() {
		path := fmt.Sprintf("/nodes/%s/qemu/%d/status/stop", g.Node, g.VMID)
		if err := c.Tasks(operation.TaskLimit).Start(ctx, s.SourceNode, "POST", path, nil, log.Reporter); err != nil {
			return nil, err
		}
	}

	if vm.sum != "" {
		sum, err := checksum(ctx, c, s.Ceph.Node, vm)
		if err != nil {
			return nil, err
		}
		equal := sum == vm.sum
		same = &equal
		if !equal {
			return same, errors.New("the data on its disk has changed, so the VM is kept")
		}
	}

	now, err := c.FindGuest(ctx, g.VMID) // read again, because the HA manager may have moved the VM meanwhile
	if err != nil {
		return same, err
	}
	if now.Lock.IsOfMigration() { // the VM is off, so this lock is left over from an interrupted migration
		if err := c.Run(ctx, now.Node, operation.UnlockGuest(g)); err != nil {
			return same, err
		}
	}

	path := fmt.Sprintf("/nodes/%s/qemu/%d?purge=1", now.Node, g.VMID)
	return same, c.Tasks(operation.TaskLimit).Start(ctx, s.SourceNode, "DELETE", path, nil, log.Reporter)
}

// requestHardStop asks HA to stop a test VM at once. With any other request, HA waits a minute for a shutdown, which a VM without an
// operating system never does. This only saves time, so errors are ignored.
func requestHardStop(ctx context.Context, c *operation.Cluster, api pve.API, g pve.Guest) {
	if err := api.Do(ctx, "POST", fmt.Sprintf("/nodes/%s/qemu/%d/status/stop", g.Node, g.VMID), nil, nil); err != nil {
		return
	}

	// A change of the requested state would replace the command, if the HA manager has not accepted it yet.
	accepted := func(_ context.Context, v pve.HAService) (bool, string, error) {
		return v.State != pve.HAServiceStarted, "", nil
	}
	_ = c.WaitService(ctx, "stop", g, haRoundsLimit, accepted)
}

// discardVM removes the test VM after the preparation of a drill has failed with err. It returns err together with what became of the VM.
// vm can be nil.
func discardVM(ctx context.Context, c *operation.Cluster, vm *drillVM, log *operation.EventLog, err error) error {
	if vm == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), vmCleanupLimit)
	defer cancel()
	if _, rerr := removeVM(ctx, c, &drillVM{guest: vm.guest}, log); rerr != nil {
		return operation.Unfinished(err, fmt.Sprintf("the test VM %s still exists (%v)", vm.guest, rerr),
			"remove this VM, or start another drill, which removes it")
	}
	return fmt.Errorf("no node was taken down, and the test VM was removed: %w", err)
}

// removeOldVMs removes the test VMs of drills that were killed.
func removeOldVMs(ctx context.Context, c *operation.Cluster, s cluster.State, log *operation.EventLog) error {
	for _, g := range s.Guests {
		if !isDrillVM(g) {
			continue
		}
		log.Progress(g.Node, fmt.Sprintf("the test VM %s of an earlier drill still exists", g))
		if _, err := removeVM(ctx, c, &drillVM{guest: g}, log); err != nil {
			return fmt.Errorf("cannot remove the test VM %s of an earlier drill: %w", g, err)
		}
	}
	return nil
}
