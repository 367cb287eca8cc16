package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// A storagePlan has the storages of the cluster after apply: those that exist, those of the file, and the local ones that machines keep
// when they join. It follows the rules of the step join.
type storagePlan struct {
	file  *spec.Cluster
	facts *nodes.Inventory // nil if the storages of the machines are not known
	all   map[string]pve.Storage
	lost  map[nodeStorage]storageFault // the storages that a machine loses when it joins
}

type nodeStorage struct{ node, id string }

// A storageFault says why a node cannot use a storage. The zero value means that it can.
type storageFault struct{ found, fix string }

func (r *run) planStorages() storagePlan {
	p := storagePlan{file: r.Spec, all: map[string]pve.Storage{}, lost: map[nodeStorage]storageFault{}}
	if r.Facts != nil && r.Facts.Storages.Err() == nil {
		p.facts = r.Facts
		for _, s := range r.Facts.Storages.Or(nil) {
			p.all[s.ID] = s
		}
	}
	for _, want := range r.spec.Storage {
		p.addFromFile(want)
	}

	for _, node := range r.Spec.NodeNames() {
		for _, own := range p.ownStorages(node) {
			p.addFromMachine(node, own)
		}
	}
	return p
}

// addFromFile adds an entry of the file. An existing storage keeps its content types and its nodes.
func (p storagePlan) addFromFile(want spec.Storage) {
	s, exists := p.all[want.ID]
	if !exists {
		s = pve.Storage{ID: want.ID, Type: want.Type, Path: want.Path}
	}
	if !exists || len(s.Nodes) > 0 {
		s.Nodes = s.Nodes.With(want.Nodes...)
	}
	s.Content = s.Content.With(want.Content...)
	s.Shared.V = s.Shared.V || want.Shared
	p.all[want.ID] = s
}

// joins returns whether a machine still has to join the cluster, which replaces its storage.cfg.
func (p storagePlan) joins(node string) bool {
	if p.facts == nil || node == p.facts.SourceNode {
		return false
	}
	m, _ := p.facts.Node(node)
	members, ok := m.Members.Get()
	return ok && members.Name == ""
}

// ownStorages returns the storages that a machine has before it joins.
func (p storagePlan) ownStorages(node string) []pve.Storage {
	if !p.joins(node) {
		return nil
	}
	m, _ := p.facts.Node(node)
	return m.OwnStorages.Or(nil)
}

// addFromMachine adds a storage that a machine keeps when it joins, or records why the machine loses it.
func (p storagePlan) addFromMachine(node string, own pve.Storage) {
	s, exists := p.all[own.ID]
	inFile, _ := p.file.Storage(own.ID)
	alias := p.aliasOf(node, own)
	lose := func(why, fix string) {
		p.lost[nodeStorage{node, own.ID}] = storageFault{fmt.Sprintf("%s loses its storage %s when it joins, because %s", node, own.ID, why), fix}
	}

	switch {
	case len(inFile.Nodes) > 0 || !own.IsFor(node):
	case exists && !isSameLocation(own, s):
		lose("the cluster has another storage with this ID", "add it on "+node+" with another ID, and use that")
	case exists && s.IsFor(node):
	case exists && (!own.IsOnLocalDisks() || !s.IsOnLocalDisks()): // the node list of the cluster applies
	case !own.IsOnLocalDisks():
		lose("it is not a local storage", "add it to spec.storage, or by hand with `pvesm add` on "+p.facts.SourceNode)
	case alias != "":
		lose("the cluster has it as storage "+alias, "use storage "+alias)
	case exists:
		s.Nodes = s.Nodes.With(node)
		p.all[own.ID] = s
	default:
		own.Nodes = pve.List{node}
		p.all[own.ID] = own
	}
}

// aliasOf returns the ID of a storage of the cluster that has the same volumes as a machine's own storage, or "".
func (p storagePlan) aliasOf(node string, own pve.Storage) string {
	for _, s := range p.facts.Storages.Or(nil) {
		sharesContent := slices.ContainsFunc(own.Content, func(kind string) bool { return slices.Contains(s.Content, kind) })
		if isSameLocation(own, s) && sharesContent && s.EnabledOn(node) {
			return s.ID
		}
	}
	return ""
}

func isSameLocation(a, b pve.Storage) bool { return a.Type == b.Type && a.Location() == b.Location() }

