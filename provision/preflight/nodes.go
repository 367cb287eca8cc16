package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

func reachable(r *run) {
	for _, n := range r.spec.Nodes {
		f, ok := r.Facts.Node(n.Name)
		err := f.Version.Err()
		_, isOffline := errors.AsType[*nodes.OfflineError](err)
		switch {
		case ok && err == nil:
		case isOffline:
			r.addNode(n.Name, Warning, "start the node, unless it is off on purpose", "is offline, so it is not checked")
		case r.isMember(n.Name):
			// The API restarts during a join, and apply waits for this.
			r.addNode(n.Name, Warning, "wait a minute; if it still does not answer, check the node", "is in the cluster, but does not answer: %v", cmp.Or(err, nodes.ErrNotRead))
		default:
			r.addNode(n.Name, Error, fmt.Sprintf("check that %s is online, and that user, password and certificate are correct", n.Management), "does not answer: %v", cmp.Or(err, nodes.ErrNotRead))
		}
	}
}

func sameVersion(r *run) {
	all := r.reachableNodes()
	for _, n := range all {
		v := n.facts.Version.Or(pve.Version{})
		first := all[0].facts.Version.Or(pve.Version{})
		major, minor := v.Numbers()
		if major != r.spec.PVE.Major {
			r.addNode(n.Name, Error, fmt.Sprintf("write pve: {major: %d}, or install Proxmox VE %d", major, r.spec.PVE.Major), "has Proxmox VE %s, but the file has major: %d", v.Version, r.spec.PVE.Major)
		}
		switch firstMajor, firstMinor := first.Numbers(); {
		case major != firstMajor:
			r.addNode(n.Name, Error, "install the same release on all nodes", "has Proxmox VE %s, but %s has %s: these nodes cannot form a cluster", v.Version, all[0].Name, first.Version)
		case minor != firstMinor:
			r.addNode(n.Name, Warning, "write pve: {upgrade: true}, or upgrade the node", "has Proxmox VE %s, but %s has %s", v.Version, all[0].Name, first.Version)
		}
	}
}

func uniqueHostname(r *run) {
	for _, n := range r.reachableNodes() {
		if m, ok := fact(r, n.Name, "its name", n.facts.Members); ok && m.Node != n.Name {
			r.addNode(n.Name, Error, "correct the name or the address in the file", "the machine at %s has the host name %s", n.Management, m.Node)
		}
	}
}

func hostnameResolves(r *run) {
	for _, n := range r.reachableNodes() {
		if hosts, ok := fact(r, n.Name, "/etc/hosts", n.facts.Hosts); ok {
			r.checkOwnName(n, hosts.Addresses(n.Name))
		}
		if _, ok := fact(r, n.Name, "its interfaces", n.facts.Network); ok {
			r.requireAddress(n, n.Management, "correct management: in the file, or configure the address")
		}
	}
}

// checkOwnName checks that /etc/hosts of a node resolves its host name to its management address. addresses are the addresses that
// /etc/hosts has for this name.
func (r *run) checkOwnName(n node, addresses []netip.Addr) {
	entry := fmt.Sprintf("write \"%s %s\" to /etc/hosts of this node", n.Management, n.Name)
	// A host name can have several addresses, for example of IPv4 and IPv6. That is no mistake if the node has them, and pmxcfs has
	// chosen the management address.
	usesManagement := slices.ContainsFunc(n.facts.Members.Or(pve.Members{}).Nodes, func(m pve.Member) bool {
		a, err := netip.ParseAddr(m.IP)
		return m.Name == n.Name && err == nil && a == n.Management
	})

	allowsSeveral := usesManagement && slices.Contains(addresses, n.Management)

	for _, a := range addresses {
		switch {
		case a.IsLoopback():
			fix := "no action needed: apply corrects /etc/hosts"
			if r.spec.PVE.Hosts == spec.HostsOfNewNodes && r.isMember(n.Name) {
				fix = entry
			}
			r.addNode(n.Name, Warning, fix, "/etc/hosts gives its host name the address %s, which other nodes cannot reach", a)
		case a == n.Management:
		case allowsSeveral && n.facts.Has(a):
		default:
			r.addNode(n.Name, Error, entry+", or correct management: in the file",
				"/etc/hosts gives its host name the address %s, not %s", a, n.Management)
		}
	}
}

