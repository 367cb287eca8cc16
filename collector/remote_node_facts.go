package collector

import (
	"path"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/source/hardware"
)

// collectNodeFacts adds the pools, disks, services and updates of all nodes. isCurrent says whether d is complete, and from a node with quorum.
//
// Of a reading that is not recent, it adds only the faults. So a node that cannot be asked never looks healthy, and its alerts do not end.
func (r *RemoteNodes) collectNodeFacts(m *Metrics, d pveData, isCurrent bool) {
	if r.Facts == nil {
		return
	}
	if isCurrent {
		r.Facts.Observe(nodefacts.Nodes(d.status, d.resources, m.silent))
	}

	m.remote.services = r.Facts.Services.Recent()
	m.remote.loads = r.Facts.Loads()
	m.remote.hangs = r.Facts.Hangs()
	m.remote.factFailures = r.Facts.Failures(r.URLs.BadURLs() != nil)
	m.remote.unknownDisks = r.Facts.WithUnknownDisks()
	m.addRemoteServices(r.Facts.Services)
	m.addRemoteZFSPools(r.Facts.ZFSPools)
	m.addRemoteThinPools(r.Facts.ThinPools)
	m.addRemoteHeadroom(r.Facts)
	for node, count := range r.Facts.Updates.Recent() {
		m.Add(updatesOfNode, float64(count), node)
	}
	for node, last := range r.Facts.Disks.Last() {
		m.addRemoteDisks(node, last)
	}
}

func (m *Metrics) addRemoteServices(services nodefacts.Services) {
	for unit, states := range services {
		for node, last := range states.Last() {
			hasFailed := last.Value == pve.ServiceFailed
			if hasFailed || last.IsRecent && last.Value != "" {
				m.Add(serviceFailed, boolean(hasFailed), node, unit)
			}
		}
	}
}

func (m *Metrics) addRemoteZFSPools(pools *nodefacts.Values[[]nodefacts.ZFSPool]) {
	for node, last := range pools.Last() {
		for _, p := range last.Value {
			if last.IsRecent || p.State != "online" {
				m.addZFSPool(hardware.ZFSPool{Name: p.Name, State: p.State}, node)
			}
		}
	}
}

func (m *Metrics) addRemoteThinPools(pools *nodefacts.Values[[]nodefacts.ThinPool]) {
	for node, last := range pools.Last() {
		for _, p := range last.Value {
			if last.IsRecent || p.Metadata > cluster.ThinMetadataLimit {
				m.Add(thinPoolMetadata, p.Metadata, node, p.Name)
			}
		}
	}
}

func (m *Metrics) addRemoteDisks(node string, last nodefacts.Reading[[]nodefacts.Disk]) {
	for _, d := range last.Value {
		add := func(f *Family, v float64, more ...string) {
			m.Add(f, v, append([]string{node, path.Base(d.Path), d.Path, d.Model, d.Serial, d.Use}, more...)...)
		}

		add(diskInfo, 1, d.Type)
		add(diskReadAt, float64(last.At.Unix()))
		if d.IsFailing() || last.IsRecent && d.Failing != nil {
			add(diskFailing, boolean(d.IsFailing()))
		}
		if d.Wear != nil { // it never falls, so an old value is a lower limit
			add(diskWear, *d.Wear)
		}
	}
}
