package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// A Condition is the state of one thing in a few words.
type Condition struct {
	Severity cluster.Severity // "" if the state is neither good nor bad
	Text     string
}

// A GuestCondition is the state of a guest for people.
type GuestCondition struct {
	pve.Guest
	Condition
}

// GuestConditions returns the state of each guest that is not a template. It takes the problems of the Health, so that the two agree.
func GuestConditions(s cluster.State, problems []cluster.Problem) []GuestCondition {
	s = s.WithLostGuests()
	affected := map[string]cluster.Problem{}
	for _, p := range problems {
		for _, g := range p.Guests {
			if p.Severity == cluster.Critical || affected[g.ID].Code == "" {
				affected[g.ID] = p
			}
		}
	}

	critical := criticalStorages(s)
	ends := s.EndedGuests()
	all := make([]GuestCondition, 0, len(s.Guests))
	for _, g := range s.Guests {
		if g.Template {
			continue
		}

		var p cluster.Problem
		if len(affected) > 0 {
			p = affected[g.SID()]
		}
		c := guestCondition(s, g, p)

		// A guest that runs can still hang on its storage, or on the network of Ceph.
		if disks, hasDiskFault := diskCondition(s, g, critical); hasDiskFault && c.Severity == cluster.OK {
			c = disks
		}
		if c.Severity == cluster.OK {
			c = cmp.Or(cutOffCondition(s, g, problems), c)
		}
		if _, ended := ends[g.VMID]; ended && c.Severity == "" {
			c = Condition{cluster.Warning, "crashed or shut down from inside"}
		}
		all = append(all, GuestCondition{Guest: g, Condition: c})
	}
	return all
}

// guestCondition returns the state of a guest. p is the problem that affects the guest, or zero.
func guestCondition(s cluster.State, g pve.Guest, p cluster.Problem) Condition {
	vm, halted := lookup.First(s.Halted, func(vm cluster.HaltedVM) bool { return vm.ID().VMID == g.VMID })

	switch {
	case vm.Status == cluster.NoAnswer:
		return Condition{cmp.Or(p.Severity, cluster.Unknown), "does not answer"}
	case p.Code == cluster.VMStoppedByError:
		return Condition{cluster.Critical, "stopped by an error"}
	case p.Code == cluster.VMPausedAfterMigration:
		return Condition{cluster.Critical, "paused"}
	case !s.HasQuorum():
		return Condition{cluster.Unknown, "unknown"}
	case p.Code == cluster.HAServiceError, slices.Contains(p.OtherAlerts, cluster.HAServiceError):
		return Condition{cluster.Critical, "HA error"}
	case s.IsOffline(g.Node) && g.IsOff() && p.Code == "", s.IsOffAsUsual(g.Node) && p.Code == "":
		return Condition{Text: "stopped"}
	case s.IsOffline(g.Node):
		return Condition{cluster.Critical, "node is offline"}
	case g.IsOff() || p.Code == cluster.GuestDown || p.Code == cluster.GuestStillDown:
		return Condition{p.Severity, "stopped"}
	case g.Activity() == pve.Unreported, g.Activity() == pve.Unlisted:
		return Condition{cluster.Unknown, "unknown"}
	case halted:
		return Condition{Text: string(vm.Status)}
	case g.Activity() != pve.Running:
		return Condition{Text: string(g.Status)}
	}
	return Condition{cluster.OK, "running"}
}

// NodeCondition returns the state of a node.
func NodeCondition(s cluster.State, n cluster.Node) Condition {
	switch {
	case !s.HasQuorum() && !n.Online:
		return Condition{cluster.Critical, "not reached"}
	case !s.HasQuorum():
		return Condition{cluster.Unknown, "no quorum"}
	case lacksClusterService(s, n):
		return Condition{cluster.Critical, "no pve-cluster"}
	case s.IsOffAsUsual(n.Name):
		return Condition{cluster.Info, "shut down"}
	case !n.Online:
		return Condition{cluster.Critical, "offline"}
	case n.HA == pve.HANodeMaintenance:
		return Condition{cluster.Warning, "maintenance"}
	case n.Silent:
		return Condition{cluster.Warning, "no values"}
	}
	return Condition{cluster.OK, "online"}
}

