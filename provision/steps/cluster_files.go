package steps

import (
	"errors"
	"io/fs"

	"github.com/quorate/quorate/internal/nodes"
)

// sharedFile returns a file of /etc/pve as a member has it, or "" if it does not exist.
func (o *Op) sharedFile(member, path string) (string, error) {
	text, err := nodes.ReadClusterFile(o.ctx, o.Nodes.Shell(member), path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return text, err
}

// replaceSharedFile replaces a file of /etc/pve on a member.
func (o *Op) replaceSharedFile(member, path, text string) error {
	return o.run(member, nodes.ReplaceClusterFile(path, []byte(text))...)
}

// readClusterFile is sharedFile on a node with quorum.
func (o *Op) readClusterFile(path string) (string, error) {
	m, err := o.cluster()
	if err != nil {
		return "", err
	}
	return o.sharedFile(m.Node, path)
}

// writeClusterFile is replaceSharedFile on a node with quorum.
func (o *Op) writeClusterFile(path string, data []byte) error {
	m, err := o.cluster()
	if err != nil {
		return err
	}
	return o.replaceSharedFile(m.Node, path, string(data))
}
