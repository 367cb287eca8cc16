package pvesim

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// commands are all that a node knows. The first pattern that matches the whole command counts.
func commands() []command {
	all := slices.Concat(reportCommands(), shutdownCommands(), monitoringCommands(), osdCommands(), removalCommands(), unitCommands(), drillCommands())
	line := func(text func(*shell) string) func(*shell) string {
		return func(s *shell) string { return text(s) + "\n" }
	}
	text := func(text string) func(*shell) string { return line(func(*shell) string { return text }) }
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
		// Files.
		{`cat (.+)`, eachFile(func(_, text string) string { return text })},
		{`sha256sum (.+)`, eachFile(func(name, text string) string { return fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(text)), name) })},
		{`install (?:-D )?-m (\d+) /dev/stdin (\S+)`, do(func(s *shell) { s.writeFile(s.args[2], s.args[1], s.stdin) })},
		{`tee (-a )?(\S+)`, teeFile},
		{`cp --preserve (\S+) (\S+)`, do(func(s *shell) { s.writeFile(s.args[2], "0644", s.needFile(s.args[1])) })},
		{`cmp -s (\S+) (\S+)`, func(s *shell) string { return s.end("", bit(s.needFile(s.args[1]) != s.needFile(s.args[2])), "") }},
		{`test -e (\S+)`, func(s *shell) string { return s.end("", bit(testFile(s) == "no\n"), "") }},
		{`sync (.+)`, func(*shell) string { return "" }},
		{`mv -f (\S+) (\S+)`, do(moveFile)},
		{`ln -sf (\S+) (\S+)`, do(func(s *shell) { s.writeFile(s.args[2], "link", s.args[1]) })},
		{`rm -f (.+)`, do(removeFiles)},
		{`rm -rf (\S*quorate\S*(?: \S*quorate\S*)*)`, do(removeTrees)},
		{`sh -c rmdir .* remove-empty .+`, do(func(*shell) {})}, // a simulated directory exists only while it has files
		{`tar --create --gzip --ignore-failed-read --directory=/ (.+)`, packFiles},
		{`bash -c if test -e .* (\S+)`, testFile},
		{`bash -c for p in .* exist (.+)`, pathsExist},
		{`bash -c shopt .* usb-ids (.+)`, usbIDs},
		{`find /etc/pve/ -ignore_readdir_race -type f -not -name \.\* -size \+3c -printf %P\\0`, findClusterFiles},
		{`grep -RhsE .+`, grepFiles},
		{`grep -rE --include=\*\.conf (\S+) /etc/pve/nodes`, grepGuestFiles},
		{`(/\S+) --version`, programVersion},

		// Locks of the whole cluster.
		{`mkdir (\S+)`, do(makeLock)},
		{`rmdir (\S+)`, do(removeLock)},
		{`touch (-d @0 )?(\S+)/\.`, do(renewLock)},
		{`find (\S+) -maxdepth 0 -mmin \+([\d.]+)`, findOldLock},

		// The machine and its network.
		{`uname -m`, line(func(s *shell) string { return s.spec.Architecture })},
		{`uname -r`, line(func(s *shell) string { return s.kernel })},
		{`ls /boot`, line(func(s *shell) string { return "vmlinuz-" + strings.Join(s.kernels, "\nvmlinuz-") })},
		{`date \+%s\.%N`, line(func(s *shell) string { return fmt.Sprintf("%d.000000000", s.c.now.Add(s.spec.ClockSkew).Unix()) })},
		{`timedatectl show .*`, text("yes")},
		{`pveversion --verbose`, line(func(s *shell) string {
			return "pve-manager/" + s.c.opt.Version.release() + " (running kernel: " + s.kernel + ")"
		})},
		{`lsblk .*`, text(`{"blockdevices":[]}`)},
		{`zfs list -H -t filesystem -o name`, line(func(s *shell) string { return strings.Join(s.volumes.datasets, "\n") })},
		{`zpool create (\w+) /dev/\S+`, do(func(s *shell) { s.volumes.datasets = append(s.volumes.datasets, s.args[1]) })},
		{`vgs --noheadings -o vg_name`, line(func(s *shell) string { return "  " + strings.Join(s.volumes.groups, "\n  ") })},
		{`lvs --noheadings -o lv_full_name`, line(func(s *shell) string { return "  " + strings.Join(s.volumes.thinPools, "\n  ") })},
		{`ip -json address`, showAddresses},
		{`ip -json -details address`, showLinks},
		{`ip link delete (\S+)`, do(deleteLink)},
		{`ping -n (?:-M do -s (\d+) )?-c (\d+) .*?(\S+)`, ping},
		{`ip neighbor show (\S+)`, neighbor},
		{`bash -c if timeout 3 bash .* (\S+) (\S+)`, reachPort},
		{`bash -c for i in .* speeds ?(.*)`, cardSpeeds},
		{`ifreload -a`, do(func(s *shell) { s.ifreload() })},
		{`corosync-cfgtool -s`, linkStatus},
		{`nft --version`, text("nftables v1.1.3 (Commodore Bullmoose #4)")},
		{`nft -f -`, do(cutLinks)},
		{`nft delete table inet quorate_drill`, do(mendLinks)},

		{`sh -c pid=.* find-exporter`, exporterProcess},
		{`curl .* (http://127\.0\.0\.1:992[23]/\S*)`, func(s *shell) string { return s.getLocal(s.args[1]) }},
		{`curl .* (https?)://[^/\s]+/metrics(\?collect\[\]=(?:disk|migration|pools|boot|network))?`, scrapeExporter},

		// Services and power.
		{`systemctl is-active (\S+)`, isActive},
		{`systemctl show --property=ActiveState,UnitFileState (.+)`, showUnits},
		{`systemctl disable ([^-].*)`, do(disableUnits)},
		{`systemctl reenable (\S+)`, do(func(s *shell) { s.needUnits() })},
		{`systemctl (?:start|restart) (.+)`, do(startUnits)},
		{`systemctl (?:stop|disable --now) (.+)`, do(stopUnits)},
		{`systemctl reload-or-restart pvedaemon pveproxy`, do(func(s *shell) { s.restartAPI() })},
		{`systemd-run (--collect )?--unit=(\S+) --on-active=(\d+) (?:--timer-property=\S+ )?(?:/bin/sh -c )?(.+)`, do(runLater)},
		{`systemctl is-system-running`, func(s *shell) string {
			return s.end(choose(s.stopping, "stopping\n", "running\n"), bit(s.stopping), "")
		}},
		{`systemctl poweroff`, do(func(s *shell) {
			s.stopping = true
			s.stopAll()
			if s.followShutdownPolicy(false) {
				return
			}
			s.stopIdleLRM("shutdown")
			s.c.later(5*time.Second, func() { s.endShutdown(false) })
		})},
		{`which quorate`, func(s *shell) string {
			_, packaged := s.readFile("/usr/bin/quorate")
			_, copied := s.readFile("/usr/local/bin/quorate")
			return s.end("", bit(!packaged && !copied), "")
		}},
		{`(?:qm|pct) stop (\d+) --skiplock 1`, do(func(s *shell) { delete(s.c.running, numberOr(s.args[1], 0)) })},
		{`systemctl reboot`, do(func(s *shell) {
			s.stopAll()
			if s.followShutdownPolicy(true) {
				return
			}
			s.stopIdleLRM("restart")
			s.c.later(3*time.Second, func() { s.endShutdown(true) })
		})},
		{`systemctl poweroff --force --force`, do(func(s *shell) { s.goDown(false) })},
		{`bash -c echo b > /proc/sysrq-trigger`, do(func(s *shell) { s.goDown(true) })},
		{`true|systemctl (?:daemon-reload|mask .+|unmask .+|disable .+)|pmxcfs -l|killall pmxcfs|dpkg --force-confold --configure -a`, do(func(*shell) {})},

		// Packages.
		{`dpkg-query --show`, func(s *shell) string { return settingLines("%s %s\n", s.packages()) }},
		{`dpkg-query -W -f \S+ \S+ (\S+)`, packageStatus},
		{`dpkg-deb -f (\S+) Version`, packageVersion},
		{`apt-get (--simulate )?(-y (?:-o \S+ )?)?dist-upgrade`, upgrade},
		{`apt-get (-y (?:-o \S+ )?)?install (.+)`, do(installPackages)},
		{`apt-get -y purge quorate`, do(purgeQuorate)},
		{`pveceph install --repository (\S+) --version (\S+)`, installCeph},

		// The cluster.
		{`(?:pvesh|perl -MPVE::CLI::pvesh -e push @ARGV, split /\\0/, join "", <STDIN>; PVE::CLI::pvesh->run_cli_handler) (get|create|set|delete) (\S+).*`, pvesh},
		{`perl -MPVE::AccessControl -e print PVE::AccessControl::assemble_ticket\(\$ARGV\[0\]\) (\S+)`, line(func(s *shell) string { return s.own().stamp("PVE", s.args[1], s.c.unix()) })},
		{`pvecm status`, quorumStatus},
		{`corosync-cmapctl quorum\. runtime\.votequorum\.`, quorumSettings},
		{`ip neighbour show \S+`, func(*shell) string { return "" }}, // as behind a router
		{`pvecm add (\S+) --use_ssh(.*)`, joinBySSH},
		{`pvecm updatecerts( --force)?`, do(updateCertificates)},
		{`pvecm expected (\d+)`, do(expectVotes)},
		{`pvecm qdevice setup (\S+)`, do(setUpQDevice)},
		{`ssh -o BatchMode=yes .* root@(\S+) true`, do(logInToQDevice)},
		{`ha-manager crm-command node-maintenance (enable|disable) (\S+)`, do(nodeMaintenance)},
		{`(?:qm|pct) set (\d+) --onboot ([01])`, do(setOnBoot)},
		{`(?:qm|pct) unlock (\d+)`, do(unlockGuest)},
		{`qm guest (?:exec|cmd) (\d+) .*`, guestAgent},

		// Ceph.
		{`ceph config set (\S+) (\S+) (.+)`, viaCeph(do(cephConfigSet))},
		{`ceph auth get-or-create (\S+)(.*)`, viaCeph(cephAuth)},
		{`ceph auth get (\S+)`, viaCeph(cephAuth)},
		{`ceph auth rm (\S+)`, viaCeph(do(cephAuthRemove))},
		{`ceph osd ok-to-stop (.+)`, viaCeph(cephOKToStop)},
		{`ceph osd crush rule create-replicated (\S+) (\S+) (\S+) ?(\S*)`, viaCeph(do(cephCreateRule))},
		{`ceph osd pool set (\S+) (\S+) (\S+)`, viaCeph(do(cephPoolSet))},
		{`ceph (osd dump|osd tree|osd crush rule dump|osd df|df detail) --format json`, viaCeph(cephLayout)},
		{`ceph (osd tree|osd dump|osd getcrushmap|osd crush dump|mon getmap|mon dump|auth export|versions|config dump)(?: --format=\S+)?`, viaCeph(line(func(s *shell) string { return s.args[1] }))},
		{`bash -c (?:set -o pipefail; )?rbd export --no-progress '?([^/]+)/([^ ']+).*`, rbdChecksum},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}

