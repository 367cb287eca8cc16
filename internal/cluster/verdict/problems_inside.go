package verdict

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// FileSystemSeverity rates a file system of a VM. It returns "" if its use is normal.
func FileSystemSeverity(s cluster.State, g pve.Guest, f pve.FileSystem) cluster.Severity {
	switch o := cluster.FileSystemObject(g, f); {
	case s.IsAboveLimit(cluster.VMDiskFull, o, f.Share()):
		return cluster.Critical
	case s.IsAboveLimit(cluster.VMDiskNearFull, o, f.Share()):
		return cluster.Warning
	}
	return ""
}
