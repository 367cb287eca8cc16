package op

import "github.com/quorate/quorate/internal/nodes"

// ReplaceSharedFile replaces a file of /etc/pve on a member.
func (o *Op) ReplaceSharedFile(member, path, text string) error {
	return o.Run(member, nodes.ReplaceClusterFile(path, []byte(text))...)
}

// ReadClusterFile is ReadFile on a node with quorum.
func (o *Op) ReadClusterFile(path string) (string, error) {
	m, err := o.Cluster()
	if err != nil {
		return "", err
	}
	return o.ReadFile(m.Node, path)
}

// WriteClusterFile is ReplaceSharedFile on a node with quorum.
func (o *Op) WriteClusterFile(path string, data []byte) error {
	m, err := o.Cluster()
	if err != nil {
		return err
	}
	return o.ReplaceSharedFile(m.Node, path, string(data))
}
