// Package guestproc finds the VMs and containers that have a process on this node, without asking a daemon of Proxmox VE.
//
// The process of each guest listens on a Unix socket, which leaves the kernel's table when the process ends. Reading that table needs no
// privileges, and cannot hang on a guest or a storage. Proxmox VE finds its containers in the same way (PVE::LXC::list_active_containers).
package guestproc

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

const (
	socketTable = "proc/net/unix"
	// listeningFlags is the column Flags of a socket that accepts connections.
	listeningFlags = "00010000"
	// pmxcfsSocket is the socket of the cluster file system. libqb can pad the name with zero bytes, which the table shows as @.
	pmxcfsSocket = "@pve2"
)

var (
	vmSocket        = lazyregexp.New(`^(?:/var)?/run/qemu-server/(\d{1,9})\.qmp$`)
	containerSocket = lazyregexp.New(`^@/var/lib/lxc/(\d{1,9})/command$`)
)

// Read returns the guests that have a process. root is the file system, from "/".
//
// The result is nil if the processes are unknown. Each network namespace has its own table, so an exporter in a container sees no guests.
// Only a table with the socket of pmxcfs is known to be that of the node.
func Read(root fs.FS) (map[pve.GuestID]bool, error) {
	var paths []string
	// The table is not a snapshot: a read can skip a line if another socket closes at that moment. So a guest is off only if two reads lack it.
	for range 2 {
		table, err := fs.ReadFile(root, socketTable)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("list the Unix sockets (the exporter needs access to /proc/net): %w", err)
		}
		paths = append(paths, listeningPaths(string(table))...)
	}

	isOfNode := false
	guests := map[pve.GuestID]bool{}
	for _, path := range paths {
		if strings.TrimRight(path, "@") == pmxcfsSocket {
			isOfNode = true
		}
		if found := vmSocket.FindStringSubmatch(path); found != nil {
			guests[pve.GuestIDOfKind(pve.KindVM, found[1])] = true
		}
		if found := containerSocket.FindStringSubmatch(path); found != nil {
			guests[pve.GuestIDOfKind(pve.KindContainer, found[1])] = true
		}
	}

	if !isOfNode {
		return nil, nil
	}
	return guests, nil
}

// listeningPaths returns the addresses of the listening sockets. The columns are Num, RefCount, Protocol, Flags, Type, St, Inode and Path.
func listeningPaths(table string) (paths []string) {
	for line := range strings.Lines(table) {
		if columns := strings.Fields(line); len(columns) == 8 && columns[3] == listeningFlags {
			paths = append(paths, columns[7])
		}
	}
	return paths
}