// requireAddress adds an error if a node does not have an address. The API does not list all addresses, so the full list is read over SSH.
// If that read has failed, a missing address is only a warning.
func (r *run) requireAddress(n node, a netip.Addr, fix string) {
	if n.facts.Has(a) {
		return
	}
	if _, ok := fact(r, n.Name, "whether it has the address "+a.String(), n.facts.Host.Addresses); ok {
		r.addNode(n.Name, Error, fix, "no interface has the address %s", a)
	}
}

func unmanagedAddresses(r *run) {
	for _, n := range r.reachableNodes() {
		for _, name := range slices.Sorted(maps.Keys(n.NICs)) {
			if nic := n.NICs[name]; nic.Unmanaged {
				r.requireAddress(n, nic.Address, "configure it on the node: apply does not, because it is unmanaged in network "+name)
			}
		}
	}
}

// requireUnique checks that a value is different on all nodes.
func (r *run) requireUnique(what, fix string, value func(nodes.Machine) nodes.Known[string]) {
	firstNode := map[string]string{} // by value
	for _, n := range r.reachableNodes() {
		v, ok := value(n.facts).Get()
		if !ok {
			continue
		}
		if other := firstNode[v]; other != "" {
			r.addNode(n.Name, Error, fix, "has the same %s as %s: one machine is a copy of the other", what, other)
			r.markAlready(r.areMembers(n.Name, other))
		} else {
			firstNode[v] = n.Name
		}
	}
	r.warnUnread("the "+what+" of ", func(n nodes.Machine) error { return value(n).Err() })
}

// warnUnread adds one warning for all nodes on which a value could not be read.
func (r *run) warnUnread(what string, problem func(nodes.Machine) error) {
	var names []string
	var why error
	for _, n := range r.reachableNodes() {
		if err := problem(n.facts); err != nil {
			names = append(names, n.Name)
			why = err
		}
	}
	if len(names) > 0 {
		r.addUnknown("", what+strings.Join(names, ", "), why)
	}
}

func uniqueMachineID(r *run) {
	r.requireUnique("machine ID", "run `rm -f /etc/machine-id /var/lib/dbus/machine-id && systemd-machine-id-setup` on this node, and reboot it", func(n nodes.Machine) nodes.Known[string] { return n.Host.MachineID })
}

func uniqueSystemUUID(r *run) {
	r.requireUnique("system UUID", "change the UUID of this machine", func(n nodes.Machine) nodes.Known[string] { return n.Host.ProductUUID })
}

func uniqueSSHHostKey(r *run) {
	r.requireUnique("SSH host key", "run `rm /etc/ssh/ssh_host_* && dpkg-reconfigure openssh-server` on this node", func(n nodes.Machine) nodes.Known[string] { return n.Host.HostKey })
}

// isMember returns whether corosync.conf of the cluster has the node.
func (r *run) isMember(name string) bool {
	_, ok := r.Facts.Ring.Or(nil)[name]
	return ok
}

func notClustered(r *run) {
	for _, n := range r.reachableNodes() {
		m, ok := fact(r, n.Name, "whether it is in a cluster", n.facts.Members)
		if !ok {
			continue
		}
		hasAuthkey, _ := n.facts.Host.Authkey.Get()
		switch {
		case m.Name != "" && m.Name != r.Spec.Metadata.Name:
			r.addNode(n.Name, Error, "check the address and metadata.name in the file, or use another machine", "is already in cluster %s, not in %s", m.Name, r.Spec.Metadata.Name)
		case m.Name != "" && len(r.Facts.Ring.Or(nil)) > 0 && !r.isMember(n.Name):
			r.addNode(n.Name, Error, "check the address and metadata.name in the file, or use another machine", "is in another cluster with the same name %s", m.Name)
		case m.Name == "" && hasAuthkey && !r.isMember(n.Name) && !n.runsTask("clustercreate", "clusterjoin"):
			r.addNode(n.Name, Error, "if the node is not in a cluster, run `rm /etc/corosync/authkey` there", "has a corosync authkey of an earlier cluster: the node cannot join")
		}
	}
}