// cfsPath returns the path below /etc/pve.
func cfsPath(name string) (below string, ok bool) {
	return strings.CutPrefix(path.Clean(name), "/etc/pve/")
}

// needCFS refuses a write into pmxcfs that the node cannot make.
func (n *node) needCFS() {
	refuseIf(n.unmounted, 1, "No such file or directory")
	refuseIf(n.alone != nil && n.locked, 1, "No such file or directory") // it is being replaced
	refuseIf(!n.quorate || n.frozen != nil, 1, "Permission denied")
}

// readFile returns the content of a file.
func (n *node) readFile(name string) (text string, there bool) {
	if f, ok := n.files[name]; ok {
		if f.mode == "link" {
			return n.readFile(f.content)
		}
		return f.content, true
	}
	below, inCFS := cfsPath(name)
	if bond, is := strings.CutPrefix(name, "/proc/net/bonding/"); is {
		return n.bondState(bond)
	}
	hasCorosync := n.inCluster() || n.joining() || n.stale
	switch {
	case name == "/proc/sys/kernel/random/boot_id":
		return fmt.Sprintf("%08x-0000-4000-8000-%012x\n", n.booted.Unix(), n.id), true
	case name == cephVolumePath:
		return "", n.cephRelease != "" && !n.noCephVolume
	case name == systemdMark:
		return "", n.c.opt.Outside != nil
	case name == "/etc/corosync/authkey":
		return "key\n", hasCorosync
	case name == "/etc/corosync/corosync.conf":
		return n.c.corosyncText(), hasCorosync
	case below == "ceph.conf" || name == "/etc/ceph/ceph.conf":
		if there = n.c.ceph != nil && n.inCluster() && !n.unmounted && (inCFS || !n.reinstalled); there {
			text = n.c.ceph.confText()
		}
	case inCFS && n.certificateOwner(below) != nil:
		owner := n.certificateOwner(below)
		return owner.cert.pem(), !owner.certLost && !n.unmounted
	case inCFS:
		text, there = n.etcPVE()[below]
	}
	return text, there
}

