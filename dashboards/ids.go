package dashboards

import (
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

// rowKind is Grafana's type of a row, which has an id like a panel.
const rowKind Kind = "row"

// deleted marks the id of a row or panel that a release has had, so that no other one gets it.
const deleted Kind = "deleted"

// A panelName identifies a row or a panel on its page.
type panelName struct {
	kind  Kind
	title string
}

// names returns the name of each row and panel, in the order of the page.
func (d Dashboard) names() []panelName {
	var all []panelName
	for _, r := range d.Rows {
		all = append(all, panelName{rowKind, r.Title})
		for _, p := range r.Panels {
			all = append(all, panelName{p.Kind, p.Title})
		}
	}
	return all
}

// ids returns the id for each of the names. A row or a panel without a fixed id, as on a user's own page, gets one above the fixed ones.
func (d Dashboard) ids() []uint32 {
	fixed := map[panelName]uint32{}
	var last uint32
	for id, name := range fixedIDs()[d.UID] {
		fixed[name] = id
		last = max(last, id)
	}

	var all []uint32
	for _, name := range d.names() {
		id, isFixed := fixed[name]
		if !isFixed || slices.Contains(all, id) {
			last++
			id = last
		}
		all = append(all, id)
	}
	return all
}

// setIDs gives the ids to the rendered rows and panels, in their order.
func setIDs(panels []dashboard.PanelOrRowPanel, ids []uint32) {
	next := func() uint32 {
		id := ids[0]
		ids = ids[1:]
		return id
	}

	for _, p := range panels {
		if p.RowPanel == nil {
			p.Panel.Id = new(next())
			continue
		}

		p.RowPanel.Id = next()
		for i := range p.RowPanel.Panels {
			p.RowPanel.Panels[i].Id = new(next())
		}
	}
}

// fixedIDs has the rows and panels of each page by their ids. Saved links and embedded panels use an id, so it always stands for the same
// question. A new panel gets the next number of its page.
func fixedIDs() map[string]map[uint32]panelName {
	return map[string]map[uint32]panelName{
		uidCluster: {
			1:  {rowKind, "Now"},
			2:  {Tile, "Quorum"},
			3:  {Tile, "Can lose a node"},
			4:  {Tile, "Nodes down"},
			5:  {Tile, "Guests down"},
			6:  {Tile, "HA guests"},
			7:  {Tile, "Ceph"},
			8:  {rowKind, "Alerts, guests and nodes"},
			9:  {Table, "Alerts"},
			10: {deleted, "Guests that are down"},
			11: {Table, "State and load of nodes"},
			12: {Table, "Oldest backups"},
			13: {Table, "Fullest storages"},
			14: {rowKind, "Selected time range"},
			15: {Timeline, "Nodes"},
			16: {Graph, "PGs with problems"},
			17: {Graph, "Ceph traffic"},
			18: {rowKind, "Causes and forecasts (need the full set of rules)"},
			19: {Table, "What is wrong"},
			20: {Table, "Restarts of guests"},
			21: {Tile, "Full rules"},
			22: {Table, "Backups, the worst first"},
			23: {Table, "Storage that is full first"},
			24: {deleted, "Problems of the last 24 hours, also ended ones"},
			25: {Table, "Alerts of this time range and the day before"},
			26: {Graph, "Highest load of a node"},
			27: {Table, "Guests: down first, then the busiest"},
			28: {Graph, "Guest IOPS"},
			29: {rowKind, "Past alerts"},
		},
		uidQuorum: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Quorum"},
			3:  {Tile, "Can lose a node"},
			4:  {Tile, "Nodes online"},
			5:  {Tile, "Votes"},
			6:  {Tile, "Split brain"},
			7:  {Tile, "Links down"},
			8:  {Tile, "Quorum device"},
			9:  {rowKind, "Nodes and offline guests"},
			10: {Table, "Nodes"},
			11: {Table, "Guests that are down"},
			12: {rowKind, "Membership"},
			13: {Timeline, "Quorum on each node"},
			14: {Timeline, "Node states"},
			15: {Table, "Nodes that see each other"},
			16: {Graph, "Lost tokens"},
			17: {rowKind, "Resets"},
			18: {Table, "Last boot"},
			19: {rowKind, "Links"},
			20: {Timeline, "Links that were down"},
			21: {Graph, "Round-trip time"},
			22: {Graph, "Packet loss"},
			23: {rowKind, "Ports and the networks of Ceph"},
			24: {Timeline, "Networks of Ceph"},
			25: {Timeline, "Ports that were down"},
			26: {Graph, "Loss on the networks of Ceph"},
			27: {Graph, "CRC errors"},
			28: {Table, "Ports"},
			29: {rowKind, "Corosync"},
			30: {rowKind, "Membership on each node"},
			31: {Timeline, "Quorum of the cluster"},
			32: {Tile, "Nodes down"},
			33: {Table, "HA watchdog"},
		},
		uidCeph: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Health"},
			3:  {Tile, "OSDs down"},
			4:  {Tile, "PGs inactive"},
			5:  {Tile, "PGs degraded"},
			6:  {Tile, "Can lose hosts"},
			7:  {Tile, "Monitors down"},
			8:  {Tile, "Manager"},
			9:  {Tile, "Space used"},
			10: {Tile, "Fullest pool"},
			11: {rowKind, "Data"},
			12: {Graph, "PGs with problems"},
			13: {Timeline, "Health checks"},
			14: {Graph, "Missing and misplaced copies"},
			15: {Graph, "Recovery and guest traffic"},
			16: {rowKind, "OSDs"},
			17: {Timeline, "OSDs by host"},
			18: {Graph, "Write latency of the slowest OSDs"},
			19: {Table, "OSDs"},
			20: {rowKind, "Pools"},
			21: {Table, "Pools"},
			22: {Graph, "Requests by pool"},
			23: {Graph, "Pool usage"},
			24: {rowKind, "Monitors and managers"},
			25: {Timeline, "Monitors"},
			26: {Timeline, "Managers"},
			27: {Timeline, "OSD flags"},
			28: {rowKind, "Redundancy"},
			29: {rowKind, "Details of pools"},
			30: {Graph, "Guest IOPS"},
			31: {Tile, "Can write"},
			32: {Tile, "Throughput now"},
			33: {Tile, "IOPS now"},
			34: {Tile, "Slowest OSD"},
			35: {Table, "Sizes of OSDs"},
			36: {rowKind, "Placement groups"},
			37: {Tile, "Free for guests"},
			38: {Tile, "Full in"},
		},
		uidHA: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Worst guest"},
			3:  {Tile, "HA armed"},
			4:  {Tile, "HA master"},
			5:  {Tile, "Guests in error"},
			6:  {Tile, "Failovers now"},
			7:  {Tile, "Maintenance"},
			8:  {rowKind, "Selected time range"},
			9:  {Tile, "Fenced nodes"},
			10: {Tile, "Failovers"},
			11: {Tile, "Failed failovers"},
			12: {Tile, "Mean failover time"},
			13: {rowKind, "Nodes and offline guests"},
			14: {Table, "Guests that are down"},
			15: {rowKind, "History"},
			16: {Timeline, "Guests"},
			17: {Timeline, "Nodes"},
			18: {rowKind, "HA guests"},
			19: {Table, "HA guests"},
			20: {rowKind, "Forecast"},
			21: {Table, "If its node fails"},
			22: {rowKind, "Failovers"},
			23: {Graph, "Duration of failovers"},
			24: {Graph, "Fenced nodes and failovers"},
		},
		uidMigration: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Migrations"},
			3:  {Tile, "Without progress"},
			4:  {deleted, "Paused after migration"},
			5:  {rowKind, "Selected time range"},
			6:  {Tile, "Completed"},
			7:  {Tile, "Failed"},
			8:  {Tile, "Cancelled"},
			9:  {Tile, "Longest pause"},
			10: {rowKind, "Running and finished migrations"},
			11: {Table, "Running now"},
			12: {Graph, "Memory left to send"},
			13: {Graph, "Memory changed minus memory sent"},
			14: {Table, "Finished migrations"},
			15: {Graph, "Transfer rate"},
			16: {rowKind, "Progress in QEMU"},
			17: {deleted, "Target nodes"},
			18: {Graph, "Data sent"},
			19: {rowKind, "Changed memory"},
			20: {Table, "Passes over the memory"},
		},
		uidGuests: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Nodes online"},
			3:  {Tile, "Guests running"},
			4:  {Tile, "No backup job"},
			5:  {Tile, "Failed backups"},
			6:  {rowKind, "Nodes"},
			7:  {Table, "Nodes"},
			8:  {Graph, "CPU of nodes"},
			9:  {Graph, "Memory of nodes"},
			10: {rowKind, "Disks and pools"},
			11: {Table, "Disks"},
			12: {Table, "ZFS pools"},
			13: {Table, "Thin pools"},
			14: {Table, "RAID arrays"},
			15: {Graph, "Temperatures of nodes"},
			16: {rowKind, "Guests"},
			17: {Table, "Guests"},
			18: {Graph, "CPU of guests"},
			19: {Graph, "Memory of guests"},
			20: {Graph, "Network of guests"},
			21: {Graph, "Disks of guests"},
			22: {rowKind, "Storages and backups"},
			23: {Table, "Storages"},
			24: {Graph, "Use of storages"},
			25: {Table, "Guests without a backup"},
			26: {rowKind, "Replication and failed tasks"},
			27: {Table, "Replication"},
			28: {Graph, "Failed tasks"},
			29: {Tile, "Nodes down"},
			30: {rowKind, "Load"},
			31: {rowKind, "Traffic of guests"},
			32: {rowKind, "RAID and temperatures"},
			33: {Table, "Stored backups"},
			34: {rowKind, "File systems in VMs"},
			35: {Table, "File systems"},
			36: {Table, "VMs that are not seen"},
		},
		uidSelf: {
			1:  {rowKind, "Current state"},
			2:  {Tile, "Exporters down"},
			3:  {Tile, "Sources down"},
			4:  {Tile, "Collectors failed"},
			5:  {Tile, "Hanging request"},
			6:  {Tile, "Slowest scrape"},
			7:  {rowKind, "Exporters and data sources"},
			8:  {Timeline, "Exporters"},
			9:  {Timeline, "Data sources"},
			10: {Timeline, "Collectors"},
			11: {Table, "Versions"},
			12: {rowKind, "Resource usage"},
			13: {Graph, "Request errors"},
			14: {Graph, "Duration of collectors"},
			15: {Graph, "Memory"},
			16: {Graph, "CPU"},
			17: {Graph, "QEMU monitors"},
			18: {rowKind, "QEMU"},
			19: {rowKind, "Errors and versions"},
		},
	}
}
