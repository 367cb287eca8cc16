package provisionproof

import (
	"context"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/vm"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
)

//go:embed testdata/switch.sh
var switchScript string

const (
	interfacesFile = "/etc/network/interfaces"
	awaitRestore   = "while systemctl is-active --quiet quorate-network-restore.timer; do sleep 2; done"
)

// realPorts gives pve1 of a World the network of a virtual machine. The simulator writes the file, and the machine's ifupdown2 activates
// it. The timer, the pings and the state of the bonds are those of the machine.
type realPorts struct {
	nodes.Set
	t       *testing.T
	w       *World
	machine *vm.Machine

	beforeRestore func() // is called when apply gives up the new network; can be nil
}

func (r *realPorts) API(node string) pve.API {
	if node == "pve1" {
		return r
	}
	return r.Set.API(node)
}

func (r *realPorts) Shell(node string) nodes.Shell {
	if node == "pve1" {
		return r
	}
	return r.Set.Shell(node)
}

func (r *realPorts) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	script := c.String()
	if strings.HasPrefix(script, "systemctl start quorate-network-restore") {
		script += " && " + awaitRestore // the simulated time is much faster than that of the machine
		if r.beforeRestore != nil {
			r.beforeRestore()
		}
	}

	isReal := regexp.MustCompile(`^(cp --preserve|sync|ping|ip neighbor|ip -json -details|cat /proc/net/bonding|cat ` + interfacesFile + `$)` +
		`|quorate-network-restore|pvenetcommit`)
	if !isReal.MatchString(c.String()) {
		return r.Set.Shell("pve1").Run(ctx, c)
	}

	result, err := r.machine.Try(ctx, script, string(c.Stdin))
	if err == nil && result.Code != 0 {
		err = &nodes.CommandError{Command: c.String(), Code: result.Code, Stderr: result.Stderr}
	}
	return nodes.Output{Stdout: result.Stdout, Stderr: result.Stderr}, err
}

func (r *realPorts) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if err := r.Set.API("pve1").Do(ctx, method, path, p, out); err != nil || method+" "+path != "PUT /nodes/pve1/network" {
		return err
	}
	return r.reload(ctx)
}

// reload activates the simulator's file in the machine.
func (r *realPorts) reload(ctx context.Context) error {
	text, _, _ := r.w.Fake.FileOf(1, interfacesFile)
	result, err := r.machine.Try(ctx, "cat >"+interfacesFile+" && ifreload -a", text)
	r.t.Logf("%s\nifreload: %+v", text, result)
	if err == nil && result.Code != 0 {
		err = fmt.Errorf("ifreload: %s", result.Stderr)
	}
	return err
}

func (r *realPorts) apply(ctx context.Context, s *provision.Session) (int, error) {
	r.Set = s.Nodes
	s.Nodes = r
	s.Ignore = []string{"all"} // the other nodes are only addresses on the switch
	return applyNetwork(ctx, s)
}

// ping waits until a command of ping gets an answer.
func (r *realPorts) ping(t *testing.T, command string) {
	t.Helper()
	vm.Eventually(t, func() error {
		result, err := r.machine.Try(t.Context(), strings.Replace(command, "ping ", "ping -n -c 1 -W 1 ", 1), "")
		if err == nil && result.Code != 0 {
			err = fmt.Errorf("%s: %+v", command, result)
		}
		return err
	})
}

