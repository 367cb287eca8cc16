package pvesim

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"
)

// Times of corosync and pmxcfs, as measured on Proxmox VE 9.2.
const (
	membershipDelay = 6 * time.Second // until the loss of a node is noticed
	joinDelay       = 3 * time.Second
	joinerGrace     = 10 * time.Second  // for so long the vote of a new node does not count: corosync reads the new nodelist later
	cfsLockLifetime = 120 * time.Second // of a lock that its holder does not renew, counted again from a change of membership
	watchdogTimeout = 60 * time.Second
)

// hearsOn reports whether two nodes hear each other on a link.
func (n *node) hearsOn(link int, m *node) bool {
	cut := func(o *node) bool {
		return o.disconnected || slices.Contains(o.cutLinks, link) || o.hasLostLink(link)
	}
	return n == m || m.up && m.group == n.group && !cut(n) && !cut(m)
}

// reachable is the set of nodes that n hears once corosync has settled.
func (n *node) reachable() map[int]bool {
	out := map[int]bool{}
	for _, m := range n.mates() {
		for link := range n.rings() {
			if n.up && !m.joining() && (n == m || !m.replaced) && n.hearsOn(link, m) {
				out[m.id] = true
			}
		}
	}
	return out
}

// tickMembership lets a change of the network reach each node's view when its time has come.
func (c *Cluster) tickMembership() {
	for _, n := range c.nodes {
		n.updatePorts()
		if n.up && !n.steered {
			n.followNetwork()
		}
		if c.opt.Watchdog && n.up && !n.quorate && n.view().ha.lrm[n.name].hasLock() && c.since(n.lostAt) >= c.paced(watchdogTimeout) {
			n.expireWatchdog()
		}
	}
}

func (n *node) followNetwork() {
	now, want := n.c.now, n.reachable()
	quorate := n.majority(want)
	if maps.Equal(want, n.members) && n.quorate == quorate {
		n.pending = time.Time{}
		return
	}
	if n.pending.IsZero() {
		n.pending = now.Add(choose(len(want) > len(n.members), joinDelay, membershipDelay) - time.Second)
	}
	if !n.pending.After(now) {
		n.pending = time.Time{}
		n.setMembers(want, quorate)
	}
}

func (n *node) setMembers(members map[int]bool, quorate bool) {
	if n.quorate && !quorate { // pmxcfs keeps what it has, and refuses writes
		n.lostAt, n.frozen = n.c.now, n.c.live.clone()
	}
	if quorate {
		n.lostAt, n.frozen = time.Time{}, nil
	}
	n.members, n.quorate, n.viewSince = members, quorate, n.c.now
	if n.met != nil {
		maps.Copy(n.met, members)
	}
}

// quorumIsNear reports whether quorum comes while a request waits for a lock.
func (n *node) quorumIsNear() bool {
	return n.up && !n.steered && (n.pending.IsZero() || n.pending.Sub(n.c.now) < 10*time.Second) && n.majority(n.reachable())
}

// Partition splits the network: nodes in different groups do not hear each other. The other nodes are one more group. Without
// an argument the network is whole again.
func (c *Cluster) Partition(groups ...[]int) {
	c.update(func() {
		for _, n := range c.nodes {
			n.group = 1 + slices.IndexFunc(groups, func(ids []int) bool { return slices.Contains(ids, n.id) })
		}
	})
}

// SetMembership gives node i the members and the quorum that corosync reports from now on, whatever the network is like.
// Without members the node follows the network again. It changes nothing on a node without power.
func (c *Cluster) SetMembership(i int, members []int, quorate bool) error {
	return c.attempt(func() {
		n, set := c.node(i), map[int]bool{}
		n.steered, n.pending = members != nil, time.Time{}
		for _, m := range members {
			set[m] = true
		}
		if n.up && n.steered && (!maps.Equal(set, n.members) || quorate != n.quorate) {
			n.setMembers(set, quorate)
		}
	})
}

// Hears reports whether node i has node j in its membership.
func (c *Cluster) Hears(i, j int) bool {
	return read(c, func() bool { return c.node(i).members[j] })
}

// DownNodes lists the nodes without power.
func (c *Cluster) DownNodes() []string { return c.nodeNames(func(n *node) bool { return !n.up }) }

// QuorateNodes lists the nodes with quorum.
func (c *Cluster) QuorateNodes() []string {
	return c.nodeNames(func(n *node) bool { return n.up && n.quorate })
}

func (c *Cluster) nodeNames(fits func(*node) bool) (names []string) {
	c.update(func() {
		for _, n := range c.nodes {
			if fits(n) {
				names = append(names, n.name)
			}
		}
	})
	return names
}

