package pvesim

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"
)

// The files of a node that are not below /etc/pve.
const (
	haDefaults = "/etc/default/pve-ha-manager"
	hostsFile  = "/etc/hosts"
	rootKey    = "/root/.ssh/id_rsa.pub"
	hostKey    = "/etc/ssh/ssh_host_ed25519_key.pub"
)

// machine is the state of a node that is not in pmxcfs.
type machine struct {
	volumes localVolumes

	snapshots []string // of ZFS

	files        map[string]nodeFile
	active       map[string]*iface // interfaces that are up, as they were configured
	addresses    []liveAddress
	guestVLANs   map[string]guestVLAN // by name
	cutAddresses map[string]bool      // which it has lost, or whose packets the switch drops
	leases       map[string]string    // see NodeNetwork
	disks        []*disk
	repos        map[string]bool // by handle; false: there, but disabled
	cephRelease  string          // installed
	noCephVolume bool
	slowReload   bool              // RealHiccups has happened
	installed    map[string]string // versions of packages beside those of every node; "" is removed
	updates      []Update          // that apt finds
	kernel       string            // that runs
	kernels      []string          // that are installed
	units        map[string]*unit
	disabled     map[string]bool // units that do not start at boot
}

type nodeFile struct{ mode, content string }

type disk struct {
	Disk
	osd     int // -1: none
	volumes []volume
	group   string // of its volumes, if Proxmox VE has not named it

	otherPartitions []string // their uses
	otherVolumes    int      // in the group of its volumes
	plainDBs        []plainDB

	// A partition that can get an OSD, and a logical volume, are disks of their node too.
	parts  []*disk
	parent *disk  // of a partition
	under  string // the physical volume of a logical volume

	otherLinks []string // in /dev/disk/by-id
	listed     int      // how often the API has returned a link
}

func newDiskOf(d Disk) *disk {
	return &disk{Disk: d.filled(Disk{Bytes: 1000204886016, Type: "ssd", Model: "FAKE SSD", Wearout: 100, Health: "PASSED"}), osd: -1}
}

func (d *disk) byID() string {
	return "/dev/disk/by-id/" + choose(d.Type == "nvme", "nvme", "ata") + "-" + strings.ReplaceAll(d.Model, " ", "_") + "_" + d.Serial
}

const kernel = "6.14.8-2-pve"

// newMachine is what the installer leaves.
func (n *node) newMachine() machine {
	id := n.spec.MachineID
	m := machine{
		repos: map[string]bool{"enterprise": true}, cephRelease: n.spec.Ceph, installed: map[string]string{}, units: map[string]*unit{},
		kernel: kernel, kernels: []string{kernel}, updates: []Update{{Package: "pve-docs", From: "9.2.1", To: "9.2.2"}},
		files: map[string]nodeFile{
			haDefaults:                       {"0644", "#WATCHDOG_MODULE=ipmi_watchdog\n"},
			hostsFile:                        {"0644", fmt.Sprintf("127.0.0.1 localhost\n%s %s.lab %s\n", n.ip, n.name, n.name)},
			interfaces:                       {"0644", n.spec.interfaces()},
			"/etc/machine-id":                {"0444", id + "\n"},
			"/sys/class/dmi/id/product_uuid": {"0400", fmt.Sprintf("%s-%s-%s-%s-%s\n", id[:8], id[8:12], id[12:16], id[16:20], id[20:32])},
			rootKey:                          {"0644", "ssh-rsa AAAA" + id + " root@" + n.name + "\n"},
		},
	}
	for k, d := range n.spec.Disks {
		d.Serial = cmp.Or(d.Serial, fmt.Sprintf("S%03d%02d", n.id, k))
		m.addDisk(d)
	}
	return m
}

