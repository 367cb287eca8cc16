package pve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/parallel"
)

// Offers says which of the things that HA guests need each node has, such as bridges, files and CPU features. A fact that could not be read
// has no entry.
type Offers struct {
	Version Version
	Nodes   map[string]NodeOffer
	Self    string // the exporter's node, the only one whose paths and USB devices were checked; "" for a command
	Unread  error  // the errors of the reads that have failed
}

// A NodeOffer says which of the things that guests need one node has.
type NodeOffer struct {
	Has      map[string]bool // bridges, files, paths and mappings, by Need.Name; no entry means unknown
	CPU      CPU
	PCI      PCIDevices        // nil if they were not read
	Machine  []int             // the newest machine version of QEMU; nil if it was not read
	Replicas map[int][]Replica // of the node's guests, by VMID; nil if they were not read
	// NoWatchdog is true if watchdog-mux is known not to run. The HA agent of the node then starts no guest.
	NoWatchdog bool
	// HasUnreadGuests is true if the configuration of a guest that runs on the node was not read. Its balloon and its devices are unknown.
	HasUnreadGuests bool
	Unread          error // the errors of the failed requests to this node
}

// A Replica is a copy of a guest's ZFS volumes on another node.
type Replica struct {
	Target   string `json:"target"`
	Guest    Int    `json:"guest"`
	LastSync Int    `json:"last_sync"`  // seconds since 1970, 0 for never
	Removal  Text   `json:"remove_job"` // not empty if the copy is about to be deleted
}

// Questions lists what has to be read from the nodes to check the needs of guests. Guests with the same need share one entry, so the number
// of requests does not grow with the number of guests.
type Questions struct {
	Nodes      []string // the nodes to read, which are online
	Needs      []Need   // bridges, files, paths and mappings; only Kind and Name are set
	Local      []string // the storages that are not shared and hold a file in Needs
	Replicated []string // NODE/VMID of the guests with local ZFS volumes
	PCI        bool     // whether the PCI devices of the nodes are needed
	Machines   bool     // whether the machine versions of QEMU are needed
}

// Questions returns what has to be read from the given nodes to check the needs of the HA guests.
func (c FailoverConfig) Questions(nodes []string) Questions { return c.questions(nodes, c.isUnderHA) }

// StartQuestions returns what has to be read from the given nodes to check whether guests can start there after a migration. A migration
// takes the local disks along, so replicas do not matter.
func (c FailoverConfig) StartQuestions(nodes []string, guests []Guest) Questions {
	counts := map[int]bool{}
	for _, g := range guests {
		counts[g.VMID] = true
	}
	q := c.questions(nodes, func(vmid int) bool { return counts[vmid] })
	q.Replicated = nil
	return q
}

// QuestionsAbout returns what has to be read from the given nodes to check these needs, which guests may not have yet.
func (c FailoverConfig) QuestionsAbout(nodes []string, needs []GuestNeeds) Questions {
	c.Guests = maps.Collect(slices.All(needs)) // the keys are no VMIDs, but ReadOffers uses only the nodes in Replicated
	return c.questions(nodes, func(int) bool { return true })
}

