package repair

import (
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// nodeCeph describes the part that one node has in Ceph. It is empty in a cluster without Ceph.
type nodeCeph struct {
	commandNode string // another node, which runs the ceph commands; "" without Ceph
	data        copies.Cluster
	osds        []int
	hasBucket   bool                // the CRUSH map has a host bucket with the node's name
	own         map[string][]string // the names of the node's daemons that Ceph still knows, by kind: mon, mgr, mds
	elsewhere   map[string][]string // the other nodes with a daemon, by kind
	addresses   []netip.Addr        // the addresses of the node's monitors and OSDs
	osdHosts    []string            // all nodes with OSDs
	monitors    []string            // the names of all monitors in the monmap
	quorum      []string            // the names of the monitors that are in quorum
}

// daemonKinds returns the kinds of Ceph daemons apart from OSDs, in the order in which they are created.
func daemonKinds() []build.DaemonSet {
	return []build.DaemonSet{{Kind: "mon", Title: "monitor", Active: 1}, {Kind: "mgr", Title: "manager"}, {Kind: "mds", Title: "metadata server"}}
}

// wantedDaemons limits the Ceph daemons that `node add` and `node remove` create on further nodes: they stop at this number of each kind.
const wantedDaemons = 3

func (c nodeCeph) counts() map[string]int {
	counts := map[string]int{}
	for _, k := range daemonKinds() {
		counts[k.Kind] = len(c.own[k.Kind]) + len(c.elsewhere[k.Kind])
	}
	return counts
}

func readNodeCeph(o *op.Op, node string, v nodeView) (c nodeCeph, err error) {
	if !v.state.Ceph.Runs() {
		return c, nil
	}
	c.commandNode = v.state.Ceph.Node
	if c.commandNode == node {
		return c, errors.New("only " + node + " has Ceph: first install Ceph on another node, or remove Ceph")
	}
	ceph := cephop.Shell{Op: o, Node: c.commandNode}
	if err := c.readOSDs(ceph, node); err != nil {
		return c, err
	}
	err = c.readDaemons(ceph, node, v.Daemons)
	return c, err
}

// readOSDs finds the OSDs of a node and their addresses. These are the OSDs in its host bucket, and those that have last run on it: a
// custom CRUSH map can have the node's OSDs in other buckets.
func (c *nodeCeph) readOSDs(ceph cephop.Shell, node string) error {
	type bucket struct {
		Name, Type string
		Children   []int
	}
	tree, err := cephop.Ask[struct{ Nodes []bucket }](ceph, "osd", "tree")
	if err != nil {
		return err
	}
	byHost, err := cephop.Ask[map[string][]int](ceph, "node", "ls", "osd")
	if err != nil {
		return err
	}
	if c.data, err = ceph.Data(); err != nil {
		return err
	}

	for host, ids := range byHost {
		short, _, _ := strings.Cut(host, ".")
		c.osdHosts = append(c.osdHosts, short)
		if short == node {
			c.osds = append(c.osds, ids...)
		}
	}
	for _, b := range tree.Nodes {
		if b.Type == "host" && b.Name == node {
			c.hasBucket = true
			c.osds = append(c.osds, b.Children...)
		}
	}
	c.osds = slices.DeleteFunc(c.osds, func(id int) bool {
		_, exists := c.data.OSD(id)
		return !exists
	})
	slices.Sort(c.osds)
	c.osds = slices.Compact(c.osds)

	for _, id := range c.osds {
		osd, _ := c.data.OSD(id)
		for _, text := range []string{osd.PublicAddr, osd.ClusterAddr} {
			if a := cephconf.Address(text); a.IsValid() && !a.IsUnspecified() { // an OSD that has never run has no address
				c.addresses = append(c.addresses, a)
			}
		}
	}
	return nil
}

// quorumStatus is the output of `ceph quorum_status`.
type quorumStatus struct {
	Quorum []string `json:"quorum_names"`
	Map    struct {
		Monitors []struct {
			Name      string
			Addresses struct {
				All []struct{ Addr string } `json:"addrvec"`
			} `json:"public_addrs"`
		} `json:"mons"`
	} `json:"monmap"`
}

// readDaemons finds the monitors, managers and metadata servers of a node, and the addresses of its monitors. recorded has the names that
// the record lists for the node, by kind.
func (c *nodeCeph) readDaemons(ceph cephop.Shell, node string, recorded map[string][]string) error {
	status, err := cephop.Ask[quorumStatus](ceph, "quorum_status")
	if err != nil {
		return err
	}

	c.quorum = status.Quorum
	for _, m := range status.Map.Monitors {
		c.monitors = append(c.monitors, m.Name)
	}
	c.own = map[string][]string{}
	c.elsewhere = map[string][]string{}
	for _, k := range daemonKinds() {
		if err := c.readKind(ceph, node, k.Kind, recorded[k.Kind]); err != nil {
			return err
		}
	}

	for _, m := range status.Map.Monitors {
		for _, a := range m.Addresses.All {
			if address := cephconf.Address(a.Addr); address.IsValid() && slices.Contains(c.own["mon"], m.Name) {
				c.addresses = append(c.addresses, address)
			}
		}
	}
	return nil
}

// readKind fills in c.own and c.elsewhere for one kind of daemon. For a dead node, the API of Proxmox VE lists the daemons that the node
// has reported last, even after they were removed. So a daemon of the node counts only if Ceph has it too: a monitor must be in the monmap,
// and any other daemon must have a cephx user.
func (c *nodeCeph) readKind(ceph cephop.Shell, node, kind string, recorded []string) error {
	listed, err := pve.ReadCephDaemons(ceph.Op.Ctx, ceph.Op.Nodes.API(c.commandNode), c.commandNode, kind)
	if err != nil {
		return err
	}
	candidates := append([]string{node}, recorded...)
	for _, d := range listed {
		if d.Host == node || d.Name == node {
			candidates = append(candidates, d.Name)
		} else if kind != "mon" || slices.Contains(c.monitors, d.Name) {
			c.elsewhere[kind] = append(c.elsewhere[kind], d.Host)
		}
	}

	slices.Sort(candidates)
	for _, name := range slices.Compact(candidates) {
		exists := slices.Contains(c.monitors, name)
		if kind != "mon" {
			if exists, err = ceph.ExitsZero([]string{"auth", "get", kind + "." + name}, cephop.ExitNotFound); err != nil {
				return err
			}
		}
		if exists {
			c.own[kind] = append(c.own[kind], name)
		}
	}
	return nil
}

// whyMonitorsStay returns a reason against removing the monitors of the node, if the remaining monitors would have no quorum. coming is the
// number of monitors that are created on other nodes before the removal.
func (c nodeCeph) whyMonitorsStay(coming int) operation.Reasons {
	isOwn := func(name string) bool { return slices.Contains(c.own["mon"], name) }
	left := len(slices.DeleteFunc(slices.Clone(c.monitors), isOwn)) + coming
	running := len(slices.DeleteFunc(slices.Clone(c.quorum), isOwn)) + coming
	keepsQuorum := 2*running > left
	if len(c.own["mon"]) == 0 || keepsQuorum {
		return nil
	}
	return operation.Because(cluster.MonitorQuorumWouldBeLost,
		"without its Ceph monitor, %d of %d monitors run, which is no quorum; start or create monitors on other nodes", running, left)
}

// planDaemonRemoval plans to remove the monitor, the manager and the metadata server of the node, and their lines in ceph.conf.
func (d *departure) planDaemonRemoval(o *op.Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	var sections []string
	for _, k := range slices.Backward(daemonKinds()) {
		for _, name := range append([]string{d.node}, v.Daemons[k.Kind]...) {
			sections = append(sections, k.Kind+"."+name)
		}
		for _, name := range v.ceph.own[k.Kind] {
			changes = append(changes, engine.Change{
				Text: "remove the Ceph " + k.Title + " " + name, Path: k.Kind + "/" + name, From: "there", To: "removed",
				Action: engine.Update, Risk: engine.Low, Do: o.Do(func(o *op.Op) error { return d.removeDaemon(o, k.Kind, name) }),
			})
		}
	}

	if v.ceph.commandNode == "" {
		return changes, nil
	}
	without := func(text string) string { return cephconf.Without(text, sections, v.Addresses) }
	conf, err := planSharedFile(o, v.state.SourceNode, cephop.ConfPath, "remove "+d.node+" from ceph.conf", without)
	return append(changes, conf...), err
}

// planSharedFile plans to replace the content of a file in /etc/pve by the result of edit, if that differs. A missing file counts as empty.
// text describes the change.
func planSharedFile(o *op.Op, member, path, text string, edit func(string) string) ([]engine.Change, error) {
	have, err := o.ReadFile(member, path)
	if err != nil || edit(have) == have {
		return nil, err
	}
	return []engine.Change{{
		Text: text, Path: path, From: "there", To: "removed", Action: engine.Update,
		Do: o.Do(func(o *op.Op) error {
			have, err := nodes.Read(o.Ctx, o.Nodes.Shell(member), path)
			if err != nil {
				return err
			}
			return o.ReplaceSharedFile(member, path, edit(have))
		}),
	}}, nil
}

// removeDaemon removes a monitor, a manager or a metadata server of the node from Ceph.
func (d *departure) removeDaemon(o *op.Op, kind, name string) error {
	v, err := d.readBeforeRemoval(o)
	if err != nil {
		return err
	}

	ceph := cephop.Shell{Op: o, Node: v.ceph.commandNode}
	if kind != "mon" {
		if v.online {
			if err := o.Run(d.node, disableDaemon(kind, name)); err != nil {
				return err
			}
		}
		return ceph.Change("auth", "rm", kind+"."+name)
	}

	if why := v.ceph.whyMonitorsStay(0); len(why) > 0 {
		return op.ErrorOf(why)
	}
	// The monitor is not stopped first: if it is one of two, its vote is needed for its own removal. It exits by itself once it is removed,
	// and powerOff disables its unit.
	return ceph.Change("mon", "remove", name)
}

func disableDaemon(kind, name string) nodes.Command {
	return nodes.Change("systemctl", "disable", "--now", "ceph-"+kind+"@"+name)
}

// successorNodes chooses the nodes on which the node's daemons of a kind are replaced. missing is the number of daemons to create, so that
// the cluster has as many as at the start of the job, but at most wantedDaemons. chosen has fewer than missing nodes if too few are
// suitable.
func successorNodes(o *op.Op, v nodeView, kind string) (chosen []string, missing int, err error) {
	missing = min(v.Counts[kind], wantedDaemons) - len(v.ceph.elsewhere[kind])
	if len(v.Daemons[kind]) == 0 || missing <= 0 {
		return nil, 0, nil
	}
	free, err := nodesForDaemon(o, v, kind)
	if err != nil {
		return nil, 0, err
	}
	return free[:min(missing, len(free))], missing, nil
}

// planSuccessors plans to create monitors, managers and metadata servers on other nodes, to replace those of the node that leaves.
func (d *departure) planSuccessors(o *op.Op, v nodeView) ([]engine.Change, error) {
	var changes []engine.Change
	for _, k := range daemonKinds() {
		chosen, missing, err := successorNodes(o, v, k.Kind)
		if err != nil {
			return nil, err
		}
		for _, node := range chosen {
			changes = append(changes, planDaemon(o.Env, k, node))
		}
		if k.Kind == "mon" && len(chosen) < missing {
			left := len(v.ceph.elsewhere[k.Kind]) + len(chosen)
			text := "Ceph keeps only " + human.Count(left, "monitor") + ", so it stops if one fails"
			changes = append(changes, infoLine("", "mon", text+": no other online node has Ceph"))
			d.addAdvice(text + ": add a node with `quorate node add`")
		}
	}
	return changes, nil
}

func planDaemon(e *op.Env, k build.DaemonSet, node string) engine.Change {
	k.Nodes = []string{node}
	return engine.Change{
		Node: node, Text: "create a Ceph " + k.Title, Path: k.Kind + "/" + node, To: "running", Action: engine.Create, Risk: engine.Low,
		Do: e.Do(func(o *op.Op) error {
			if err := build.CreateDaemon(o, k, node); err != nil {
				return err
			}
			return build.WaitForDaemons(o, k)
		}),
	}
}

// nodesForDaemon returns the nodes that can get a daemon of a kind: they are online, have Ceph and an address in its public network, and
// have no such daemon yet. Nodes with a monitor come first.
func nodesForDaemon(o *op.Op, v nodeView, kind string) ([]string, error) {
	conf, err := op.OfNode(o, v.ceph.commandNode, pve.ReadCephConf)
	if err != nil {
		return nil, err
	}

	without := slices.DeleteFunc(slices.Clone(v.others), func(n string) bool { return slices.Contains(v.ceph.elsewhere[kind], n) })
	free, err := op.OnNodes(o, without, func(o *op.Op, node string) ([]string, error) {
		if version, err := build.CephPackage(o, node); err != nil || version == "" {
			return nil, err
		}
		public := pve.ParseNetworks(conf["public_network"])
		if len(public) == 0 { // a daemon can use any address
			return []string{node}, nil
		}
		for _, subnet := range public {
			if addresses, err := build.AddressesIn(o, node, subnet); err != nil || len(addresses) > 0 {
				return []string{node}, err
			}
		}
		return nil, nil
	})

	rank := func(node string) int {
		if slices.Contains(v.ceph.elsewhere["mon"], node) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(free, func(a, b string) int { return rank(a) - rank(b) })
	return free, err
}
