package nodes

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
)

// freshNode is one of PVE 8.4 that is in no cluster.
func freshNode() answers {
	return answers{
		"/version":        `{"version":"8.4.1","release":"8.4","repoid":"2a5fa54a8503f96d"}`,
		"/cluster/status": `[{"type":"node","name":"pve1","ip":"10.0.10.11","nodeid":0,"online":1,"local":1,"level":"","id":"node/pve1"}]`,
		"/nodes/pve1/status": `{"cpuinfo":{"cpus":16,"flags":"sse avx2","model":"AMD EPYC 7302P 16-Core Processor"},"memory":{"total":68719476736},
			"current-kernel":{"release":"6.8.12-9-pve"},"pveversion":"pve-manager/8.4.1/2a5fa54a8503f96d","uptime":"3600"}`,
		"/nodes/pve1/network": `[{"iface":"eno1","type":"eth","method":"manual","active":1},
			{"iface":"vmbr0","type":"bridge","method":"static","cidr":"10.0.10.11/24","gateway":"10.0.10.1","bridge_ports":"eno1","mtu":"9000","active":1},
			{"iface":"bond0","type":"bond","slaves":"eno2 eno3"}]`,
		"/nodes/pve1/disks/list?include-partitions=1": `[
			{"devpath":"/dev/sda","used":"BIOS boot","size":256060514304,"type":"ssd","model":"Samsung SSD 870","wearout":97,"health":"PASSED","osdid":-1,"mounted":0,"gpt":1,"by_id_link":"/dev/disk/by-id/ata-a"},
			{"devpath":"/dev/sdb","size":"960197124096","type":"ssd","model":"INTEL SSDSC2KB96","wearout":"N/A","osdid":"-1"},
			{"devpath":"/dev/sdc","used":"LVM","size":960197124096,"type":"hdd","osdid":3,"osdid-list":["3"]},
			{"devpath":"/dev/sda3","parent":"/dev/sda","used":"LVM","size":255000000000}]`,
		"/nodes/pve1/hosts": `{"data":"127.0.0.1 localhost\n","digest":"abc"}`,
		"/nodes/pve1/dns":   `{"search":"lan","dns1":"10.0.10.1","dns2":"9.9.9.9"}`,
		"/nodes/pve1/time":  `{"timezone":"Europe/Vienna","time":1795224000,"localtime":1795227600}`,
		"/nodes/pve1/apt/versions": `[{"Package":"pve-manager","CurrentState":"Installed","OldVersion":"8.4.1","Version":"8.4.14"},
			{"Package":"ceph","CurrentState":"NotInstalled","Version":"19.2.1-pve3"}]`,
		"/nodes/pve1/apt/repositories": `{"files":[{"path":"/etc/apt/sources.list.d/pve-enterprise.list","repositories":[
			{"Enabled":1,"URIs":["https://enterprise.proxmox.com/debian/pve"],"Suites":["bookworm"],"Components":["pve-enterprise"]}]}]}`,
		"/nodes/pve1/storage":             `[{"storage":"local","type":"dir","active":1,"enabled":1,"total":100,"used":7}]`,
		"/nodes/pve1/qemu":                `[{"vmid":"105","status":"stopped"}]`,
		"/nodes/pve1/lxc":                 `[{"vmid":200,"status":"stopped"}]`,
		"/nodes/pve1/tasks?source=active": `[{"type":"clustercreate","upid":"UPID:pve1:…"}]`,
		"/cluster/options":                `{"migration":"type=secure,network=10.0.100.0/24","ha":{"shutdown_policy":"migrate"}}`,
		"/cluster/ha/groups":              `[{"group":"prefer1","nodes":"pve1:2,pve2","restricted":0,"nofailback":1}]`,
		"/cluster/backup":                 `[{"id":"n","schedule":"02:00","vmid":"101,100","enabled":0,"prune-backups":{"keep-daily":"7","keep-all":"0"}}]`,
		"/nodes/pve1/ceph/status":         `{"fsid":"f"}`,
		"/nodes/pve1/ceph/cfg/raw":        `"[global]\n\tpublic network = 10.0.100.0/24\n fsid = f\n[client]\n keyring = x\n"`,
		"/cluster/ha/resources":           `[{"sid":"vm:100","group":"prefer1","max_restart":0}]`,
		"/cluster/resources?type=vm":      `[{"id":"qemu/100","status":"running","vmid":100,"type":"qemu","node":"pve1","name":"dns","tags":"b;a"}]`,
		"/access/users?full=1":            `[{"userid":"monitoring@pve","enable":1,"tokens":[{"tokenid":"quorate","privsep":0}]}]`,
		"/access/acl":                     `[{"path":"/","type":"user","ugid":"monitoring@pve","roleid":"PVEAuditor","propagate":1}]`,
		"/storage":                        `[{"storage":"pbs1","type":"pbs","content":"backup","nodes":"pve2,pve1","prune-backups":"keep-daily=7,keep-last=3","shared":1,"digest":"d"}]`,
		"/nodes/pve1/qemu/100/config":     `{"name":"dns","memory":"2048","scsi0":"vm-storage:vm-100-disk-0,size=8G","digest":"d"}`,
	}
}

