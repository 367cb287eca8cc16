package build

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// An Extra is an object or a setting that only the cluster has.
type Extra struct {
	Text        string
	Unsupported bool // a cluster file cannot describe it
}

func (e Extra) String() string {
	if e.Unsupported {
		return e.Text + " (the file cannot describe it)"
	}
	return e.Text
}

// NotInFile lists what the cluster has and its file lacks. apply changes none of it, unless --prune is set. If a part
// cannot be read, it returns the other parts with the error.
func NotInFile(o *op.Op) ([]Extra, error) {
	f := &extraFinder{Op: o, exact: &op.Env{Spec: o.Spec.WithAllGiven(), Flags: op.Flags{Prune: true}}}
	if err := f.nodes(); err != nil { // without the members, nothing else can be read
		return nil, err
	}
	err := errors.Join(f.ports(), f.ceph(), f.storages(), f.guests(), f.haResources(), f.haPlacement(), f.jobs())
	return f.found, err
}

// An extraFinder collects the result of NotInFile.
type extraFinder struct {
	*op.Op
	exact *op.Env // makes the edit functions of the steps also set each default, and remove other entries of lists
	found []Extra

	templates []int // their VMIDs
}

func (f *extraFinder) add(isSupported bool, format string, args ...any) {
	f.found = append(f.found, Extra{Text: fmt.Sprintf(format, args...), Unsupported: !isSupported})
}

// addSettings lists the settings that an object would not have if it were created from the file, and that apply keeps. edit is the
// function with which its step changes the object. unset removes the settings that have no default, and that edit therefore keeps
// if the file omits them; it can be nil.
func addSettings[T any](f *extraFinder, name string, is T, edit func(*op.Env, *T), unset func(*T)) {
	applied, _ := pve.Edit(is, func(v *T) { edit(f.Env, v) })
	_, kept := pve.Edit(applied, func(v *T) {
		if unset != nil {
			unset(v)
		}
		edit(f.exact, v)
	})
	for _, d := range kept {
		if d.From != "" {
			f.add(true, "%s: %s %s", name, d.Field, d.From)
		}
	}
}

// unsetRetention removes the limits that a cluster file can have. keep-all stays, because it means the same as no limit.
func unsetRetention(p pve.Properties) {
	for key := range new(spec.Prune).Properties() {
		delete(p, key)
	}
}

func (f *extraFinder) nodes() error {
	m, err := f.Cluster()
	for _, n := range m.Nodes {
		if !slices.Contains(f.Names(), n.Name) {
			f.add(true, "node %s", n.Name)
		}
	}
	return err
}

// ports lists the ports of the file's bonds and bridges. A file has only one port for a bridge.
func (f *extraFinder) ports() error {
	found, err := op.OnNodes(f.Op, nodesWithNICs(f.Env), func(o *op.Op, node string) (found []Extra, err error) {
		all, err := op.From(o, node, pve.Interfaces(node).ByName)
		if err != nil {
			return nil, err
		}
		n, _ := o.Spec.Node(node)
		p := networkPlan{file: o.Spec.Wiring(n), all: all}

		for _, name := range p.file.Names() {
			var inFile []string
			for _, port := range p.file[name].Members() {
				inFile = append(inFile, p.nameOnNode(port))
			}
			for _, port := range all[name].Members() {
				if len(inFile) > 0 && !slices.Contains(inFile, port) {
					found = append(found, Extra{Text: name + " on " + node + ": port " + port, Unsupported: all[name].Kind != "bond"})
				}
			}
		}
		return found, nil
	})
	f.found = append(f.found, found...)
	return err
}

func (f *extraFinder) ceph() error {
	m, err := f.Cluster()
	if err != nil {
		return err
	}
	node, err := cephop.FindNode(f.Op, m, "")
	if err != nil || node == "" {
		return err
	}

	monitors, err := cephop.Daemons(f.Op, node, "mon")
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(monitors)) {
		if !slices.Contains(f.Want().Ceph.Monitors, name) {
			f.add(slices.Contains(f.Names(), name), "Ceph monitor %s", name)
		}
	}

	return errors.Join(f.osds(node), f.pools(node))
}