// filled is the disk with defaults.
func (d Disk) filled(defaults Disk) Disk {
	d.Bytes, d.Type, d.Model = cmp.Or(d.Bytes, defaults.Bytes), cmp.Or(d.Type, defaults.Type), cmp.Or(d.Model, defaults.Model)
	d.Serial, d.Wearout, d.Health = cmp.Or(d.Serial, defaults.Serial), cmp.Or(d.Wearout, defaults.Wearout), cmp.Or(d.Health, defaults.Health)
	return d
}

// interfaces is the network configuration that the installer leaves: a bridge over the first card.
func (m *Machine) interfaces() string {
	section := func(name, address string, more ...string) string {
		family := choose(strings.Contains(address, ":"), "inet6", "inet")
		return fmt.Sprintf("auto %s\niface %[1]s %s static\n\taddress %s\n%s\n", name, family, address, strings.Join(more, ""))
	}
	text := "auto lo\niface lo inet loopback\n\n"
	for _, nic := range m.NICs {
		text += choose(nic.Address == "", "iface "+nic.Name+" inet manual\n\n", section(nic.Name, nic.Address))
	}
	gateway := choose(m.Gateway == "", "", "\tgateway "+m.Gateway+"\n")
	return text + section("vmbr0", m.Address, gateway, "\tbridge-ports "+m.NICs[0].Name+"\n\tbridge-stp off\n\tbridge-fd 0\n")
}

// findDisk finds a device by its name or its link in /dev/disk/by-id.
func (m *machine) findDisk(dev string) *disk {
	return first(m.disks, func(d *disk) bool { return d.Dev == dev || slices.Contains(d.links(), dev) })
}

// SetDisk replaces the properties of a disk of node i, for example to make its next OSD fail.
func (c *Cluster) SetDisk(i int, d Disk) error {
	return c.attempt(func() {
		have := c.node(i).findDisk(d.Dev)
		refuseIf(have == nil, 500, "no disk %s on node %d", d.Dev, i)
		have.Disk = d.filled(have.Disk)
	})
}

func nodeCalls() map[string]handler {
	const n = "/nodes/{node}/"
	return map[string]handler{
		"GET " + n + "status": nodeStatus, "GET " + n + "time": nodeTime, "GET " + n + "hosts": hosts, "POST " + n + "hosts": setHosts,
		"GET " + n + "subscription": func(*call) any { return obj{"status": "notfound", "message": "no subscription key"} },
		"GET " + n + "replication":  replicationStatus,

		"GET " + n + "hardware/pci":               pciDevices,
		"GET " + n + "capabilities/qemu/machines": machineTypes,

		"GET " + n + "apt/repositories": repositories, "PUT " + n + "apt/repositories": addRepository, "POST " + n + "apt/repositories": switchRepository,
		"GET " + n + "apt/update": aptUpdates, "POST " + n + "apt/update": aptRefresh, "GET " + n + "apt/versions": aptVersions,
		"GET " + n + "disks/list": listDisks, "PUT " + n + "disks/wipedisk": wipeDisk,
	}
}

func nodeStatus(q *call) any {
	n := q.n.numbers()
	used := n["mem"].(int64)
	m := q.n.spec
	root := q.c.rootSpace()
	free := root.total - root.used
	cpu := obj{"cpus": m.CPUs, "cores": m.CPUs, "sockets": 1, "hvm": choose(m.NoKVM || m.Architecture != x86, "", "1"), "model": cmp.Or(m.CPUModel, "Simulated CPU")}
	if m.CPUFlags != "" {
		cpu["flags"] = m.CPUFlags
	}
	return obj{
		"cpu": n["cpu"], "wait": 0, "idle": 0, "uptime": n["uptime"], "pveversion": "pve-manager/" + q.c.opt.Version.release(), "loadavg": list{"1.20", "1.10", "1.00"},
		"memory":         obj{"total": m.MemoryBytes, "used": used, "free": m.MemoryBytes - used, "available": m.MemoryBytes - used},
		"rootfs":         obj{"total": root.total, "used": root.used, "free": free, "avail": free},
		"boot-info":      obj{"mode": "legacy-bios"},
		"current-kernel": obj{"sysname": "Linux", "release": q.n.kernel, "version": "#1 SMP PREEMPT_DYNAMIC", "machine": m.Architecture},
		"cpuinfo":        cpu,
	}
}

