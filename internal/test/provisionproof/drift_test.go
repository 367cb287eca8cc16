package provisionproof

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// notCompared returns the fields in which a cluster cannot differ from its file, each with its reason. A field stands for all below it too.
func notCompared() map[string]string {
	const format = "it names the format of the file"
	return map[string]string{
		"apiVersion":                    format,
		"kind":                          format,
		"spec.access":                   "it says how this machine connects",
		"spec.pve.upgrade":              "it is an order for new nodes, and leaves no setting",
		"spec.nodes[].name":             "it selects the node; under another name, the check nodes-online fails",
		"spec.nodes[].osds[].wipe":      "it is a permission",
		"spec.ceph.filesystems[].pgNum": "the autoscaler manages the pools of a new file system; it is compared if that is off",
		"spec.storage[].password":       "the API never shows it; with a wrong one, the check storages fails",
		"spec.guests[].node":            "it says where a guest is created; guests migrate",
		"spec.guests[].template":        "a disk does not record its image, and an ISO image is ejected after the installation",
	}
}

// A handChange makes the cluster differ from its file, and returns a function that undoes this.
type handChange func(t *testing.T, w *World) (undo func())

// A drift is a difference in one field of the cluster file.
type drift struct {
	field  string // without the prefix "spec."
	change handChange
	says   string // in a difference that verify reports
	unread string // for a difference that a token cannot see: in the list of what was not read
}

// byCommands runs one command on the first node to make a change, and another one to undo it.
func byCommands(do, undo string) handChange {
	return func(t *testing.T, w *World) func() {
		run := func(line string) {
			output(t, w, 1, line)
			w.Fake.Advance(30 * time.Second)
		}
		run(do)
		return func() { run(undo) }
	}
}

func bySetting(path, option, changed, original string) handChange {
	line := "pvesh set " + path + " --" + option + " "
	return byCommands(line+changed, line+original)
}

// byEditing replaces a text in a file of the first node.
func byEditing(file, old, changed string) handChange {
	return func(t *testing.T, w *World) func() {
		text, _, _ := w.Fake.FileOf(1, file)
		if !strings.Contains(text, old) {
			t.Fatalf("%s lacks %q:\n%s", file, old, text)
		}
		w.Fake.SetFile(1, file, strings.ReplaceAll(text, old, changed))
		return func() { w.Fake.SetFile(1, file, text) }
	}
}

func inNetwork(old, changed string) handChange {
	return byEditing("/etc/network/interfaces", old, changed)
}

// inVM replaces a text in a setting of the VM.
func inVM(key, old, changed string) handChange {
	return func(t *testing.T, w *World) func() {
		_, rest, _ := strings.Cut("\n"+w.Fake.EtcPVE(1)["nodes/pve2/qemu-server/100.conf"], "\n"+key+": ")
		value, _, _ := strings.Cut(rest, "\n")
		if !strings.Contains(value, old) {
			t.Fatalf("%s lacks %q: %q", key, old, value)
		}
		w.Fake.SetConfig(100, key, strings.Replace(value, old, changed, 1))
		return func() { w.Fake.SetConfig(100, key, value) }
	}
}

// builtOtherwise is for a setting that no command of Proxmox VE changes: a person has to remove the object, and create another one. It
// changes a text in the cluster file instead, which gives the same difference.
func builtOtherwise(old, changed string) handChange {
	return func(t *testing.T, w *World) func() {
		text, file := everyFieldText(t), w.Spec
		if !strings.Contains(text, old) {
			t.Fatalf("%s lacks %q", everyField, old)
		}
		w.Spec = parseFile(t, strings.ReplaceAll(text, old, changed))
		return func() { w.Spec = file }
	}
}