// needFile returns the content of a file that has to exist.
func (n *node) needFile(name string) string {
	text, there := n.readFile(name)
	refuseIf(!there, 1, "%s: No such file or directory", name)
	return text
}

// writeFile puts a file on the machine or into pmxcfs.
func (n *node) writeFile(name, mode, content string) {
	if below, inCFS := cfsPath(name); inCFS {
		n.needCFS()
		if below == "ceph.conf" && n.c.ceph != nil {
			n.c.ceph.editConf(content)
			return
		}
		n.own().private[below] = content
	} else {
		n.files[name] = nodeFile{mode, content}
	}
}

// FileOf returns a file that was written on node i over SSH, and its mode.
func (c *Cluster) FileOf(i int, name string) (content, mode string, ok bool) {
	c.update(func() {
		var f nodeFile
		f, ok = c.node(i).files[name]
		content, mode = f.content, f.mode
	})
	return content, mode, ok
}

// pvesh calls the API as root@pam.
func pvesh(s *shell) string {
	params := map[string]string{}
	words := slices.Concat(s.words[slices.Index(s.words, s.args[2])+1:], strings.Split(s.stdin, "\x00"))
	for i := 0; i+1 < len(words); i += 2 {
		params[strings.TrimPrefix(words[i], "--")] = words[i+1]
	}
	delete(params, "output-format")
	verbs := map[string]string{"get": http.MethodGet, "create": http.MethodPost, "set": http.MethodPut, "delete": http.MethodDelete}
	m, _ := s.c.schema.find(verbs[s.args[1]], s.args[2])
	refuseIf(m == nil, 255, "No '%s' handler defined for '%s'", s.args[1], s.args[2])
	return s.callAPI(m.Verb, s.args[2], params)
}