// osds lists the OSDs on disks that no entry of the file selects. reader is a node with Ceph.
func (f *extraFinder) osds(reader string) error {
	osds, err := op.OfNode(f.Op, reader, pve.ReadOSDs)
	if err != nil {
		return err
	}

	found, err := op.OnNodes(f.Op, f.Names(), func(o *op.Op, node string) (found []Extra, err error) {
		others := slices.DeleteFunc(slices.Clone(osds), func(osd pve.OSD) bool { return osd.Node != node })
		if len(others) == 0 {
			return nil, nil
		}
		n, _ := o.Spec.Node(node)
		disks, err := disksOf(o, n)
		if err != nil {
			return nil, err
		}

		onVolumes := 0 // the API does not say which OSD is on a logical volume, so these are only counted
		for _, choice := range n.ChooseDisks(disks) {
			if spec.LogicalVolume(choice.Dev) != "" {
				onVolumes++
			}
			for _, d := range choice.Disks {
				others = slices.DeleteFunc(others, func(osd pve.OSD) bool { return slices.Contains(d.OSDs(), int64(osd.ID)) })
			}
		}
		if len(others) <= onVolumes {
			return nil, nil
		}

		for _, osd := range others {
			text := cephop.OSDName(osd.ID) + " on " + node
			if onVolumes > 0 {
				text += ", unless it is on a logical volume of the file"
			}
			found = append(found, Extra{Text: text})
		}
		return found, nil
	})
	f.found = append(f.found, found...)
	return err
}

// pools lists the pools and the file systems. reader is a node with Ceph.
func (f *extraFinder) pools(reader string) error {
	api := f.Nodes.API(reader)
	filesystems, err := pve.ReadCeph[[]pve.Filesystem](f.Ctx, api, reader, "fs")
	if err != nil {
		return err
	}
	pools, err := pve.ReadCeph[[]pve.Pool](f.Ctx, api, reader, "pool")
	if err != nil {
		return err
	}

	covered := []string{".mgr", "device_health_metrics"} // Ceph creates these itself
	for _, fs := range filesystems {
		covered = append(covered, fs.Name+"_data", fs.Name+"_metadata")
		if !slices.ContainsFunc(f.Want().Ceph.Filesystems, func(want spec.Filesystem) bool { return want.Name == fs.Name }) {
			f.add(true, "CephFS file system %s", fs.Name)
		}
	}
	for _, p := range f.Want().Ceph.Pools {
		if p.Erasure != nil {
			covered = append(covered, p.Name+"-data", p.Name+"-metadata")
			continue
		}
		covered = append(covered, p.Name)
	}

	slices.SortFunc(pools, func(a, b pve.Pool) int { return cmp.Compare(a.Name, b.Name) })
	for _, p := range pools {
		if !slices.Contains(covered, p.Name) {
			isOfCeph := strings.HasPrefix(p.Name, ".") // such as .rgw.root and .nfs
			hasUsualName := p.Type != "erasure" || strings.HasSuffix(p.Name, "-data")
			f.add(hasUsualName && !isOfCeph, "pool %s", p.Name)
		}
	}

	for i, p := range f.Want().Ceph.Pools {
		is, exists := findPool(pools, p)
		if !exists {
			continue
		}
		at := fmt.Sprintf("spec.ceph.pools[%d]", i)
		planned := planPoolChanges(f.Env, p, is, at)
		for _, c := range planPoolChanges(f.exact, p, is, at) {
			isPlanned := slices.ContainsFunc(planned, func(other engine.Change) bool { return other.Path == c.Path })
			if field := path.Base(c.Path); !isPlanned && c.From != "" && field != "pg_num" { // the autoscaler may own pg_num
				f.add(true, "pool %s: %s %s", p.Name, field, c.From)
			}
		}
	}
	return nil
}

