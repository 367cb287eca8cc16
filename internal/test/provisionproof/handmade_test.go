package provisionproof

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// fourPorts are the home lab's machines with four network cards.
func fourPorts(t *testing.T) *World {
	t.Helper()
	c, err := Homelab("../../..", pvesim.V93)
	if err != nil {
		t.Fatal(err)
	}
	w, err := NewWorld(c, pvesim.V93, func(o *pvesim.Options) {
		for i := range o.Machines {
			o.Machines[i].NICs = []pvesim.NIC{{Name: "eno1"}, {Name: "eno2"}, {Name: "eno3"}, {Name: "eno4"}}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	return w
}

// byHand sends requests as an admin does: "POST /storage storage=nas type=nfs". NODE and HOST stand for each
// node in turn and its number, ~ for a blank.
func byHand(t *testing.T, w *World, calls ...string) {
	t.Helper()
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	for _, c := range calls {
		for i, n := range w.Spec.Spec.Nodes {
			if i > 0 && !strings.Contains(c, "NODE") {
				break
			}
			p := pve.Params{}
			words := strings.Split(strings.NewReplacer("NODE", n.Name, "HOST", fmt.Sprint(i+1)).Replace(c), " ")
			for _, w := range words[2:] {
				key, value, _ := strings.Cut(w, "=")
				p[key] = strings.ReplaceAll(value, "~", " ")
			}
			if len(p) == 0 {
				p = nil
			}
			var reply json.RawMessage
			if err := fleet.API(n.Name).Do(t.Context(), words[0], words[1], p, &reply); err != nil {
				t.Fatalf("%s: %v", c, err)
			}
			w.Fake.Advance(10 * time.Second)
		}
	}
}

// planned are the lines of a plan that write or forbid.
func planned(t *testing.T, w *World) string {
	t.Helper()
	p, err := w.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, s := range p.Steps {
		if s.Unknown != "" {
			out = append(out, fmt.Sprintf("%s: unknown: %s", s.ID, s.Unknown))
		}
		for _, c := range s.Changes {
			if c.Action != engine.Noop {
				out = append(out, fmt.Sprintf("%s %s %s: %s → %s (%s)", c.Action, c.Node, c.Path, c.From, c.To, c.Note))
			}
		}
	}
	return strings.Join(out, "\n")
}

// imported is the file that `quorate provision import` writes of a living cluster.
func imported(t *testing.T, w *World) string {
	t.Helper()
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	var names []string
	for _, n := range w.Spec.Spec.Nodes {
		names = append(names, n.Name)
	}
	text, err := spec.Marshal(spec.FromInventory(nodes.TakeInventory(t.Context(), nodes.Targets(names, fleet), nodes.Want{VMs: nodes.AllVMs})))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// handMadeThings are what people do to their clusters.
var handMadeThings = map[string][]string{
	"a bond without an address": {"POST /nodes/NODE/network iface=bond0 type=bond autostart=1 slaves=eno3~eno4 bond_mode=802.3ad bond_xmit_hash_policy=layer3+4", "PUT /nodes/NODE/network"},
	"a bridge over a bond, with a VLAN on it": {
		"POST /nodes/NODE/network iface=bond0 type=bond autostart=1 slaves=eno3~eno4 bond_mode=active-backup",
		"POST /nodes/NODE/network iface=vmbr1 type=bridge autostart=1 bridge_ports=bond0 bridge_vlan_aware=1",
		"POST /nodes/NODE/network iface=vmbr1.7 type=vlan autostart=1 cidr=10.7.0.HOST/24", "PUT /nodes/NODE/network"},
	"several ports and both families": {"PUT /nodes/NODE/network/vmbr0 type=bridge autostart=1 bridge_ports=eno1~eno3 cidr=10.0.10.1HOST/24 gateway=10.0.10.1 cidr6=fd00:10::HOST/64", "PUT /nodes/NODE/network"},
	"a second network card without a first, no CPU type, disks with options": {
		"POST /nodes/pve2/qemu vmid=200 name=odd memory=512 scsi3=vm-storage:4,backup=0,iothread=1,aio=native virtio0=vm-storage:1,cache=unsafe,discard=on net1=e1000,bridge=vmbr0,firewall=1,rate=10"},
	"a guest with nothing said":                        {"POST /nodes/pve2/qemu vmid=201"},
	"a network card without a bridge, of an old model": {"POST /nodes/pve2/qemu vmid=202 net0=virtio net1=ne2k_pci,bridge=vmbr0"},
	"storages of every type": {
		"POST /storage storage=nas type=nfs server=10.0.10.60 export=/srv content=iso,backup prune-backups=keep-all=1",
		"POST /storage storage=win type=cifs server=10.0.10.61 share=pve content=backup",
		"POST /storage storage=usb type=dir path=/mnt/usb content=backup,snippets nodes=pve1",
		"POST /storage storage=tank type=zfspool pool=tank/vm content=images nodes=pve3 sparse=1",
		"POST /storage storage=slow type=rbd pool=vm-storage content=images krbd=1 disable=1"},
	"jobs that say it otherwise": {
		"POST /cluster/backup id=some schedule=sat~02:00 storage=pbs-backup vmid=100 enabled=0 mode=stop fleecing=enabled=1,storage=local",
		"POST /cluster/backup id=plain schedule=03:00 storage=pbs-backup all=1 exclude=100 notes-template={{guestname}}"},
	"storages of the nodes and others": {
		"POST /storage storage=lvm1 type=lvm vgname=vg0 content=images,rootdir nodes=pve1 saferemove=1",
		"POST /storage storage=thin type=lvmthin vgname=pve thinpool=data content=rootdir,images",
		"POST /storage storage=nas4 type=nfs server=10.0.10.60 export=/srv options=vers=4.2,soft content=iso,backup prune-backups=keep-last=3,keep-weekly=2 preallocation=off",
		"POST /storage storage=pbs2 type=pbs server=fd00:10::50 datastore=main namespace=lab/one username=b@pbs!tok port=8017",
		"POST /storage storage=ext type=rbd pool=other monhost=10.1.1.1 username=ext content=images",
		"POST /nodes/pve2/qemu vmid=201 name=x scsi0=thin:4 efidisk0=vm-storage:1,efitype=4m tpmstate0=vm-storage:1,version=v2.0 ide2=vm-storage:cloudinit bios=ovmf balloon=0 cpu=host,flags=+aes",
		"POST /nodes/pve2/qemu vmid=202 name=y scsi0=vm-storage:4,replicate=0 net0=virtio,bridge=vmbr0,trunks=2;3,queues=4 net3=virtio,bridge=vmbr0,tag=7 startup=order=1,up=30"},
	"rights and accounts": {"POST /access/users userid=bob@pve comment=x enable=0", "PUT /access/acl path=/vms/100 users=bob@pve roles=PVEAuditor propagate=0",
		"PUT /access/users/monitoring@pve comment=mine email=a@b.c firstname=Q enable=1", "PUT /access/users/monitoring@pve/token/quorate comment=mine expire=1999999999"},
	"options": {"PUT /cluster/options migration=type=insecure,network=10.0.100.0/24 keyboard=de bwlimit=migration=100000 crs=ha=static"},
}

func TestAClusterMadeByHandNeedsNoChangeAfterImport(t *testing.T) {
	testkit.Slow(t)
	things := map[string][]string{
		"rules of every type": {
			"POST /cluster/ha/resources sid=vm:100", "POST /nodes/pve2/qemu vmid=300 name=a", "POST /nodes/pve2/qemu vmid=301 name=b", "POST /cluster/ha/resources sid=vm:300 state=stopped",
			"POST /cluster/ha/resources sid=vm:301 state=ignored max_restart=0", "POST /cluster/ha/rules rule=apart type=resource-affinity resources=vm:300,vm:301 affinity=negative",
			"POST /cluster/ha/rules rule=home type=node-affinity resources=vm:300,vm:301 nodes=pve2 strict=1 disable=1"},
	}
	things["rules of every type"] = things["rules of every type"][1:]
	for name, calls := range handMadeThings {
		things[name] = calls
	}
	for _, name := range testkit.Sample(t, slices.Sorted(maps.Keys(things)), 2) {
		calls := things[name]
		t.Run(name, func(t *testing.T) {
			w := fourPorts(t)
			apply(t, w)
			byHand(t, w, calls...)
			if left := planned(t, w); left != "" {
				t.Errorf("the old file:\n%s", left)
			}
			importedIsEmpty(t, w)
		})
	}
	for _, name := range testkit.Sample(t, slices.Sorted(maps.Keys(handMadeNetworks)), 2) {
		text := handMadeNetworks[name]
		t.Run(name, func(t *testing.T) {
			w := fourPorts(t)
			apply(t, w)
			writeInterfaces(t, w, text)
			importedIsEmpty(t, w)
			anotherMTUKeepsTheRest(t, w)
		})
	}
}

// anotherMTUKeepsTheRest gives all networks another MTU: every other line of the nodes' files stays, or the plan
// says that it would not, and nothing is written.
func anotherMTUKeepsTheRest(t *testing.T, w *World) {
	t.Helper()
	lines := func() (out []string) {
		fleet, err := w.Fleet()
		if err != nil {
			t.Fatal(err)
		}
		defer fleet.Close()
		file, err := fleet.Shell("pve1").Run(t.Context(), nodes.ReadFile("/etc/network/interfaces"))
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range strings.Split(file.Stdout, "\n") {
			l = strings.NewReplacer("bridge_", "bridge-", "allow-hotplug", "auto").Replace(strings.TrimSpace(l))
			address, old := strings.CutPrefix(l, "address ")
			if strings.Contains(l, "mtu") || strings.HasPrefix(l, "netmask") || strings.HasPrefix(l, "# ") || old && !strings.Contains(address, "/") {
				continue // what is to change, and what has another form afterwards
			}
			out = append(out, l)
		}
		return out
	}
	before := lines()
	for name, n := range w.Spec.Spec.Networks {
		n.MTU = 1400
		w.Spec.Spec.Networks[name] = n
	}
	plan := planned(t, w)
	_, err := w.Apply(t.Context(), nil)
	if (err != nil) != strings.Contains(plan, "forbidden") {
		t.Errorf("apply: %v\n%s", err, plan)
	}
	after := lines()
	for _, l := range before {
		if !slices.Contains(after, l) {
			t.Errorf("%q is gone:\n%s\n%s", l, plan, strings.Join(after, "\n"))
		}
	}
	if !strings.Contains(plan, "1400") {
		t.Errorf("nothing was to change:\n%s", plan)
	}
}

// importedIsEmpty imports the cluster: with that file there is nothing to do and nothing that keeps one from it.
func importedIsEmpty(t *testing.T, w *World) {
	t.Helper()
	text := imported(t, w)
	var err error
	if w.Spec, err = spec.Parse("imported.yaml", []byte(text)); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	left := planned(t, w)
	s, _, _ := newSession(t, w, provision.FormatText)
	found, err := s.Check(t.Context())
	if left != "" || err != nil || found.Failed() {
		t.Errorf("%s\n%v\n%v\n%s", left, err, found.Findings, text)
	}
}

// writeInterfaces gives all nodes such a file.
func writeInterfaces(t *testing.T, w *World, text string) {
	t.Helper()
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	for i, n := range w.Spec.Spec.Nodes {
		text := strings.ReplaceAll(text, "HOST", fmt.Sprint(i+1))
		if _, err := fleet.Shell(n.Name).Run(t.Context(), nodes.WriteFile("/etc/network/interfaces", "0644", []byte(text))); err != nil {
			t.Fatal(err)
		}
	}
}

// What most of the files below have.
const (
	plainLoopback = `auto lo
iface lo inet loopback

`
	plainStorage = `auto eno2
iface eno2 inet static
	address 10.0.100.1HOST/24
	mtu 9000

`
	plainBridge = `auto vmbr0
iface vmbr0 inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1
	bridge-ports eno1
	bridge-stp off
	bridge-fd 0

`
)

// handMadeNetworks are files /etc/network/interfaces that people write.
var handMadeNetworks = map[string]string{
	"bond under bridge, vlan networks": plainLoopback + `auto eno1
iface eno1 inet manual
	mtu 9000

auto eno3
iface eno3 inet manual
	mtu 9000

iface eno4 inet manual

auto bond0
iface bond0 inet manual
	bond-slaves eno1 eno3
	bond-miimon 100
	bond-mode 802.3ad
	bond-xmit-hash-policy layer2+3
	mtu 9000

auto bond0.100
iface bond0.100 inet static
	address 10.0.100.1HOST/24
	mtu 9000

auto vmbr0
iface vmbr0 inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1
	bridge-ports bond0
	bridge-stp off
	bridge-fd 0
	bridge-vlan-aware yes
	bridge-vids 2-4094
	mtu 9000
	post-up ip route add 10.9.0.0/16 via 10.0.10.9
#Uplink

auto vlan7
iface vlan7 inet static
	address 10.7.0.HOST/24
	vlan-raw-device bond0

source /etc/network/interfaces.d/*
`,
	"management on a VLAN of a bridge": plainLoopback + `iface eno1 inet manual

` + plainStorage + `auto vmbr0
iface vmbr0 inet manual
	bridge-ports eno1
	bridge-stp off
	bridge-fd 0
	bridge-vlan-aware yes
	bridge-vids 2-4094

auto vmbr0.10
iface vmbr0.10 inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1

`,
	"management on a plain card, a bridge without ports": plainLoopback + `auto eno1
iface eno1 inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1

` + plainStorage + `auto vmbr0
iface vmbr0 inet static
	address 10.50.0.1/24
	bridge-ports none
	bridge-stp off
	bridge-fd 0

`,
	"both families on one bridge": plainLoopback + `iface eno1 inet manual

` + plainStorage + `iface eno2 inet6 static
	address fd00:100::HOST/64

` + plainBridge + `iface vmbr0 inet6 static
	address fd00:10::HOST/64
	gateway fd00:10::ff

`,
	"open vswitch": plainLoopback + `auto eno1
iface eno1 inet manual
	ovs_type OVSPort
	ovs_bridge vmbr0

` + plainStorage + `auto mgmt
iface mgmt inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1
	ovs_type OVSIntPort
	ovs_bridge vmbr0
	ovs_options tag=10

auto vmbr0
iface vmbr0 inet manual
	ovs_type OVSBridge
	ovs_ports eno1 mgmt

`,
	"open vswitch with a bond": plainLoopback + `auto bond0
iface bond0 inet manual
	ovs_bonds eno1 eno3
	ovs_type OVSBond
	ovs_bridge vmbr0
	ovs_options bond_mode=balance-tcp lacp=active

` + plainStorage + `auto vmbr0
iface vmbr0 inet static
	address 10.0.10.1HOST/24
	gateway 10.0.10.1
	ovs_type OVSBridge
	ovs_ports bond0

`,
	"old words, hotplug, continued lines": `# made by hand
` + plainLoopback + `allow-hotplug eno1
iface eno1 inet manual

auto eno2
iface eno2 inet static
	address 10.0.100.1HOST
	netmask 255.255.255.0
	mtu 9000
	up ip route add 10.9.0.0/16 \
		via 10.0.100.9

auto vmbr0
iface vmbr0 inet static
	address 10.0.10.1HOST
	netmask 24
	gateway 10.0.10.1
	dns-nameservers 10.0.10.1
	bridge_ports eno1
	bridge_stp off
	bridge_fd 0

iface vmbr0 inet6 auto

source-directory /etc/network/interfaces.d
`,
	"a routed mesh of Proxmox's own guide": plainLoopback + `iface eno1 inet manual

auto eno2
iface eno2 inet static
	address 10.0.100.1HOST/24
	up ip route add 10.0.100.98/32 dev eno2
	down ip route del 10.0.100.98/32

auto eno3
iface eno3 inet static
	address 10.0.100.1HOST/24
	up ip route add 10.0.100.99/32 dev eno3
	down ip route del 10.0.100.99/32

` + plainBridge + `source /etc/network/interfaces.d/*
`,
	"a mesh by RSTP on Open vSwitch": plainLoopback + `iface eno1 inet manual

auto eno2
iface eno2 inet manual
	ovs_type OVSPort
	ovs_bridge vmbr1
	ovs_mtu 9000
	ovs_options other_config:rstp-enable=true other_config:rstp-path-cost=150

auto eno3
iface eno3 inet manual
	ovs_type OVSPort
	ovs_bridge vmbr1
	ovs_mtu 9000

` + plainBridge + `auto vmbr1
iface vmbr1 inet static
	address 10.0.100.1HOST/24
	ovs_type OVSBridge
	ovs_ports eno2 eno3
	ovs_mtu 9000
	up ovs-vsctl set Bridge ${IFACE} rstp_enable=true
	post-up sleep 10

`,
	"a routed mesh": plainLoopback + `iface eno1 inet manual

auto eno2
iface eno2 inet static
	address 10.0.100.1HOST/24
	mtu 9000
	up ip route add 10.0.100.99/32 dev eno2

auto eno3
iface eno3 inet static
	address 10.0.100.1HOST/32
	mtu 9000

` + plainBridge,
	"an address by DHCP beside": plainLoopback + `iface eno1 inet manual

` + plainStorage + `auto eno3
iface eno3 inet dhcp

` + plainBridge + `auto vmbr1
iface vmbr1 inet dhcp
	bridge-ports eno4
	bridge-stp off
	bridge-fd 0

`,
}

// TestWhatAClusterIsAlreadyKeepsNobodyFromAChange: a pool of two copies is no good idea, and none of this plan.
func TestWhatAClusterIsAlreadyKeepsNobodyFromAChange(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	apply(t, w)
	byHand(t, w, "PUT /nodes/pve1/ceph/pool/vm-storage target_size_ratio=0.5 pg_num_min=32 pg_autoscale_mode=on", "PUT /nodes/pve1/ceph/pool/backup-storage size=2 min_size=1",
		"POST /nodes/pve1/ceph/pool name=other size=3 application=rgw target_size=10G")
	importedIsEmpty(t, w)
}

func TestAClusterMayHaveIPv6Only(t *testing.T) {
	testkit.Slow(t)
	for _, v := range testkit.Sample(t, versions, 1) {
		t.Run(string(v), func(t *testing.T) {
			c, err := Homelab("../../..", v)
			if err != nil {
				t.Fatal(err)
			}
			withIPv6(c)
			net := c.Spec.Networks["mgmt"]
			net.CIDR, net.Gateway = netip.MustParsePrefix("fd00:10::/64"), netip.MustParseAddr("fd00:10::ff")
			c.Spec.Networks["mgmt"] = net
			for i := range c.Spec.Nodes {
				n := &c.Spec.Nodes[i]
				n.Management = netip.MustParseAddr(fmt.Sprintf("fd00:10::%d", i+1))
				n.NICs["mgmt"] = spec.NIC{Address: n.Management, Port: "eno1"}
			}
			w, err := NewWorld(c, v)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(w.Fake.Close)
			apply(t, w)
			if left := planned(t, w); left != "" {
				t.Error(left)
			}
			importedIsEmpty(t, w)
		})
	}
}

// storage changes the storage network of the file and the first node's card in it.
func storage(change func(net *spec.Network, nic *spec.NIC)) func(*spec.Spec) {
	return func(s *spec.Spec) {
		net := s.Networks["storage"]
		for i := range s.Nodes {
			nic := s.Nodes[i].NICs["storage"]
			change(&net, &nic)
			s.Nodes[i].NICs["storage"] = nic
		}
		s.Networks["storage"] = net
	}
}

func TestThePlanSaysWhatProxmoxVEWouldRefuse(t *testing.T) {
	for _, tt := range []struct {
		name   string
		calls  []string
		change func(*spec.Spec)
		want   string
	}{
		{"a port that no node has", nil, storage(func(_ *spec.Network, nic *spec.NIC) { nic.Port = "eno9" }), "forbidden pve1 interface/eno9"},
		{"a bridge over a port that no node has", nil, storage(func(net *spec.Network, nic *spec.NIC) { net.Bridge, nic.Port = "vmbr1", "eno9" }), "the node has no interface eno9; use one of eno1, eno2"},
		{"a VLAN on a port that no node has", nil, storage(func(net *spec.Network, nic *spec.NIC) { net.VLAN, nic.Port = 5, "eno9" }), "the node has no interface eno9"},
		{"a bridge over a port with an address", []string{"PUT /nodes/NODE/network/eno2 type=eth autostart=1 cidr=10.9.0.HOST/24", "PUT /nodes/NODE/network"},
			storage(func(net *spec.Network, _ *spec.NIC) { net.Bridge = "vmbr1" }), "eno2 has the address 10.9.0.1/24, but a port of a bridge cannot have an address"},
		{"a bridge over a port with this address", []string{"PUT /nodes/NODE/network/eno2 type=eth autostart=1 cidr=10.0.100.1HOST/24", "PUT /nodes/NODE/network"},
			storage(func(net *spec.Network, _ *spec.NIC) { net.Bridge = "vmbr1" }), "remove the address from eno2 by hand"},
		{"a port of another bridge", nil, storage(func(net *spec.Network, nic *spec.NIC) { net.Bridge, nic.Port = "vmbr1", "eno1" }), "eno1 already belongs to vmbr0"},
		{"a second gateway", nil, storage(func(net *spec.Network, _ *spec.NIC) { net.Gateway = net.CIDR.Addr().Next() }), "already has a default gateway"},
		{"neither bridge nor port", nil, storage(func(_ *spec.Network, nic *spec.NIC) { nic.Port = "" }), "no interface has this address; add bridge: to network storage, or port: to the node"},
		{"a bridge that is not there, and no port", nil, storage(func(net *spec.Network, nic *spec.NIC) { net.Bridge, nic.Port = "vmbr1", "" }), "the node has no bridge vmbr1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := fourPorts(t)
			byHand(t, w, tt.calls...)
			tt.change(&w.Spec.Spec)
			w.Target = []string{"network"}
			if got := planned(t, w); !strings.Contains(got, tt.want) || !strings.Contains(got, "forbidden") {
				t.Errorf("got:\n%s\nwant: %s", got, tt.want)
			}
		})
	}
}

func TestWhatIsBelowGetsItsMTUFirst(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name   string
		calls  []string
		change func(*spec.Spec)
		want   []string // interfaces of pve1 in the order of their changes
	}{
		{"a bridge", nil, storage(func(net *spec.Network, _ *spec.NIC) { net.Bridge = "vmbr1" }), []string{"eno2", "vmbr1"}},
		{"a VLAN", nil, storage(func(net *spec.Network, _ *spec.NIC) { net.VLAN = 50 }), []string{"eno2", "eno2.50"}},
		{"a bridge over a VLAN", nil, storage(func(net *spec.Network, _ *spec.NIC) { net.Bridge, net.VLAN = "vmbr1", 50 }), []string{"eno2", "eno2.50", "vmbr1"}},
		{"a VLAN on a bond", []string{"POST /nodes/NODE/network iface=bond0 type=bond autostart=1 slaves=eno3~eno4 mtu=1500", "PUT /nodes/NODE/network"},
			storage(func(net *spec.Network, nic *spec.NIC) { net.VLAN, nic.Port = 50, "bond0" }), []string{"bond0", "bond0.50"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := fourPorts(t)
			byHand(t, w, tt.calls...)
			tt.change(&w.Spec.Spec)
			w.Target = []string{"network"}
			p, err := w.Plan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, c := range p.Changes(engine.Update) {
				if name, ok := strings.CutPrefix(c.Path, "interface/"); ok && c.Node == "pve1" {
					got = append(got, name)
				}
			}
			for _, c := range p.Changes(engine.Create) {
				if name, ok := strings.CutPrefix(c.Path, "interface/"); ok && c.Node == "pve1" {
					got = append(got, name)
				}
			}
			if strings.Join(got, " ") != strings.Join(tt.want, " ") {
				t.Errorf("%v, want %v", got, tt.want)
			}
			apply(t, w)
			if left := planned(t, w); left != "" {
				t.Error(left)
			}
		})
	}
}

func TestPruneTakesOutWhatTheFileDoesNotName(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	apply(t, w)
	byHand(t, w, "PUT /nodes/NODE/network/vmbr0 type=bridge autostart=1 bridge_ports=eno1~eno3 cidr=10.0.10.1HOST/24 gateway=10.0.10.1", "PUT /nodes/NODE/network",
		"POST /nodes/pve2/qemu vmid=300 name=a", "POST /cluster/ha/resources sid=vm:300 state=stopped", "PUT /cluster/ha/rules/critical_services type=node-affinity resources=vm:100,vm:300",
		"PUT /storage/vm-storage nodes=pve1,pve2", "PUT /cluster/backup/nightly exclude=300")
	if left := planned(t, w); left != "" {
		t.Errorf("without --prune:\n%s", left)
	}
	w.Change = func(e *steps.Env) { e.Prune = true }
	left := planned(t, w)
	for _, lists := range []string{"storage/", "backup-job/"} {
		if strings.Contains(left, lists) {
			t.Errorf("a list is pruned that the file does not have:\n%s", left)
		}
	}
	for _, want := range []string{"bridge_ports eno1 eno3 → bridge_ports eno1", "resources vm:100,vm:300 → resources vm:100"} {
		if !strings.Contains(left, want) {
			t.Errorf("with --prune there is no %q in\n%s", want, left)
		}
	}
	apply(t, w)
	if left := planned(t, w); left != "" {
		t.Errorf("after it:\n%s", left)
	}
}

func TestAnImportedClusterNeedsNoChange(t *testing.T) {
	for name, change := range map[string]func(*spec.Cluster){"8.4": func(*spec.Cluster) {}, "9.2": func(*spec.Cluster) {}, "9.2 with IPv6": withIPv6} {
		t.Run(name, func(t *testing.T) {
			release, _, _ := strings.Cut(name, " ")
			w := newWorld(t, pvesim.Version(release))
			change(w.Spec)
			apply(t, w)
			fleet, err := w.Fleet()
			if err != nil {
				t.Fatal(err)
			}
			defer fleet.Close()
			var names []string
			for _, n := range w.Spec.Spec.Nodes {
				names = append(names, n.Name)
			}
			imported := spec.FromInventory(nodes.TakeInventory(t.Context(), nodes.Targets(names, fleet), nodes.Want{VMs: nodes.AllVMs}))
			text, err := spec.Marshal(imported)
			if err != nil {
				t.Fatal(err)
			}
			if w.Spec, err = spec.Parse("imported.yaml", text); err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
			p, err := w.Plan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var b bytes.Buffer
			if err := p.WriteText(&b, false); err != nil {
				t.Fatal(err)
			}
			if p.Writes() > 0 || p.Blocked() != nil {
				t.Errorf("%s\n%s", b.String(), text)
			}
			if len(imported.Spec.Guests) != 1 || len(imported.Spec.Ceph.Pools) < 2 || len(imported.Spec.Nodes) != 3 {
				t.Errorf("what was imported is not the home lab:\n%s", text)
			}
		})
	}
}
