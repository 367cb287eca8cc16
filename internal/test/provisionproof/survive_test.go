package provisionproof

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// An objectKind is a sort of object that the program writes.
type objectKind struct {
	name   string
	only   pvesim.Version    // "": every release
	list   string            // where it is read, by key, or alone without one
	key    [2]string         // the field with its name, and the name
	put    string            // where it is written
	method string            // the same, as the API viewer has it
	typ    string            // value of the parameter type, which other parameters belong to
	whole  bool              // a PUT drops what it is not sent
	fields map[string]string // set by hand to something that means something
	not    string            // fields that exclude others, or are none of the object
	target string
	change func(s *spec.Spec) // of one field of the file
	want   string             // the fields that change
}

// noFields are parameters that say how to write, and secrets, which nobody reads.
const noFields = " delete digest append force revert skiplock background_delay password keyring encryption-key master-pubkey node iface vmid storage sid rule group id name type "

func storageKind(typ string, change func(s *spec.Spec)) objectKind {
	return objectKind{name: "storage of type " + typ, list: "/storage", key: [2]string{"storage", "by-hand"}, put: "/storage/by-hand", method: "/storage/{storage}",
		typ: typ, target: "storages", change: change, want: "content",
		fields: map[string]string{"content": "images,iso", "nodes": "pve1,pve2", "disable": "1", "prune-backups": "keep-hourly=5",
			"server": "by-hand", "datastore": "by-hand", "export": "by-hand", "path": "by-hand"}}
}

// interfaceKind is an interface of pve1 that lacks one address of the file.
func interfaceKind(typ, name string, change func(net *spec.Network, nic *spec.NIC), fields map[string]string) objectKind {
	others := map[string]string{"bridge": "bridge_", "bond": "bond slaves", "vlan": "vlan-", "OVSBridge": "ovs_ports ovs_options ovs_bonds", "OVSIntPort": "ovs_bridge ovs_tag ovs_options"}
	not := " cidr address address6 netmask netmask6 gateway "
	for _, p := range []string{"bridge_ports", "bridge_vids", "bridge_vlan_aware", "bond_mode", "bond-primary", "bond_xmit_hash_policy", "slaves", "vlan-id", "vlan-raw-device",
		"ovs_ports", "ovs_options", "ovs_bonds", "ovs_bridge", "ovs_tag"} {
		if !slices.ContainsFunc(strings.Fields(others[typ]), func(w string) bool { return strings.HasPrefix(p, w) }) {
			not += p + " "
		}
	}
	fields["type"], fields["mtu"], fields["cidr6"], fields["gateway6"] = typ, "9000", "fd00:9::1/64", "fd00:9::ff"
	return objectKind{name: "interface of type " + typ, list: "/nodes/pve1/network", key: [2]string{"iface", name}, put: "/nodes/pve1/network/" + name,
		method: "/nodes/{node}/network/{iface}", whole: true, fields: fields, not: not, target: "network", want: "cidr", change: func(s *spec.Spec) {
			net, nic := s.Networks["storage"], s.Nodes[0].NICs["storage"]
			change(&net, &nic)
			s.Networks["storage"], s.Nodes[0].NICs["storage"] = net, nic
		}}
}

