package build

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Hosts returns the step that writes the management addresses of all nodes to /etc/hosts. This is needed because a node cannot join if its
// own name has the address 127.0.1.1, and because the cluster must not depend on DNS.
func Hosts(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "hosts",
		Title:  "names of all nodes in /etc/hosts",
		Spread: -1,
		Plan:   e.PlanEach(e.Names(), planHosts),
	}
}

func planHosts(o *op.Op, node string) ([]engine.Change, error) {
	// With `hosts: new` in the cluster file, /etc/hosts is not changed on a node that has joined the cluster.
	if o.Want().PVE.Hosts == spec.HostsOfNewNodes {
		if m, err := o.ClusterAt(node); err != nil || m.Name == o.Name() {
			return nil, err
		}
	}

	path := "/nodes/" + node + "/hosts"
	is, err := op.Read[nodes.Hosts](o, node, path)
	if err != nil {
		return nil, err
	}
	text := withHosts(is.Data, o.Want().Nodes)
	if text == is.Data {
		return nil, nil
	}

	added := linesNotIn(text, is.Data)
	removed := linesNotIn(is.Data, text)
	var parts []string
	if len(added) > 0 {
		parts = append(parts, "add "+strings.Join(added, ", "))
	}
	if len(removed) > 0 {
		parts = append(parts, "remove "+strings.Join(removed, ", "))
	}

	return []engine.Change{{
		Node: node, Text: "change /etc/hosts: " + strings.Join(parts, "; "), Path: "/etc/hosts", Action: engine.Update,
		From: strings.Join(removed, "\n"), To: strings.Join(added, "\n"),
		Do: o.Do(func(o *op.Op) error {
			if err := o.Keep(node+"-hosts", is.Data); err != nil {
				return err
			}
			return o.Send(node, "POST", path, pve.Params{"data": text, "digest": is.Digest})
		}),
	}}, nil
}

// linesNotIn returns the lines of a that b does not have.
func linesNotIn(a, b string) []string {
	other := strings.Split(b, "\n")
	return slices.DeleteFunc(strings.Split(a, "\n"), func(l string) bool { return slices.Contains(other, l) })
}

// withHosts returns the text of /etc/hosts in which the name of each node has its management address. If a line gives this name another
// address of the same family, the name is removed from that line. Fully qualified names of the node, such as pve1.example.com, move to the
// line with the management address. Other names and comments stay.
func withHosts(text string, want []spec.Node) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for _, n := range want {
		lines = withHost(lines, n)
	}
	return strings.Join(lines, "\n") + "\n"
}

// withHost does the work of withHosts for one node.
func withHost(lines []string, n spec.Node) []string {
	var kept []string      // the lines of the result
	var fullNames []string // fully qualified names of the node, from the lines with a wrong address
	own := -1              // index in kept of the first line with the address of the node
	for _, line := range lines {
		entry, comment, commented := strings.Cut(line, "#")
		words := strings.Fields(entry)
		if len(words) < 2 || !nodes.ContainsHostName(words[1:], n.Name) {
			kept = append(kept, line)
			continue
		}

		addr, err := netip.ParseAddr(words[0])
		if addr == n.Management && own < 0 {
			own = len(kept)
		}
		isOtherFamily := err == nil && addr.Is4() != n.Management.Is4()
		if addr == n.Management || isOtherFamily {
			kept = append(kept, line)
			continue
		}

		// The line gives the node a wrong address. It keeps only its other names, and is removed if it has none.
		var otherNames []string
		for _, name := range words[1:] {
			if nodes.IsFullNameOf(name, n.Name) {
				fullNames = append(fullNames, name)
			} else if !strings.EqualFold(name, n.Name) {
				otherNames = append(otherNames, name)
			}
		}
		if len(otherNames) == 0 {
			continue
		}
		line = words[0] + " " + strings.Join(otherNames, " ")
		if commented {
			line += " #" + comment
		}
		kept = append(kept, line)
	}

	if own < 0 {
		own = len(kept)
		kept = append(kept, n.Management.String()+" "+n.Name)
	}
	if len(fullNames) > 0 { // the fully qualified name must be the first name of the line
		words := slices.Insert(strings.Fields(kept[own]), 1, fullNames...)
		kept[own] = strings.Join(words, " ")
	}
	return kept
}
