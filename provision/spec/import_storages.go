package spec

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// storages describes the storages, except those of the installer.
func (i *importer) storages() {
	for _, f := range i.inventory.Storages.Or(nil) {
		if IsOfInstaller(f) {
			i.omitChangesOfLocal(f)
			continue
		}
		if _, isSupported := storageTypes[f.Type]; !isSupported {
			i.omit("storage %s of type %s: on a new cluster, create what it uses by hand, and run `%s` before apply", f.ID, f.Type, addCommand(f))
			continue
		}

		s := Storage{ID: f.ID, Type: f.Type, Content: slices.Sorted(slices.Values(f.Content)), Prune: toPrune(f.Prune)}
		// A content type of a later release must not cost the file the whole storage.
		unlisted := pve.Content(f.Content).Unlisted()
		if len(unlisted) < len(s.Content) {
			s.Content = slices.DeleteFunc(s.Content, func(word string) bool { return slices.Contains(unlisted, word) })
		}
		// Proxmox VE keeps the names of removed nodes in the node list of a storage.
		isRemoved := func(node string) bool { return !slices.Contains(i.c.NodeNames(), node) }
		s.Nodes = slices.DeleteFunc(slices.Sorted(slices.Values(f.Nodes)), isRemoved)
		if len(f.Nodes) > 0 && len(s.Nodes) == 0 {
			i.omit("storage %s: its nodes are not in the cluster any more", f.ID)
			continue
		}
		if i.isExternalCeph(f) {
			i.omit("storage %s: it is on another Ceph cluster", f.ID)
			continue
		}

		switch f.Type {
		case StorageRBD:
			s.Pool = cmp.Or(f.Pool, "rbd")
			s.KRBD = f.KRBD.V
			if f.DataPool != "" { // erasure-coded: Proxmox VE has NAME-metadata and NAME-data, and the file has NAME
				s.Pool = strings.TrimSuffix(s.Pool, "-metadata")
			}
		case StorageCephFS:
			s.Filesystem = f.Filesystem
			if fs := i.c.Spec.Ceph.Filesystems; len(fs) == 1 {
				setIfZero(&s.Filesystem, fs[0].Name)
			}
		case StoragePBS:
			s.Server = f.Server
			s.Datastore = f.Datastore
			s.Namespace = f.Namespace
			s.Username = f.Username
			s.Fingerprint = f.Fingerprint
			s.Password = SecretEnv("PBS_PASSWORD")
		case StorageNFS:
			s.Server = f.Server
			s.Export = f.Export
			s.Options = f.Options
		case StorageDir:
			s.Path = f.Path
			s.Shared = f.Shared.V
		}

		if why := i.trial(func(spec *Spec) { spec.Storage = []Storage{s} }).about("spec.storage", 0); why != "" {
			i.omit("storage %s of type %s: %s", f.ID, f.Type, why)
			continue
		}
		i.c.Spec.Storage = append(i.c.Spec.Storage, s)

		if unlisted != nil {
			i.omit("content types of storage %s: %s", f.ID, strings.Join(unlisted, ", "))
		}
		if f.Disabled.V {
			i.omit("storage %s: it is in the file, but it stays disabled", f.ID)
		}
		if f.Type == StorageRBD && f.Namespace != "" {
			i.omit("namespace of storage %s: %s", f.ID, f.Namespace)
		}
		for _, key := range sortedKeys(f.Rest) {
			if key != "digest" && key != "monhost" && key != "priority" {
				i.omit("%s of storage %s", key, f.ID)
			}
		}
	}
}

// omitChangesOfLocal names the settings of the storage local that a new installation does not have.
func (i *importer) omitChangesOfLocal(f pve.Storage) {
	if f.ID != "local" {
		return
	}

	// These are the content types of the installer, and those of a node whose storage.cfg lacks the entry.
	usual := []string{"", "backup,iso,vztmpl", "backup,import,iso,vztmpl", "backup,images,iso,rootdir,snippets,vztmpl"}
	if content := strings.Join(slices.Sorted(slices.Values(f.Content)), ","); !slices.Contains(usual, content) {
		i.omit("the content types of storage local: %s", content)
	}
	if toPrune(f.Prune) != (Prune{}) {
		i.omit("the retention of storage local: %s", f.Prune)
	}
}

// IsOfInstaller returns whether each new installation with the same file system has a storage.
func IsOfInstaller(f pve.Storage) bool {
	switch f.ID {
	case "local-lvm":
		return f.Location() == "pve/data"
	case "local-zfs":
		return f.Location() == "rpool/data"
	case "local-btrfs":
		return f.Location() == "/var/lib/pve/local-btrfs"
	}
	return f.ID == "local"
}

// addCommand returns the command that adds a storage. It has the settings only of the local types, because others can include secrets.
func addCommand(f pve.Storage) string {
	command := "pvesm add " + f.Type + " " + f.ID
	if !slices.Contains([]string{"zfspool", "lvmthin", "lvm", "btrfs"}, f.Type) {
		return command + " …"
	}

	options := pve.Properties(f.Rest).With(pve.Properties{
		"pool":    f.Pool,
		"path":    f.Path,
		"content": strings.Join(slices.Sorted(slices.Values(f.Content)), ","),
		"nodes":   strings.Join(slices.Sorted(slices.Values(f.Nodes)), ","),
	})
	if f.Shared.V {
		options["shared"] = "1"
	}
	if f.Disabled.V {
		options["disable"] = "1"
	}
	for _, key := range sortedKeys(options) {
		if options[key] != "" && key != "digest" && key != "priority" {
			command += " --" + key + " " + shellquote.Word(options[key])
		}
	}
	return command
}

// isExternalCeph returns whether a storage is on another Ceph cluster: it has monhost, and none of these monitors is a node. monhost alone
// is not enough, because old versions of Proxmox VE also set it for the cluster's own Ceph.
func (i *importer) isExternalCeph(f pve.Storage) bool {
	monitors := pve.ParseList(f.Rest["monhost"])
	for _, n := range i.c.Spec.Nodes {
		own := []string{n.Name, n.Management.String()}
		for _, nic := range n.NICs {
			own = append(own, nic.Address.String())
		}
		for _, monitor := range monitors {
			host, _, err := net.SplitHostPort(monitor)
			if err != nil { // without a port
				host = strings.Trim(monitor, "[]")
			}
			if slices.Contains(own, host) {
				return false
			}
		}
	}
	return len(monitors) > 0
}

// toPrune converts the property prune-backups of a storage or a backup job.
func toPrune(p pve.Properties) (out Prune) {
	for key, field := range out.Properties() {
		*field, _ = strconv.Atoi(p[key])
	}
	return out
}

// CanDescribeStorage returns whether the cluster file c can have an entry for a storage.
func (c *Cluster) CanDescribeStorage(f pve.Storage) bool {
	_, isSupported := storageTypes[f.Type]
	return isSupported && !(&importer{c: c}).isExternalCeph(f)
}