// questions returns what has to be read from the nodes to check the needs of some guests. counts selects these guests by VMID.
func (c FailoverConfig) questions(nodes []string, counts func(vmid int) bool) Questions {
	q := Questions{Nodes: nodes}
	needs := map[Need]bool{}
	for vmid, g := range c.Guests {
		if !counts(vmid) {
			continue
		}
		q.Machines = q.Machines || g.Machine != ""
		for _, n := range g.Needs {
			storage := c.Storages[n.Storage()]
			q.PCI = q.PCI || n.Kind == NeedPCI || n.IsPCIMapping()
			switch n.Kind {
			case NeedBridge, NeedFile, NeedPath, NeedDevice, NeedOptional, NeedNUMA, NeedMapping:
				needs[Need{Kind: n.Kind, Name: n.Name}] = true
				if n.Kind == NeedFile && !storage.IsShared() {
					q.Local = append(q.Local, n.Storage())
				}
			case NeedVolume:
				if storage.Type == "zfspool" {
					q.Replicated = append(q.Replicated, fmt.Sprintf("%s/%d", g.Node, vmid))
				}
			}
		}
	}

	q.Needs = slices.SortedFunc(maps.Keys(needs), func(a, b Need) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
	q.Local = slices.Compact(slices.Sorted(slices.Values(q.Local)))
	q.Replicated = slices.Compact(slices.Sorted(slices.Values(q.Replicated)))
	return q
}

func (c FailoverConfig) isUnderHA(vmid int) bool {
	_, isVM := c.Resources[GuestID{KindVM, vmid}.String()]
	_, isContainer := c.Resources[GuestID{KindContainer, vmid}.String()]
	return isVM || isContainer
}

// Equal reports whether two Questions ask for the same, so that the Offers read for one also serve the other.
func (q Questions) Equal(o Questions) bool {
	return q.PCI == o.PCI && q.Machines == o.Machines && slices.Equal(q.Nodes, o.Nodes) && slices.Equal(q.Needs, o.Needs) &&
		slices.Equal(q.Local, o.Local) && slices.Equal(q.Replicated, o.Replicated)
}

// parallelNodes is the number of nodes that are asked at the same time.
const parallelNodes = 4

// ReadOffers reads what q asks for, as far as the API shows it. It needs quorum, and only the privileges of the role PVEAuditor.
func ReadOffers(ctx context.Context, api API, q Questions) Offers {
	o := Offers{Nodes: map[string]NodeOffer{}}
	version, versionErr := Read[Version](ctx, api, "/version")
	o.Version = version

	offers, nodesErr := parallel.MapLimit(q.Nodes, parallelNodes, func(node string) (NodeOffer, error) {
		n := NodeOffer{Has: map[string]bool{}}
		n.Unread = errors.Join(
			n.readBridges(ctx, api, node, q),
			n.readCPU(ctx, api, node),
			n.readReplicas(ctx, api, node, q),
			n.readPCI(ctx, api, node, q),
			n.readMachine(ctx, api, node, q),
		)
		return n, n.Unread
	})
	for i, node := range q.Nodes {
		o.Nodes[node] = offers[i]
	}

	architecturesErr := o.readArchitectures(ctx, api, q.Nodes)
	filesErr := o.readFiles(ctx, api, q)
	o.Unread = errors.Join(versionErr, nodesErr, architecturesErr, filesErr)

	for _, n := range q.Needs {
		isSnippet := n.Kind == NeedFile && n.content() != "iso"
		if n.Kind == NeedBridge || isSnippet {
			o.forgetIfHidden(n.Name)
		}
	}
	return o
}

// forgetIfHidden marks a bridge or a snippet as unknown if no node seems to have it, because the API may only be hiding it. The API leaves
// out bridges and snippets for which the user has no privilege, and bridges that are not in /etc/network/interfaces.
func (o Offers) forgetIfHidden(name string) {
	for _, n := range o.Nodes {
		if n.Has[name] {
			return
		}
	}
	for _, n := range o.Nodes {
		delete(n.Has, name)
	}
}

func (n *NodeOffer) readBridges(ctx context.Context, api API, node string, q Questions) error {
	if !slices.ContainsFunc(q.Needs, func(n Need) bool { return n.Kind == NeedBridge }) {
		return nil
	}

	active, err := ReadBridges(ctx, api, node)
	if err != nil {
		return err
	}
	for _, need := range q.Needs {
		if need.Kind == NeedBridge {
			n.Has[need.Name] = active[need.Name]
		}
	}
	return nil
}

// ReadBridges returns the bridges and VNets of a node, and whether each is active.
func ReadBridges(ctx context.Context, api API, node string) (map[string]bool, error) {
	rows, err := Read[[]struct {
		Name   string `json:"iface"`
		Active Bool   `json:"active"` // false for a bridge that is only in the pending file interfaces.new
	}](ctx, api, NodePath(node, "network?type=any_bridge"))

	active := map[string]bool{}
	for _, r := range rows {
		active[r.Name] = r.Active.V
	}
	return active, err
}

func (n *NodeOffer) readReplicas(ctx context.Context, api API, node string, q Questions) error {
	if !slices.ContainsFunc(q.Replicated, func(guest string) bool { return strings.HasPrefix(guest, node+"/") }) {
		return nil
	}
	jobs, err := Read[[]Replica](ctx, api, NodePath(node, "replication"))
	if err != nil {
		return err
	}
	n.Replicas = map[int][]Replica{}
	for _, job := range jobs {
		n.Replicas[int(job.Guest.V)] = append(n.Replicas[int(job.Guest.V)], job)
	}
	return nil
}

// A listing is a request for one type of files on a storage.
type listing struct {
	storage, content string
	nodes            []string // the nodes for which the answer is valid; the request goes to the first
}

// readFiles notes for each node whether it has the ISO images and snippets in q. It lists only storages that are active, because a request
// for a storage that hangs would block a worker of pvedaemon.
func (o Offers) readFiles(ctx context.Context, api API, q Questions) error {
	files := slices.DeleteFunc(slices.Clone(q.Needs), func(n Need) bool { return n.Kind != NeedFile })
	if len(files) == 0 {
		return nil
	}

	rows, err := readAllRows(ctx, api, "/cluster/resources?type=storage", (*Resource).check)
	if err != nil {
		return err
	}

	listings := listingsOf(files, rows, q)
	found, err := parallel.MapLimit(listings, parallelNodes, func(l listing) (map[string]bool, error) { return l.read(ctx, api) })
	for i, l := range listings {
		for _, file := range files {
			if found[i] == nil || file.Storage() != l.storage || file.content() != l.content {
				continue
			}
			for _, node := range l.nodes {
				o.Nodes[node].Has[file.Name] = found[i][file.Name]
			}
		}
	}
	return err
}

// listingsOf returns the requests that are needed to find the files. For each content type, a shared storage needs one request, and a local
// storage needs one for each node. files must be sorted by name.
func listingsOf(files []Need, storages []Resource, q Questions) (all []listing) {
	sameListing := func(a, b Need) bool { return a.Storage() == b.Storage() && a.content() == b.content() }
	for _, file := range slices.CompactFunc(slices.Clone(files), sameListing) {
		var active []string
		for _, r := range storages {
			if string(r.Storage) == file.Storage() && r.Status == "available" && slices.Contains(q.Nodes, r.Node) {
				active = append(active, r.Node)
			}
		}

		// One listing of a shared storage is valid for all its nodes. The minimum of 1 is needed because Chunk panics for 0.
		nodesPerListing := max(len(active), 1)
		if slices.Contains(q.Local, file.Storage()) {
			nodesPerListing = 1
		}
		for nodes := range slices.Chunk(active, nodesPerListing) {
			all = append(all, listing{storage: file.Storage(), content: file.content(), nodes: nodes})
		}
	}
	return all
}

// read returns the set of the volume IDs that the storage lists.
func (l listing) read(ctx context.Context, api API) (map[string]bool, error) {
	rows, err := Read[[]struct {
		ID string `json:"volid"`
	}](ctx, api, NodePath(l.nodes[0], "storage/"+l.storage+"/content?content="+l.content))
	if err != nil {
		return nil, err
	}
	found := map[string]bool{}
	for _, r := range rows {
		found[r.ID] = true
	}
	return found, nil
}
