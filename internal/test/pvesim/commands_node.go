package pvesim

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/artifact"
)

// eachFile shows all files, and fails at the end if one is missing.
func eachFile(show func(name, text string) string) func(*shell) string {
	return func(s *shell) string {
		all, missing := "", ""
		for _, name := range strings.Fields(s.args[1]) {
			if text, there := s.readFile(name); there {
				all += show(name, text)
			} else {
				missing += name + ": No such file or directory\n"
			}
		}
		return s.end(all, bit(missing != ""), missing)
	}
}

func testFile(s *shell) string {
	_, there := s.readFile(s.args[1])
	return choose(there, "yes\n", "no\n")
}

func teeFile(s *shell) string {
	old, _ := s.readFile(s.args[2])
	s.writeFile(s.args[2], "0644", choose(s.args[1] == "", "", old)+s.stdin)
	return s.stdin
}

func moveFile(s *shell) {
	text := s.needFile(s.args[1])
	if s.moveGuestFile(s.args[1], s.args[2]) {
		return
	}
	if below, inCFS := cfsPath(s.args[1]); inCFS {
		s.writeFile(s.args[2], "", text)
		delete(s.own().private, below)
		return
	}
	s.files[s.args[2]] = s.files[s.args[1]]
	delete(s.files, s.args[1])
}

func removeFiles(s *shell) {
	for _, name := range strings.Fields(s.args[1]) {
		delete(s.files, name)
		if below, inCFS := cfsPath(name); inCFS && s.quorate && !s.unmounted {
			delete(s.own().private, below)
		}
		s.keyless = s.keyless || name == "/etc/corosync/authkey" && s.inCluster()
		s.stale = s.stale && name != "/etc/corosync/authkey"
	}
}

func removeTrees(s *shell) {
	for _, dir := range strings.Fields(s.args[1]) {
		maps.DeleteFunc(s.files, func(name string, _ nodeFile) bool { return strings.HasPrefix(name, dir+"/") })
	}
}

// packFiles takes --one-file-system, which leaves out /etc/pve, and --exclude, whose wildcards match slashes too.
func packFiles(s *shell) string {
	files := map[string]string{}
	for name, f := range s.files {
		files[name] = f.content
	}
	for name, text := range s.etcPVE() {
		if !strings.Contains(s.args[1], "--one-file-system") {
			files["/etc/pve/"+name] = text
		}
	}
	for _, name := range []string{"/etc/corosync/corosync.conf", "/etc/ceph/ceph.conf"} {
		if text, there := s.readFile(name); there {
			files[name] = text
		}
	}
	if text, there := s.readFile("/etc/pve/ceph.conf"); there && !strings.Contains(s.args[1], "--one-file-system") {
		files["/etc/pve/ceph.conf"] = text
	}
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	out := tar.NewWriter(zipped)
	for _, name := range sortedKeys(files) {
		if isPacked(name[1:], strings.Fields(s.args[1])) {
			must(true, out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name[1:], Size: int64(len(files[name])), Mode: 0o640, ModTime: s.c.now}))
			must(out.Write([]byte(files[name])))
		}
	}
	must(true, out.Close())
	must(true, zipped.Close())
	return b.String()
}

// isPacked follows the arguments of tar: directories and exclusions.
func isPacked(name string, args []string) bool {
	packed, flat := false, strings.NewReplacer("/", "\x00")
	for _, a := range args {
		pattern, excludes := strings.CutPrefix(a, "--exclude=")
		fits, _ := path.Match(flat.Replace(pattern), flat.Replace(name)) // the program's patterns are right
		if fits || name == pattern || strings.HasPrefix(name, pattern+"/") {
			if excludes {
				return false
			}
			packed = true
		}
	}
	return packed
}

func programVersion(s *shell) string {
	_, exists := s.files[s.args[1]]
	refuseIf(!exists, 127, "env: ‘%s’: No such file or directory", s.args[1])
	refuseIf(s.files[s.args[1]].mode != "0755", 126, "%s: Permission denied", s.args[1])
	return "quorate, version 0 (simulated)\n"
}