func driftsOfNodes() []drift {
	const osd, disks = "nodes[].osds[].", "the contents of the disks"
	return []drift{
		{"metadata.name", builtOtherwise("name: every-field", "name: other"), "already in cluster every-field", ""},
		{"pve.major", builtOtherwise("major: 9", "major: 8"), "has Proxmox VE 9 and not 8", ""},
		{"pve.repository", builtOtherwise("repository: test", "repository: enterprise"), "enable the repository enterprise", ""},
		{"pve.hosts", byEditing("/etc/hosts", "10.0.10.14", "#"), "add 10.0.10.14 pve4", ""},
		{"nodes[].management", byEditing("/etc/hosts", "10.0.10.12", "10.0.10.99"), "remove 10.0.10.99", ""},
		{"networks[].cidr", inNetwork("10.0.20.11/24", "10.0.20.11/25"), "10.0.20.11/25", ""},
		{"networks[].gateway", inNetwork("gateway 10.0.10.1", "gateway 10.0.10.2"), "10.0.10.2", ""},
		{"networks[].vlan", inNetwork("iface vmbr0.10", "iface vmbr0.11"), "vmbr0.11", ""},
		{"networks[].bridge", inNetwork("iface vmbr2", "iface vmbr3"), "vmbr3", ""},
		{"networks[].mtu", inNetwork("mtu 9000", "mtu 1500"), "9000", ""},
		{"networks[].corosyncLink", builtOtherwise("corosyncLink: 1", "corosyncLink: 2"), "change the corosync links", ""},
		{"networks[].priority", builtOtherwise("priority: 5", "priority: 20"), "link 1 has the priority 5 and not 20", ""},
		{"networks[].ceph", builtOtherwise("10}\n    storage: {cidr: 10.0.20.0/24, bridge: vmbr2, mtu: 9000, corosyncLink: 1, priority: 5, ceph: public+cluster",
			"10, ceph: public}\n    storage: {cidr: 10.0.20.0/24, bridge: vmbr2, mtu: 9000, corosyncLink: 1, priority: 5, ceph: cluster"), "networks of Ceph", ""},
		{"networks[].migration", bySetting("/cluster/options", "migration", "secure,network=10.0.10.0/24", "secure,network=10.0.20.0/24"), "migration", ""},
		{"nodes[].bonds[].ports[]", inNetwork("bond-slaves eno1 eno2", "bond-slaves eno1"), "eno2", ""},
		{"nodes[].bonds[].mode", inNetwork("bond-mode 802.3ad", "bond-mode balance-xor"), "balance-xor", ""},
		{"nodes[].bonds[].primary", inNetwork("bond-primary eno1", "bond-primary eno2"), "eno2 → eno1", ""},
		{"nodes[].bonds[].hashPolicy", inNetwork("layer3+4", "layer2"), "layer2", ""},
		{"nodes[].bridges[].port", inNetwork("bridge-ports eno5", "bridge-ports none"), "eno5", ""},
		{"nodes[].bridges[].vlanAware", inNetwork("bridge-vlan-aware yes", ""), "vmbr0", ""},
		{"nodes[].nics[].address", inNetwork("10.0.20.11/24", "10.0.20.99/24"), "10.0.20.99", ""},
		{"nodes[].nics[].port", inNetwork("bridge-ports bond1", "bridge-ports none"), "bond1", ""},
		{"nodes[].rack", byCommands("ceph osd crush move pve3 root=default rack=left", "ceph osd crush move pve3 root=default rack=right"), "from left to right", ""},
		{osd + "byId", builtOtherwise("SSD_HDD1", "SSD_HDD2"), "create an OSD", ""},
		{osd + "dev", builtOtherwise("/dev/sde3, wipe: true", "/dev/sdc"), "create an OSD on /dev/sdc", ""},
		{osd + "db", builtOtherwise("by-id/ata-FAKE_SSD_SSD", "by-id/ata-FAKE_SSD_SHARED"), "has its DB on sdd", "db and dbSize"},
		{osd + "dbSize", builtOtherwise("dbSize: 60G", "dbSize: 90G"), "has a DB of 60 GiB", "db and dbSize"},
		{osd + "deviceClass", builtOtherwise("deviceClass: ssd", "deviceClass: slow"), "has the device class ssd and not slow", ""},
		{osd + "encrypted", builtOtherwise("deviceClass: ssd", "deviceClass: ssd, encrypted: true"), "is not encrypted", disks},
		{osd + "osdsPerDevice", builtOtherwise("osdsPerDevice: 2", "osdsPerDevice: 4"), "has 2 OSDs and not 4", ""},
		{osd + "match.type", builtOtherwise("type: hdd", "type: nvme"), "create an OSD", ""},
		{osd + "match.model", builtOtherwise("model: fake", "model: other"), "create an OSD", ""},
		{osd + "match.minSize", builtOtherwise("minSize: 1T", "minSize: 6T"), "create an OSD", ""},
		{osd + "match.maxSize", builtOtherwise("maxSize: 8T", "maxSize: 2T"), "create an OSD", ""},
		{osd + "match.count", builtOtherwise("count: 1", "count: 2"), "create an OSD", ""},
		{"corosync.tokenCoefficient", builtOtherwise("tokenCoefficient: 500", "tokenCoefficient: 300"), "token_coefficient 300", ""},
		{"corosync.qdevice", builtOtherwise("qdevice: 10.0.10.5", "qdevice: 10.0.10.6"), "already uses 10.0.10.5", ""},
		{"ha.watchdog", byEditing(nodes.WatchdogFile, "ipmi_watchdog", "softdog"), "from softdog", "watchdog: all settings"},
	}
}

