package pvesim

import (
	"slices"
	"strings"
	"time"
)

func networkCalls() map[string]handler {
	const base = "/nodes/{node}/network"
	return map[string]handler{
		"GET " + base: networkList, "POST " + base: networkCreate, "PUT " + base: networkReload, "DELETE " + base: networkRevert,
		"GET " + base + "/{iface}": networkRead, "PUT " + base + "/{iface}": networkUpdate, "DELETE " + base + "/{iface}": networkDelete,
	}
}

const (
	interfaces       = "/etc/network/interfaces"
	stagedInterfaces = interfaces + ".new" // waits for a reload or a boot
)

// readNetwork reads the staged file if there is one, else the present one.
func (n *node) readNetwork() (map[string]*iface, []strayLine) {
	file, staged := n.files[stagedInterfaces]
	if !staged {
		file = n.files[interfaces]
	}
	all, stray := readInterfaces(file.content, n.spec.NICs)
	for name, f := range all {
		if n.active[name] != nil {
			f.set["active"] = "1"
		}
	}
	return all, stray
}

func networkList(q *call) any {
	all, _ := q.n.readNetwork()
	rows := bag{}
	for _, f := range all {
		if f.isBridge() && q.id.name() != rootUser && !q.may("/sdn/zones/localnetwork/"+f.name, "SDN.Audit", "SDN.Use") {
			continue // PVE::API2::Network leaves the bridge out
		}
		if want := q.str("type"); want == "" || want == f.set["type"] || want == "any_bridge" && f.isBridge() {
			rows = append(rows, with(f.row(), obj{"iface": f.name}))
		}
	}
	if staged, ok := q.n.files[stagedInterfaces]; ok {
		q.more = obj{"changes": "+++ " + stagedInterfaces + "\n" + staged.content}
	}
	return rows
}

func networkRead(q *call) any {
	all, _ := q.n.readNetwork()
	return q.findInterface(all).row()
}

func (q *call) findInterface(all map[string]*iface) *iface {
	f := all[q.str("iface")]
	invalidIf(f == nil, "iface", "interface does not exist")
	return f
}

func networkCreate(q *call) any {
	all, stray := q.n.readNetwork()
	name := q.str("iface")
	invalidIf(all[name] != nil, "iface", "interface already exists")
	all[name] = newInterface(name)
	q.stage(all[name], all, stray)
	return nil
}

func networkUpdate(q *call) any {
	all, stray := q.n.readNetwork()
	q.stage(q.findInterface(all), all, stray)
	return nil
}

func networkDelete(q *call) any {
	all, stray := q.n.readNetwork()
	delete(all, q.findInterface(all).name)
	checkInterfaces(all)
	q.n.files[stagedInterfaces] = nodeFile{"0644", writeInterfaces(all, stray)}
	return nil
}

// stage puts the parameters over an interface and writes the file that waits for a reload. A family without an
// address in the request loses its part of the file, unless none has one.
func (q *call) stage(f *iface, all map[string]*iface, stray []strayLine) {
	for _, key := range listFields(q.str("delete")) {
		delete(f.set, key)
		if suffix, isCIDR := strings.CutPrefix(key, "cidr"); isCIDR {
			delete(f.set, "address"+suffix)
			delete(f.set, "netmask"+suffix)
		}
	}
	f.families = nil
	for _, suffix := range []string{"", "6"} {
		f.set["method"+suffix] = "manual"
		if cidr := q.str("cidr" + suffix); cidr != "" {
			f.set["address"+suffix], f.set["netmask"+suffix], _ = strings.Cut(cidr, "/")
			f.families = append(f.families, "inet"+suffix)
			f.set["method"+suffix] = "static"
		}
	}
	if f.families == nil {
		f.families = []string{"inet"}
	}
	for k, v := range q.params {
		if !slices.Contains([]string{"node", "iface", "delete", "digest"}, k) {
			f.set[k] = v
		}
	}
	checkNetwork(f, all)
	q.n.files[stagedInterfaces] = nodeFile{"0644", writeInterfaces(all, stray)}
}

func networkRevert(q *call) any {
	delete(q.n.files, stagedInterfaces)
	return nil
}

// networkReload replaces the file before ifupdown2 has tried it, as the real one does.
func networkReload(q *call) any {
	refuseIf(q.n.packages()["ifupdown2"] == "", 500, "you need ifupdown2 to reload network configuration")
	n := q.n
	n.commitInterfaces()
	return q.start("srvreload", "networking", 2*time.Second, func(t *task) {
		if out := n.runLocal("ifreload -a"); out.exit != 0 {
			t.logf("%s", strings.TrimSpace(out.stderr))
			refuse(500, "command 'ifreload -a' failed: exit code %d", out.exit)
		}
	})
}

func (m *machine) commitInterfaces() {
	if staged, ok := m.files[stagedInterfaces]; ok {
		m.files[interfaces] = staged
		delete(m.files, stagedInterfaces)
	}
}

// ifreload configures the machine as the file says. An interface that ifupdown2 does not recognise goes down. A node that no
// interface connects to the cluster any more loses its connections.
func (n *node) ifreload() {
	n.c.plugAll()
	all, _ := readInterfaces(n.files[interfaces].content, n.spec.NICs)
	n.active = map[string]*iface{}
	var raise func(name string)
	raise = func(name string) {
		f := all[name]
		if f == nil || n.active[name] != nil || f.set["type"] == "bond" && f.set["bonded"] == "" {
			return
		}
		n.active[name] = f
		for _, below := range append(f.ports(), f.set["vlan-raw-device"]) {
			raise(below)
		}
	}
	for name, f := range all {
		if f.set["autostart"] == "1" {
			raise(name)
		}
	}
	n.addresses = n.readAddresses()
	n.updateCable()
}
