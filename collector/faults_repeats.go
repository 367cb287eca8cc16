package collector

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	portFailures = NewGauge("quorate_port_failure_periods",
		"Periods of 15 minutes in which a port of this node went down. After 90 minutes without a failure it is 0, and a day later absent. "+
			"Reboots do not count. Label link is the first corosync link that uses the port, or empty.", "node", "device", "link")
	cephDaemonFailures = NewGauge("quorate_ceph_daemon_failure_periods",
		"Like quorate_port_failure_periods, for a Ceph daemon of this node. A stop or restart with systemd does not count.", "node", "ceph_daemon")
	serviceFailures = NewGauge("quorate_service_failure_periods",
		"Like quorate_ceph_daemon_failure_periods, for corosync and the services of Proxmox VE. For corosync-qdevice, a loss of the vote counts too.",
		"node", "daemon")
)

func (m *Metrics) addFailures(all []faults.FailureSeries, node string) {
	for _, s := range all {
		switch s.Kind {
		case faults.Port:
			m.Add(portFailures, float64(s.Periods), node, s.Name, s.Link)
		case faults.CephDaemon:
			m.Add(cephDaemonFailures, float64(s.Periods), node, s.Name)
		case faults.Service:
			m.Add(serviceFailures, float64(s.Periods), node, s.Name)
		}
	}
}

// ownName returns the name of this node, or "" on a machine outside of the cluster. If the state lacks the name, as on a machine with corosync
// but without Proxmox VE, it comes from the last read of corosync.
func (s *Scrape) ownName(state cluster.State) string {
	if r := s.exporter.ring.Load(); state.SourceNode == "" && r != nil {
		return r.self
	}
	return state.SourceNode
}

// observeParts passes the state of this node's network ports and daemons to the fault tracker, which counts their repeated failures.
func (s *Scrape) observeParts(f MetricSet, state cluster.State) {
	node := s.ownName(state)
	if node == "" {
		return
	}
	var logs []faults.PartLog
	for _, d := range s.metrics.daemons {
		part := faults.Part{Kind: faults.Service, Name: d.Name}
		if d.OfCeph {
			part.Kind = faults.CephDaemon
		}
		logs = append(logs, faults.PartLog{Part: part, Crashed: d.Crashed, Stopped: d.Stopped, Dead: d.Dead})
	}
	states := slices.Concat(f.portStates(), f.corosyncStates(), f.cephStates(node, s.metrics.osdUpFrom))
	s.exporter.sources.Faults.ObserveParts(state.At, states, logs)
}

func (f MetricSet) portStates() (all []faults.PartState) {
	changes := f.By(portCarrierChanges.Name, "device")
	direct := f.By(portDirect.Name, "device")
	networks := f.ClusterNetworks()

	for name, up := range f.By(portUp.Name, "device") {
		p := faults.PartState{
			Part:    faults.Part{Kind: faults.Port, Name: name},
			Up:      up == 1,
			Changes: changes[name],
			Direct:  direct[name] == 1,
		}
		for _, n := range networks {
			if !slices.Contains(n.Ports, name) {
				continue
			}
			link, isCorosync := strings.CutPrefix(n.Name, "corosync")
			isLowest := p.Link == "" || link < p.Link
			if isCorosync && isLowest {
				p.Link = link
			}
			if strings.HasPrefix(n.Name, "ceph-") && len(n.Ports) == 1 {
				p.CephNeeds = true
			}
		}
		all = append(all, p)
	}
	return all
}

func (f MetricSet) corosyncStates() (all []faults.PartState) {
	add := func(name string, up bool) {
		all = append(all, faults.PartState{Part: faults.Part{Kind: faults.Service, Name: name}, Up: up})
	}
	if up, known := f.By(sourceUp.Name, "source")["corosync"]; known && !f.cannotAsk("corosync") {
		add("corosync", up == 1)
	}
	// Report the QDevice only while this node has quorum. Without quorum, a missing vote is no failure: the device may have given it to the
	// other partition.
	if f.Is(metricname.CorosyncQDeviceConfigured, 1) && f.Is(metricname.CorosyncQuorate, 1) {
		add("corosync-qdevice", f.Is(metricname.CorosyncQDeviceCastVote, 1))
	}
	return all
}

// cephStates returns the state of the OSDs, the monitor and the manager of a node. upFrom has the epoch in which each OSD last came up.
func (f MetricSet) cephStates(node string, upFrom map[string]float64) (all []faults.PartState) {
	add := func(name string, up bool) {
		all = append(all, faults.PartState{Part: faults.Part{Kind: faults.CephDaemon, Name: name}, Up: up, Changes: upFrom[name]})
	}
	addOwn := func(metadata, status *Family) {
		up := f.By(status.Name, "ceph_daemon")
		for d := range f.Each(metadata.Name) {
			host, _, _ := strings.Cut(d.Label("hostname"), ".")
			if v, known := up[d.Label("ceph_daemon")]; known && host == node {
				add(d.Label("ceph_daemon"), v == 1)
			}
		}
	}

	addOwn(cephOSDMeta, cephOSDUp)
	addOwn(cephMonMetadata, cephMonQuorum)
	// A failed manager disappears from the manager map, so the manager counts as down if it has no series. That holds only if the map was
	// read, which the series of the manager modules show. Proxmox VE names a manager after its node.
	if _, hasMap := f.One(cephMgrModuleStatus.Name); hasMap {
		_, listed := f.By(cephMgrStatus.Name, "ceph_daemon")["mgr."+node]
		add("mgr."+node, listed)
	}
	return all
}