// joiners returns the nodes that apply will join to the cluster. If there is no cluster yet, the first node creates it and is not among
// them.
func (r *run) joiners() []node {
	clusterExists := slices.ContainsFunc(r.reachableNodes(), func(n node) bool { return n.facts.Members.Or(pve.Members{}).Name != "" })
	return slices.DeleteFunc(r.reachableNodes(), func(n node) bool {
		m, ok := n.facts.Members.Get()
		createsCluster := !clusterExists && n.Name == r.spec.Nodes[0].Name
		return !ok || m.Name != "" || createsCluster
	})
}

func noGuestsOnJoiner(r *run) {
	for _, n := range r.joiners() {
		if guests, ok := fact(r, n.Name, "its guests", n.facts.Guests); ok && len(guests) > 0 {
			r.addNode(n.Name, Error, "back up the guests and remove them; if no other node has guests, list this node first instead",
				"has %s, but a node that joins must have none: %s", human.Count(len(guests), "guest"), shortList(guests))
		}
	}
}

// shortList returns the first five values as text, followed by "…" if there are more.
func shortList[T any](list []T) string {
	var words []string
	for _, v := range list[:min(len(list), 5)] {
		words = append(words, fmt.Sprint(v))
	}
	if len(list) > 5 {
		words = append(words, "…")
	}
	return strings.Join(words, ", ")
}

func vmidFree(r *run) {
	guests, ok := fact(r, "", "the guests", r.Facts.Guests)
	if !ok {
		return
	}
	byVMID := map[int]pve.Guest{}
	for _, g := range guests {
		byVMID[g.VMID] = g
	}

	for i, want := range r.spec.Guests {
		g, exists := byVMID[want.VMID]
		// A guest without a real name is not a conflict, because it may be the wanted guest, which is still being created.
		otherName := g.Name != want.Name && g.ID().IsName(g.Name) && !want.HasMACOf(r.Facts.VMs[g.VMID].Or(pve.VM{}))
		if exists && (otherName || g.Kind != pve.KindVM) {
			fix := "choose another VMID"
			if g.Kind == pve.KindVM {
				fix += fmt.Sprintf("; or, if it is the same VM, run `qm set %d --name %s` on %s", g.VMID, want.Name, g.Node)
			}
			r.add(Error, fmt.Sprintf("spec.guests[%d].vmid", i), fix,
				"VMID %d is already used by %s on %s; the file needs it for %s", g.VMID, g, g.Node, want.Name)
		}
	}
}

func timeSync(r *run) {
	all := r.reachableNodes()
	for i, a := range all {
		if on, ok := a.facts.Host.NTP.Get(); ok && !on {
			r.addNode(a.Name, Warning, "run `systemctl enable --now chrony` on this node", "its clock is not synchronized: Ceph warns if clocks differ by more than 0.05 s")
		}

		for _, b := range all[:i] {
			skewA, knownA := a.facts.Host.Skew.Get()
			skewB, knownB := b.facts.Host.Skew.Get()
			// Skew is how far the clock of a node differs from that of this machine. Subtract the uncertainty of both measurements, so that
			// apart is the least by which the two nodes differ.
			apart := (skewA - skewB).Abs() - a.facts.Host.SkewError - b.facts.Host.SkewError
			if !knownA || !knownB || apart <= time.Second {
				continue
			}
			level := Warning
			if apart > 5*time.Second {
				level = Error
			}
			r.addNode(a.Name, level, "run `systemctl enable --now chrony` on both nodes, and wait", "its clock differs by %s from the clock of %s", apart.Round(100*time.Millisecond), b.Name)
			r.markAlready(!r.gainsDaemons(a, b))
		}
	}

	r.warnUnread("the clocks of ", func(n nodes.Machine) error { return n.Host.Skew.Err() })
}