// OSDCondition returns the state of an OSD.
func OSDCondition(s cluster.State, o pve.OSD) Condition {
	switch {
	case !o.Up && s.IsOffAsSpare(o.Node):
		return Condition{cluster.Info, "down with its spare node"}
	case !o.Up && !o.In:
		return Condition{cluster.Warning, "down and out"}
	case !o.Up:
		return Condition{cluster.Warning, "down"}
	}
	c := daemonCondition(s, pve.OSDID(o.ID).String(), o.Node, "up")
	switch fill := FillCondition(s.Ceph, o); {
	case fill.Severity == cluster.Critical, fill.Severity != "" && c.Severity == cluster.OK:
		return fill
	case c.Severity != cluster.OK:
		return c
	case !o.In:
		return Condition{cluster.Info, "up and out"}
	case s.Ceph.HasCheck(cephhealth.OSDFull, cephhealth.OSDBackfillFull, cephhealth.OSDNearFull):
		return Condition{cluster.Info, "up"} // not OK: its usage can be old or missing, so the checks can be about it too
	}
	return c
}

// A MonitorCondition is the state of a monitor of Ceph.
type MonitorCondition struct {
	cluster.Monitor
	Condition
}

// MonitorConditions returns the state of each monitor. It is empty if Ceph does not answer.
func MonitorConditions(s cluster.State) (all []MonitorCondition) {
	if !s.Ceph.Runs() {
		return nil
	}
	for i, name := range s.Ceph.Quorum {
		m := cluster.Monitor{Name: name, Node: name} // Proxmox VE names a monitor after its node
		if len(s.Ceph.MonNodes) == len(s.Ceph.Quorum) && s.Ceph.MonNodes[i] != "" {
			m.Node = s.Ceph.MonNodes[i]
		}
		all = append(all, MonitorCondition{m, daemonCondition(s, "mon."+name, m.Node, "in quorum")})
	}
	for _, m := range s.Ceph.MonsDown {
		all = append(all, MonitorCondition{m, Condition{cluster.Warning, "not in quorum"}})
	}
	return all
}

// daemonCondition returns the state of a daemon that Ceph reports as running. If its node is offline, the state is unknown, because Ceph
// needs about 20 s to notice a lost node.
func daemonCondition(s cluster.State, daemon, node, text string) Condition {
	if n, known := s.Node(node); known && !n.Online {
		return Condition{cluster.Unknown, text + " for Ceph, but its node is not reached"}
	}
	if a, fires := worstAlert(s, func(a cluster.Alert) bool { return a.Daemon == daemon }); fires {
		return Condition{a.Severity, text + ", alert " + string(a.Code)}
	}
	return Condition{cluster.OK, text}
}

// LinkCondition returns the state of a corosync link that SourceNode has to a peer.
func LinkCondition(s cluster.State, l cluster.Link) Condition {
	if slices.Contains(s.Links, l) {
		if s.IsOffAsSpare(l.Peer) {
			return Condition{cluster.Info, "down"}
		}
		if peer, _ := s.Node(l.Peer); !peer.Online {
			return Condition{cluster.Critical, "down"}
		}
		return Condition{cluster.Warning, "down"}
	}
	aboutLinks := func(a cluster.Alert) bool {
		mayBeThisLink := a.Node == l.Peer || a.Node == s.SourceNode || a.Node == ""
		return strings.HasPrefix(string(a.Code), "CorosyncLink") && mayBeThisLink && mayBeAbout(a, l.Number)
	}
	if _, fires := worstAlert(s, aboutLinks); fires {
		return Condition{cluster.Info, "up"} // not OK: an alert names only one end of a link, so it can be about this one
	}
	if s.Probes[l].Lost > 0 {
		return Condition{cluster.Info, "up"} // only the alert rules decide how many lost probes are a fault
	}
	return Condition{cluster.OK, "up"}
}

// RootSeverity returns the severity of the problem or risk of a node's root file system, or "" if it has none.
func (v Health) RootSeverity(node string) cluster.Severity {
	isRoot := func(p cluster.Problem) bool { return p.Subject == node && p.Object == cluster.RootStorage }
	p, found := lookup.First(v.Problems, isRoot)
	if !found {
		p, _ = lookup.First(v.Risks, isRoot)
	}
	return p.Severity
}