func nodeTime(q *call) any {
	t := q.c.now.Add(q.n.spec.ClockSkew).In(q.c.opt.Zone)
	_, offset := t.Zone()
	return obj{"time": t.Unix(), "localtime": t.Unix() + int64(offset), "timezone": q.c.opt.Zone.String()}
}

// resolves reports whether /etc/hosts has the name of another machine.
func (n *node) resolves(name string) bool {
	return n.c.nodeByAddress(name) != nil && slices.Contains(strings.Fields(n.files[hostsFile].content), name)
}

func hosts(q *call) any {
	text := q.n.files[hostsFile].content
	return obj{"data": text, "digest": sha1hex(text)}
}

// setHosts needs no quorum, because the file is not in pmxcfs.
func setHosts(q *call) any {
	q.checkDigest(q.n.files[hostsFile].content)
	for line := range strings.Lines(q.str("data")) {
		line, _, _ = strings.Cut(line, "#")
		f := strings.Fields(line)
		invalidIf(len(f) > 0 && net.ParseIP(f[0]) == nil, "data", "Invalid IP in '%s'", line)
	}
	q.n.files[hostsFile] = nodeFile{"0644", q.str("data")}
	return nil
}

// cephReleases are those that pveceph install accepts, oldest first.
func (c *Cluster) cephReleases() []string {
	return strings.Fields(map[Version]string{V84: "quincy reef squid", V92: "squid tentacle", V93: "squid tentacle umbrella"}[c.opt.Version])
}

// repositoryHandles are the names of the standard repositories.
func (c *Cluster) repositoryHandles() (out []string) {
	for _, prefix := range append([]string{""}, c.cephReleases()...) {
		for _, kind := range []string{"enterprise", "no-subscription", "test"} {
			out = append(out, choose(prefix == "", kind, "ceph-"+prefix+"-"+kind))
		}
	}
	return out
}

func repositories(q *call) any {
	files, standard := list{}, list{}
	for _, h := range q.c.repositoryHandles() {
		row := obj{"handle": h, "name": h}
		if on, there := q.n.repos[h]; there {
			row["status"] = bit(on)
			files = append(files, q.n.repositoryFile(h))
		}
		standard = append(standard, row)
	}
	return obj{"digest": sha1hex(fmt.Sprint(q.n.repos)), "errors": list{}, "infos": list{}, "files": files, "standard-repos": standard}
}

// repositoryFile is the file of one repository: a list on 8, deb822 on 9.
func (n *node) repositoryFile(handle string) obj {
	uri, component, name := "http://download.proxmox.com/debian/pve", "pve-"+handle, "pve-"+handle
	if rest, ok := strings.CutPrefix(handle, "ceph-"); ok {
		release, kind, _ := strings.Cut(rest, "-")
		uri, component, name = "http://download.proxmox.com/debian/ceph-"+release, kind, "ceph"
	}
	if strings.HasSuffix(handle, "enterprise") {
		uri = strings.Replace(uri, "http://download", "https://enterprise", 1)
	}
	old := n.c.opt.Version == V84
	ext, suite := choose(old, "list", "sources"), choose(old, "bookworm", "trixie")
	return obj{
		"path": "/etc/apt/sources.list.d/" + name + "." + ext, "file-type": ext, "digest": list{0, 1, 2, 3},
		"repositories": list{obj{
			"Types": list{"deb"}, "URIs": list{uri}, "Suites": list{suite}, "Components": list{component}, "FileType": ext, "Enabled": bit(n.repos[handle]),
		}},
	}
}

// addRepository adds or enables a standard repository.
func addRepository(q *call) any {
	refuseIf(!slices.Contains(q.c.repositoryHandles(), q.str("handle")), 500, "unknown repository handle '%s'", q.str("handle"))
	q.checkDigest(fmt.Sprint(q.n.repos))
	q.n.repos[q.str("handle")] = true
	return nil
}