func exporterProgram(r *run) {
	e := r.spec.Monitoring.Exporter
	if !e.Install || e.Package != "" {
		return
	}

	p, err := r.Program()
	if err != nil {
		r.addUnknown("", "the quorate program that apply copies to the nodes", err)
		return
	}

	if why := op.ProgramMisfit(p, ""); why != "" {
		r.add(Error, "spec.monitoring.exporter", op.PackageAdvice, "%s", why)
		return
	}
	r.checkArchitectures(func(machine string) string { return op.ProgramMisfit(p, machine) })
}

func exporterPackage(r *run) {
	e := r.spec.Monitoring.Exporter
	if !e.Install || e.Package == "" {
		return
	}

	const at = "spec.monitoring.exporter.package"
	deb, err := r.Files.Read(e.Package)
	switch {
	case err != nil:
		r.add(Error, at, op.PackageAdvice, "the package of the exporter cannot be read: %v", err)
	case !steps.IsDeb(deb):
		r.add(Error, at, op.PackageAdvice, "%s is not a Debian package", e.Package)
	default:
		r.checkArchitectures(func(machine string) string { return op.PackageMisfit(deb, machine) })
	}
}

// checkArchitectures adds an error for each node for whose CPU architecture misfit returns a reason.
func (r *run) checkArchitectures(misfit func(machine string) string) {
	for _, n := range r.reachableNodes() {
		machine, isKnown := fact(r, n.Name, "its CPU architecture", n.facts.Host.Machine)
		if !isKnown {
			continue
		}
		if why := misfit(machine); why != "" {
			r.addNode(n.Name, Error, op.PackageAdvice, "%s", why)
		}
	}
}

const gib = 1 << 30

// The memory that a node needs apart from its guests.
const (
	minOSDMemory         = 4 * gib // the default of osd_memory_target
	recommendedOSDMemory = 8 * gib
	daemonMemory         = 2 * gib // a monitor, a manager or a metadata server
	systemMemory         = 1 * gib
)

// countDaemons returns the number of OSDs that the file gives a node, and the number of its monitors, managers and metadata servers.
func (r *run) countDaemons(n spec.Node) (osds, others int) {
	for _, name := range slices.Concat(r.spec.Ceph.Monitors, r.spec.Ceph.Managers, r.spec.Ceph.MDS) {
		if name == n.Name {
			others++
		}
	}
	return spec.CountOSDs(n), others
}

func ramForOSD(r *run) {
	ofGuests := r.guestMemoryByNode()
	for _, n := range r.reachableNodes() {
		osds, others := r.countDaemons(n.Node)
		if osds+others == 0 {
			continue
		}
		memory, ok := fact(r, n.Name, "its memory", n.facts.Memory())
		if !ok {
			continue
		}

		guests := ofGuests[n.Name].mib
		withoutOSDs := systemMemory + int64(others)*daemonMemory + guests<<20
		least := withoutOSDs + int64(osds)*minOSDMemory
		good := withoutOSDs + int64(osds)*recommendedOSDMemory
		what := human.Count(osds, "OSD") + " and " + human.Count(others, "other Ceph daemon")
		if guests > 0 {
			what += fmt.Sprintf(" with %d MiB for guests", guests)
		}

		switch {
		case memory < least:
			r.addNode(n.Name, Error, "add memory, or move guests and OSDs to other nodes", "has %d GiB of memory, but %s need at least %d GiB", memory/gib, what, least/gib)
			r.markAlready(ofGuests[n.Name].more <= 0 && !r.gainsDaemons(n))
		case memory < good:
			r.addNode(n.Name, Warning, "add memory, or reduce osd_memory_target", "has %d GiB of memory; %d GiB are recommended for %s", memory/gib, good/gib, what)
		}
	}
}

