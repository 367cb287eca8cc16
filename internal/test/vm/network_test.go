package vm_test

import (
	_ "embed"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/vm"
)

var (
	//go:embed testdata/network.sh
	networkScript string
	//go:embed testdata/network-sysfs.sh
	networkSysfsScript string
)

// The interfaces of the two networks, and the arguments of ping that show whether they really work.
const (
	corosyncDevices  = "bond0 nic1 nic2"
	migrationDevices = "vmbr1.50 vmbr1 bond1 nic3 nic4"

	corosyncPing       = "-I 198.51.100.11 198.51.100.12"
	migrationPing      = "-I vmbr1.50 203.0.113.12"
	largeMigrationPing = "-M do -s 8972 " + migrationPing
)

// A cabledMachine has the networks of networkScript.
type cabledMachine struct{ *vm.Machine }

// Each step begins with the state that the one before has left.
func TestVMNetwork(t *testing.T) {
	m := cabledMachine{host.Start(t, vm.Cables(4)...)}
	m.Run(t, networkScript)

	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"no fault", m.noFault},
		{"one cable is out", m.oneCableOut},
		{"both cables are out", m.bothCablesOut},
		{"a cable flaps", m.cableFlaps},
		{"the VLAN filter is not seen", m.vlanFiltered},
		{"a bond has a lower MTU than its VLAN", m.lowMTU},
		{"one port gets no LACP answer", m.onePortWithoutLACP},
		{"a bond has fewer ports than min_links", m.tooFewLinks},
		{"no port gets an LACP answer", m.noLACP},
		{"the switch answers LACP, but does not use the ports", m.notInSync},
		{"a port to a second switch is a healthy standby", m.standby},
		{"the ports of Open vSwitch are unknown", m.openVSwitch},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func (m cabledMachine) noFault(t *testing.T) {
	m.WaitMetrics(t, "network",
		`quorate_network_up{network="corosync1"} 1`,
		`quorate_network_up{network="migration"} 1`,
		`quorate_network_port_info{network="corosync1",device="nic2"} 1`,
		`quorate_network_port_info{network="migration",device="nic4"} 1`,
		`quorate_network_mtu_bytes{network="migration"} 9000`,
		`quorate_network_mtu_fault{network="migration"} 0`,
		`quorate_network_port_lacp_up{device="nic3"} 1`,
		`node_network_speed_bytes{device="nic3"} 1.25e+08`,
		`node_bonding_active{master="bond0"} 2`,
		`node_bonding_active{master="bond1"} 2`)
	m.waitPing(t, corosyncPing, true)
	m.waitPing(t, largeMigrationPing, true)
	m.recordSysfs(t, "healthy", corosyncDevices+" "+migrationDevices)
}

func (m cabledMachine) oneCableOut(t *testing.T) {
	m.SetCable(t, 1, false)
	m.WaitMetrics(t, "network", `quorate_network_port_up{device="nic1"} 0`, `quorate_network_up{network="corosync1"} 1`)
	m.waitPing(t, corosyncPing, true)
	m.WaitPage(t, "bond0 of pve1 has lost its port nic1")
	m.recordSysfs(t, "one-cable-out", corosyncDevices)
}

func (m cabledMachine) bothCablesOut(t *testing.T) {
	m.SetCable(t, 2, false)
	m.WaitMetrics(t, "network",
		`quorate_network_up{network="corosync1"} 0`,
		`quorate_network_fault_info{network="corosync1",text="nic1 has no carrier, nic2 has no carrier"} 1`)
	m.waitPing(t, corosyncPing, false)
	m.WaitPage(t, "port nic2 of pve1 is down, and with it the network corosync1")
	m.recordSysfs(t, "both-cables-out", corosyncDevices)
	m.SetCable(t, 2, true)
}

// No scrape sees the single changes.
func (m cabledMachine) cableFlaps(t *testing.T) {
	const changes = "node_network_carrier_changes_total"
	before := m.Metrics(t, "network").By(changes, "device")["nic1"]
	for _, carrier := range []int{1, 0, 1} {
		m.SetCable(t, 1, carrier == 1)
		m.Run(t, fmt.Sprintf(`until [ "$(</sys/class/net/nic1/carrier)" = %d ]; do sleep 0.5; done`, carrier))
	}
	m.WaitMetrics(t, "network", fmt.Sprintf(`%s{device="nic1"} %g`, changes, before+3), `node_bonding_active{master="bond0"} 2`)
}

// The manual names this limit.
func (m cabledMachine) vlanFiltered(t *testing.T) {
	m.Run(t, "bridge vlan del dev bond1 vid 50")
	m.waitPing(t, migrationPing, false)
	m.WaitMetrics(t, "network", `quorate_network_up{network="migration"} 1`)
	m.Run(t, "bridge vlan add dev bond1 vid 50")
}

func (m cabledMachine) lowMTU(t *testing.T) {
	m.Run(t, "ip link set bond1 mtu 1500")
	m.waitPing(t, migrationPing, true)
	m.waitPing(t, largeMigrationPing, false)
	m.WaitMetrics(t, "network", `quorate_network_mtu_fault{network="migration"} 1`, `node_bonding_active{master="bond1"} 2`)
	m.WaitPage(t, "MTU of pve1 on the network migration is wrong: bond1 has 1500, but vmbr1.50 above it has 9000")
	m.recordSysfs(t, "low-mtu", migrationDevices)
	m.Run(t, "ip link set bond1 mtu 9000")
}