func driftsOfCeph() []drift {
	const pool, vms, rules = "ceph.pools[].", "/nodes/pve1/ceph/pool/vms", "failureDomain and deviceClass"
	otherRule := func(name, placement string) handChange {
		const set = "ceph osd pool set vms crush_rule "
		return func(t *testing.T, w *World) func() {
			output(t, w, 1, "ceph osd crush rule create-replicated "+name+" default "+placement)
			return byCommands(set+name, set+"replicated_rack_nvme")(t, w)
		}
	}
	return []drift{
		{"ceph.release", builtOtherwise("release: tentacle", "release: squid"), "change the release of Ceph", ""},
		{"ceph.monitors[]", builtOtherwise("[pve1, pve2, pve4]", "[pve1, pve2, pve3]"), "create a Ceph monitor", ""},
		{"ceph.managers[]", builtOtherwise("managers: [pve1, pve3]", "managers: [pve1, pve2]"), "create a Ceph manager", ""},
		{"ceph.mds[]", builtOtherwise("mds: [pve1, pve3]", "mds: [pve1, pve2]"), "pve2: create a Ceph", ""},
		{"ceph.config[][]", byCommands("ceph config set osd osd_scrub_begin_hour 5", "ceph config set osd osd_scrub_begin_hour 2"), "from 5 to 2", ""},
		{pool + "name", builtOtherwise("name: objects", "name: others"), "create pool others", ""},
		{pool + "size", bySetting(vms, "size", "2", "3"), "size of pool vms from 2 to 3", ""},
		{pool + "size", bySetting("/nodes/pve1/ceph/pool/archive-metadata", "size", "3", "4 --min_size 3"), "archive-metadata has size 3 and not 4", ""},
		{pool + "minSize", bySetting(vms, "min_size", "1", "2"), "min_size of pool vms from 1 to 2", ""},
		{pool + "pgNum", bySetting(vms, "pg_num", "32", "64"), "from 32 to 64", ""},
		{pool + "autoscale", bySetting(vms, "pg_autoscale_mode", "off", "warn"), "from off to warn", ""},
		{pool + "application", builtOtherwise("application: rgw", "application: cephfs"), "from rgw to cephfs", ""},
		{pool + "failureDomain", otherRule("by_host", "host nvme"), "from by_host", rules},
		{pool + "deviceClass", otherRule("on_ssd", "rack ssd"), "from on_ssd", rules},
		{pool + "erasure.k", builtOtherwise("k: 2, m: 2", "k: 3, m: 1"), "erasure code 3+1", "k and m"},
		{pool + "erasure.m", builtOtherwise("k: 2, m: 2", "k: 2, m: 1"), "erasure code 2+1", ""},
		{"ceph.filesystems[].name", builtOtherwise("pgNum: 32}]", "pgNum: 32}, {name: more}]"), "file system more", ""},
	}
}