// The directories below /etc/pve/priv/lock are locks of the whole cluster. Only the node that made one can renew it, with a newer
// time. The time 0 asks for its removal, which pmxcfs grants lockLife after the last renewal.
const (
	lockParent = "/etc/pve/priv/lock/"
	lockLife   = 120 * time.Second
)

type cfsLock struct {
	writer  int // id of the node in corosync.conf, 0 on a node that is in no cluster
	renewed time.Time
}

// lockTime is the time that locks are renewed by: the real one, because their holders do not follow the simulation's.
func (c *Cluster) lockTime() time.Time { return time.Now().Add(c.lockAge) }

// AgeLocks makes all locks older, as if they had not been renewed for d.
func (c *Cluster) AgeLocks(d time.Duration) { c.update(func() { c.lockAge += d }) }

// Locks are the names of the locks that node i sees.
func (c *Cluster) Locks(i int) []string {
	return read(c, func() []string { return sortedKeys(c.node(i).view().locks) })
}

// writer is what pmxcfs remembers of the node that made a lock.
func (n *node) writer() int { return choose(n.inCluster(), n.nodeID, 0) }

// lock returns the name of the lock that a command is about, and the lock.
func (s *shell) lock(dir string) (name string, l *cfsLock) {
	s.needCFS()
	name = strings.TrimPrefix(dir, lockParent)
	l = s.own().locks[name]
	refuseIf(l == nil, 1, "'%s': No such file or directory", dir)
	return name, l
}

func makeLock(s *shell) {
	s.needCFS()
	name, isLock := strings.CutPrefix(s.args[1], lockParent)
	refuseIf(!isLock || s.own().locks[name] != nil, 1, "mkdir: cannot create directory '%s': File exists", s.args[1])
	s.own().locks[name] = &cfsLock{s.writer(), s.c.lockTime()}
}

func removeLock(s *shell) {
	name, _ := s.lock(s.args[1])
	delete(s.own().locks, name)
}

// renewLock seems to fail when it asks for the removal of a lock, whether or not that is granted.
func renewLock(s *shell) {
	name, l := s.lock(s.args[2])
	asksForRemoval := s.args[1] != ""
	if asksForRemoval && s.c.lockTime().Sub(l.renewed) > lockLife {
		delete(s.own().locks, name)
	}
	refuseIf(asksForRemoval || l.writer != s.writer(), 1, "touch: Permission denied")
	l.renewed = s.c.lockTime()
}

// findOldLock prints a lock that was not renewed for so many minutes.
func findOldLock(s *shell) string {
	l := s.own().locks[strings.TrimPrefix(s.args[1], lockParent)]
	refuseIf(l == nil, 1, "find: '%s': No such file or directory", s.args[1])
	age := s.c.lockTime().Sub(l.renewed)
	return choose(age > must(time.ParseDuration(s.args[2]+"m")), s.args[1]+"\n", "")
}

// ping gets answers from nodes that are up. Packets larger than the MTU on the way are lost.
func ping(s *shell) string {
	size, count, to := numberOr(s.args[1], 0), numberOr(s.args[2], 1), s.args[3]
	size += choose(strings.Contains(to, ":"), 48, 28) // headers
	received, target := count, s.c.nodeByAddress(to)
	if target == nil || !target.up || target.group != s.group || target.spec.DropsPings || size > min(s.mtuTo(to), target.mtuTo(to)) {
		received = 0
	} else if target != s.node && size > min(s.switchLimitTo(to), target.switchLimitTo(to)) {
		received = 0
	}
	if stray := s.c.stray; stray.Addr().String() == to && len(s.addressesIn(stray.Masked().String())) > 0 {
		received = count
	}
	text := ""
	for i := range received {
		text += fmt.Sprintf("64 bytes from %s: icmp_seq=%d ttl=64 time=0.2%02d ms\n", to, i+1, i%10)
	}
	text += fmt.Sprintf("%d packets transmitted, %d received, %d%% packet loss, time 0ms\n", count, received, 100-100*received/count)
	return s.end(text, bit(received == 0), "")
}