func objectKinds() []objectKind {
	port := func(name string) func(*spec.Network, *spec.NIC) {
		return func(_ *spec.Network, nic *spec.NIC) { nic.Port = name }
	}
	bridge := func(name string) func(*spec.Network, *spec.NIC) {
		return func(net *spec.Network, nic *spec.NIC) { net.Bridge, nic.Port = name, "" }
	}
	store := func(st spec.Storage) func(*spec.Spec) {
		st.ID, st.Content = "by-hand", []string{"images"}
		if st.Type == spec.StoragePBS || st.Type == spec.StorageCephFS {
			st.Content = []string{"backup"}
		} else if st.Type != spec.StorageRBD {
			st.Content = []string{"vztmpl"}
		} else {
			st.Content = []string{"rootdir"}
		}
		return func(s *spec.Spec) { s.Storage = append(s.Storage, st) }
	}
	return []objectKind{
		interfaceKind("bridge", "vmbr7", bridge("vmbr7"), map[string]string{"bridge_ports": "eno3 eno4", "bridge_vids": "2-100"}),
		interfaceKind("bond", "bond0", port("bond0"), map[string]string{"slaves": "eno3 eno4", "bond_mode": "802.3ad"}),
		interfaceKind("eth", "eno3", port("eno3"), map[string]string{"exists": "1"}),
		interfaceKind("vlan", "store50", func(net *spec.Network, nic *spec.NIC) { net.VLAN, nic.Port = 50, "eno2" }, map[string]string{"vlan-id": "50", "vlan-raw-device": "eno2"}),
		interfaceKind("OVSBridge", "vmbr8", bridge("vmbr8"), map[string]string{"ovs_ports": "eno3 eno4"}),
		interfaceKind("OVSIntPort", "mgmt0", port("mgmt0"), map[string]string{"ovs_bridge": "vmbr8"}),
		{name: "HA rule", only: pvesim.V93, list: "/cluster/ha/rules", key: [2]string{"rule", "critical_services"}, put: "/cluster/ha/rules/critical_services", method: "/cluster/ha/rules/{rule}",
			typ: "node-affinity", target: "ha", want: "strict",
			fields: map[string]string{"resources": "ct:300,vm:100", "nodes": "pve1:2,pve2:1,pve3:1,pve4", "affinity": "positive"},
			change: func(s *spec.Spec) { s.HA.Groups[0].Restricted = true }},
		{name: "HA group", only: pvesim.V84, list: "/cluster/ha/groups", key: [2]string{"group", "critical_services"}, put: "/cluster/ha/groups/critical_services", method: "/cluster/ha/groups/{group}",
			fields: map[string]string{"restricted": "0", "nofailback": "1"}, target: "ha", want: "restricted", change: func(s *spec.Spec) { s.HA.Groups[0].Restricted = true }},
		{name: "HA resource", list: "/cluster/ha/resources", key: [2]string{"sid", "vm:100"}, put: "/cluster/ha/resources/vm:100", method: "/cluster/ha/resources/{sid}",
			fields: map[string]string{"failback": "0"}, target: "ha", want: "max_restart", change: func(s *spec.Spec) { s.Guests[0].HA.MaxRestart = 5 }},
		storageKind("rbd", store(spec.Storage{Type: spec.StorageRBD, Pool: "by-hand"})),
		storageKind("cephfs", store(spec.Storage{Type: spec.StorageCephFS, Filesystem: "by-hand"})),
		storageKind("pbs", store(spec.Storage{Type: spec.StoragePBS, Server: "by-hand", Datastore: "by-hand", Username: "by-hand"})),
		storageKind("nfs", store(spec.Storage{Type: spec.StorageNFS, Server: "by-hand", Export: "by-hand"})),
		storageKind("dir", store(spec.Storage{Type: spec.StorageDir, Path: "by-hand"})),
		{name: "backup job", list: "/cluster/backup", key: [2]string{"id", "nightly"}, put: "/cluster/backup/nightly", method: "/cluster/backup/{id}",
			fields: map[string]string{"enabled": "0", "exclude": "101,102", "prune-backups": "keep-daily=7,keep-monthly=1,keep-yearly=9"}, not: " vmid pool ",
			target: "backup-jobs", want: "schedule", change: func(s *spec.Spec) { s.Backup.Jobs[0].Schedule = "04:00" }},
		{name: "options of the cluster", list: "/cluster/options", put: "/cluster/options", method: "/cluster/options", target: "options", want: "ha",
			fields: map[string]string{"migration": "type=insecure,network=10.0.100.0/24"}, change: func(s *spec.Spec) { s.HA.ShutdownPolicy = "freeze" }},
		{name: "virtual machine", list: "/nodes/pve1/qemu/100/config", put: "/nodes/pve1/qemu/100/config", method: "/nodes/{node}/qemu/{vmid}/config", target: "guests", want: "cores",
			fields: map[string]string{"onboot": "1", "tags": "mine;quorate", "agent": "1,fstrim_cloned_disks=1", "cpu": "x86-64-v2-AES,flags=+aes", "memory": "2048"}, not: " lock template ",
			change: func(s *spec.Spec) { s.Guests[0].CPU.Cores = 3 }},
	}
}

// handMade stands between the program and an object: it has every field that the API knows, as its admin set
// it, and takes a PUT as Proxmox VE does.
type handMade struct {
	nodes.Set
	kind objectKind
	mu   *sync.Mutex
	now  map[string]string
	puts *int
}

func (h handMade) API(node string) pve.API { return handMadeAPI{h.Set.API(node), h} }

type handMadeAPI struct {
	pve.API
	h handMade
}

