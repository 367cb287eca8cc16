package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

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