// neighbor prints the entry of the ARP table.
func neighbor(s *shell) string {
	target := s.c.nodeByAddress(s.args[1])
	if target == nil || !target.up || target.group != s.group || min(s.switchLimitTo(s.args[1]), target.switchLimitTo(s.args[1])) == 0 {
		return s.args[1] + " dev vmbr0 FAILED\n"
	}
	return s.args[1] + " dev vmbr0 lladdr 02:00:00:00:00:01 REACHABLE\n"
}

// AnswerPings makes one address answer the nodes in its network, whatever the state of its node. The zero value ends that.
func (c *Cluster) AnswerPings(address netip.Prefix) { c.update(func() { c.stray = address }) }

// mtuTo is that of the interface in the network of an address.
func (n *node) mtuTo(address string) int {
	to, _ := netip.ParseAddr(address) // no network contains a name
	for _, a := range n.addresses {
		if a.prefix.Contains(to) {
			return a.mtu
		}
	}
	return 1500
}

// reachPort reports whether a TCP port of an address is open. Other machines than nodes have all ports open but those of SSH and the API.
func reachPort(s *shell) string {
	target := s.c.nodeByAddress(s.args[1])
	if target == nil {
		return choose(s.args[2] != "22" && s.args[2] != apiPort, "yes\n", "no\n")
	}
	open := target.up && target.group == s.group && (s.args[2] != apiPort || target.running())
	return choose(open, "yes\n", "no\n")
}

// cardSpeeds prints the speed of each card and bond in Mbit/s, nothing for one that was never configured.
func cardSpeeds(s *shell) (text string) {
	for _, name := range strings.Fields(s.args[1]) {
		text += name + " " + choose(s.speed(name) > 0, fmt.Sprint(s.speed(name)), "") + "\n"
	}
	return text
}

// linkStatus prints what corosync 3.1 prints.
func linkStatus(s *shell) string {
	text := fmt.Sprintf("Local node ID %d, transport knet\n", s.nodeID)
	for _, link := range s.c.linkNumbers() {
		text += fmt.Sprintf("LINK ID %d udp\n\taddr\t= %s\n\tstatus:\n", link, s.rings()[link])
		for _, m := range s.mates() {
			state := choose(s.hearsOn(link, m), "connected", "disconnected")
			text += fmt.Sprintf("\t\tnodeid: %10d:\t%s\n", m.nodeID, choose(m == s.node, "localhost", state))
		}
	}
	return text
}

var cutRules = regexp.MustCompile(`^table inet quorate_drill \{\n\tchain in \{ type filter hook input priority -300; udp dport (5404-5412|\{ (\d+) \}) drop; \}\n` +
	`(\tchain out \{ type filter hook output priority -300; tcp dport 5403 drop; \}\n)?\}\n$`)

// cutLinks knows the firewall rules of a drill: they drop what comes to the ports of all links, or of one, and what goes to
// the quorum device.
func cutLinks(s *shell) {
	if s.disconnect() {
		return
	}
	m := cutRules.FindStringSubmatch(s.stdin)
	refuseIf(m == nil, 1, "these firewall rules are not simulated: %s", s.stdin)
	s.cutDevice = m[3] != ""
	if s.cutLinks = append(s.cutLinks, numberOr(m[2], 5405)-5405); m[2] == "" {
		s.cutLinks = []int{0, 1, 2, 3, 4, 5, 6, 7}
	}
}

func mendLinks(s *shell) {
	refuseIf(s.cutLinks == nil, 1, "Error: Could not process rule: No such file or directory")
	s.cutLinks = nil
	s.cutDevice = false
}

// unit is one of systemd that was started, beside those that run on every node.
type unit struct {
	program   string // that it ran when it was last started
	transient bool   // made by systemd-run: it is gone after a boot
	failed    bool   // it stays loaded
	timer     *timer // of a transient timer

	exporter exporterStart // only for the unit quorate
}

