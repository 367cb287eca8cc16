package pvesim

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

// A node leaves the cluster, or is installed again.

func removalCommands() (all []command) {
	do := func(work func(*shell)) func(*shell) string {
		return func(s *shell) string {
			work(s)
			return ""
		}
	}
	for _, c := range []struct {
		pattern string
		run     func(*shell) string
	}{
		{`rm -rf /etc/pve/(nodes/[^/ ]+)`, do(removeNodeDirectory)},
		{`zfs list -H -r -t snapshot -o name -- (\S+)`, listSnapshots},
		{`pvecm qdevice remove`, do(removeQDevice)},
		{`systemctl disable --now ceph-(?:mon|mgr|mds)@\S+`, do(func(*shell) {})}, // a daemon ends with its key or its entry in the map
		{`ceph quorum_status --format json`, askRealCeph(cephQuorumStatus)},
		{`ceph node ls osd --format json`, askRealCeph(cephOSDsByHost)},
		{`ceph mon remove (\S+)`, viaCeph(do(cephRemoveMonitor))},
		{`ceph osd crush rm (\S+)`, viaCeph(do(cephRemoveHost))},
		{`ceph osd (set|unset)-group (\S+) (\S+)`, viaCeph(do(cephSetGroup))},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}

const authorizedKeys = "priv/authorized_keys"

// admitFilesOf adds the key of a new member to the cluster. Its other files replace those of an earlier member with its name.
func (c *Cluster) admitFilesOf(n *node) {
	if key := n.files[rootKey].content; !strings.Contains(c.live.private[authorizedKeys], key) {
		c.live.private[authorizedKeys] += key
	}
	delete(c.live.private, "nodes/"+n.name+"/ssh_known_hosts")
	delete(c.live.private, "nodes/"+n.name+"/lrm_status")
}

// leaveFilesOf keeps what `pvecm delnode` does not remove.
func (c *Cluster) leaveFilesOf(n *node) {
	for _, name := range []string{"pve-ssl.key", "pve-ssl.pem", "ssh_known_hosts"} {
		c.live.private["nodes/"+n.name+"/"+name] = "of the former member\n"
	}
	if c.live.ha.lrm[n.name] != nil {
		c.live.locks["ha_agent_"+n.name+"_lock"] = &cfsLock{n.nodeID, c.lockTime()}
	}
}

// hasDirectory reports whether a directory exists below /etc/pve.
func (n *node) hasDirectory(below string) bool {
	if lock, isLock := strings.CutPrefix(below, "priv/lock/"); isLock {
		return n.view().locks[lock] != nil
	}
	return slices.ContainsFunc(sortedKeys(n.etcPVE()), func(name string) bool { return strings.HasPrefix(name, below+"/") })
}

// removeNodeDirectory also removes the configurations of guests there.
func removeNodeDirectory(s *shell) {
	s.needCFS()
	inside := func(name string) bool { return strings.HasPrefix(name, s.args[1]+"/") }
	maps.DeleteFunc(s.own().private, func(name, _ string) bool { return inside(name) })
	maps.DeleteFunc(s.own().guests, func(_ int, g *guestConf) bool { return inside(g.configPath()) })
}

// moveGuestFile gives a guest to another node, if from is its configuration. Its process stays where it is.
func (s *shell) moveGuestFile(from, to string) bool {
	g := first(s.view().sortedGuests(), func(g *guestConf) bool { return "/etc/pve/"+g.configPath() == from })
	if g == nil {
		return false
	}
	s.needCFS()
	target := first(s.mates(), func(n *node) bool {
		return to == "/etc/pve/"+(&guestConf{vmid: g.vmid, lxc: g.lxc, node: n}).configPath()
	})
	refuseIf(target == nil, 1, "mv: cannot move '%s' to '%s': No such file or directory", from, to)
	g.move(target)
	return true
}

func (s *shell) needAllOnline() {
	for _, m := range s.mates() {
		refuseIf(!s.members[m.id], 255, "All nodes must be online! Node %s is offline, aborting.", m.name)
	}
}

func removeQDevice(s *shell) {
	s.needAllOnline()
	refuseIf(s.c.qdevice == "", 255, "No QDevice configured!")
	s.c.qdevice = ""
	s.c.confVersion++
}

func replicationJobs(q *call) any {
	return rows(q.view().objects[replications], func(job *object) obj {
		vmid, number, _ := strings.Cut(job.id, "-")
		row := obj{"id": job.id, "type": job.kind, "guest": numberOr(vmid, 0), "jobnum": numberOr(number, 0), "source": job.set["source"], "target": job.set["target"]}
		if mode := job.set["remove_job"]; mode != "" {
			row["remove_job"] = mode
		}
		return row
	})
}

// removeReplicationJob only marks the job, unless it has force (PVE::API2::ReplicationConfig).
func removeReplicationJob(q *call) any {
	q.waitForLock("file-replication_cfg")
	if q.flag("force") {
		invalidIf(q.flag("keep"), "keep", "conflicts with parameter 'force'")
		q.own().remove(replications, func(job *object) bool { return job.id == q.str("id") })
		return nil
	}

	job := q.own().find(replications, q.str("id"))
	refuseIf(job == nil, 500, "no such job '%s'", q.str("id"))
	job.set["remove_job"] = choose(q.flag("keep"), "local", "full")
	q.c.later(time.Minute, func() { q.c.runJobRemoval(job.id) })
	return nil
}

func cephQuorumStatus(s *shell) string {
	monitors := rows(s.c.ceph.daemons["mon"], func(d cephDaemon) obj {
		addresses := rows(strings.Fields(d.addr), func(a string) obj { return obj{"type": "v1", "addr": net.JoinHostPort(a, "6789")} })
		return obj{"name": d.name, "public_addrs": obj{"addrvec": addresses}}
	})
	names := rows(s.c.ceph.quorum(), func(d cephDaemon) any { return d.name })
	return string(encode(obj{"quorum_names": names, "monmap": obj{"mons": monitors}})) + "\n"
}

func cephOSDsByHost(s *shell) string {
	hosts := obj{}
	for _, o := range s.c.ceph.osds {
		ids, _ := hosts[o.n.name].(list)
		hosts[o.n.name] = append(ids, o.id)
	}
	return string(encode(hosts)) + "\n"
}

func (s *cephState) removeDaemon(kind, name string) {
	s.daemons[kind] = slices.DeleteFunc(slices.Clone(s.daemons[kind]), func(d cephDaemon) bool { return d.name == name })
}

func cephRemoveMonitor(s *shell) {
	refuseIf(len(s.c.ceph.daemons["mon"]) == 1, 22, "Error EINVAL: refusing removal of last monitor %s", s.args[1])
	s.c.ceph.removeDaemon("mon", s.args[1])
}

func cephAuthRemove(s *shell) {
	delete(s.c.ceph.clients, s.args[1])
	if kind, name, _ := strings.Cut(s.args[1], "."); kind == "mgr" || kind == "mds" {
		s.c.ceph.removeDaemon(kind, name)
	}
}

func cephRemoveHost(s *shell) {
	used := slices.ContainsFunc(s.c.ceph.osds, func(o *cephOSD) bool { return o.n.name == s.args[1] })
	refuseIf(used, 39, "Error ENOTEMPTY: (39) Directory not empty")
	delete(s.c.ceph.emptyHosts, s.args[1])
}

// editConf follows a new ceph.conf from which monitors were removed. A monitor stays as long as its section or its address does.
func (s *cephState) editConf(text string) {
	words := strings.Fields(text)
	s.confMons = slices.DeleteFunc(slices.Clone(s.confMons), func(m cephDaemon) bool {
		return !slices.Contains(words, "[mon."+m.name+"]") && !slices.Contains(words, strings.Fields(m.addr)[0])
	})
}

// FreezeAndPowerOff begins a reboot of node i from which it does not return. With the default shutdown policy, HA freezes its
// services until its LRM is active again.
func (c *Cluster) FreezeAndPowerOff(i int) {
	c.update(func() {
		n := c.node(i)
		n.stopAll()
		n.shutDownGuests(everyGuest)
		c.live.ha.lrm[n.name].mode = "restart"
		for _, s := range c.live.ha.services {
			if s.node == n.name && slices.Contains([]string{"started", "stopped", "request_stop"}, s.state) {
				c.change(s, "freeze")
			}
		}
		n.powerOff()
	})
}

// HasCorosyncKey reports whether corosync of node i would start at its next boot.
func (c *Cluster) HasCorosyncKey(i int) bool {
	return read(c, func() bool { return !c.node(i).keyless })
}

// Reinstall installs Proxmox VE again on the boot disk of node i, which is off, and starts it. Its other disks stay as they are, and the
// cluster still lists the former installation.
func (c *Cluster) Reinstall(i int) error {
	return c.attempt(func() {
		n := c.node(i)
		refuseIf(n.up, 500, "node %d runs", i)
		disks, listed, links, id := n.disks, n.inCluster(), n.links, n.nodeID
		n.spec.MachineID = fmt.Sprintf("%032x", c.rnd.Uint64())
		n.machine = n.newMachine()
		n.disks, n.reinstalled, n.keyless, n.stale = disks, true, false, false
		seed := append(newKey(c.rnd), newKey(c.rnd)...)[:ed25519.SeedSize]
		n.ssh.key = must(ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(seed)))
		n.files[hostKey] = nodeFile{"0644", string(ssh.MarshalAuthorizedKey(n.ssh.key.PublicKey()))}
		c.makeAlone(n)
		if listed {
			n.listed, n.replaced, n.links, n.nodeID = true, true, links, id
			c.live.private["nodes/"+n.name+"/pve-ssl.pem"] = "of the former installation\n"
		}
		c.ceph.loseDaemonsOf(n)
		n.ifreload()
		n.powerOn()
	})
}

func (s *cephState) loseDaemonsOf(n *node) {
	if s == nil {
		return
	}
	for _, daemons := range s.daemons {
		for i := range daemons {
			daemons[i].lost = daemons[i].lost || daemons[i].n == n
		}
	}
	for _, o := range s.osds {
		o.broken = o.broken || o.n == n // until it is activated
	}
}

// AddRemovedNode makes the HA manager list a node that is no longer a member.
func (c *Cluster) AddRemovedNode(name, state string) {
	c.update(func() { c.keepRemovedNode(name, state) })
}

// keepRemovedNode sets the HA state of a former member. The manager forgets it after an hour in the state gone.
func (c *Cluster) keepRemovedNode(name, state string) {
	c.live.ha.nodes[name] = state
	c.later(time.Hour, func() {
		if c.live.ha.nodes[name] == "gone" {
			delete(c.live.ha.nodes, name)
		}
	})
}