// callAPI waits for the task of a call and prints its log before the answer.
func (s *shell) callAPI(verb, path string, params map[string]string) string {
	m, vars := s.c.schema.find(verb, path)
	maps.Copy(params, vars)
	for k, v := range params {
		if p := findParam(m.Params, k); p != nil && p.Type == "boolean" {
			params[k] = perlBoolean(v)
		}
	}
	q := &call{c: s.c, n: s.node, m: m, params: params, id: identity{user: rootUser, in: s.own()}}
	var data any
	refused := try(func() {
		q.route(vars["node"])
		q.checkParams()
		q.checkLimits()
		data = m.handle(q)
	})
	if refused != nil {
		refuse(255, "%s%s%s", choose(refused.errors == nil, "", "400 "), refused.text, settingLines("\n%s: %s", refused.errors))
	}
	log := ""
	if upid, ok := data.(string); ok && strings.HasPrefix(upid, "UPID:") && !s.c.detached {
		t := s.c.findTask(upid)
		s.c.runToEnd(t)
		log = strings.Join(t.log, "\n") + "\n"
		s.end(log, choose(t.running() || t.failed(), 255, 0), t.status)
	}
	return log + string(encode(s.c.answerOf(data))) + "\n"
}

// runToEnd waits an hour at most until a task has ended. It moves the virtual clock, unless the clock follows the real one or
// another program does the work of the task. Callers hold Cluster.mu, which is free meanwhile.
func (c *Cluster) runToEnd(t *task) {
	for end := c.now.Add(time.Hour); t.running() && c.now.Before(end) && c.ctx.Err() == nil; {
		if !c.realTime && !t.live {
			c.tick()
			continue
		}
		c.mu.Unlock()
		time.Sleep(100 * time.Millisecond)
		c.mu.Lock()
	}
}