// diskMetrics has what the exporter says about the disks.
func diskMetrics(s *shell) string {
	var b strings.Builder
	for _, d := range s.wholeDisks() {
		labels := fmt.Sprintf("{node=%q,device=%q,path=%q,model=%q}", s.name, d.Dev, strings.TrimSuffix(d.Dev, "n1"), d.Model)
		fmt.Fprintf(&b, "quorate_disk_info%s 1\n", labels)
		fmt.Fprintf(&b, "quorate_disk_failing%s %d\n", labels, choose(d.Health == "PASSED", 0, 1))
		if d.Type != "hdd" {
			fmt.Fprintf(&b, "quorate_disk_wear_ratio%s %g\n", labels, 1-float64(d.Wearout)/100)
		}
	}
	return b.String()
}

// baseUnits run on every node.
var baseUnits = strings.Fields("chrony corosync cron pve-cluster pve-ha-crm pve-ha-lrm pvedaemon pveproxy pvescheduler pvestatd sshd systemd-journald watchdog-mux")

func unitName(unit string) string { return strings.TrimSuffix(unit, ".service") }

func isActive(s *shell) string {
	name := unitName(s.args[1])
	switch u := s.units[name]; {
	case u != nil && u.failed:
		return s.end("failed\n", 3, "")
	case u == nil && !slices.Contains(baseUnits, name), s.halted[name]:
		return s.end("inactive\n", 3, "")
	}
	return "active\n"
}

// needUnits returns the units of a command. It fails at the first one that systemd does not find.
func (s *shell) needUnits() (names []string) {
	for _, arg := range strings.Fields(s.args[1]) {
		name := unitName(arg)
		_, written := s.files[unitFile(name)]
		known := written || s.units[name] != nil || s.packages()[name] != "" || slices.Contains(baseUnits, name) || s.osdOf(name) != nil
		refuseIf(!known, 5, "Unit %s not found.", arg)
		names = append(names, name)
	}
	return names
}

func unitFile(name string) string {
	return "/etc/systemd/system/" + name + choose(strings.Contains(name, "."), "", ".service")
}

// osdOf returns the OSD of this node that a unit runs, nil for any other unit.
func (n *node) osdOf(unit string) *cephOSD {
	id, isOSD := strings.CutPrefix(unit, "ceph-osd@")
	if !isOSD || n.c.ceph == nil {
		return nil
	}
	if o := n.c.ceph.osd(numberOr(id, -1)); o != nil && o.n == n {
		return o
	}
	return nil
}

func startUnits(s *shell) {
	if s.startTransient(unitName(s.args[1])) {
		return
	}
	for _, name := range s.needUnits() {
		if o := s.osdOf(name); o != nil {
			if o.stopped && !o.broken {
				o.countStart(s.c.now)
				s.performOSD(o.id, "start")
			}
			if o.stopped || slices.Contains(s.words, "restart") {
				o.bind()
			}
			o.since, o.stopped = s.c.now.Add(2*time.Second), false
			continue
		}
		if name == "pve-cluster" && s.locked && !s.listed { // after a failed join the node is on its own again
			s.c.makeAlone(s.node)
			s.locked, s.apiDown, s.stale = false, false, false
			s.updatePorts()
		}
		if name == "pvedaemon" && slices.Contains(s.words, "restart") {
			s.restartDaemon()
		}
		delete(s.halted, name)
		s.units[name] = &unit{program: s.programOf(name)}
		if name == "quorate" {
			s.units[name].exporter = s.startExporter()
		}
	}
}

// programOf returns what a unit runs: the content of the program that its file names, or the version of its package.
func (n *node) programOf(name string) string {
	file, written := n.files[unitFile(name)]
	if !written || strings.HasSuffix(name, ".timer") {
		return n.packages()[name]
	}
	_, command, _ := strings.Cut("\n"+file.content, "\nExecStart=")
	path := strings.Fields(command + " -")[0]
	f, there := n.files[path]
	if version := n.packages()[strings.TrimPrefix(path, "/usr/bin/")]; !there && version != "" { // the program of a package has its name
		return version
	}
	refuseIf(f.mode != "0755", 1, "Job for %s failed because the control process exited with error code.", name)
	return f.content
}

// Runs returns what a unit of node i ran when it was last started: the content of an uploaded program, or the version of its
// package. ok is false if it does not run.
func (c *Cluster) Runs(i int, unit string) (program string, ok bool) {
	c.update(func() {
		if u := c.node(i).units[unit]; u != nil && !u.failed {
			program, ok = u.program, true
		}
	})
	return program, ok
}

