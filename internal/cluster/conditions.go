package cluster

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// OSDCondition returns the state of an OSD.
func (s State) OSDCondition(o pve.OSD) Condition {
	switch {
	case !o.Up && !o.In:
		return Condition{Warning, "down and out"}
	case !o.Up:
		return Condition{Warning, "down"}
	}
	c := s.daemonCondition(pve.OSDID(o.ID).String(), o.Node, "up")
	switch {
	case c.Severity != OK:
		return c
	case !o.In:
		return Condition{Info, "up and out"}
	case s.Ceph.hasCheck(cephhealth.OSDFull, cephhealth.OSDBackfillFull, cephhealth.OSDNearFull):
		return Condition{Info, "up"} // not OK: the checks do not say which OSD is full, so it can be this one
	}
	return c
}

// A MonitorCondition is the state of a monitor of Ceph.
type MonitorCondition struct {
	Monitor
	Condition
}

// MonitorConditions returns the state of each monitor. It is empty if Ceph does not answer.
func (s State) MonitorConditions() (all []MonitorCondition) {
	if !s.Ceph.Runs() {
		return nil
	}
	for i, name := range s.Ceph.Quorum {
		m := Monitor{Name: name, Node: name} // Proxmox VE names a monitor after its node
		if len(s.Ceph.MonNodes) == len(s.Ceph.Quorum) && s.Ceph.MonNodes[i] != "" {
			m.Node = s.Ceph.MonNodes[i]
		}
		all = append(all, MonitorCondition{m, s.daemonCondition("mon."+name, m.Node, "in quorum")})
	}
	for _, m := range s.Ceph.MonsDown {
		all = append(all, MonitorCondition{m, Condition{Warning, "not in quorum"}})
	}
	return all
}

// daemonCondition returns the state of a daemon that Ceph reports as running. If its node is offline, the state is unknown, because Ceph
// needs about 20 s to notice a lost node.
func (s State) daemonCondition(daemon, node, text string) Condition {
	if n, known := s.Node(node); known && !n.Online {
		return Condition{Unknown, text + " for Ceph, but its node is not reached"}
	}
	if a, fires := s.worstAlert(func(a Alert) bool { return a.Daemon == daemon }); fires {
		return Condition{a.Severity, text + ", alert " + string(a.Code)}
	}
	return Condition{OK, text}
}

// LinkCondition returns the state of a corosync link that Reader has to a peer.
func (s State) LinkCondition(l Link) Condition {
	if slices.Contains(s.Links, l) {
		if peer, _ := s.Node(l.Peer); !peer.Online {
			return Condition{Critical, "down"}
		}
		return Condition{Warning, "down"}
	}
	aboutLinks := func(a Alert) bool {
		mayBeThisLink := a.Node == l.Peer || a.Node == s.Reader || a.Node == ""
		return strings.HasPrefix(string(a.Code), "CorosyncLink") && mayBeThisLink && a.mayBeAbout(l.Number)
	}
	if _, fires := s.worstAlert(aboutLinks); fires {
		return Condition{Info, "up"} // not OK: an alert names only one end of a link, so it can be about this one
	}
	if s.Probes[l].Lost > 0 {
		return Condition{Info, "up"} // only the alert rules decide how many lost probes are a fault
	}
	return Condition{OK, "up"}
}

// worstAlert returns the most serious firing alert for which matches is true. It considers only warnings and critical alerts.
func (s State) worstAlert(matches func(Alert) bool) (worst Alert, fires bool) {
	if s.Pager == nil {
		return worst, false
	}
	for _, a := range s.Pager.Alerts {
		isFirstWarning := a.Severity == Warning && !fires
		isWorstSoFar := a.Severity == Critical || isFirstWarning
		if a.Firing && isWorstSoFar && matches(a) {
			worst, fires = a, true
		}
	}
	return worst, fires
}

// RootSeverity returns the severity of the problem or risk of a node's root file system, or "" if it has none.
func (v Verdict) RootSeverity(node string) Severity {
	isRoot := func(p Problem) bool { return p.Subject == node && p.object == rootStorage }
	p, found := find(v.Problems, isRoot)
	if !found {
		p, _ = find(v.Risks, isRoot)
	}
	return p.Severity
}