// updateCertificates makes a certificate that is missing, or with --force a new one.
func updateCertificates(s *shell) {
	refuseIf(!s.quorate, 255, "no quorum - unable to update files")
	if s.certLost || s.args[1] != "" {
		s.replacedFingerprint = s.cert.fingerprint
		s.reloadEnds = s.c.now.Add(proxyReloadTime)
		s.renewCert()
		s.certLost = false
	}
}

// expectVotes changes the expected votes until corosync reads its configuration again.
func expectVotes(s *shell) {
	refuseIf(s.args[1] == "0" || !s.inCluster(), 255, "400 Parameter verification failed.")
	s.expected = numberOr(s.args[1], 0)
}

// joinBySSH joins with the SSH keys of root. If the two machines do not trust each other, it fails with the exit status 0.
func joinBySSH(s *shell) string {
	member := s.args[1]
	m := s.c.nodeByAddress(member)
	refuseIf(m == nil || !m.up, 255, "unable to copy ssh ID: ssh: connect to host %s port 22: Connection refused", member)
	accepted, known := m.files["/root/.ssh/authorized_keys"].content, s.files["/root/.ssh/known_hosts"].content
	machine := strings.Join(strings.Fields(m.files[hostKey].content)[:2], " ")
	if !strings.Contains(accepted, strings.TrimSpace(s.files[rootKey].content)) || !strings.Contains(known, member+" "+machine) {
		return "unable to copy ssh ID: exit code 1\n"
	}
	params := map[string]string{"hostname": member, "password": s.c.opt.RootPassword, "fingerprint": m.cert.fingerprint}
	for _, link := range regexp.MustCompile(`--(link\d) (\S+)`).FindAllStringSubmatch(s.args[2], -1) {
		params[link[1]] = link[2]
	}
	s.joinsBySSH = true
	defer func() { s.joinsBySSH = false }()
	return s.callAPI(http.MethodPost, "/cluster/config/join", params) + "successfully added node '" + s.name + "' to cluster.\n"
}