// The moments of a join, counted from its start, as measured on real nodes.
const (
	joinListed   = 1 * time.Second  // the members list the joiner
	joinReplaced = 2 * time.Second  // its pmxcfs is being replaced: its tickets are void and logins fail
	joinOnline   = 6 * time.Second  // corosync is up
	joinRestart  = 8 * time.Second  // it has a certificate of the cluster, and the task ends
	joinBack     = 20 * time.Second // logins work again

	firstCertificate  = 3 * time.Second  // after the creation of a cluster no certificate exists for so long,
	joinedCertificate = 10 * time.Second // and of a joiner for so long
	certificateTurns  = 5 * time.Second  // how long a joiner's API then shows the old and the new certificate in turn
)

func configQDevice(q *call) any {
	if q.c.qdevice == "" || !q.n.inCluster() {
		return obj{}
	}
	state := choose(q.n.reachesQDevice(), "Connected", "Connect failed")
	return obj{"QNetd host": q.c.qdevice + ":5403", "Algorithm": "Fifty-Fifty split", "State": state, "Model": "Net"}
}

func configTotem(q *call) any {
	if !q.n.inCluster() {
		return obj{}
	}
	interfaces := obj{}
	for _, link := range q.c.linkNumbers() {
		settings := obj{}
		for key, value := range q.c.totem.ofLink(link) {
			settings[key] = value
		}
		interfaces[fmt.Sprint(link)] = settings
	}

	totem := obj{
		"cluster_name": q.c.clusterName, "config_version": fmt.Sprint(q.c.confVersion), "interface": interfaces,
		"ip_version": "ipv4-6", "link_mode": "passive", "secauth": "on", "version": "2",
	}
	if q.c.totem.coefficient != "" {
		totem["token_coefficient"] = q.c.totem.coefficient
	}
	return totem
}

// section is that of the node in corosync.conf.
func (n *node) section() obj {
	row := obj{"name": n.name, "nodeid": fmt.Sprint(n.nodeID), "quorum_votes": fmt.Sprint(n.votes)}
	for link, address := range n.rings() {
		row[fmt.Sprintf("ring%d_addr", link)] = address
	}
	return row
}

func configNodes(q *call) any {
	rows := bag{}
	for _, n := range q.n.mates() {
		if q.n.inCluster() {
			rows = append(rows, with(n.section(), obj{"node": n.name}))
		}
	}
	return rows
}

// joinInfo is what a new node needs to know.
func joinInfo(q *call) any {
	refuseIf(!q.n.inCluster(), 424, "node is not in a cluster, no join info available!")
	nodes := bag{}
	for _, n := range q.n.mates() {
		refuseIf(n.certLost || q.c.now.Before(n.certifiedAt), 500, "'/etc/pve/nodes/%s/pve-ssl.pem' does not exist!", n.name)
		nodes = append(nodes, with(n.section(), obj{"pve_addr": n.ip.String(), "pve_fp": n.cert.fingerprint}))
	}
	return obj{"nodelist": nodes, "preferred_node": q.n.name, "totem": configTotem(q), "config_digest": sha1hex(q.c.corosyncText())}
}

// SetCorosyncConf replaces the generated corosync.conf.
func (c *Cluster) SetCorosyncConf(text string) { c.update(func() { c.conf = text }) }

func (c *Cluster) corosyncText() string {
	if c.conf != "" {
		return c.conf
	}
	var nodes, links, device string
	for _, n := range c.members() {
		nodes += "  node {\n" + settingLines("    %s: %s\n", n.section()) + "  }\n"
	}
	for _, link := range c.linkNumbers() {
		links += "  interface {\n" + settingLines("    %s: %s\n", c.totem.ofLink(link)) + "  }\n"
	}
	if c.totem.coefficient != "" {
		links += "  token_coefficient: " + c.totem.coefficient + "\n"
	}
	if c.qdevice != "" {
		device = "  device {\n    model: net\n    votes: 1\n    net {\n      algorithm: ffsplit\n      host: " + c.qdevice + "\n      tls: on\n    }\n  }\n"
	}
	return fmt.Sprintf("nodelist {\n%s}\n\nquorum {\n  provider: corosync_votequorum\n%s}\n\ntotem {\n  cluster_name: %s\n  config_version: %d\n%s"+
		"  ip_version: ipv4-6\n  link_mode: passive\n  secauth: on\n  version: 2\n}\n", nodes, device, c.clusterName, c.confVersion, links)
}

// totemOptions are the settings of the section totem that the request for a new cluster has named (create_conf in PVE::Corosync).
type totemOptions struct {
	priorities  map[int]string // by link
	coefficient string
}

