package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// describesCluster reports whether a file counts as a cluster file. It does not count if it is missing, is empty, or is the unchanged
// template of `provision init`. An empty file occurs with `quorate provision import > cluster.yaml`, because the shell creates the file
// before it runs the command.
func describesCluster(name string) bool {
	info, err := os.Stat(name)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	template := spec.Starter()
	if info.Size() != int64(len(template)) {
		return info.Size() > 0
	}
	text, err := os.ReadFile(name)
	return err != nil || !bytes.Equal(text, template)
}

// checkFileIsOfThisNode fails if this machine is a node of another cluster than the one in a file that the user has not named. A command
// such as `quorate shutdown` could mean either. Two clusters can have the same name, so the addresses count too.
func checkFileIsOfThisNode(ctx context.Context, file *spec.Cluster, read runner.MembersReader) error {
	own, isNode := runner.ThisNode(ctx, read)
	isStandalone := own.Name == "" && !own.NameOnly
	if !isNode || isStandalone {
		return nil
	}

	isThisNode := func(n spec.Node) bool { return n.Name == own.Node }
	isMember := func(n spec.Node) bool {
		return slices.ContainsFunc(own.Nodes, func(m pve.Member) bool { return hasAddress(n, m.IP) })
	}
	switch {
	case own.NameOnly && slices.ContainsFunc(file.Spec.Nodes, isThisNode): // without pve-cluster, only the name of the node is known
		return nil
	case own.Name == file.Metadata.Name && slices.ContainsFunc(file.Spec.Nodes, isMember):
		return nil
	}
	return fmt.Errorf("%s in this directory describes cluster %s, with %s at %s, but this node belongs to another cluster\n"+
		"for the cluster in the file, add -f %[1]s; for the cluster of this node, run the command in another directory",
		defaultFile, file.Metadata.Name, file.Spec.Nodes[0].Name, file.Spec.Nodes[0].Management)
}

// hasAddress reports whether the file gives a node this address. Proxmox VE lists a member with the address of its host name, which can be
// in any of its networks.
func hasAddress(n spec.Node, address string) bool {
	for _, nic := range n.NICs {
		if nic.Address.String() == address {
			return true
		}
	}
	return n.Management.String() == address
}

// useLoginOfNode replaces the logins in a cluster file with the login of root on this node. noSecret is the error that says why the
// logins of the file cannot be used.
//
// The login of root must not be used on another cluster. So if this machine is not a node of the cluster in the file, useLoginOfNode
// returns noSecret with a hint.
func useLoginOfNode(ctx context.Context, file *spec.Cluster, read provision.ClusterFile, stateDir string, noSecret error) error {
	own, err := provision.FileFromCluster(ctx, read, stateDir)
	other := "to connect without it, use --host NODE"
	switch {
	case err != nil: // this machine is not a node
	case own.Metadata.Name == file.Metadata.Name:
		file.Spec.Access = own.Spec.Access
		return nil
	default:
		other = fmt.Sprintf("for %s, the cluster of this node, use --host %s or another directory", own.Metadata.Name, own.Spec.Nodes[0].Name)
	}
	return fmt.Errorf("%w\nthe command uses %s in this directory, which describes cluster %s; %s", noSecret, defaultFile, file.Metadata.Name, other)
}