func TestInventoryOfAFreshNode(t *testing.T) {
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: freshNode()}}, Want{VMs: AllVMs})
	n := c.Nodes[0]
	diff := func(what string, have, want any) {
		t.Helper()
		if d := cmp.Diff(want, have); d != "" {
			t.Errorf("%s: %s", what, d)
		}
	}
	diff("version", n.Version.Or(pve.Version{}).Version, pve.Text("8.4.1"))
	diff("hardware", n.Hardware.Or(Hardware{}), Hardware{CPUs: 16, CPUModel: "AMD EPYC 7302P 16-Core Processor", Vendor: "AuthenticAMD", CPUFlags: []string{"sse", "avx2"}, Memory: 64 << 30})
	bridge := n.Network.Or(nil)["vmbr0"]
	diff("bridge", bridge.Address4.String()+" "+bridge.Gateway4.String()+" "+bridge.Ports[0], "10.0.10.11/24 10.0.10.1 eno1")
	diff("bond", []string(n.Network.Or(nil)["bond0"].Slaves), []string{"eno2", "eno3"})
	disks := n.Disks.Or(make([]pve.Disk, 4))
	diff("system disk", []any{disks[0].OfSystem(), disks[0].Empty(), disks[0].Wearout}, []any{true, false, pve.Text("97")})
	diff("empty disk", []any{disks[1].Empty(), disks[1].Size.V}, []any{true, int64(960197124096)})
	diff("OSD", disks[2].OSDs(), []int64{3})
	diff("enterprise", n.Repositories.Or(Repositories{}).On()[0].Enterprise(), true)
	diff("guests", n.Guests.Or(nil), []pve.Guest{{VMID: 105, Kind: "qemu", Node: "pve1", Status: "stopped"}, {VMID: 200, Kind: "lxc", Node: "pve1", Status: "stopped"}})
	diff("tasks", n.Running.Or(make([]pve.Task, 1))[0].Type, pve.TaskType("clustercreate"))

	diff("cluster", c.Members.Or(pve.Members{Name: "?"}).Name, "")
	diff("corosync.conf", len(c.Ring.Or(map[string]corosync.ConfNode{"?": {}})), 0)
	diff("options", c.Options.Or(pve.Options{}).Migration["network"]+" "+c.Options.Or(pve.Options{}).HA["shutdown_policy"], "10.0.100.0/24 migrate")
	diff("groups", c.HAGroups.Or(nil)[0].Nodes, pve.Weights{"pve1": 2, "pve2": 0})
	diff("no rules on 8", len(c.HARules.Or([]pve.HARule{{}})), 0)
	diff("job", c.BackupJobs.Or(nil)[0].VMIDs, pve.List{"101", "100"})
	diff("service", c.HAResources.Or(nil)[0].Group, "prefer1")
	diff("ceph.conf", c.Ceph.Global.Or(nil), map[string]string{"public_network": "10.0.100.0/24", "fsid": "f"})
	diff("user", c.Users.Or(make([]pve.User, 1))[0].Tokens[0].ID, "quorate")
	diff("storage", c.Storages.Or(nil)[0].Prune, pve.Properties{"keep-daily": "7", "keep-last": "3"})
	diff("config", c.VMs[100].Or(pve.VM{}).Name, "dns")
}