func (f *extraFinder) storages() error {
	have, err := op.From(f.Op, "", pve.Storages().ByName)
	for _, id := range slices.Sorted(maps.Keys(have)) {
		is := have[id]
		i := slices.IndexFunc(f.Want().Storage, func(s spec.Storage) bool { return s.ID == id })
		if i < 0 {
			if !spec.IsOfInstaller(is) {
				f.add(f.Spec.CanDescribeStorage(is) && !is.Disabled.V, "storage %s of type %s", id, is.Type)
			}
			continue
		}

		want := f.Want().Storage[i]
		if len(want.Content) == 0 { // Proxmox VE has chosen the content types
			want.Content = is.Content
		}
		// Proxmox VE keeps the names of removed nodes in the list.
		is.Nodes = slices.DeleteFunc(slices.Clone(is.Nodes), func(node string) bool { return !slices.Contains(f.Names(), node) })
		edit := func(e *op.Env, s *pve.Storage) { editStorage(e, s, want, fmt.Sprintf("spec.storage[%d]", i)) }
		addSettings(f, "storage "+id, is, edit, func(s *pve.Storage) {
			unsetRetention(s.Prune)
			setIf(len(s.Nodes) < len(f.Names()), &s.Nodes, nil)
			setIf(s.Type == spec.StoragePBS, &s.Namespace, "")
			setIf(s.Type == spec.StorageNFS, &s.Options, "")
		})

		if len(want.Nodes) > 0 && len(want.Nodes) < len(f.Names()) && len(have[id].Nodes) == 0 {
			f.add(true, "storage %s: on all nodes", id)
		}
		if is.Disabled.V {
			f.add(true, "storage %s: disabled; enable it, or remove it from the file", id)
		}
	}
	return err
}

func (f *extraFinder) guests() error {
	all, err := op.From(f.Op, "", pve.ReadGuests)
	if err != nil {
		return err
	}
	have, err := readGuests(f.Op)
	if err != nil {
		return err
	}

	containers := map[string]bool{}
	for _, c := range f.Want().Containers {
		containers[c.ID().String()] = true
	}

	slices.SortFunc(all, func(a, b pve.Guest) int { return cmp.Compare(a.VMID, b.VMID) })
	for _, g := range all {
		if g.Template {
			f.templates = append(f.templates, g.VMID)
		}
		if _, inFile := have[g.VMID]; !inFile && !containers[g.SID()] {
			f.add(g.Kind == pve.KindVM && !g.Template, "guest %s on %s", g, g.Node)
		}
	}

	for i, g := range f.Want().Guests {
		if is := have[g.VMID]; is.kind == pve.KindVM && !is.isUnread {
			at := fmt.Sprintf("spec.guests[%d]", i)
			addSettings(f, guestText(g), is.vm, func(e *op.Env, v *pve.VM) { editVM(e, v, g, at, false) }, nil)
			f.devices(g, is.vm)
			f.tags(g, is.vm)
		}
	}
	return nil
}

// tags lists the tags of a VM of the file.
func (f *extraFinder) tags(g spec.Guest, vm pve.VM) {
	for _, tag := range vm.Tags {
		inFile := slices.ContainsFunc(g.Tags, func(want string) bool { return strings.EqualFold(want, tag) })
		if !inFile && tag != spec.OwnTag {
			f.add(true, "%s: tag %s", guestText(g), tag)
		}
	}
}