func (q *call) totemParams() totemOptions {
	o := totemOptions{priorities: map[int]string{}, coefficient: q.str("token-coefficient")}
	for link := range q.linkParams() {
		o.priorities[link] = properties(q.str(fmt.Sprint("link", link)), "address")["priority"]
	}
	return o
}

func (o totemOptions) ofLink(link int) map[string]string {
	settings := map[string]string{"linknumber": fmt.Sprint(link)}
	if numberOr(o.priorities[link], 0) > 0 {
		settings["knet_link_priority"] = o.priorities[link]
	}
	return settings
}

// linkParams reads link0 to link7.
func (q *call) linkParams() map[int]string {
	links := map[int]string{}
	for k := range indexLimits["link"] {
		if v := q.str(fmt.Sprintf("link%d", k)); v != "" {
			links[k] = properties(v, "address")["address"]
		}
	}
	return links
}

// configCreate makes the node the first one of a cluster. The others will share its pmxcfs.
func configCreate(q *call) any {
	c, n, links, name := q.c, q.n, q.linkParams(), q.str("clustername")
	const exists = "cluster config '/etc/pve/corosync.conf' already exists"
	refuseIf(n.inCluster(), 500, exists)
	for _, address := range links {
		refuseIf(net.ParseIP(address) == nil && c.nodeByName(address) == nil, 500, "hostname lookup '%s' failed", address)
	}
	return q.perform("clustercreate", name, 4*time.Second, func(t *task) {
		refuseIf(len(c.members()) > 0, 500, exists)
		t.logf("Writing corosync config to /etc/pve/corosync.conf")
		t.logf("Restart corosync and cluster filesystem")
		c.live, c.clusterName, c.confVersion = n.alone, name, 0
		c.totem = q.totemParams()
		c.list(n, links)
		n.certifiedAt = c.now.Add(firstCertificate)
		c.enter(n)
		n.members, n.pending = map[int]bool{}, time.Time{} // corosync restarts
	}).upid()
}

// list writes a new node into corosync.conf, with the lowest free number.
func (c *Cluster) list(n *node, links map[int]string) {
	have := c.linkNumbers()
	differ := have != nil && !slices.Equal(slices.Sorted(maps.Keys(links)), have)
	refuseIf(differ && (len(links) > 0 || len(have) > 1), 500, "the cluster has the links %v", have)
	id := 1
	for _, o := range c.members() {
		for k, address := range links {
			refuseIf(o.links[k] == address, 500, "corosync: address '%s' already used by node '%s'", address, o.name)
		}
	}
	for slices.ContainsFunc(c.members(), func(o *node) bool { return o.nodeID == id }) {
		id++
	}
	n.listed, n.listedAt, n.nodeID, n.votes, n.links = true, c.now, id, 1, links
	c.changeNodelist()
}

// changeNodelist makes corosync on all members read its configuration again.
func (c *Cluster) changeNodelist() {
	c.confVersion++
	for _, m := range c.members() {
		m.expected = 0
	}
}

// enter lets a listed node into the cluster. What it had in its own pmxcfs is gone.
func (c *Cluster) enter(n *node) {
	c.admitFilesOf(n)
	delete(n.halted, "corosync") // a join starts it
	n.alone, n.members, n.quorate, n.lostAt = nil, map[int]bool{n.id: true}, false, c.now
	n.frozen, n.pending, n.viewSince, n.seen = c.live.clone(), c.now, c.now, map[int]*sample{}
}

// makeAlone takes a node out of the cluster, with an empty pmxcfs.
func (c *Cluster) makeAlone(n *node) {
	n.alone, n.listed, n.members, n.quorate, n.frozen = newCFS(c), false, map[int]bool{n.id: true}, true, nil
	n.links, n.votes, n.nodeID = nil, 1, n.id
}

// configDeleteNode removes a node from corosync.conf. If it still runs, it keeps the files of the cluster.
func configDeleteNode(q *call) any {
	q.needQuorum()
	n := q.n.mate(q.str("node"))
	refuseIf(n == nil || n == q.n, 500, "'%s' is not another node of the cluster", q.str("node"))
	if delay := q.c.reloadTime; delay > 0 {
		q.c.later(delay, func() { q.c.dropMember(n) })
	} else {
		q.c.dropMember(n)
	}
	return nil
}

// SlowCorosyncReload keeps a deleted member listed for some time. The API answers when it has written corosync.conf, and pmxcfs
// lets corosync reload it afterwards.
func (c *Cluster) SlowCorosyncReload(d time.Duration) { c.update(func() { c.reloadTime = d }) }

