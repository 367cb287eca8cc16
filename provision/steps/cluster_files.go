package steps

import "github.com/quorate/quorate/internal/nodes"

// replaceSharedFile replaces a file of /etc/pve on a member.
func (o *Op) replaceSharedFile(member, path, text string) error {
	return o.run(member, nodes.ReplaceClusterFile(path, []byte(text))...)
}

// readClusterFile is readFile on a node with quorum.
func (o *Op) readClusterFile(path string) (string, error) {
	m, err := o.cluster()
	if err != nil {
		return "", err
	}
	return o.readFile(m.Node, path)
}

// writeClusterFile is replaceSharedFile on a node with quorum.
func (o *Op) writeClusterFile(path string, data []byte) error {
	m, err := o.cluster()
	if err != nil {
		return err
	}
	return o.replaceSharedFile(m.Node, path, string(data))
}
