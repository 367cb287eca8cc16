package runner

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A MembersReader reads the members of the cluster as this node sees them, within a time limit.
type MembersReader func(ctx context.Context, limit time.Duration) (pve.Members, error)

// OwnNode returns the name of the node on which this program runs. It returns "" on another machine, and on a node that is not in names or
// not in the cluster clusterName. The cluster is checked because a node of another cluster can have the same name.
func OwnNode(ctx context.Context, localMembers MembersReader, clusterName string, names []string) string {
	m, isNode := ThisNode(ctx, localMembers)
	isOtherCluster := m.Name != clusterName && !m.NameOnly
	if !isNode || isOtherCluster || !slices.Contains(names, m.Node) {
		return ""
	}
	return m.Node
}

// LocalMembers are the members of the cluster as this node sees them.
type LocalMembers struct {
	pve.Members
	NameOnly bool // pmxcfs is stopped or hangs, so only Node is known, from the host name
}

// ThisNode returns the node on which this program runs. isNode is false on another machine.
func ThisNode(ctx context.Context, localMembers MembersReader) (m LocalMembers, isNode bool) {
	members, err := localMembers(ctx, 3*time.Second)
	if err == nil {
		return LocalMembers{Members: members}, true
	}
	// The members cannot be read. If the data directory of pmxcfs exists, this is still a node, whose pmxcfs is stopped or hangs.
	if _, err := os.Stat("/var/lib/pve-cluster"); errors.Is(err, fs.ErrNotExist) {
		return m, false
	}

	host, _ := os.Hostname() // after an error, the name is "", which matches no node
	m.Node, _, _ = strings.Cut(host, ".")
	m.NameOnly = true
	return m, true
}