// TestVMBondsAndBridges applies files to a real kernel with ifupdown2. Each step begins with the state that the one before has left.
func TestVMBondsAndBridges(t *testing.T) {
	const (
		networks = onAVLAN + ", storage: {cidr: 10.0.20.0/24, vlan: 20, mtu: 9000}"
		rest     = "bond1: {ports: [eno3, eno4], mode: 802.3ad, hashPolicy: layer3+4}}, bridges: {vmbr0: {vlanAware: true}}, " +
			managementOnBond + ", storage: {address: 10.0.20.1@, port: bond1}}"
	)
	m := host.Start(t, vm.Cables(4)...)
	m.Run(t, stopDaemons)
	m.Run(t, switchScript)

	w := wiredWorld(t, "", onTheBridge, "bonds: {bond0: {ports: [eno1, eno2], mode: 802.3ad}}, "+managementOnBond+"}")
	w.Idle = func(ctx context.Context) error { return wait.Sleep(ctx, 200*time.Millisecond) } // LACP takes real time
	r := &realPorts{t: t, w: w, machine: m}
	must(t, r.reload(t.Context()))
	r.ping(t, "ping -I vmbr0 10.0.10.12")

	t.Log("a move onto LACP without a partner is undone")
	installers := m.Run(t, "cat "+interfacesFile)
	r.beforeRestore = func() { m.Record(t, "../../nodes/testdata/bond-without-partner.txt", "cat /proc/net/bonding/bond0") }
	expect(t, w, r.apply, operation.ExitPartial,
		"port eno1 in bond0 of pve1 gets no LACP answer", "pve1 has its old network", "one LACP group for eno1 and eno2")
	r.wantRestored(t, installers)
	m.Run(t, "test ! -e /sys/class/net/bond0")
	r.ping(t, "ping -I vmbr0 10.0.10.12")
	must(t, w.Fake.SetNetwork(layout{interfaces: installerBridge}.network()))

	t.Log("the address moves onto a VLAN of a bridge on a bond, and Ceph gets LACP")
	m.Run(t, "ip -n switch address flush dev br0; ip -n switch address add 10.0.10.12/24 dev br0.10")
	w.Spec = wiredFile(t, networks, "bonds: {bond0: {ports: [eno1, eno2], primary: eno1}, "+rest)
	expect(t, w, r.apply, operation.ExitOK)
	r.ping(t, "ping -I vmbr0.10 10.0.10.12")
	r.ping(t, "ping -M do -s 8972 -I bond1.20 10.0.20.12")
	r.wantBondFault(t, "bond1", "eno4", "")
	m.Record(t, "../../nodes/testdata/bond-lacp.txt", "cat /proc/net/bonding/bond1")

	t.Log("a guest shares the VLAN of the node")
	m.Run(t, `ip netns add guest
		ip link add tap100i0 master vmbr0 up type veth peer name eth0 netns guest
		bridge vlan del dev tap100i0 vid 1
		bridge vlan add dev tap100i0 vid 10 pvid untagged
		ip -n guest link set eth0 up
		ip -n guest address add 10.0.10.50/24 dev eth0`)
	r.ping(t, "ip netns exec guest ping 10.0.10.11")
	r.ping(t, "ip netns exec guest ping 10.0.10.12")
	r.ping(t, "ping -I vmbr0.10 10.0.10.12")

	t.Log("the cable of the primary port is pulled")
	m.SetCable(t, 1, false)
	r.wantBondFault(t, "bond0", "eno1", "has no link")
	r.ping(t, "ping -I vmbr0.10 10.0.10.12")
	m.Record(t, "../../nodes/testdata/bond-cable-out.txt", "cat /proc/net/bonding/bond0")
	m.SetCable(t, 1, true)

	t.Log("with a partner, the management address moves onto LACP")
	m.Run(t, "ip -n switch -batch - <<<$'link set sw1 down\\nlink set sw2 down\\nlink set sw1 master lag0\\nlink set sw2 master lag0'")
	w.Spec = wiredFile(t, networks, "bonds: {bond0: {ports: [eno1, eno2], mode: 802.3ad}, "+rest)
	expect(t, w, r.apply, operation.ExitOK)
	r.ping(t, "ping -I vmbr0.10 10.0.10.12")
}