func setUpQDevice(s *shell) {
	refuseIf(net.ParseIP(s.args[1]) == nil, 255, "400 not enough arguments")
	refuseIf(!s.inCluster() || !s.quorate, 255, "cluster not ready - no quorum?")
	s.needAllOnline()
	refuseIf(s.c.qdevice != "", 255, "QDevice already set up, remove the old one first or use '--force'")
	for _, m := range s.mates() {
		refuseIf(m.packages()["corosync-qdevice"] == "", 255, "%s does not have corosync-qdevice installed", m.name)
	}
	if s.c.qdeviceKey == "" { // the administrator has prepared the first setup
		s.c.qdeviceKey = s.files[rootKey].content
	}
	logInToQDevice(s)
	s.c.qdevice = s.args[1]
	s.c.confVersion++
}

func nodeMaintenance(s *shell) {
	refuseIf(!s.quorate, 13, "cfs-lock 'domain-ha' error: no quorum!")
	refuseIf(s.mate(s.args[2]) == nil, 255, "no such cluster node '%s'", s.args[2])
	if s.c.opt.Version.since(V93) {
		s.refuseMaintenance(s.args[1], s.args[2])
	}
	s.c.wantsHA = true // a CRM starts to work for a command too
	s.own().command(s.args[1], "", s.args[2])
}

// refuseMaintenance refuses a request that the HA manager would ignore, as pve-ha-manager does since 5.2.7.
func (s *shell) refuseMaintenance(verb, node string) {
	h := &s.own().ha
	refused := fmt.Sprintf("cannot %s maintenance mode for node '%s' - ", verb, node)
	refuseIf(h.nodes[node] == "", 255, "%snot tracked by HA yet", refused)

	isCurrent := s.c.ageOr(h.timestamp, "") == "" && len(h.commands) == 0
	if verb == "enable" && !h.maintenance[node] && isCurrent {
		refuseIf(h.disarm != "", 255, "%sHA stack is disarmed", refused)
		refuseIf(h.nodes[node] != "online" && h.nodes[node] != "maintenance", 255, "%snode is not online", refused)
	}
}

// guestAgent answers for guests with the tag "agent".
func guestAgent(s *shell) string {
	g := s.view().guests[numberOr(s.args[1], 0)]
	refuseIf(g == nil || g.node != s.node || !strings.Contains(g.conf["tags"], "agent"), 255, "No QEMU guest agent configured")
	return "{\n   \"pid\" : 712\n}\n"
}

// CephCommand is a command of Ceph that root runs over SSH.
type CephCommand struct {
	Node int
	Argv []string
}

// Reply is the result of a command.
type Reply struct {
	Stdout, Stderr string
	Exit           int
}

// viaCeph refuses a command while Ceph cannot answer, and gives it to a real Ceph if there is one.
func viaCeph(run func(*shell) string) func(*shell) string {
	return func(s *shell) string {
		c := s.c
		if s.real && c.ceph != nil { // followMachine
			return run(s)
		}
		refuseIf(s.cephRelease == "", 127, "bash: line 1: ceph: command not found")
		refuseIf(c.ceph == nil || !s.inCluster(), 1, "Error initializing cluster client: ObjectNotFound")
		refuseIf(c.ceph.quorum() == nil, 1, "monclient(hunting): authenticate timed out after 300")
		if c.opt.PerformCommand == nil {
			return run(s)
		}
		reply, ok := c.opt.PerformCommand(CephCommand{Node: s.id, Argv: s.words})
		if !ok {
			return run(s)
		}
		s.end(reply.Stdout, reply.Exit, strings.TrimSuffix(reply.Stderr, "\n"))
		s.real = true
		run(s) // the simulator follows
		if key := regexp.MustCompile(`key = (\S+)`).FindStringSubmatch(reply.Stdout); key != nil {
			if client, known := c.ceph.clients[s.args[1]]; known {
				c.ceph.clients[s.args[1]] = cephClient{key[1], client.caps}
			}
		}
		return reply.Stdout
	}
}

// cephClient may log in to Ceph.
type cephClient struct {
	key  string
	caps []string
}