// devices lists the disks and network cards of a VM of the file.
func (f *extraFinder) devices(g spec.Guest, vm pve.VM) {
	drives := vm.Drives()
	for _, bus := range slices.Sorted(maps.Keys(drives)) {
		d := drives[bus]
		inFile := slices.ContainsFunc(g.Disks, func(want spec.Disk) bool { return want.Bus == bus })
		if !inFile && d.Options["media"] != "cdrom" && !d.IsCloudInit() {
			f.add(d.Storage() != "" && d.Options["size"] != "", "%s: disk %s, %s", guestText(g), bus, d.Volume)
		}
	}

	cards := vm.Cards()
	for i, n := range g.Net {
		delete(cards, cmp.Or(n.Device, "net"+strconv.Itoa(i)))
	}
	for _, name := range slices.Sorted(maps.Keys(cards)) {
		f.add(cards[name].Bridge != "", "%s: network card %s", guestText(g), name)
	}
}

func (f *extraFinder) haResources() error {
	have, err := op.From(f.Op, "", pve.HAResources().ByName)
	if err != nil {
		return err
	}
	major, _, err := f.PVERelease(f.Member)
	if err != nil {
		return err
	}

	for _, g := range haGuests(f.Env) {
		is, exists := have[g.sid()]
		if !exists {
			continue
		}
		delete(have, g.sid())
		edit := func(e *op.Env, r *pve.HAResource) { editHAResource(e, r, g, major >= 9) }
		addSettings(f, "HA resource "+g.text(), is, edit, func(r *pve.HAResource) { setIf(major < 9, &r.Group, "") })
	}

	for _, id := range slices.Sorted(maps.Keys(have)) {
		_, number, _ := strings.Cut(id, ":")
		vmid, _ := strconv.Atoi(number)
		f.add(!slices.Contains(f.templates, vmid), "HA resource %s", id)
	}
	return nil
}

// haPlacement lists the HA groups of Proxmox VE 8, or the HA rules of 9.
func (f *extraFinder) haPlacement() error {
	major, _, err := f.PVERelease(f.Member)
	if err != nil {
		return err
	}

	if major < 9 {
		groups, err := op.From(f.Op, "", pve.HAGroups().ByName)
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			want, inFile := f.Spec.Group(name)
			if !inFile {
				f.add(true, "HA group %s", name)
				continue
			}
			f.haNodes("HA group "+name, groups[name].Nodes, want)
		}
		return err
	}

	rules, err := op.From(f.Op, "", pve.HARules().ByName)
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		r := rules[name]
		want, inFile := f.Spec.Group(name)
		if !inFile {
			f.add(r.Type == nodeAffinity && !r.Avoids() && !r.Disabled.V, "HA rule %s", name)
			continue
		}

		f.haNodes("HA rule "+name, r.Nodes, want)
		for _, g := range haGuests(f.Env) { // haResources lists the other guests
			if g.HA.Group == "" && slices.Contains(r.Resources, g.sid()) {
				f.add(true, "HA rule %s: resource %s", name, g.text())
			}
		}
	}
	return err
}

// haNodes lists the nodes of an HA group or rule of the file. Proxmox VE also keeps the names of removed nodes there.
func (f *extraFinder) haNodes(name string, have pve.Weights, want spec.HAGroup) {
	for _, node := range f.Names() {
		_, inCluster := have[node]
		_, inFile := want.Nodes[node]
		if inCluster && !inFile {
			f.add(true, "%s: node %s", name, node)
		}
	}
}

func (f *extraFinder) jobs() error {
	have, err := op.From(f.Op, "", pve.BackupJobs().ByName)
	for _, id := range slices.Sorted(maps.Keys(have)) {
		is := have[id]
		i := slices.IndexFunc(f.Want().Backup.Jobs, func(j spec.BackupJob) bool { return j.ID == id })
		if i < 0 {
			f.add(is.Pool == "", "backup job %s", id)
			continue
		}

		want := f.Want().Backup.Jobs[i]
		edit := func(e *op.Env, b *pve.BackupJob) { editJob(e, b, want, fmt.Sprintf("spec.backup.jobs[%d]", i)) }
		addSettings(f, "backup job "+id, is, edit, func(b *pve.BackupJob) {
			unsetRetention(b.Prune)
			b.Node = ""
			b.Exclude = nil
			b.Notify = ""
		})
	}
	return err
}