// fault returns why a node cannot use a storage for a content type after apply.
func (p storagePlan) fault(node, id, content string) storageFault {
	s, exists := p.all[id]
	isUsable := exists && s.IsFor(node) && !p.lacksLocation(node, s)
	if lost, ok := p.lost[nodeStorage{node, id}]; ok && !isUsable {
		return lost
	}

	switch {
	case !exists:
		return storageFault{"neither the file nor " + node + " has a storage " + id, p.adviceForMissing(node, id, content)}
	case s.Disabled.V:
		return storageFault{"storage " + id + " is disabled", fmt.Sprintf("run `pvesm set %s --disable 0`", id)}
	case !s.IsFor(node):
		return storageFault{fmt.Sprintf("storage %s is only for %s, not for %s", id, strings.Join(s.Nodes, ", "), node), p.adviceForNode(node, s)}
	case p.lacksLocation(node, s):
		return storageFault{fmt.Sprintf("%s does not have %s of storage %s (%s)", node, s.Location(), id, s.Type), "create it by hand on " + node + p.otherChoices(node, content)}
	case !s.Allows(content):
		return storageFault{fmt.Sprintf("storage %s does not have the content type %s", id, content), p.adviceForContent(node, s, content)}
	}
	return storageFault{}
}

// lacksLocation returns whether a node is known to lack the pool, the volume group or the directory of a local storage.
func (p storagePlan) lacksLocation(node string, s pve.Storage) bool {
	if p.facts == nil {
		return false
	}

	// Proxmox VE creates a missing directory. But the step join excludes a machine without it, unless the storage is meant for that machine.
	isOwn := slices.ContainsFunc(p.ownStorages(node), func(own pve.Storage) bool { return own.ID == s.ID && isSameLocation(own, s) })
	staysEnabled := !p.joins(node) || isOwn || slices.Contains(s.Nodes, node)
	if s.Path != "" && staysEnabled {
		return false
	}
	m, _ := p.facts.Node(node)
	return !m.HasLocation[s.ID].Or(true)
}

func (p storagePlan) adviceForMissing(node, id, content string) string {
	if similar := human.Closest(id, p.usable(node, content)); similar != "" {
		return "did you mean " + similar + "?"
	}
	return "add it to spec.storage, or for ZFS or LVM, create the pool by hand (`zpool create`, `vgcreate`) and run `pvesm add`" + p.otherChoices(node, content)
}

func (p storagePlan) adviceForNode(node string, s pve.Storage) string {
	if _, inFile := p.file.Storage(s.ID); inFile {
		return "add " + node + " to nodes: of the storage"
	}
	if p.joins(node) && s.IsOnLocalDisks() {
		return "create the same storage by hand on " + node + " with `pvesm add`, or use another node"
	}
	return fmt.Sprintf("if %s can use it, run `pvesm set %s --nodes %s`", node, s.ID, strings.Join(s.Nodes.With(node), ","))
}

func (p storagePlan) adviceForContent(node string, s pve.Storage, content string) string {
	// Only a storage with a file system can have each content type.
	hasFiles := slices.Contains([]string{"dir", "btrfs", "nfs", "cifs", "glusterfs"}, s.Type)
	isPossible := hasFiles || (s.Type == spec.StorageCephFS && content != "images")
	if content == pve.VMDisks && pve.Content(s.Content).MayHoldGuests() {
		isPossible = true
	}

	_, inFile := p.file.Storage(s.ID)
	switch {
	case !isPossible:
		return "a storage of type " + s.Type + " cannot have it" + p.otherChoices(node, content)
	case inFile:
		return "add " + content + " to content: of the storage"
	}

	command := fmt.Sprintf("run `pvesm set %s --content %s`", s.ID, strings.Join(s.Content.With(content), ","))
	if p.joins(node) { // the join replaces the setting on that machine
		command += " on each machine that has the storage"
	}
	return command + p.otherChoices(node, content)
}

// otherChoices returns the end of an advice: "; pve1 can use local-zfs, tank". It is "" if the node has no storage for the content type.
func (p storagePlan) otherChoices(node, content string) string {
	ids := p.usable(node, content)
	if len(ids) == 0 {
		return ""
	}
	return "; " + node + " can use " + strings.Join(ids, ", ")
}

// usable returns the sorted IDs of the storages that a node can use for a content type.
func (p storagePlan) usable(node, content string) (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(p.all)) {
		if p.canUse(node, p.all[id]) && p.all[id].Allows(content) {
			ids = append(ids, id)
		}
	}
	return ids
}

// canUse returns whether a storage is enabled on a node, and its pool is not known to be missing there.
func (p storagePlan) canUse(node string, s pve.Storage) bool {
	return s.EnabledOn(node) && !p.lacksLocation(node, s)
}