// TestVMChangesOfANetworkInUse shows the refusal for the VLAN of a guest, the test of an MTU, and the restore at a boot.
func TestVMChangesOfANetworkInUse(t *testing.T) {
	m := host.Start(t, vm.Cables(4)...)
	m.Run(t, stopDaemons)
	m.Run(t, switchScript)
	// A bridge compares a frame with the MTU only when it forwards it, so pve2 gets a port of its own.
	m.Run(t, `ip -n switch -batch - <<END
		address flush dev br0
		link add pve2port master br0 up type veth peer name pve2
		address add 10.0.10.12/24 dev pve2
		link set pve2 up
END`)

	w := wiredWorld(t, "", onTheBridge, onABond+"}")
	w.Idle = func(ctx context.Context) error { return wait.Sleep(ctx, 200*time.Millisecond) }
	r := &realPorts{t: t, w: w, machine: m}
	must(t, r.reload(t.Context()))
	r.ping(t, "ping -I vmbr0 10.0.10.12")
	installers := m.Run(t, "cat "+interfacesFile)

	t.Log("a bond and vlanAware are refused while the kernel has the VLAN of a guest")
	m.Run(t, `ip -batch - <<END
		link add vmbr0v30 up type bridge
		link add link eno1 name eno1.30 master vmbr0v30 up type vlan id 30
		link add tap100i0 master vmbr0v30 up type veth peer name guest0
END`)
	refused(t, w, r.apply, "the kernel has eno1.30", "quorate maintenance enable pve1")
	w.Spec = wiredFile(t, onTheBridge, "bridges: {vmbr0: {vlanAware: true}}, "+onACard+"}")
	refused(t, w, r.apply, "the kernel has eno1.30")
	m.Run(t, "ip link delete tap100i0; ip link delete eno1.30")

	t.Log("an MTU that the other end drops is undone")
	network := layout{interfaces: strings.ReplaceAll(installerBridge, "manual;", "manual;mtu 9000;") + "mtu 9000"}.network()
	network.Nodes[0] = layout{interfaces: installerBridge}.node(1)
	must(t, w.Fake.SetNetwork(network))
	w.Spec = wiredFile(t, strings.Replace(onTheBridge, "}", ", mtu: 9000}", 1), onACard+"}")
	t.Log(expect(t, w, r.apply, operation.ExitPartial, "packets of 9000 bytes do not reach pve2", "pve1 has its old network").said)
	r.wantRestored(t, installers)
	if mtus := strings.Fields(m.Run(t, "cat /sys/class/net/{eno1,vmbr0}/mtu")); !slices.Equal(mtus, []string{"1500", "1500"}) {
		t.Errorf("after the restore, eno1 and vmbr0 have the MTUs %v", mtus)
	}

	t.Log("it stays if the other end has it too")
	m.Run(t, "for port in sw1 pve2port pve2; do ip -n switch link set $port mtu 9000; done")
	must(t, w.Fake.SetNetwork(network))
	expect(t, w, r.apply, operation.ExitOK)
	r.ping(t, "ping -M do -s 8972 10.0.10.12")
	m.Run(t, "test ! -e "+nodes.RestoreDropIn+"; ! systemctl is-active quorate-network-restore.timer")

	t.Log("a power cut in the middle of a change")
	tested := m.Run(t, "cat "+interfacesFile)
	m.Run(t, "cat >/etc/systemd/system/pvenetcommit.service <<'END'\n"+commitUnit+"END\nsystemctl enable pvenetcommit.service; sync")
	_, err := nodes.ArmDeadMan(t.Context(), r)
	must(t, err)
	m.Run(t, "echo 'auto lo' | tee "+interfacesFile+" "+nodes.PendingInterfacesFile+"; sync")
	m.CutPower(t)
	r.wantRestored(t, tested)

	t.Log("the restore is not repeated if the unit restarts")
	m.Run(t, "echo '# by hand' >>"+interfacesFile+"; systemctl restart pvenetcommit.service")
	r.wantRestored(t, tested+"# by hand\n")
}

// commitUnit activates a pending file at the boot, at the same point as the unit of Proxmox VE.
const commitUnit = `[Unit]
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-/bin/mv /etc/network/interfaces.new /etc/network/interfaces
[Install]
WantedBy=sysinit.target
`

// wantRestored waits for the end of a restore. The machine must then have this file, and nothing that changes it later.
func (r *realPorts) wantRestored(t *testing.T, want string) {
	t.Helper()
	r.machine.Run(t, awaitRestore)
	if restored := r.machine.Run(t, "cat "+interfacesFile); restored != want {
		t.Fatalf("the node has restored\n%s", restored)
	}
	r.machine.Run(t, "test ! -e "+nodes.RestoreDropIn+" -a ! -e "+nodes.PendingInterfacesFile)
}

// wantBondFault waits until a port of a bond has a fault, or none.
func (r *realPorts) wantBondFault(t *testing.T, bond, port, fault string) {
	t.Helper()
	vm.Eventually(t, func() error {
		ports, err := nodes.ReadBond(t.Context(), r, bond)
		if state, exists := ports[port]; err == nil && (!exists || state.Fault() != fault) {
			err = fmt.Errorf("%s has the ports %+v, want %q for %s", bond, ports, fault, port)
		}
		return err
	})
}
