package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const netnsDir = "/run/netns"

// namespace is the path of a node's network namespace. That of node 0 has the switches.
func (l *Lab) namespace(node int) string { return filepath.Join(netnsDir, l.prefix+strconv.Itoa(node)) }

// namespaces are the paths of all network namespaces that exist.
func (l *Lab) namespaces() []string {
	paths, _ := filepath.Glob(filepath.Join(netnsDir, l.prefix+"*")) // the pattern is valid
	return paths
}

func (l *Lab) networks() []int {
	if l.o.QDevice {
		return []int{Link0, Link1, Storage, management}
	}
	return []int{Link0, Link1, Storage}
}

// ip runs commands of ip in the network namespace of a node.
func (l *Lab) ip(ctx context.Context, node int, commands ...string) error {
	_, err := l.runInput(ctx, strings.Join(commands, "\n")+"\n", 0, "ip", "-n", filepath.Base(l.namespace(node)), "-batch", "-")
	return err
}

// makeSwitches makes a namespace with one bridge for each network.
func (l *Lab) makeSwitches(ctx context.Context) error {
	if _, err := l.Run(ctx, 0, "ip", "netns", "add", filepath.Base(l.namespace(0))); err != nil {
		return err
	}
	var commands []string
	for _, network := range l.networks() {
		commands = append(commands, makeBridge(bridgeName(network, 0))...)
	}
	return l.ip(ctx, 0, commands...)
}

func makeBridge(name string) []string {
	return []string{"link add " + name + " type bridge stp_state 0 forward_delay 0", "link set " + name + " up"}
}

// plugIn makes a node's network namespace and connects it to the switches.
func (l *Lab) plugIn(ctx context.Context, node int) error {
	name := filepath.Base(l.namespace(node))
	if _, err := l.Run(ctx, 0, "ip", "netns", "add", name); err != nil {
		return err
	}
	networks := l.networks()
	if node == qnetdNode {
		networks = []int{management}
	}
	var outside []string
	inside := []string{"link set lo up"}
	for _, network := range networks {
		p := port{node, network}
		outside = append(outside,
			fmt.Sprintf("link add %s type veth peer name eth%d netns %s", p.name(), network, name),
			fmt.Sprintf("link set %s master %s up", p.name(), bridgeName(network, 0)))
		inside = append(inside, fmt.Sprintf("addr add %s/24 dev eth%d", l.Addr(node, network), network), fmt.Sprintf("link set eth%d up", network))
	}
	if err := l.ip(ctx, 0, outside...); err != nil {
		return err
	}
	return l.ip(ctx, node, inside...)
}

// port is a node's interface on the switch of a network.
type port struct{ node, network int }

func (p port) name() string { return fmt.Sprintf("p%dn%d", p.node, p.network) }

// A disturber forwards the frames of a port, late and with losses. It is between the port and inner, whose peer outer
// is on the bridge.
func (p port) inner() string     { return fmt.Sprintf("x%dn%d", p.node, p.network) }
func (p port) outer() string     { return fmt.Sprintf("y%dn%d", p.node, p.network) }
func (p port) disturber() string { return fmt.Sprintf("disturber-%d-%d", p.node, p.network) }

// cable is the state of a port.
type cable struct {
	down        bool
	side        int // of a partition; each side has its own bridge
	disturbance disturbance
}

func bridgeName(network, side int) string {
	if side == 0 {
		return fmt.Sprintf("br%d", network)
	}
	return fmt.Sprintf("br%dg%d", network, side)
}

// cabling is the state of all ports with some faults. It does not depend on the order of the faults.
func cabling(nodes []int, faults []ActiveFault) map[port]cable {
	cables := map[port]cable{}
	for network := Link0; network <= management; network++ {
		var sides []string
		for _, node := range nodes {
			c, side := cable{}, ""
			for _, f := range faults {
				args := numbers(f.Args)
				here := len(args) > 1 && args[0] == node && args[1] == network
				switch {
				case f.Name == faultNodeDown && slices.Contains(args, node), f.Name == faultLinkDown && here,
					f.Name == faultSwitchDown && slices.Contains(args, network):
					c.down = true
				case f.Name == faultPartition && network <= Storage, f.Name == faultPartitionLinks && network <= Link1:
					// Nodes that the fault does not name are together on one more side: -1.
					named := func(group string) bool { return slices.Contains(groupWords(group), strconv.Itoa(node)) }
					side += fmt.Sprint(slices.IndexFunc(f.Args, named), ",")
				case (f.Name == faultLinkDelay || f.Name == faultLinkLoss) && here:
					c.disturbance.add(f)
				}
			}
			if !slices.Contains(sides, side) {
				sides = append(sides, side)
			}
			c.side = slices.Index(sides, side)
			cables[port{node, network}] = c
		}
	}
	return cables
}

