package opchaos

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim/hascenario"
)

// A replay gives the commands of a recorded scenario to the model. The product does not run.
type replay struct {
	*world
	nodeNames []string          // in the recording, in the order of w.nodes
	bySID     map[string]*guest // by the name in the recording
}

// pinRule matches the only rule that the model has: one guest must run on one node.
const pinRule = `node-affinity: \S+\n\tnodes (\w+)\n\tresources ([\w:]+)\n\tstrict 1\n`

// newReplay returns the cluster at the beginning of a scenario.
func newReplay(s hascenario.Scenario) *replay {
	first := s.Steps[0]
	r := &replay{nodeNames: slices.Sorted(maps.Keys(s.Nodes)), bySID: map[string]*guest{}}
	r.world = newWorld(plan{shape: shape{
		nodes:     len(r.nodeNames),
		version:   version9,
		policy:    cmp.Or(first.Datacenter.HA.ShutdownPolicy, "conditional"),
		upsNode:   1,
		bootTimes: make([]time.Duration, len(r.nodeNames)),
	}}, false)
	for _, n := range r.nodes {
		n.broken = true // the watchdog of the simulator switches a node off, and does not reset it
	}
	for _, sid := range slices.Sorted(maps.Keys(first.Resources)) {
		r.addResource(sid, first.Resources[sid])
	}
	for _, pin := range regexp.MustCompile(pinRule).FindAllStringSubmatch(first.Rules, -1) {
		if g := r.bySID[pin[2]]; g != nil {
			g.only = r.nodeOf(pin[1])
		}
	}
	return r
}

// second plays the second t of the scenario, in the surroundings that the simulator gives to the CRM and the LRM.
func (r *replay) second(t int64) {
	for sid, g := range r.bySID {
		g.cannotStart = r.failedInARow(g, "start") < faultsOf(sid).starts
		g.cannotMigrate = r.failedInARow(g, "migrate") < faultsOf(sid).migrations
	}
	for _, n := range r.nodes {
		n.memberSince = 0 // unlike pmxcfs, it does not give the locks a new timeout after a boot
		if t%hascenario.Resolution != 0 {
			continue
		}
		// It has one round in the time of two.
		if n.lrm != nil {
			n.lrm.idleRounds = max(n.lrm.idleRounds-1, 0)
		}
		if n.crm != nil {
			n.crm.idleRounds = max(n.crm.idleRounds-1, 0)
		}
	}
	r.tick()
}

func (r *replay) addResource(sid string, resource hascenario.Resource) {
	g := r.bySID[sid]
	if g == nil {
		g = &guest{vmid: firstVMID + len(r.guests)}
		r.guests = append(r.guests, g)
		r.bySID[sid] = g
	}
	g.ha = true
	// HA relocates all types but vm. In the model, only the migration of a VM can fail.
	g.container = !strings.HasPrefix(sid, "vm:") && faultsOf(sid).migrations == 0
	g.node = r.nodeOf(resource.Node)
	g.haState = resource.State
	g.maxRestart = resource.MaxRestart
	g.maxRelocate = resource.MaxRelocate
}

func (r *replay) nodeOf(name string) *node { return r.nodes[slices.Index(r.nodeNames, name)] }

func (r *replay) nameOf(n *node) string { return r.nodeNames[n.id-1] }

// resourceFaults are those of a resource fa:ABC, as PVE::HA::Sim::Resources::VirtFail reads them from its digits.
type resourceFaults struct {
	starts, migrations int // so many fail before each one that succeeds
}

func faultsOf(sid string) resourceFaults {
	digits, fails := strings.CutPrefix(sid, "fa:")
	if !fails {
		return resourceFaults{}
	}
	return resourceFaults{starts: int(digits[1] - '0'), migrations: int(digits[2] - '0')}
}

func (r *replay) failedInARow(g *guest, verb string) (failed int) {
	for _, t := range r.tasks {
		switch {
		case !strings.HasSuffix(t.kind, verb) || t.id != fmt.Sprint(g.vmid) || !t.ended():
		case t.status == "OK":
			failed = 0
		default:
			failed++
		}
	}
	return failed
}

// command carries out a command of the simulator (sim_hardware_cmd in PVE::HA::Sim::Hardware).
func (r *replay) command(line string) error {
	words := strings.Fields(line)
	switch words[0] {
	case "delay":
		return nil
	case "service":
		return r.serviceCommand(words[1], words[2], words[3:])
	}
	if !slices.Contains(r.nodeNames, words[1]) {
		return fmt.Errorf("unknown command %q", line)
	}
	return r.nodeCommand(r.nodeOf(words[1]), strings.Join(slices.Delete(words, 1, 2), " "))
}

func (r *replay) nodeCommand(n *node, command string) error {
	switch command {
	case "power on":
		n.broken = false
		r.powerOn(n)
		n.broken = true
	case "power off":
		r.setMember(n, false) // the simulator has no token timeout
		r.powerOff(n, killedByCrash)
	case "network off":
		r.setMember(n, false)
	case "network on":
		if n.api {
			r.setMember(n, true)
		}
	case "shutdown":
		r.halt(n, false, byPerson)
	case "reboot":
		n.broken = false
		r.halt(n, true, byPerson)
	case "restart-lrm":
		r.spawn(n, func(a *activity) {
			r.stopLRM(a, n, "")
			r.startLRM(n)
		})
	case "crm stop":
		r.spawn(n, func(a *activity) { r.stopCRM(a, n) })
	case "crm start":
		r.startCRM(n)
	case "crm enable-node-maintenance":
		r.queue(crmCommand{verb: "enable", node: n})
	case "crm disable-node-maintenance":
		r.queue(crmCommand{verb: "disable", node: n})
	case "crm disarm-ha freeze":
		r.queue(crmCommand{verb: "disarm", mode: "freeze"})
	case "crm disarm-ha ignore":
		r.queue(crmCommand{verb: "disarm", mode: "ignore"})
	case "crm arm-ha":
		r.queue(crmCommand{verb: "arm"})
	default:
		return fmt.Errorf("unknown command %q", command)
	}
	return nil
}

func (r *replay) serviceCommand(sid, verb string, args []string) error {
	switch g := r.bySID[sid]; verb {
	case "started", "stopped", "disabled", "ignored":
		g.haState = verb
	case "add":
		resource := hascenario.Resource{Node: args[0], State: "started", MaxRestart: 1, MaxRelocate: 1}
		if len(args) > 1 {
			resource.State = args[1]
		}
		r.addResource(sid, resource)
	case "delete":
		g.haState = ""
		g.running = false
	case "lock":
		g.lock = "backup"
	case "migrate", "relocate":
		r.queue(crmCommand{verb: verb, guest: g, node: r.nodeOf(args[0])})
	case "manual-migrate":
		g.node = r.nodeOf(args[0])
	case "stop":
		seconds, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		r.queue(crmCommand{verb: verb, guest: g, timeout: time.Duration(seconds) * time.Second})
	default:
		return fmt.Errorf("unknown command %q for %s", verb, sid)
	}
	return nil
}

func (r *replay) queue(c crmCommand) { r.ha.commands = append(r.ha.commands, c) }