// TestCephIsReadFromANodeThatHasIt: the node that tells the rest need not have Ceph's programs.
func TestCephIsReadFromANodeThatHasIt(t *testing.T) {
	status := `[{"type":"cluster","id":"cluster","name":"lab","quorate":1},{"type":"node","name":"pve1","online":1},{"type":"node","name":"pve2","online":1}]`
	without, with := freshNode(), freshNode()
	without["/cluster/status"], with["/cluster/status"] = status, status
	delete(without, "/nodes/pve1/ceph/status")
	with["/nodes/pve2/ceph/status"], with["/nodes/pve2/ceph/pool"] = `{}`, `[{"pool_name":"vm"}]`
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: noCephHere{without}}, {Name: "pve2", API: with}}, Want{})
	if pools := c.Ceph.Pools.Or(nil); c.SourceNode != "pve1" || len(pools) != 1 || pools[0].Name != "vm" {
		t.Errorf("told by %s: pools %+v, %v", c.SourceNode, pools, c.Ceph.Pools.Err())
	}
}

// noCephHere answers as a node without Ceph's programs.
type noCephHere struct{ pve.API }

func (n noCephHere) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if strings.Contains(path, "/ceph/") {
		return &pve.Error{Kind: pve.Server, Status: 500, Text: "binary not installed: /usr/bin/ceph-mon"}
	}
	return n.API.Do(ctx, method, path, p, out)
}

// broken fails every call.
type broken struct{ calls *atomic.Int32 }

func (b broken) Do(context.Context, string, string, pve.Params, any) error {
	b.calls.Add(1)
	return errors.New("dial tcp 10.0.10.12:8006: connect: connection refused")
}

func TestNodeThatDoesNotAnswerIsAskedTwiceOnly(t *testing.T) {
	calls := &atomic.Int32{}
	c := TakeInventory(t.Context(), []Target{{Name: "pve2", API: broken{calls}}, {Name: "pve1", API: freshNode()}}, Want{})
	if calls.Load() != 2 {
		t.Errorf("%d calls", calls.Load())
	}
	if c.SourceNode != "pve1" {
		t.Errorf("read from %q", c.SourceNode)
	}
	if _, ok := c.Nodes[0].Disks.Get(); ok || !strings.Contains(c.Nodes[0].Disks.Err().Error(), "connection refused") {
		t.Error("the disks of a dead node are known")
	}
}

func TestNobodyAnswers(t *testing.T) {
	c := TakeInventory(t.Context(), []Target{{Name: "pve2", API: broken{&atomic.Int32{}}}}, Want{})
	if _, ok := c.Members.Get(); ok || c.SourceNode != "" {
		t.Errorf("membership %v from %q", c.Members, c.SourceNode)
	}
}

func TestWrongTypeMakesAFactUnknown(t *testing.T) {
	api := freshNode()
	api["/nodes/pve1/disks/list?include-partitions=1"] = `[{"devpath":"/dev/sdb","size":{"a":1}}]`
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: api}}, Want{})
	if _, ok := c.Nodes[0].Disks.Get(); ok || !strings.Contains(c.Nodes[0].Disks.Err().Error(), "whole number") {
		t.Errorf("disks: %v", c.Nodes[0].Disks.Err())
	}
}

// shell answers commands by their words.
type shell map[string]string

