package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// A storageUse is a field of the file that names a storage.
type storageUse struct {
	path, id, content string
}

// storageUses returns the storages that a guest names. at is the path of the guest. Its disks come first, in their order.
func storageUses(g spec.Guest, at string) (uses []storageUse) {
	for i, d := range g.Disks {
		uses = append(uses, storageUse{fmt.Sprintf("%s.disks[%d].storage", at, i), d.Storage, "images"})
	}
	if id := g.Template.ISOStorage(); id != "" {
		uses = append(uses, storageUse{at + ".template.iso", id, "iso"})
	}
	if id := g.Template.ImportStorage(); id != "" && !importsFromISOs(g.Template) { // GuestTemplate reports the latter
		content := "images" // the disk of another VM
		if strings.HasPrefix(g.Template.Import, id+":import/") {
			content = "import"
		}
		uses = append(uses, storageUse{at + ".template.import", id, content})
	}
	return uses
}

// guestNodes returns the node of each guest of the file, by VMID. A guest that exists can have moved.
func (r *run) guestNodes() map[int]string {
	nodeOf := map[int]string{}
	for _, g := range r.spec.Guests {
		nodeOf[g.VMID] = g.Node
	}
	if r.Facts != nil {
		for _, g := range r.Facts.Guests.Or(nil) {
			if _, inFile := nodeOf[g.VMID]; inFile {
				nodeOf[g.VMID] = g.Node
			}
		}
	}
	return nodeOf
}

// readStoragePlan returns the storages after apply. If some of them could not be read, it adds a warning and returns false.
func (r *run) readStoragePlan() (storagePlan, bool) {
	if _, ok := fact(r, "", "the storages", r.Facts.Storages); !ok {
		return storagePlan{}, false
	}
	p := r.planStorages()
	for _, n := range r.reachableNodes() {
		if !p.joins(n.Name) {
			continue
		}
		if _, ok := fact(r, n.Name, "its storages", n.facts.OwnStorages); !ok {
			return storagePlan{}, false
		}
	}
	return p, true
}

// guestStorages reports a storage that apply needs for a new guest or a new disk, and that the guest's node cannot use.
func guestStorages(r *run) {
	if len(r.spec.Guests) == 0 {
		return
	}
	p, ok := r.readStoragePlan()
	if !ok {
		return
	}

	exists := r.existingGuests()
	nodeOf := r.guestNodes()
	for i, g := range r.spec.Guests {
		for j, use := range storageUses(g, fmt.Sprintf("spec.guests[%d]", i)) {
			isNewDisk := j < len(g.Disks) && r.lacksDrive(g.VMID, g.Disks[j].Bus)
			if !exists[g.VMID] || isNewDisk {
				r.checkStorageUse(p, g, nodeOf[g.VMID], use)
			}
		}
	}
}

// lacksDrive returns whether a VM exists, and is known to have no drive on a bus.
func (r *run) lacksDrive(vmid int, bus string) bool {
	vm, ok := r.Facts.VMs[vmid].Get()
	return ok && vm.Rest[bus] == "" && !pve.GuestLock(vm.Lock).IsOfCreation()
}

func (r *run) checkStorageUse(p storagePlan, g spec.Guest, node string, use storageUse) {
	f := p.fault(node, use.id, use.content)
	if f.found == "" {
		return
	}

	// Proxmox VE imports an image from a storage without the content type import. It only cannot list or upload images there.
	if s, exists := p.all[use.id]; exists && use.content == "import" && p.canUse(node, s) {
		r.add(Warning, use.path, f.fix, "%s, so the image for %s may be missing", f.found, guestName(g))
		return
	}
	r.add(Error, use.path, f.fix, "%s cannot use its storage: %s", guestName(g), f.found)
}

// guestName names a guest of the file for people: vm:100 (mail).
func guestName(g spec.Guest) string { return pve.IDOfVM(g.VMID).Named(g.Name) }

// misspeltStorages warns about a storage that is not in the file, but has nearly the name of one that is. With the machines, GuestStorages
// and BackupStorages know whether it exists.
func (r *run) misspeltStorages() {
	if r.Facts != nil {
		return
	}

	var uses []storageUse
	for i, g := range r.spec.Guests {
		uses = append(uses, storageUses(g, fmt.Sprintf("spec.guests[%d]", i))...)
	}
	for i, j := range r.spec.Backup.Jobs {
		uses = append(uses, storageUse{fmt.Sprintf("spec.backup.jobs[%d].storage", i), j.Storage, "backup"})
	}

	var ids []string
	for _, s := range r.spec.Storage {
		ids = append(ids, s.ID)
	}
	for _, use := range uses {
		if _, ofInstaller := installerStorage(use.id); ofInstaller || slices.Contains(ids, use.id) {
			continue
		}
		if similar := human.Closest(use.id, ids); similar != "" {
			r.add(Warning, use.path, "did you mean "+similar+"?", "the file has no storage %s, so the nodes must have it", use.id)
		}
	}
}

// installerStorage returns the storage that the installer of Proxmox VE creates with an ID, and whether there is one.
func installerStorage(id string) (pve.Storage, bool) {
	kind, ok := map[string]string{"local": "dir", "local-lvm": "lvmthin", "local-zfs": "zfspool", "local-btrfs": "btrfs"}[id]
	return pve.Storage{ID: id, Type: kind}, ok
}