func stopUnits(s *shell) {
	for _, name := range s.needUnits() {
		if o := s.osdOf(name); o != nil {
			s.performOSD(o.id, "stop")
			o.stopped = true
			continue // a unit that has failed stays so
		}

		switch name {
		case "pve-ha-lrm":
			s.freezeServices()
		case "pve-ha-crm":
			s.releaseManagerLock()
		}

		delete(s.units, name)
		if slices.Contains(baseUnits, name) {
			s.halt(name)
		}
	}
}

// halt stops a unit that runs on every node. Without services, the LRM then gives its lock and its watchdog back.
func (n *node) halt(name string) {
	if n.halted == nil {
		n.halted = map[string]bool{}
	}
	n.halted[name] = true
	if l := n.own().ha.lrm[n.name]; l != nil && name == "pve-ha-lrm" && l.empty > 0 {
		l.state = "wait_for_agent_lock"
	}
}

// Update is a package that apt upgrades. proxmox-kernel-VERSION-signed brings a kernel, which runs after the next boot.
type Update struct {
	Package, From, To string // From is "" for a new package
	Removes           bool   // the upgrade would remove it
}

// SetUpdates replaces the updates that apt finds on node i.
func (c *Cluster) SetUpdates(i int, all ...Update) { c.update(func() { c.node(i).updates = all }) }

// packages are the installed packages with their versions.
func (n *node) packages() map[string]string {
	all := map[string]string{
		"pve-manager": n.c.opt.Version.release(), "corosync": "3.1.9-pve2", "pve-cluster": "9.1.6", "pve-ha-manager": "5.2.0", "qemu-server": "9.1.3",
		"libpve-storage-perl": "9.1.7", "proxmox-ve": "9.0.0", "proxmox-kernel-helper": "9.0.4", "ifupdown2": "3.3.0-1+pmx10", "chrony": "4.6.1-3",
	}
	if n.c.opt.Version == V84 {
		maps.Copy(all, map[string]string{"pve-cluster": "8.1.2", "pve-ha-manager": "4.0.7", "qemu-server": "8.4.2", "libpve-storage-perl": "8.3.7", "proxmox-ve": "8.4.0"})
	}
	if n.c.opt.Version == V93 {
		maps.Copy(all, map[string]string{"pve-cluster": "9.1.17", "pve-ha-manager": "5.2.8", "qemu-server": "9.2.26", "libpve-storage-perl": "9.1.26"})
	}
	if n.cephRelease != "" {
		all["ceph"] = cephVersions[n.cephRelease] + "-pve1"
	}
	maps.Copy(all, n.installed)
	maps.DeleteFunc(all, func(_, version string) bool { return version == "" })
	return all
}

func packageStatus(s *shell) string {
	version := s.packages()[s.args[1]]
	refuseIf(version == "", 1, "dpkg-query: no packages found matching %s", s.args[1])
	return "installed " + version + "\n"
}

const debFormat = "!<arch>\ndebian-binary\nPackage: %s\nVersion: %s\n"

// Deb stands for a Debian package. It has only a name and a version, which the nodes can read.
func Deb(name, version string) []byte { return []byte(fmt.Sprintf(debFormat, name, version)) }

// readDeb returns the name and the version of a real package, or of a file that Deb made. It refuses any other file with an exit status.
func (n *node) readDeb(file string, status int) (name, version string) {
	if control, err := artifact.ReadControl([]byte(n.needFile(file))); err == nil {
		return control.Package, control.Version
	}

	_, err := fmt.Sscanf(n.needFile(file), debFormat, &name, &version)
	refuseIf(err != nil, status, "E: Unsupported file %s: not a Debian package", file)
	return name, version
}

func packageVersion(s *shell) string {
	_, version := s.readDeb(s.args[1], 2)
	return version + "\n"
}

// repository has the packages that apt finds beside the installed ones. No repository has quorate.
var repository = []string{"chrony", "corosync-qdevice", "ifupdown2", "prometheus", "prometheus-alertmanager"}