func driftsOfStorages() []drift {
	const st = "storage[]."
	return []drift{
		{st + "id", builtOtherwise("id: nas", "id: filer"), "create storage filer", ""},
		{st + "type", builtOtherwise("type: dir, path: /mnt/scratch, shared: true", "type: nfs, server: a.lan, export: /a"), "dir → nfs", ""},
		{st + "pool", builtOtherwise("pool: vms", "pool: objects"), "vms → objects", ""},
		{st + "krbd", bySetting("/storage/vms", "krbd", "0", "1"), "krbd", ""},
		{st + "content[]", bySetting("/storage/files", "content", "backup,iso", "backup,import,iso"), "change storage files (content", ""},
		{st + "nodes[]", bySetting("/storage/archive", "nodes", "pve1", "pve1,pve2"), "change storage archive (nodes", ""},
		{st + "filesystem", bySetting("/storage/files", "fs-name", "other", "files"), "other → files", ""},
		{st + "server", builtOtherwise("server: 10.0.10.50", "server: 10.0.10.51"), "10.0.10.51", ""},
		{st + "datastore", builtOtherwise("datastore: main", "datastore: other"), "main → other", ""},
		{st + "namespace", bySetting("/storage/pbs", "namespace", "other", "lab"), "other → lab", ""},
		{st + "username", bySetting("/storage/pbs", "username", "other@pbs", "backup@pbs"), "other@pbs", ""},
		{st + "fingerprint", bySetting("/storage/pbs", "fingerprint", "BB"+strings.Repeat(":AA", 31), "AA"+strings.Repeat(":AA", 31)), "BB:AA", ""},
		{st + "export", builtOtherwise("/srv/pve", "/srv/other"), "/srv/other", ""},
		{st + "options", bySetting("/storage/nas", "options", "vers=3", "vers=4.2"), "vers=3", ""},
		{st + "path", builtOtherwise("/mnt/scratch", "/mnt/other"), "/mnt/other", ""},
		{st + "shared", bySetting("/storage/scratch", "shared", "0", "1"), "shared", ""},
	}
}

func driftsOfGuests() []drift {
	const vm, resource, rule = "guests[].", "/cluster/ha/resources/vm:100", "/cluster/ha/rules/critical --type node-affinity"
	return []drift{
		{"ha.shutdownPolicy", bySetting("/cluster/options", "ha", "shutdown_policy=migrate", "shutdown_policy=freeze"), "shutdown_policy=migrate", ""},
		{"ha.groups[].name", builtOtherwise("critical", "vital"), "HA rule vital", ""},
		{"ha.groups[].nodes[]", bySetting(rule, "nodes", "pve1:1,pve2:3", "pve1:2,pve2:1"), "pve2:3", ""},
		{"ha.groups[].restricted", bySetting(rule, "strict", "0", "1"), "strict", ""},
		{"ha.groups[].nofailback", bySetting(resource, "failback", "1", "0"), "failback", ""},
		{vm + "vmid", builtOtherwise("vmid: 100", "vmid: 102"), "create vm:102", ""},
		{vm + "name", inVM("name", "web", "shop"), "shop → web", ""},
		{vm + "cpu.cores", inVM("cores", "2", "1"), "cores 1 → 2", ""},
		{vm + "cpu.sockets", inVM("sockets", "2", "1"), "sockets 1 → 2", ""},
		{vm + "cpu.type", inVM("cpu", "host", "kvm64"), "kvm64", ""},
		{vm + "memory", inVM("memory", "3072", "512"), "512 → 3072", ""},
		{vm + "disks[].bus", builtOtherwise("bus: scsi0", "bus: scsi1"), "scsi1", ""},
		{vm + "disks[].storage", inVM("scsi0", "vms:", "archive:"), "from archive to vms", ""},
		{vm + "disks[].size", inVM("scsi0", "size=8G", "size=4G"), "from 4G", ""},
		{vm + "disks[].cache", inVM("scsi0", "writeback", "unsafe"), "cache=unsafe", ""},
		{vm + "disks[].discard", inVM("scsi0", ",discard=on", ""), "discard=on", ""},
		{vm + "disks[].ssd", inVM("scsi0", ",ssd=1", ""), "ssd=1", ""},
		{vm + "disks[].iothread", inVM("scsi0", ",iothread=1", ""), "iothread=1", ""},
		{vm + "net[].device", builtOtherwise("device: net1", "device: net2"), "net2", ""},
		{vm + "net[].bridge", inVM("net1", "vmbr0", "vmbr1"), "vmbr1", ""},
		{vm + "net[].model", inVM("net1", "e1000", "virtio"), "virtio", ""},
		{vm + "net[].vlan", inVM("net1", "tag=7", "tag=8"), "tag=8", ""},
		{vm + "net[].mac", inVM("net1", ":01", ":02"), "00:02", ""},
		{vm + "tags[]", inVM("tags", "no-alert", "other"), "no-alert", ""},
		{vm + "onBoot", inVM("onboot", "1", "0"), "onboot", ""},
		{vm + "agent", inVM("agent", "1", "0"), "agent", ""},
		{vm + "ha.state", bySetting(resource, "state", "disabled", "stopped"), "disabled → stopped", ""},
		{vm + "ha.group", builtOtherwise("critical", "vital"), "remove", ""},
		{vm + "ha.maxRestart", bySetting(resource, "max_restart", "3", "0"), "max_restart", ""},
		{vm + "ha.maxRelocate", bySetting(resource, "max_relocate", "1", "2"), "max_relocate", ""},
		{vm + "cloudInit.user", inVM("ciuser", "admin", "guest"), "from guest to admin", ""},
		{vm + "cloudInit.sshKeys[]", inVM("sshkeys", "QEB%20", "QEC%20"), "add SSH key", ""},
		{vm + "cloudInit.address", inVM("ipconfig1", "10.0.7.50", "10.0.7.51"), "10.0.7.51", ""},
		{vm + "cloudInit.gateway", inVM("ipconfig1", "gw=10.0.7.1", "gw=10.0.7.2"), "10.0.7.2", ""},
	}
}

