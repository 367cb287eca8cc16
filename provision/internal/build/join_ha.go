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

// The commands that stop HA on a node and start it again. They work in all releases. The LRM is stopped first, because it needs a running
// CRM to stop.
const (
	stopHACommands = "`systemctl stop pve-ha-lrm`, and after that `systemctl stop pve-ha-crm`"
	StartHACommand = "`systemctl start pve-ha-crm pve-ha-lrm`"
	// The job mode avoids a deadlock. If an LRM is stopping, it waits for a CRM, and an ordinary start of the CRM waits for that LRM.
	startCRMCommand = "`systemctl start --job-mode=ignore-dependencies pve-ha-crm`"
)

// forbidIfHAWouldReset returns the change c, which joins a node. It makes c a forbidden change if the members lose their quorum during the
// join and HA uses their watchdogs. In that case, the watchdogs would reset the members if the join were slow.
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

// membersWithoutQuorum returns the online members if they lose their quorum during a join, and otherwise nil. The vote of the new node is
// expected as soon as corosync.conf lists it, but is missing until the node is online. The vote of a quorum device is not counted, because
// Proxmox VE allows no such device during a join.
func membersWithoutQuorum(m pve.Members, joining string) []string {
	online := []string{m.Node}
	listed := 2 // m.Node and the new node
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

// usesWatchdogs returns whether a running HA daemon has an active watchdog, or can activate one at any time. The daemons keep their
// watchdogs for 10 minutes or more after the last HA resource was removed.
func usesWatchdogs(h pve.HA) bool {
	if h.Arming == pve.HADisarmed {
		return false
	}
	managed := slices.ContainsFunc(h.Services, func(s pve.HAService) bool { return s.Requested != pve.HARequestIgnored })
	hasLock := slices.ContainsFunc(h.LRMs, func(l pve.HALRM) bool { return l.State.MayHaveWatchdog() })
	hasActiveCRM := h.Arming != pve.HAStandby
	return managed || hasLock || hasActiveCRM
}

// HADaemonStates says on which nodes the HA daemons run. A node on which only one of the two runs is in both lists.
type HADaemonStates struct {
	Running []string // nodes on which the LRM or the CRM runs
	Stopped []string // nodes on which the LRM or the CRM is stopped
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

// hasNotStopped returns whether a unit is active, activating or deactivating. An LRM can stay in deactivating for ever, and keeps its
// watchdog meanwhile.
func hasNotStopped(o *op.Op, node, unit string) (bool, error) {
	state, err := o.Output(node, nodes.Query("systemctl", "is-active", unit))
	active, err := op.ActiveFrom(err)
	return active || slices.Contains([]string{"activating", "deactivating"}, strings.TrimSpace(state)), err
}