// switchRepository enables or disables the repository of a file.
func switchRepository(q *call) any {
	q.checkDigest(fmt.Sprint(q.n.repos))
	for h := range q.n.repos {
		if q.n.repositoryFile(h)["path"] == q.str("path") {
			q.n.repos[h] = q.flag("enabled")
			return nil
		}
	}
	refuse(500, "invalid path or index of repository '%s'", q.str("path"))
	return nil
}

func packageRow(name, from, to string) obj {
	return obj{
		"Package": name, "Version": to, "OldVersion": from, "CurrentState": "Installed", "Arch": "amd64", "Origin": "Proxmox", "Priority": "optional",
		"Section": "admin", "Title": name, "Description": name,
	}
}

func aptVersions(q *call) any {
	rows, packages := list{}, q.n.packages()
	for _, name := range sortedKeys(packages) {
		row := packageRow(name, packages[name], packages[name])
		if name == "proxmox-ve" || name == "pve-manager" {
			row["RunningKernel"] = q.n.kernel
		}
		rows = append(rows, row)
	}
	return rows
}

func aptUpdates(q *call) any {
	return rows(q.n.updates, func(u Update) any { return packageRow(u.Package, u.From, u.To) })
}

// aptRefresh fails when a repository is enabled that needs a subscription.
func aptRefresh(q *call) any {
	n := q.n
	return q.start("aptupdate", "", 5*time.Second, func(t *task) {
		for handle, enabled := range n.repos {
			if enabled && strings.HasSuffix(handle, "enterprise") {
				t.logf("Err:1 https://enterprise.proxmox.com/debian InRelease")
				refuse(500, "command 'apt-get update' failed: exit code 100")
			}
		}
	})
}

func listDisks(q *call) any {
	q.runPrograms("lvs", "zpool")
	if !q.flag("skipsmart") {
		q.runPrograms("smartctl")
	}

	rows := list{}
	for _, d := range q.n.wholeDisks() {
		row := obj{
			"devpath": d.Dev, "size": d.Bytes, "type": d.Type, "model": d.Model, "serial": d.Serial, "vendor": "FAKE", "wwn": "unknown", "gpt": bit(d.hasGPT()),
			"health": d.Health, "wearout": d.Wearout, "by_id_link": d.nextLink(), "osdid": -1, "osdid-list": nil, "mounted": 0,
		}
		if q.flag("skipsmart") {
			maps.Copy(row, obj{"health": "UNKNOWN", "wearout": "N/A"})
		}
		if u := d.used(); u != "" {
			row["used"] = u
		}
		for _, device := range append(slices.Clone(d.parts), d) { // a disk also shows the OSDs of its last partition that has any
			maps.Copy(row, device.listedOSDs())
		}
		rows = append(rows, row)

		if q.flag("include-partitions") && len(d.partitions()) > 0 {
			row["used"] = "partitions"
			rows = append(rows, d.partitionRows()...)
		}
	}
	return rows
}

// listedOSDs returns the fields of disks/list for the OSDs on a device.
func (d *disk) listedOSDs() obj {
	if d.osd < 0 {
		return nil
	}

	var ids list
	for _, v := range d.volumes {
		if v.kind == "block" {
			ids = append(ids, v.osd)
		}
	}
	return obj{"osdid": d.osd, "osdid-list": ids}
}

func wipeDisk(q *call) any {
	d := q.n.findDisk(q.str("disk"))
	refuseIf(d == nil || d.claimed(), 500, "'%s' is no device, or in use", q.str("disk"))
	return q.start("wipedisk", strings.TrimPrefix(d.Dev, "/dev/"), 2*time.Second, func(*task) {
		d.Used, d.group = "", ""
		d.otherPartitions, d.plainDBs = nil, nil
		q.n.removeParts(d)
		d.otherVolumes = 0 // inactive volumes do not protect a disk
	})
}