func cephConfigSet(s *shell) {
	who, key, value := s.args[1], s.args[2], s.args[3]
	refuseIf(!matches(`(global|mon|mgr|osd|mds|client)(\..+)?`, who), 22, "Error EINVAL: unrecognized entity '%s'", who)
	hour := numberOr(value, -1)
	refuseIf(strings.HasSuffix(key, "_hour") && (hour < 0 || hour > 24), 22, "Error EINVAL: error parsing value: '%s'", value)
	if s.c.ceph.db[who] == nil {
		s.c.ceph.db[who] = map[string]string{}
	}
	s.c.ceph.db[who][key] = value
}

// cephAuth makes a client, or shows the one that exists.
func cephAuth(s *shell) string {
	name, caps := s.args[1], s.words[4:]
	if kind, id, _ := strings.Cut(name, "."); kind != "mon" && s.c.ceph.daemon(kind, id) {
		return "[" + name + "]\n"
	}
	client, known := s.c.ceph.clients[name]
	if !known {
		refuseIf(len(caps) == 0, 2, "Error ENOENT: failed to find %s in keyring", name)
		sum := sha256.Sum256([]byte(s.c.newUUID()))
		client = cephClient{base64.StdEncoding.EncodeToString(sum[:28]), caps}
		s.c.ceph.clients[name] = client
	}
	text := fmt.Sprintf("[%s]\n\tkey = %s\n", name, client.key)
	for i := 0; len(caps) == 0 && i+1 < len(client.caps); i += 2 { // get shows them, get-or-create does not
		text += fmt.Sprintf("\tcaps %s = %q\n", client.caps[i], client.caps[i+1])
	}
	return text
}

func cephPoolSet(s *shell) {
	p := s.c.ceph.pool(s.args[1])
	refuseIf(p == nil, 2, "Error ENOENT: unrecognized pool '%s'", s.args[1])
	refused := try(func() { s.c.ceph.set(p, map[string]string{s.args[2]: s.args[3]}, &task{}) })
	refuseIf(refused != nil, 22, "Error EINVAL: %v", refused)
}

// cephOKToStop counts the placement groups that would have too few copies without these OSDs.
func cephOKToStop(s *shell) string {
	ceph, good, bad := s.c.ceph, 0, 0
	lost := map[*node]bool{}
	for _, id := range strings.Fields(s.args[1]) {
		if o := ceph.osd(numberOr(id, -1)); o != nil && o.up() && o.in {
			lost[o.n] = true
		}
	}
	for _, p := range ceph.pools {
		if min(p.size, ceph.hosts())-len(lost) < p.minSize {
			bad += p.pgs
		} else {
			good += p.pgs
		}
	}
	text := string(encode(obj{"ok_to_stop": bad == 0, "num_ok_pgs": good, "num_not_ok_pgs": bad})) + "\n"
	return s.end(text, choose(bad > 0, 16, 0), fmt.Sprintf("Error EBUSY: unsafe to stop osd(s) at this time (%d PGs are or would become offline)", bad))
}

// rbdImage returns the pool of an image that exists.
func (s *shell) rbdImage(pool, image string) *cephPool {
	p := &cephPool{}
	if s.c.ceph != nil {
		p = cmp.Or(s.c.ceph.pool(pool), p)
	}
	refuseIf(p.images[image] == 0, 2, "rbd: error opening image %s: (2) No such file or directory", image)
	return p
}

func rbdChecksum(s *shell) string {
	p := s.rbdImage(s.args[1], s.args[2])
	return fmt.Sprintf("%x  -\n", sha256.Sum256([]byte(p.name+"/"+s.args[2]+p.written[s.args[2]])))
}

func rbdImportDiff(s *shell) string {
	refuseIf(!matches(`rbd diff v1\n(?s:.*)e`, s.stdin), 22, "rbd: import-diff failed: (22) Invalid argument")
	s.rbdImage(s.args[1], s.args[2]).written[s.args[2]] += s.stdin
	return ""
}
