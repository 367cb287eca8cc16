package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// ReadHARules are the HA rules of the cluster. Proxmox VE 8 has groups instead, which are returned as rules.
func ReadHARules(ctx context.Context, c *operation.Cluster, reader string) ([]pve.HARule, error) {
	api := c.Nodes.API(reader)
	rules, err := pve.HARules().List(ctx, api)
	if !pve.IsKind(err, pve.NotImplemented) {
		return rules, err
	}
	groups, err := pve.HAGroups().ByName(ctx, api)
	if err != nil {
		return nil, err
	}
	resources, err := pve.HAResources().List(ctx, api)
	for _, r := range resources {
		if g, ok := groups[r.Group]; ok {
			rules = append(rules, pve.HARule{
				Name:      g.Name,
				Type:      "node-affinity",
				Resources: pve.List{r.SID},
				Nodes:     g.Nodes,
				Strict:    g.Restricted,
			})
		}
	}
	return rules, err
}

// forbidden says why the HA rules do not allow a guest on a node, "" if they do. The HA manager ignores a request to move it there, or
// moves it back.
func forbidden(rules []pve.HARule, s cluster.State, sid, node string) string {
	rules = slices.DeleteFunc(slices.Clone(rules), func(r pve.HARule) bool { return r.Disabled.V })
	together := []string{sid} // these guests move together
	for i := 0; i < len(together); i++ {
		for _, r := range rules {
			if r.Type == "resource-affinity" && r.Affinity == "positive" && slices.Contains(r.Resources, together[i]) {
				for _, other := range r.Resources {
					if !slices.Contains(together, other) {
						together = append(together, other)
					}
				}
			}
		}
	}
	for _, moved := range together {
		for _, r := range rules {
			if !slices.Contains(r.Resources, moved) {
				continue
			}
			_, listed := r.Nodes[node]
			switch {
			case r.Avoids() && listed:
				return fmt.Sprintf("the HA rule %s keeps %s away from %s", r.Name, s.NamedGuest(moved), node)
			case r.Type == "node-affinity" && !r.Avoids() && r.Strict.V && !listed:
				return fmt.Sprintf("the HA rule %s allows %s only on %s", r.Name,
					s.NamedGuest(moved), strings.Join(slices.Sorted(maps.Keys(r.Nodes)), ", "))
			case r.Type == "resource-affinity" && r.Affinity == "negative":
				for _, other := range r.Resources {
					v, _ := s.HA.Service(other)
					if other != moved && v.Node == node && v.State != pve.HAServiceStopped && !slices.Contains(together, other) {
						return fmt.Sprintf("the HA rule %s keeps %s apart from %s, which is on %s",
							r.Name, s.NamedGuest(moved), s.NamedGuest(other), node)
					}
				}
			}
		}
	}
	return ""
}

// Pinned says why the HA rules allow a guest on no other node, "" if there is one.
func Pinned(rules []pve.HARule, s cluster.State, g pve.Guest) string {
	var reasons []string
	for _, n := range s.Nodes {
		if n.Name == g.Node || !n.Usable() {
			continue
		}
		why := forbidden(rules, s, g.SID(), n.Name)
		if why == "" {
			return ""
		}
		if !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	return strings.Join(reasons, "; ")
}
