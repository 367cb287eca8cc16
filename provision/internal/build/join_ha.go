package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// The commands that stop HA on a node and start it again, in all releases. The LRM needs a CRM to stop.
const (
	stopHACommands = "`systemctl stop pve-ha-lrm`, and after that `systemctl stop pve-ha-crm`"
	StartHACommand = "`systemctl start pve-ha-crm pve-ha-lrm`"
	// An ordinary start would wait for the end of an LRM that is stopping.
	startCRMCommand = "`systemctl start --job-mode=ignore-dependencies pve-ha-crm`"
)

// forbidIfHAWouldReset returns the join c. It is forbidden if the members lose their quorum during the join while HA has their watchdogs.
func forbidIfHAWouldReset(o *op.Op, m pve.Members, c engine.Change) ([]engine.Change, error) {
	members := membersWithoutQuorum(m, c.Node)
	if len(members) == 0 {
		return []engine.Change{c}, nil
	}

	h, err := o.Operation().StateReader().HA(o.Ctx, m.Node)
	if err != nil {
		return nil, err
	}
	if !usesWatchdogs(h) {
		return []engine.Change{c}, nil
	}

	daemons, err := HADaemons(o, members)
	if err != nil {
		return nil, err
	}
	if len(daemons.Running) == 0 {
		c.Note = fmt.Sprintf("HA is stopped: after the join, run %s on %s", StartHACommand, strings.Join(members, ", "))
		return []engine.Change{c}, nil
	}

	commands := stopHACommands
	if !daemons.HasCRM {
		commands = startCRMCommand + " (the LRM cannot stop without it), then " + commands
	}
	return []engine.Change{op.Forbidden(c, fmt.Sprintf(
		"the cluster has no quorum until %s is online. If that takes a minute, the watchdog of HA would reset %s. "+
			"There, run %s; the guests continue to run. Then run this command again, and after the join run %s",
		c.Node, strings.Join(daemons.Running, ", "), commands, StartHACommand))}, nil
}

// membersWithoutQuorum returns the online members if they have no majority from the moment when corosync.conf lists a new node
// until that node is online. Proxmox VE allows no quorum device during a join.
func membersWithoutQuorum(m pve.Members, joining string) []string {
	online := []string{m.Node}
	listed := 2 // with the new node
	for _, n := range m.Nodes {
		if n.Name == joining || n.Name == m.Node {
			continue
		}
		listed++
		if n.Online.V {
			online = append(online, n.Name)
		}
	}
	if hasMajority := 2*len(online) > listed; hasMajority {
		return nil
	}
	slices.Sort(online)
	return online
}

// usesWatchdogs returns whether a daemon of HA that runs has a watchdog, or can take one at any time. The daemons keep theirs for
// 10 minutes or more after the last resource was removed.
func usesWatchdogs(h pve.HA) bool {
	if h.Arming == pve.HADisarmed {
		return false
	}
	managed := slices.ContainsFunc(h.Services, func(s pve.HAService) bool { return s.Requested != pve.HARequestIgnored })
	hasLock := slices.ContainsFunc(h.LRMs, func(l pve.HALRM) bool { return l.State.MayHaveWatchdog() })
	hasActiveCRM := h.Arming != pve.HAStandby
	return managed || hasLock || hasActiveCRM
}

// HADaemonStates is what the daemons of HA do on some nodes.
type HADaemonStates struct {
	Running []string // nodes on which a daemon runs
	Stopped []string // nodes on which a daemon is stopped
	HasCRM  bool     // a CRM runs on one of the nodes
}

// HADaemons reads whether the LRM and the CRM run on some nodes.
func HADaemons(o *op.Op, names []string) (d HADaemonStates, err error) {
	for _, name := range names {
		lrm, err := hasNotStopped(o, name, "pve-ha-lrm")
		if err != nil {
			return d, err
		}
		crm, err := hasNotStopped(o, name, "pve-ha-crm")
		if err != nil {
			return d, err
		}
		if lrm || crm {
			d.Running = append(d.Running, name)
		}
		if !lrm || !crm {
			d.Stopped = append(d.Stopped, name)
		}
		d.HasCRM = d.HasCRM || crm
	}
	return d, nil
}

// hasNotStopped returns whether a unit is active, starts or stops. An LRM can be stopping for ever, and keeps its watchdog meanwhile.
func hasNotStopped(o *op.Op, node, unit string) (bool, error) {
	state, err := o.Output(node, nodes.Query("systemctl", "is-active", unit))
	active, err := op.ActiveFrom(err)
	return active || slices.Contains([]string{"activating", "deactivating"}, strings.TrimSpace(state)), err
}