func (m cabledMachine) onePortWithoutLACP(t *testing.T) {
	m.stopLACP(t, "sw4")
	m.WaitMetrics(t, "network",
		`quorate_network_port_lacp_up{device="nic4"} 0`,
		`quorate_network_port_up{device="nic4"} 0`,
		`quorate_network_up{network="migration"} 1`)
	m.waitPing(t, migrationPing, true)
	m.WaitPage(t, "port nic4 of pve1 gets no LACP answer from the switch")
	m.recordSysfs(t, "lacp-on-one-port", migrationDevices)
}

func (m cabledMachine) tooFewLinks(t *testing.T) {
	m.Run(t, "ip link set bond1 type bond min_links 2")
	m.WaitMetrics(t, "network", `quorate_network_up{network="migration"} 0`, `quorate_network_port_up{device="nic3"} 1`)
	m.waitPing(t, migrationPing, false)
	m.recordSysfs(t, "min-links", migrationDevices)
	m.Run(t, "ip link set bond1 type bond min_links 0")
}

func (m cabledMachine) noLACP(t *testing.T) {
	m.stopLACP(t, "sw3")
	m.WaitMetrics(t, "network",
		`quorate_network_port_lacp_up{device="nic3"} 0`,
		`quorate_network_info{network="migration",unknown="lacp"} 1`,
		`node_bonding_active{master="bond1"} 0`)
	m.waitPing(t, migrationPing, false)
	m.checkUnknown(t, "migration")
	m.WaitProblem(t, "NetworkPortDown", "port nic3 of pve1 gets no LACP answer from the switch, and bond1 has no working port")
	m.recordSysfs(t, "no-lacp", migrationDevices)
}

// The group of the switch already has a faster link to another partner, so it keeps the ports of the node waiting.
func (m cabledMachine) notInSync(t *testing.T) {
	m.Run(t, `ip -n switch -batch - <<-END
		link add lag2 mtu 9000 up type bond mode 802.3ad miimon 100 lacp_rate fast
		link add near type veth peer name far
		link set near master lag
		link set far master lag2
		END
		until ip -n switch -d link show near | grep distributing; do sleep 1; done
		for port in sw3 sw4; do ip -n switch link set $port down; ip -n switch link set $port master lag; done`)
	m.WaitMetrics(t, "network",
		`quorate_network_port_lacp_up{device="nic3"} 1`,
		`quorate_network_port_lacp_up{device="nic4"} 1`,
		`quorate_network_up{network="migration"} 0`)
	m.waitPing(t, migrationPing, false)
	m.recordSysfs(t, "lacp-not-in-sync", migrationDevices)
	m.Run(t, "ip -n switch link del near")
	m.waitPing(t, largeMigrationPing, true)
}

func (m cabledMachine) standby(t *testing.T) {
	m.Run(t, `
		ip -n switch link set sw4 nomaster
		ip -n switch link set sw4 master lag2
		cd /sys/class/net
		while [ "$(<nic4/bonding_slave/ad_aggregator_id)" = "$(<bond1/bonding/ad_aggregator)" ]; do sleep 1; done`)
	m.WaitMetrics(t, "network", `node_bonding_active{master="bond1"} 2`, `quorate_network_mtu_fault{network="migration"} 0`)
	m.waitPing(t, largeMigrationPing, true)
	m.WaitHealthy(t)
	m.recordSysfs(t, "lacp-standby", migrationDevices)
}

func (m cabledMachine) openVSwitch(t *testing.T) {
	m.Run(t, `
		ip link del bond0
		systemctl start openvswitch-switch
		ovs-vsctl add-br vmbr2 -- add-bond vmbr2 bond0 nic1 nic2
		for device in nic1 nic2 vmbr2; do ip link set $device up; done
		ip address add 198.51.100.11/24 dev vmbr2`)
	m.waitPing(t, corosyncPing, true)

	m.SetCable(t, 1, false)
	m.SetCable(t, 2, false)
	m.waitPing(t, corosyncPing, false)
	m.WaitMetrics(t, "network", `quorate_network_info{network="corosync1",unknown="openvswitch"} 1`)
	m.checkUnknown(t, "corosync1")
	m.recordSysfs(t, "openvswitch", "vmbr2 ovs-system nic1 nic2")
}

// stopLACP takes a port of the switch out of its LACP group. The port keeps its carrier, and forwards nothing.
func (m cabledMachine) stopLACP(t *testing.T, port string) {
	t.Helper()
	m.Run(t, fmt.Sprintf("ip -n switch link set %[1]s nomaster; ip -n switch link set %[1]s up", port))
}

func (m cabledMachine) checkUnknown(t *testing.T, network string) {
	t.Helper()
	if up, known := m.Metrics(t, "network").By("quorate_network_up", "network")[network]; known {
		t.Errorf("quorate_network_up of %s is %g, want no value", network, up)
	}
}

func (m cabledMachine) waitPing(t *testing.T, args string, wantAnswer bool) {
	t.Helper()
	vm.Eventually(t, func() error {
		out := m.Run(t, "ping -n -c 1 -W 1 "+args+" || [ $? = 1 ]") // 1 means no answer
		if strings.Contains(out, " 1 received") != wantAnswer {
			return fmt.Errorf("ping %s: want an answer: %t\n%s", args, wantAnswer, out)
		}
		return nil
	})
}

// recordSysfs records interfaces for the quick tests. Like the exporter, it reads them without root's capabilities.
func (m cabledMachine) recordSysfs(t *testing.T, name, devices string) {
	t.Helper()
	m.Record(t, "../../source/netports/testdata/"+name+".txt",
		"setpriv --reuid 65534 --regid 65534 --clear-groups bash -s "+devices+" <<'END'\n"+networkSysfsScript+"END")
}