// installPackages stops at its question without -y.
func installPackages(s *shell) {
	refuseIf(s.args[1] == "", 1, "Do you want to continue? [Y/n] Abort.")
	for _, name := range strings.Fields(s.args[2]) {
		_, isFile := s.readFile(name)
		switch {
		case strings.HasPrefix(name, "-"):
		case isFile:
			name, version := s.readDeb(name, 100)
			if name == "quorate" && s.installed[name] == "" {
				s.limitExporterToLocalhost()
			}
			s.installed[name] = version
			s.writeFile("/usr/bin/"+name, "0755", version)
		case s.packages()[name] == "":
			refuseIf(!slices.Contains(repository, name), 100, "E: Unable to locate package %s", name)
			s.installed[name] = "1.0-1"
		}
	}
}

// purgeQuorate also does what the scripts of the package do.
func purgeQuorate(s *shell) {
	refuseIf(s.packages()["quorate"] == "", 100, "E: Unable to locate package quorate")
	delete(s.installed, "quorate")
	delete(s.units, "quorate")
	for _, name := range []string{"/usr/bin/quorate", "/etc/default/quorate", "/etc/quorate/pve-token", "/etc/quorate/ceph.client.quorate.keyring"} {
		delete(s.files, name)
	}
}

// upgrade is apt-get dist-upgrade, with --simulate only its report.
func upgrade(s *shell) string {
	simulate := s.args[1] != ""
	refuseIf(!simulate && s.args[2] == "", 1, "Do you want to continue? [Y/n] Abort.")
	report, old, added, removed := "Reading package lists...\n", 0, 0, 0
	for _, u := range s.updates {
		switch {
		case u.Removes:
			removed++
			report += fmt.Sprintf("Remv %s [%s]\n", u.Package, u.From)
		case u.From == "":
			added++
			report += fmt.Sprintf("Inst %s (%s Proxmox:stable [amd64])\n", u.Package, u.To)
		default:
			old++
			report += fmt.Sprintf("Inst %s [%s] (%s Proxmox:stable [amd64])\n", u.Package, u.From, u.To)
		}
		if simulate {
			continue
		}
		s.installed[u.Package] = choose(u.Removes, "", u.To)
		version, isKernel := strings.CutPrefix(u.Package, "proxmox-kernel-")
		if version, isSigned := strings.CutSuffix(version, "-signed"); isKernel && isSigned {
			s.kernels = append(s.kernels, version)
		}
	}
	if !simulate {
		s.updates = nil
	}
	return report + fmt.Sprintf("%d upgraded, %d newly installed, %d to remove and 0 not upgraded.\n", old, added, removed)
}

// installCeph needs a yes on stdin, a known release and a repository without subscription. At the end it reloads the API,
// which a busy node does not finish in time.
func installCeph(s *shell) string {
	repository, release := s.args[1], s.args[2]
	refuseIf(!slices.Contains(s.c.cephReleases(), release), 255, "version: unknown release '%s'", release)
	refuseIf(!strings.HasPrefix(s.stdin, "y"), 1, "Do you want to continue? [Y/n] Abort.")
	refuseIf(repository == "enterprise", 1, "E: Failed to fetch https://enterprise.proxmox.com/debian/ceph-%s: 401 Unauthorized", release)
	if repository == "manual" {
		refuseIf(s.c.opt.Version == V84, 255, "repository: value 'manual' does not have a value in the enumeration")
		offered := s.repos["ceph-"+release+"-no-subscription"] || s.repos["ceph-"+release+"-test"]
		refuseIf(!offered, 255, "Selected Ceph version does not match the available version in the repository")
	} else {
		maps.DeleteFunc(s.repos, func(handle string, _ bool) bool { return strings.HasPrefix(handle, "ceph-") })
		s.repos["ceph-"+release+"-"+repository] = true
	}
	s.cephRelease = release
	s.restartAPI()
	if s.c.real(RealHiccups) && s.id == len(s.c.nodes) && !s.slowReload {
		s.slowReload = true
		refuse(1, "Job for pveproxy.service failed.")
	}
	return "installed ceph " + release + " successfully!\n"
}
