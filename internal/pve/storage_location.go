package pve

import (
	"path"
	"slices"
	"strings"
)

// IsFor reports whether the node list of the storage allows it on a node.
func (s Storage) IsFor(node string) bool { return len(s.Nodes) == 0 || slices.Contains(s.Nodes, node) }

// IsOnLocalDisks reports whether the storage is known to use the disks of each node itself. That excludes the types of other vendors, and
// LVM on a volume of another storage.
func (s Storage) IsOnLocalDisks() bool {
	return slices.Contains([]string{"dir", "btrfs", "lvm", "lvmthin", "zfspool"}, s.Type) && !s.IsShared() && s.Rest["base"] == ""
}

// Location returns where the data of the storage is: "/mnt/data", "pve/data", or "nas /export".
func (s Storage) Location() string {
	switch s.Type {
	case "dir", "btrfs":
		return path.Clean(s.Path)
	case "lvm", "lvmthin":
		return path.Join(s.Rest["vgname"], s.Rest["thinpool"])
	}

	parts := []string{
		s.Server, s.Rest["portal"], s.Rest["monhost"],
		s.Export, s.Datastore, s.Pool, s.Filesystem, s.Rest["share"], s.Rest["target"], s.Rest["volume"],
		s.Namespace, s.Rest["subdir"],
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}
