package nodes

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Commands that read the whole configuration of a node or of Ceph.

// CephConfigFile exists on nodes with Ceph, and on its clients.
const CephConfigFile = "/etc/ceph/ceph.conf"

// NoteBackup returns the commands to record when the configuration was backed up. They write the time to pve.BackupNote in /etc/pve.
func NoteBackup(at time.Time) []Command {
	return ReplaceClusterFile(pve.DefaultFilesRoot+"/"+pve.BackupNote, []byte(strconv.FormatInt(at.Unix(), 10)+"\n"))
}

// PackNodeFiles returns a command that prints a compressed tar archive of /etc (without /etc/pve), the SSH files of root, and the crontabs.
func PackNodeFiles() Command {
	return pack("--one-file-system", "--exclude=etc/udev/hwdb.bin", "etc", "root/.ssh", "var/spool/cron/crontabs")
}

// PackClusterFiles returns a command that prints a compressed tar archive of /etc/pve, without locks and without the status files of
// daemons.
func PackClusterFiles() Command {
	return pack("--exclude=etc/pve/.*", "--exclude=etc/pve/priv/lock", "--exclude=etc/pve/ha/manager_status", "--exclude=etc/pve/nodes/*/lrm_status", "etc/pve")
}

// pack returns a command that prints a compressed tar archive. Paths in args are relative to /. Files that cannot be read only cause a
// warning.
func pack(args ...string) Command {
	return Query(append([]string{"tar", "--create", "--gzip", "--ignore-failed-read", "--directory=/"}, args...)...)
}

// NodeInventory returns commands that describe a machine. The key is the name of the file in which to save the output.
func NodeInventory() map[string]Command {
	return map[string]Command{
		"versions":       Query("pveversion", "--verbose"),
		"packages":       Query("dpkg-query", "--show"),
		"disks.json":     Query("lsblk", "--json", "--bytes", "--output", "NAME,SIZE,TYPE,FSTYPE,MOUNTPOINT,MODEL,SERIAL,UUID"),
		"addresses.json": Query("ip", "-json", "address"),
	}
}

// CephKeysFile is the file of CephInventory that has the secret keys.
const CephKeysFile = "keyring"

// CephOptionsFile is the entry of CephInventory with the options that the monitors store.
const CephOptionsFile = "config.json"

// CephInventory returns commands that describe Ceph. The key is the name of the file in which to save the output. "crushmap" and "monmap"
// are binary maps for crushtool(8) and ceph-mon(8).
func CephInventory() map[string]Command {
	return map[string]Command{
		CephOptionsFile: Query("ceph", "config", "dump", "--format=json-pretty"),
		"osd-tree":      Query("ceph", "osd", "tree"),
		"osd-dump.json": Query("ceph", "osd", "dump", "--format=json-pretty"),
		"crushmap":      Query("ceph", "osd", "getcrushmap"),
		"crush.json":    Query("ceph", "osd", "crush", "dump"),
		"monmap":        Query("ceph", "mon", "getmap"),
		"mons":          Query("ceph", "mon", "dump"),
		CephKeysFile:    Query("ceph", "auth", "export"),
		"versions.json": Query("ceph", "versions"),
	}
}