func driftsOfBackups() []drift {
	const job, nightly = "backup.jobs[].", "/cluster/backup/nightly"
	all := []drift{
		{job + "id", builtOtherwise("id: weekly", "id: sunday"), "create backup job sunday", ""},
		{job + "schedule", bySetting(nightly, "schedule", "yearly", "02:00"), "yearly → 02:00", ""},
		{job + "storage", bySetting(nightly, "storage", "files", "pbs"), "files → pbs", ""},
		{job + "mode", bySetting(nightly, "mode", "snapshot", "stop"), "snapshot → stop", ""},
		{job + "compress", bySetting(nightly, "compress", "zstd", "lzo"), "zstd → lzo", ""},
		{job + "all", byCommands("pvesh set "+nightly+" --vmid 100", "pvesh set "+nightly+" --all 1 --exclude 101"), "all 1", ""},
		{job + "exclude[]", bySetting(nightly, "exclude", "102", "101"), "exclude 102", ""},
		{job + "enabled", bySetting(nightly, "enabled", "1", "0"), "enabled", ""},
		{job + "notify", bySetting(nightly, "mailnotification", "failure", "always"), "failure → always", ""},
		{job + "node", bySetting("/cluster/backup/weekly", "node", "pve1", "pve2"), "pve1 → pve2", ""},
		{job + "vmids[]", bySetting("/cluster/backup/weekly", "vmid", "102", "100"), "vmid 102", ""},
	}

	const keep = "keep-last=1,keep-hourly=2,keep-daily=3,keep-weekly=4,keep-monthly=5,keep-yearly=6"
	for i, period := range []string{"last", "hourly", "daily", "weekly", "monthly", "yearly"} {
		says := "keep-" + period + "=9"
		changed := strings.Replace(keep, fmt.Sprintf("keep-%s=%d", period, i+1), says, 1)
		all = append(all,
			drift{job + "prune." + period, bySetting(nightly, "prune-backups", changed, keep), says, ""},
			drift{"storage[].prune." + period, bySetting("/storage/pbs", "prune-backups", changed, keep), says, ""})
	}
	return all
}

func allDrifts() []drift {
	return slices.Concat(driftsOfNodes(), driftsOfCeph(), driftsOfStorages(), driftsOfGuests(), driftsOfBackups())
}

func everyFieldText(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(everyField)
	must(t, err)
	return string(text)
}

func TestEachFieldHasADriftOrAReason(t *testing.T) {
	var fields []string
	for path := range valuesOf(t, everyFieldText(t)) {
		fields = append(fields, fieldOf(path))
	}
	slices.Sort(fields)

	drifts := allDrifts()
	for _, field := range slices.Compact(fields) {
		hasDrift := slices.ContainsFunc(drifts, func(d drift) bool { return d.field == strings.TrimPrefix(field, "spec.") })
		hasReason := slices.ContainsFunc(slices.Collect(maps.Keys(notCompared())), func(other string) bool { return isBelow(field, other) })
		if hasDrift == hasReason {
			t.Errorf("%s must be either in allDrifts or in notCompared", field)
		}
	}
}