func (s shell) Run(_ context.Context, c Command) (Output, error) {
	line := strings.Join(c.Argv, " ")
	for part, out := range s {
		if strings.Contains(line, part) {
			if strings.Contains(out, "100% packet loss") {
				return Output{Stdout: out}, errors.New("ended with 1")
			}
			return Output{Stdout: out}, nil
		}
	}
	return Output{}, fmt.Errorf("%s: command not found", c.Argv[0])
}

const pings = `PING 10.0.100.12 (10.0.100.12) 56(84) bytes of data.
64 bytes from 10.0.100.12: icmp_seq=1 ttl=64 time=0.210 ms
64 bytes from 10.0.100.12: icmp_seq=2 ttl=64 time=1.5 ms

--- 10.0.100.12 ping statistics ---
3 packets transmitted, 2 received, 33.3333% packet loss, time 2003ms
`

func TestFactsOfAShell(t *testing.T) {
	now := time.Unix(1000, 0)
	s := shell{
		"uname -m": "x86_64\n", "machine-id": "4f0c\n", "ssh_host_ed25519_key.pub": "ssh-ed25519 AAAA root@pve1\n",
		"timedatectl": "yes\n", "pve-ha-manager": "# x\nWATCHDOG_MODULE=\"ipmi_watchdog\"\n", "authkey": "no\n", "date +%s": "1002.500000000\n",
		"/speed": "eno1 10000\nbond0 \n", "ping -n -c 20": pings, "ping -n -c 2 ": pings, "ping -n -M do": "2 packets transmitted, 0 received, 100% packet loss, time 1ms\n",
		"10.0.100.12 22": "yes", "10.0.100.12 8006": "no",
	}
	to := Probe{From: "pve1", To: "pve2", Network: "storage", Addr: netip.MustParseAddr("10.0.100.12"), MTU: 9000, Latency: true, Ports: []int{22, 8006}}
	other := to
	other.From = "pve3"
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: freshNode(), Shell: s}}, Want{Probes: []Probe{to, other}, Now: func() time.Time { return now }})
	h := c.Nodes[0].Host
	if h.Machine.Or("") != "x86_64" || h.MachineID.Or("") != "4f0c" || h.HostKey.Or("") != "ssh-ed25519 AAAA" || !h.NTP.Or(false) || h.Watchdog.Or("") != "ipmi_watchdog" {
		t.Errorf("%+v", h)
	}
	if d, ok := h.Skew.Get(); !ok || d != 2500*time.Millisecond {
		t.Errorf("skew %v", d)
	}
	if leftover, ok := h.Authkey.Get(); !ok || leftover {
		t.Error("there is an authkey")
	}
	if d := cmp.Diff(map[string]int{"eno1": 10000}, h.Speeds.Or(nil)); d != "" {
		t.Error(d)
	}
	if _, ok := h.ProductUUID.Get(); ok {
		t.Error("the UUID is known although the command failed")
	}
	if len(h.Probes) != 1 {
		t.Fatalf("%d probes from pve1", len(h.Probes))
	}
	p := h.Probes[0]
	if rtt := p.RTT.Or(Pings{}); rtt.P99() != 1500*time.Microsecond || rtt.Lost() != 1 {
		t.Errorf("pings %+v", rtt)
	}
	if passes, ok := p.MTUPasses.Get(); !ok || passes {
		t.Error("9000 bytes pass")
	}
	if !slices.Equal(p.Closed.Or(nil), []int{8006}) {
		t.Errorf("closed %v, %v", p.Closed.Or(nil), p.Closed.Err())
	}
}

func FuzzParsePings(f *testing.F) {
	f.Add(pings)
	f.Add("2 packets transmitted, 0 received, 100% packet loss, time 1ms\n")
	f.Fuzz(func(t *testing.T, out string) {
		p, err := ParsePings(out)
		if err == nil && (p.Sent < 0 || p.P99() < 0 || p.Lost() < 0) {
			t.Errorf("%+v", p)
		}
	})
}