// connected returns whether two nodes reach each other in a network.
func connected(cables map[port]cable, a, b, network int) bool {
	at, to := cables[port{a, network}], cables[port{b, network}]
	return !at.down && !to.down && at.side == to.side
}

// groupWords are the nodes in an argument such as "2,3" or "2 3".
func groupWords(group string) []string { return strings.Fields(strings.ReplaceAll(group, ",", " ")) }

// numbers returns the arguments that are whole numbers.
func numbers(args []string) []int {
	var all []int
	for _, arg := range args {
		if n, err := strconv.Atoi(arg); err == nil {
			all = append(all, n)
		}
	}
	return all
}

// rewire sets all ports to the state that follows from the active faults.
func (l *Lab) rewire(ctx context.Context) error {
	unlock, err := l.lockHardware(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	cables := cabling(l.Nodes(), l.inEffect())
	out, err := l.Run(ctx, 0, "ip", "-n", filepath.Base(l.namespace(0)), "-json", "link", "show")
	if err != nil {
		return err
	}
	var interfaces []struct{ IfName string }
	if err := json.Unmarshal([]byte(out), &interfaces); err != nil {
		return fmt.Errorf("ip link: %w", err)
	}
	var have []string
	for _, i := range interfaces {
		have = append(have, i.IfName)
	}
	disturbers := map[port]string{} // with their argument
	for p, c := range cables {
		if c.disturbance != (disturbance{}) {
			c.disturbance.First, c.disturbance.Second = p.name(), p.inner()
			text, err := json.Marshal(c.disturbance)
			if err != nil {
				return err
			}
			disturbers[p] = string(text)
		}
		if r, err := l.record(0, p.disturber()); err == nil && r.Argv[len(r.Argv)-1] != disturbers[p] {
			if err := l.StopDaemon(ctx, 0, p.disturber(), syscall.SIGKILL); err != nil {
				return err
			}
		}
	}
	if err := l.ip(ctx, 0, rewiring(cables, have)...); err != nil {
		return err
	}
	for p, arg := range disturbers {
		if !l.Running(0, p.disturber()) {
			if err := l.startRole(ctx, p.disturber(), disturberName, arg); err != nil {
				return err
			}
		}
	}
	return nil
}

// rewiring returns the commands of ip that set the ports, given the interfaces that exist.
func rewiring(cables map[port]cable, have []string) []string {
	var commands, bridges []string
	for p, c := range cables {
		if !slices.Contains(have, p.name()) {
			continue // a network that only labs with a QDevice have
		}
		bridge := bridgeName(p.network, c.side)
		if !slices.Contains(have, bridge) && !slices.Contains(bridges, bridge) {
			commands = append(commands, makeBridge(bridge)...)
		}
		bridges = append(bridges, bridge)
		plug, disturbed := p.name(), slices.Contains(have, p.outer())
		if c.disturbance != (disturbance{}) {
			plug = p.outer()
			if !disturbed {
				commands = append(commands, "link set "+p.name()+" nomaster", "link add "+p.inner()+" type veth peer name "+p.outer(),
					"link set "+p.inner()+" up", "link set "+p.outer()+" up")
			}
		} else if disturbed {
			commands = append(commands, "link delete "+p.outer())
		}
		state := "up"
		if c.down {
			state = "down"
		}
		commands = append(commands, "link set "+plug+" master "+bridge, "link set "+p.name()+" "+state)
	}
	for _, name := range have {
		if strings.HasPrefix(name, "br") && strings.Contains(name, "g") && !slices.Contains(bridges, name) {
			commands = append(commands, "link delete "+name)
		}
	}
	return commands
}

// add adds a fault of the link to the others.
func (d *disturbance) add(f ActiveFault) {
	var values []float64
	for _, arg := range append(f.Args, "0") { // without JITTER_MS it is 0
		v, _ := strconv.ParseFloat(arg, 64) // checkArgs has accepted it
		values = append(values, v)
	}
	if f.Name == faultLinkLoss {
		d.Loss = 100 - (100-d.Loss)*(100-values[2])/100
		return
	}
	d.Delay += time.Duration(values[2] * float64(time.Millisecond))
	d.Jitter += time.Duration(values[3] * float64(time.Millisecond))
}