// auditorToken creates a token with the role PVEAuditor, as the guide for the exporter does.
func auditorToken(t *testing.T, w *World) string {
	t.Helper()
	w.Fake.AddUser("monitor@pve", "")
	must(t, w.Fake.Grant("/", "monitor@pve", "PVEAuditor"))
	token, err := w.Fake.AddToken("monitor@pve", "quorate", false)
	must(t, err)
	return token
}

// verifyAs runs verify with a token, or as root if token is "".
func verifyAs(t *testing.T, w *World, token string, options ...func(*provision.Session)) (code int, r provision.Report) {
	t.Helper()
	s, out, _ := newSession(t, w, provision.FormatJSON)
	defer s.Nodes.(*Nodes).Close()
	if token != "" {
		file := *w.Spec
		file.UseToken(spec.SecretEnv("PVE_TOKEN"))
		s.Spec = &file
		s.Resolver = tokenSecret{token: token}

		config := nodes.FleetConfig{Via: nodes.ViaAPI, Certificates: w.Certificates, Now: w.Now}
		id, secret, _ := strings.Cut(token, "=")
		config.TokenID = id
		config.Token = pve.NewSecret(secret)
		for i, name := range file.NodeNames() {
			config.Hosts = append(config.Hosts, nodes.Host{Name: name, API: w.Fake.Node(i + 1).Addr(), SSH: w.Fake.Node(i + 1).SSHAddr()})
		}
		fleet, err := nodes.NewFleet(config)
		must(t, err)
		defer fleet.Close()
		s.Nodes = fleet
	}
	for _, option := range options {
		option(s)
	}

	code, err := s.Verify(t.Context(), nil)
	must(t, err)
	must(t, json.Unmarshal(out.Bytes(), &r))
	return code, r
}

// tokenSecret resolves each variable to a token.
type tokenSecret struct {
	spec.Resolver
	token string
}

func (s tokenSecret) Env(string) (string, bool) { return s.token, true }

func anyContains(lines []string, text string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, text) })
}

func TestVerifyFindsADifferenceInEachField(t *testing.T) {
	testkit.Slow(t)
	w := cabledMachines(t, parseFile(t, everyFieldText(t)), func(o *pvesim.Options) {
		for i := range o.Machines {
			o.Machines[i].Disks = mixedDisks()
			o.Machines[i].Disks[4].Partitions[2].Used = "ext4"
		}
	})
	w.Certificates = cmp.Or(w.Certificates, &nodes.Certificates{})
	expect(t, w, applyWithWipe, operation.ExitOK)
	token := auditorToken(t, w)

	wantEqual := func() {
		t.Helper()
		if code, r := verifyAs(t, w, ""); code != operation.ExitOK || len(r.NotRead)+len(r.NotInFile) > 0 {
			t.Fatalf("as root: exit code %d, %+v", code, r)
		}
		if code, r := verifyAs(t, w, token); code != operation.ExitOK || len(r.NotInFile) > 0 {
			t.Fatalf("with the token: exit code %d, %+v", code, r)
		}
	}

	wantEqual()
	for _, d := range allDrifts() {
		t.Run(d.field, func(t *testing.T) {
			defer d.change(t, w)()
			if code, r := verifyAs(t, w, ""); code != operation.ExitVerify || !anyContains(r.Differences, d.says) {
				t.Errorf("as root: exit code %d, and no difference has %q: %q", code, d.says, r.Differences)
			}

			code, r := verifyAs(t, w, token)
			if d.unread != "" && !anyContains(r.NotRead, d.unread) {
				t.Errorf("with the token: %q is not in %q", d.unread, r.NotRead)
			}
			if d.unread == "" && (code != operation.ExitVerify || !anyContains(r.Differences, d.says)) {
				t.Errorf("with the token: exit code %d, and no difference has %q: %q", code, d.says, r.Differences)
			}
		})
	}
	wantEqual()
}
