package build

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// nodeLinks returns the corosync links of a node by their number, in the form of the API: ADDRESS or ADDRESS,priority=N.
func nodeLinks(e *op.Env, n spec.Node) map[int]string {
	out := map[int]string{}
	for _, l := range e.Spec.Links() {
		if a := n.LinkAddress(l); a.IsValid() {
			out[l.Number] = a.String()
			if l.Priority > 0 {
				out[l.Number] += fmt.Sprintf(",priority=%d", l.Priority)
			}
		}
	}
	return out
}

// addLinks adds the links of a node to the parameters of a request.
func addLinks(p pve.Params, links map[int]string) pve.Params {
	for i, l := range links {
		p[fmt.Sprintf("link%d", i)] = l
	}
	return p
}

// linkText describes the links of a node in a plan.
func linkText(links map[int]string) string {
	var parts []string
	for _, i := range slices.Sorted(maps.Keys(links)) {
		parts = append(parts, fmt.Sprintf("link%d %s", i, links[i]))
	}
	return strings.Join(parts, "; ")
}

// differentLinks returns a forbidden change if the corosync links of a member differ from the cluster file. have are its links in
// corosync.conf. Links that are not in the cluster file are ignored, and so are links that have a host name instead of an address.
func differentLinks(e *op.Env, n spec.Node, have map[int]string) []engine.Change {
	want := map[int]string{}
	same := true
	for _, l := range e.Spec.Links() {
		addr := n.LinkAddress(l)
		want[l.Number] = addr.String()
		if l.Network == "" || !addr.IsValid() {
			continue
		}
		is, err := netip.ParseAddr(have[l.Number])
		hasOtherAddress := err == nil && is != addr
		if have[l.Number] == "" || hasOtherAddress {
			same = false
		}
	}

	if same || len(have) == 0 {
		return nil
	}
	return []engine.Change{{
		Node: n.Name, Path: "member/" + n.Name + "/links", From: linkText(have), To: linkText(want), Action: engine.Forbidden,
		Text: "change the corosync links " + fromTo(linkText(have), linkText(want)),
		Note: "apply does not change the links of a running cluster; " +
			"edit /etc/pve/corosync.conf by hand and increase config_version, or correct the file",
	}}
}
