package collector

import "github.com/quorate/quorate/internal/source/hardware"

var rootFailed = NewGauge("quorate_root_filesystem_failed",
	"1 if the root file system is read-only or has errors, else 0. A full one has 0. Read every 10 s. "+
		"Absent unless it is ext4, XFS, ZFS or Btrfs.", "node")

// addRoot adds the state of the root file system, if it is known.
func (m *Metrics) addRoot(node string, state hardware.RootState) {
	if state != hardware.RootUnknown {
		m.Add(rootFailed, boolean(state == hardware.RootFailed), node)
	}
}

// failedRoots returns the exporter's node if its root file system has failed.
func (f MetricSet) failedRoots() (nodes []string) {
	for root, failed := range f.Each(rootFailed.Name) {
		if failed == 1 {
			nodes = append(nodes, root.Label("node"))
		}
	}
	return nodes
}