func (c *Cluster) dropMember(n *node) {
	c.leaveFilesOf(n)
	if c.opt.Outside != nil {
		c.opt.Outside.Removed(n.id)
	}
	if n.replaced { // the new installation is not affected
		n.listed, n.replaced, n.links = false, false, nil
	} else {
		n.stale = n.up
		c.makeAlone(n)
	}
	c.changeNodelist()
	if state := c.live.ha.nodes[n.name]; state != "" && state != "fence" { // NodeStatus.pm keeps that state until the node is fenced
		c.keepRemovedNode(n.name, "gone")
	}
	delete(c.live.ha.lrm, n.name)
}

// joinCluster is called on the new node. What is wrong is seen by the task.
func joinCluster(q *call) any {
	c, n, links := q.c, q.n, q.linkParams()
	var member *node
	if refused := try(func() { member = q.findMember(links) }); refused != nil {
		return q.start("clusterjoin", "", time.Second, func(*task) { panic(refused) })
	}
	t := q.perform("clusterjoin", "", time.Second, func(*task) { // all at once, if it was done on real daemons
		c.list(n, links)
		c.enter(n)
	})
	if !t.live && !c.held[t.typ] && !t.doomed() {
		t.due, t.work = time.Time{}, func(*task) {}
		n.join(t, member, links)
	}
	return t.upid()
}

// proxyReloadTime is how long the old workers of pveproxy still answer after a new certificate was written. `systemctl reload` only sends
// a signal, and pveproxy then starts again in the background.
const proxyReloadTime = 10 * time.Second

// findMember checks the node and logs in at the member that the request names.
func (q *call) findMember(links map[int]string) *node {
	c, n, host := q.c, q.n, q.str("hostname")
	refuseIf(n.inCluster() || n.joining() || n.stale || len(n.own().guests) > 0, 500, "Check if node may join a cluster failed!")
	for _, address := range links {
		refuseIf(!n.hasAddress(address), 500, "Check if node may join a cluster failed!")
	}
	m := c.nodeByAddress(host)
	refuseIf(m == nil || !m.answersJoinOf(n), 500, "500 Can't connect to %s:8006 (Connection refused)", host)
	shown := choose(c.now.Before(m.reloadEnds) && !n.joinsBySSH, m.replacedFingerprint, m.cert.fingerprint)
	refuseIf(!strings.EqualFold(q.str("fingerprint"), shown), 500, "fingerprint '%s' not verified, abort!", shown)
	refuseIf(m.own().find(users, rootUser).set["password"] != q.str("password"), 500, "401 authentication failure")
	refuseIf(!m.inCluster() || !m.quorate || n.replaced, 500, "Cluster join aborted!")
	return m
}

func (n *node) answersJoinOf(joiner *node) bool { return choose(joiner.joinsBySSH, n.up, n.running()) }

// join does each part of a join at its time, until one fails.
func (n *node) join(t *task, member *node, links map[int]string) {
	c := n.c
	at := func(after time.Duration, do func()) {
		c.later(after, func() {
			if !t.failed() && n.up {
				do()
			}
		})
	}
	at(joinListed, func() {
		refused := try(func() {
			refuseIf(!member.quorate || !member.answersJoinOf(n), 500, "cluster not ready - no quorum?")
			c.list(n, links)
		})
		if refused != nil {
			t.logf("An error occurred on the cluster node: %s", refused.text)
			c.endTask(t, "Cluster join aborted!")
			return
		}
		n.certifiedAt = c.now.Add(joinedCertificate)
		t.logf("Join request OK, finishing setup locally")
		t.logf("stopping pve-cluster service")
	})
	at(joinReplaced, func() {
		if n.locked = true; n.silent {
			n.apiDown = true
			t.status, t.end = "unexpected status", c.unix()
		}
	})
	at(joinOnline, func() {
		c.enter(n)
		t.logf("waiting for quorum...OK")
		t.logf("generate new node certificate")
	})
	at(joinRestart, func() {
		if c.real(RealLostCertificate) && !c.lostCertificate {
			c.lostCertificate, n.certLost, n.locked = true, true, false
			c.newCA = newAuthority()
			c.endTask(t, "unable to generate pve certificate request: command 'openssl req -batch -new' failed: exit code 1")
			return
		}
		t.logf("successfully added node '%s' to cluster.", n.name)
		c.endTask(t, "")
		n.renewCert()
	})
	at(joinBack, func() {
		n.locked = false
		n.turnsUntil = c.now.Add(certificateTurns)
	})
}

// SilenceJoiner makes node i fail in the middle of its next join: the members list it, but its corosync and its API do not
// start until silent is false again.
func (c *Cluster) SilenceJoiner(i int, silent bool) error {
	return c.attempt(func() {
		n := c.node(i)
		if n.silent = silent; silent || !n.joining() {
			return
		}
		n.locked, n.apiDown = false, false
		c.enter(n)
		n.updatePorts()
	})
}
