package install

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/wait"
)

const (
	targetsDir = pager.Dir + "/targets"
	// TargetsFile lists the exporters for Prometheus, which reads it again after a change.
	TargetsFile = targetsDir + "/nodes.json"
)

// A target is an entry of TargetsFile.
type target struct {
	Addresses []string          `json:"targets"` // always exactly one
	Labels    map[string]string `json:"labels"`
}

// newTarget returns the target of a node. It uses the IP address, because DNS may be down in an outage. The name of the node goes into the
// label instance, where the rules expect it.
func (c Config) newTarget(n Node) target {
	port := cmp.Or(n.Port, c.Exporter)
	labels := map[string]string{"cluster": c.Cluster, "instance": net.JoinHostPort(n.Name, strconv.Itoa(port))}
	if n.TLS {
		labels["__scheme__"] = "https"
	}
	return target{[]string{netip.AddrPortFrom(n.Addr, uint16(port)).String()}, labels}
}

func (t target) node() (name, port string) {
	name, port, _ = net.SplitHostPort(t.Labels["instance"]) // both are empty for an entry that Quorate did not write
	return name, port
}

type targets []target

// targets returns the content of TargetsFile for the pager on the node self.
func (c Config) targets(self Node) []byte {
	var all targets
	for _, n := range c.Nodes {
		all = append(all, c.newTarget(n))
	}
	// The user's cluster file need not list all nodes, and the Follower adds the other members to TargetsFile. Add them here too, or each
	// run of setup would remove them again.
	return all.withNewMembers(self.Name, c.Members).text()
}

func (all targets) text() []byte {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b target) int { return cmp.Compare(a.Labels["instance"], b.Labels["instance"]) })
	text, _ := json.MarshalIndent(sorted, "", "  ") // cannot fail for strings
	return append(text, '\n')
}

func (all targets) find(node string) (target, bool) {
	for _, t := range all {
		if name, _ := t.node(); name == node {
			return t, true
		}
	}
	return target{}, false
}

// withNewMembers adds a target for each member that has none, with the port and the scheme of the pager's own node self. It skips a member
// without an IP address; Proxmox VE lists none for a node that has not been online yet.
func (all targets) withNewMembers(self string, m pve.Members) targets {
	own, ok := all.find(self)
	if !ok {
		return all
	}
	_, port := own.node()
	for _, n := range m.Nodes {
		address, err := netip.ParseAddr(n.IP)
		if _, known := all.find(n.Name); known || err != nil {
			continue
		}
		labels := maps.Clone(own.Labels)
		labels["instance"] = net.JoinHostPort(n.Name, port)
		all = append(all, target{[]string{net.JoinHostPort(address.String(), port)}, labels})
	}
	return all
}

// follow returns the targets for the current members of the cluster. It changes the targets only if the pager's node is a member with
// quorum, because otherwise the list of members is not reliable. So a node that has left the cluster keeps its targets. If it lost them,
// all its alerts would end.
func (all targets) follow(m pve.Members) targets {
	_, hasOwnTarget := all.find(m.Node)
	selfIsMember, _ := m.Has(m.Node)
	isInQuorateCluster := m.Name != "" && m.Quorate && selfIsMember
	if !isInQuorateCluster || !hasOwnTarget {
		return all
	}
	var kept targets
	for _, t := range all {
		name, _ := t.node()
		if isMember, _ := m.Has(name); isMember {
			kept = append(kept, t)
		}
	}
	return kept.withNewMembers(m.Node, m)
}

// A Follower keeps a file of targets equal to the members of the cluster.
type Follower struct {
	File    string
	Members func() (pve.Members, error) // may hang
	Log     *slog.Logger
}

const followInterval = 10 * time.Second

// Run updates the file until ctx ends. While the members cannot be read, the file stays as it is.
func (f Follower) Run(ctx context.Context) {
	// A read of /etc/pve can hang. The Flight then starts no second read beside it.
	reading := source.NewFlight[pve.Members](source.NewStats("pmxcfs", nil), 0)
	problems := source.NewChangeLog(f.Log, "cannot update the list of nodes", "the list of nodes is updated again")
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, followInterval) {
		limited, cancel := context.WithTimeout(ctx, followInterval)
		m, err := reading.Do(limited, f.Members)
		cancel()
		if err == nil {
			err = f.update(m)
		}
		if ctx.Err() == nil {
			problems.Report(err)
		}
	}
}

// update rewrites the file if its targets do not match the members m.
func (f Follower) update(m pve.Members) error {
	text, err := os.ReadFile(f.File)
	if err != nil {
		return fmt.Errorf("%w: run `quorate setup`", err)
	}
	var old targets
	if err := json.Unmarshal(text, &old); err != nil {
		return fmt.Errorf("%s is damaged (%w): run `quorate setup`", f.File, err)
	}
	if len(old) == 0 {
		return fmt.Errorf("%s lists no node: run `quorate setup`", f.File)
	}

	now := old.follow(m)
	if slices.Equal(now.text(), old.text()) {
		return nil
	}

	var names []string
	for _, t := range now {
		name, _ := t.node()
		names = append(names, name)
	}
	f.Log.Info("the nodes of the cluster have changed", "nodes", names)
	return atomicfile.Write(f.File, now.text(), 0o644)
}