func (a handMadeAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	h, k := a.h, a.h.kind
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case method == "PUT" && path == k.put:
		*h.puts++
		if k.whole {
			// update_network in PVE::API2::Network keeps these. A client cannot always send the last two back.
			kept := []string{k.key[0], "exists", "vrf", "ip-forward", "bridge_vids", "bond_xmit_hash_policy"}
			maps.DeleteFunc(h.now, func(field, _ string) bool { return !slices.Contains(kept, field) })
		}
		for field, value := range p {
			if !strings.Contains(" delete digest ", " "+field+" ") {
				h.now[field] = fmt.Sprint(value)
			}
		}
		if gone, ok := p["delete"]; ok {
			for _, field := range pve.ParseList(fmt.Sprint(gone)) {
				delete(h.now, field)
			}
		}
		if k.whole { // the node's file must change too, or the activation looks like a restore of the old network
			return a.API.Do(ctx, "PUT", k.list+"/eno1", pve.Params{"type": "eth", "comments": "changed"}, nil)
		}
		return nil
	case method != "GET" || path != k.list:
		return a.API.Do(ctx, method, path, p, out)
	}
	var reply any = h.now
	if k.key[0] != "" {
		var rows []map[string]any
		if err := a.API.Do(ctx, method, path, p, &rows); err != nil {
			return err
		}
		rows = slices.DeleteFunc(rows, func(r map[string]any) bool { return r[k.key[0]] == k.key[1] })
		row := map[string]any{}
		for field, value := range h.now {
			row[field] = value
		}
		reply = append(rows, row)
	}
	b, err := json.Marshal(reply)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, out)
}

// byHand is the object with every field that the API viewer lists.
func (k objectKind) byHand(t *testing.T, w *World, v pvesim.Version) map[string]string {
	t.Helper()
	now := map[string]string{}
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	var rows []pve.Settings
	if k.key[0] == "" {
		rows = make([]pve.Settings, 1)
		err = fleet.API("pve1").Do(t.Context(), "GET", k.list, nil, &rows[0])
	} else {
		err = fleet.API("pve1").Do(t.Context(), "GET", k.list, nil, &rows)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rows {
		if r[k.key[0]] == k.key[1] {
			maps.Copy(now, r)
		}
	}
	method, _ := pvesim.FindMethod(v, "PUT", k.method)
	parameters := maps.Clone(method.Params)
	maps.Copy(parameters, method.OneOf[k.typ])
	for name, p := range parameters {
		name = strings.Replace(name, "[n]", "7", 1)
		if now[name] != "" || strings.Contains(noFields+k.not, " "+name+" ") {
			continue
		}
		switch {
		case len(p.Enum) > 0:
			now[name] = p.Enum[len(p.Enum)-1]
		case p.Type == "boolean":
			now[name] = "1"
		case p.Min != nil:
			now[name] = fmt.Sprint(max(*p.Min, 7))
		case p.Type == "integer" || p.Type == "number":
			now[name] = "7"
		default:
			now[name] = "by-hand"
		}
	}
	if k.typ != "" {
		now["type"] = k.typ
	}
	if k.key[0] != "" {
		now[k.key[0]] = k.key[1]
	}
	maps.Copy(now, k.fields)
	return now
}

// sameText knows that lists and property strings have no order.
func sameText(a, b string) bool {
	return slices.Equal(slices.Sorted(slices.Values(pve.ParseList(a))), slices.Sorted(slices.Values(pve.ParseList(b))))
}

// TestWhatWasSetByHandSurvivesAChangeOfAnotherField is about every sort of object that the program writes.
func TestWhatWasSetByHandSurvivesAChangeOfAnotherField(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		built := newWorld(t, v)
		apply(t, built)
		for _, k := range objectKinds() {
			if k.only != "" && k.only != v {
				continue
			}
			t.Run(string(v)+" "+k.name, func(t *testing.T) {
				w := built
				if k.whole {
					w = newWorld(t, v) // whose nodes have no other address yet
				}
				c, err := Homelab("../../..", v)
				if err != nil {
					t.Fatal(err)
				}
				k.change(&c.Spec)
				before, puts := k.byHand(t, w, v), 0
				h := handMade{kind: k, mu: &sync.Mutex{}, now: maps.Clone(before), puts: &puts}
				w.Spec, w.Target = c, []string{k.target}
				w.Change = func(e *steps.Env) { h.Set, e.Nodes = e.Nodes, &h }
				defer func() { w.Change, w.Target = nil, nil }()
				apply(t, w)
				if puts != 1 {
					t.Errorf("%d PUTs, want one", puts)
				}
				for field, value := range before {
					if changed := !sameText(h.now[field], value); changed && field != k.want {
						t.Errorf("%s was %q, and is %q", field, value, h.now[field])
					}
				}
				if h.now[k.want] == before[k.want] {
					t.Errorf("%s is still %q", k.want, before[k.want])
				}
				if len(before) < 5 {
					t.Errorf("only %d fields were set", len(before))
				}
			})
		}
	}
}