func cpuForCeph(r *run) {
	for _, n := range r.reachableNodes() {
		osds, others := r.countDaemons(n.Node)
		if cpus, ok := fact(r, n.Name, "its processor", n.facts.CPUs()); ok && int(cpus) < osds+others {
			r.addNode(n.Name, Warning, "use fewer OSDs, or a CPU with more cores", "has %s for %s",
				human.Count(int(cpus), "CPU thread"), human.Count(osds+others, "Ceph daemon"))
		}
	}
}

// haCapacity checks whether the HA guests fit on the other nodes if the largest node fails.
func haCapacity(r *run) {
	var needed, free, largest int64
	r.forEachHAGuest(func(g spec.Guest, _ string) { needed += int64(g.Memory) << 20 })
	nodes := r.reachableNodes()
	if needed == 0 || len(nodes) < 2 {
		return
	}
	for _, n := range nodes {
		memory, ok := fact(r, n.Name, "its memory", n.facts.Memory())
		if !ok {
			return
		}
		osds, others := r.countDaemons(n.Node)
		reserved := systemMemory + int64(others)*daemonMemory + int64(osds)*minOSDMemory
		forGuests := max(memory-reserved, 0)
		free += forGuests
		largest = max(largest, forGuests)
	}

	free -= largest
	if needed > free {
		r.add(Warning, "spec.guests", "add memory, or use fewer HA guests", "HA guests need %d MiB, but only %d MiB are available if the largest node fails", needed>>20, free>>20)
	}
}

func cpuCompat(r *run) {
	models, vendors := map[string]bool{}, map[string]bool{}
	for _, n := range r.reachableNodes() {
		h, ok := fact(r, n.Name, "its processor", n.facts.Hardware)
		if !ok {
			return
		}
		models[h.CPUModel] = true
		vendors[h.Vendor] = true
	}
	if len(vendors) > 1 {
		r.add(Warning, "spec.nodes", "use nodes with CPUs of the same vendor", "the nodes have CPUs of %s: live migration between them can crash guests", strings.Join(slices.Sorted(maps.Keys(vendors)), " and "))
	}
	for i, g := range r.spec.Guests {
		if g.CPU.Type == "host" && len(models) > 1 {
			r.add(Warning, fmt.Sprintf("spec.guests[%d].cpu.type", i), "write type: x86-64-v2-AES", "%s has the CPU type host, but the nodes have different CPUs: live migration does not work", g.Name)
		}
	}
}

func enterpriseRepo(r *run) {
	if r.spec.PVE.Repository == "enterprise" {
		return
	}

	var replaced []string
	for _, n := range r.reachableNodes() {
		repos, ok := fact(r, n.Name, "its repositories", n.facts.Repositories)
		if !ok {
			continue
		}

		usesEnterprise := slices.ContainsFunc(repos.On(), nodes.Repository.Enterprise)
		member := n.facts.Members.Or(pve.Members{}).Name != ""
		// On a member of a cluster, apply changes the repository only if the file gives one.
		keptOnMember := member && !r.Spec.Given("spec.pve.repository", r.spec.PVE.Repository)
		kept := r.spec.PVE.Repository == "leave" || keptOnMember
		switch {
		case usesEnterprise && kept:
			r.addNode(n.Name, Warning, "write repository: no-subscription", "uses the enterprise repository, which refuses downloads without a subscription")
		case usesEnterprise:
			replaced = append(replaced, n.Name)
		}
	}

	if len(replaced) > 0 {
		r.add(Info, "spec.pve.repository", "no action needed", "apply replaces the enterprise repository on %s by %s", strings.Join(replaced, ", "), r.spec.PVE.Repository)
	}
}
