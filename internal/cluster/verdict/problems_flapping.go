package verdict

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// flappingProblems returns a problem for each node whose OSDs go down again and again. It lasts while they are up for a moment.
func flappingProblems(s cluster.State) (all []cluster.Problem) {
	byNode := map[string][]string{}
	for _, o := range s.Ceph.OSDs {
		if slices.Contains(s.Ceph.Flapping, o.ID) {
			byNode[o.Node] = append(byNode[o.Node], pve.OSDID(o.ID).String())
		}
	}

	for _, node := range slices.SortedFunc(maps.Keys(byNode), human.CompareNames) {
		osds := byNode[node]
		slices.SortFunc(osds, human.CompareNames)

		p := cluster.Problem{Code: cluster.CephOSDFlapping, Severity: cluster.Warning, Subject: cmp.Or(node, "Ceph"), OtherSubjects: osds}
		p.Cause = cmp.Or(causeOn(s, node), networkCauseOn(s, node, bothCephNetworks))
		p.Text = strings.Join(osds, ", ")
		if node != "" {
			p.Text += " on " + node
		}
		p.Text += " went down again and again"
		all = append(all, p)
	}
	return all
}
