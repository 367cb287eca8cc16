package promcheck

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/text/human"
)

// A cluster is a group of main targets (see target.isMain) that have the same value of the label "cluster".
type cluster []target

// nodeName returns the name of the node behind a target. If no metric has that name, it uses the short host name in the label "instance",
// as the alert rules do.
func (t target) nodeName() string {
	host, _, _ := strings.Cut((&url.URL{Host: t.instance}).Hostname(), ".")
	return cmp.Or(t.node, t.recordedNode, host)
}

func (c cluster) members() (nodes []string) {
	for _, t := range c {
		nodes = append(nodes, t.members...)
	}
	return distinct(nodes)
}

func (c cluster) scrapes(node string) bool {
	return slices.ContainsFunc(c, func(t target) bool { return t.nodeName() == node })
}

// names returns the distinct Proxmox VE cluster names that the targets report.
func (c cluster) names() (names []string) {
	for _, t := range c {
		if t.clusterName != "" {
			names = append(names, t.clusterName)
		}
	}
	return distinct(names)
}

// isSameCluster reports whether two groups of targets with different labels are parts of one real cluster. For that, they must report
// the same members, and at most one cluster name. They must also scrape different nodes: if both have a target for the same node name,
// they are two clusters that use the same names for their nodes.
func (c cluster) isSameCluster(other cluster) bool {
	overlap := slices.ContainsFunc(other, func(t target) bool { return c.scrapes(t.nodeName()) })
	haveSameMembers := len(c.members()) > 0 && slices.Equal(c.members(), other.members())
	haveDifferentNames := len(slices.Concat(c, other).names()) > 1
	return !overlap && haveSameMembers && !haveDifferentNames
}

// mixesClusters reports whether the targets belong to more than one real cluster: two of them have no member in common, or they report
// different cluster names.
func (c cluster) mixesClusters() bool {
	for _, a := range c {
		for _, b := range c {
			shareNode := slices.ContainsFunc(a.members, func(node string) bool { return slices.Contains(b.members, node) })
			if a.members != nil && b.members != nil && !shareNode {
				return true
			}
		}
	}
	return len(c.names()) > 1
}

// checkClusters groups the targets by their label "cluster". It checks those labels, and that each cluster has all its nodes and Ceph
// scraped.
func (s snapshot) checkClusters() []check.Item {
	clusters := map[string]cluster{}
	for _, t := range s.targets {
		if t.isMain() || s.isMisnamed(t) {
			clusters[t.cluster] = append(clusters[t.cluster], t)
		}
	}

	items := s.checkLabels(clusters)
	for _, label := range sortedKeys(clusters) {
		whole := clusters[label]
		for _, other := range sortedKeys(clusters) {
			// A node with a wrong label is reported by checkLabels. Count it here, so that it is not reported as missing too.
			if clusters[label].isSameCluster(clusters[other]) {
				whole = slices.Concat(whole, clusters[other])
			}
		}

		of := ""
		if len(clusters) > 1 && label != "" {
			of = " of " + label
		}
		if whole.hasRemote() {
			items = append(items, s.checkRemote(nodesItem+of, whole)...)
		} else {
			items = append(items, s.checkNodes(nodesItem+of, whole)...)
		}
		items = append(items, s.checkCephJob("Ceph job"+of, clusters[label]))
	}
	return items
}

// checkLabels checks that each real cluster has exactly one value of the label "cluster", and that other labels of the targets do no harm.
func (s snapshot) checkLabels(clusters map[string]cluster) (items []check.Item) {
	const (
		name   = "labels"
		repair = "set `labels: {cluster: NAME}` on all targets of Quorate, with one name for each cluster"
	)

	without := s.targetNames(func(t target) bool { return t.cluster == "" })
	needsNoLabel := s.core != nil && len(without) == len(s.targets) && !clusters[""].mixesClusters()
	if without != nil && !needsNoLabel {
		items = append(items, failed(name, "no label cluster on "+list(without), repair))
	}

	labels := slices.DeleteFunc(sortedKeys(clusters), func(label string) bool { return label == "" })
	for i, label := range labels {
		if clusters[label].mixesClusters() {
			items = append(items, failed(name, fmt.Sprintf("nodes of different clusters have the label cluster=%q", label), repair))
		}
		for _, other := range labels[i+1:] {
			if clusters[label].isSameCluster(clusters[other]) {
				items = append(items, failed(name, fmt.Sprintf("nodes of one cluster have the labels cluster=%q and cluster=%q", label, other), repair))
			}
		}
	}

	differing := s.targetNames(func(t target) bool {
		return slices.ContainsFunc(s.targets, func(main target) bool {
			labelsDiffer := main.cluster != "" && t.cluster != "" && main.cluster != t.cluster
			return main.isMain() && main.sameExporter(t) && labelsDiffer
		})
	})
	if differing != nil {
		items = append(items, failed(name, "the label cluster differs from that in the job "+s.names.NodeJob+" on "+list(differing), repair))
	}

	items = append(items, s.checkTargetLabels(name)...)
	if needsNoLabel {
		return orGood(items, name, "one cluster, which needs no label")
	}
	return orGood(items, name, "cluster: "+list(labels))
}

// checkTargetLabels reports labels of targets that replace those of the exporter. honor_labels prevents that. But the full set takes
// no label node even then, because that label would also be on series that are about no node.
func (s snapshot) checkTargetLabels(name string) (items []check.Item) {
	const honor = "set `honor_labels: true` in the job, or "
	repair := "remove this label from the targets and from relabel_configs"
	if s.hasCopiedCore() {
		repair = honor + repair
	}

	hasWrongNode := func(t target) bool {
		if s.core == nil {
			return t.Labels["node"] != ""
		}
		return slices.Contains(t.replaced, "node")
	}
	if with := s.targetNames(hasWrongNode); with != nil {
		items = append(items, failed(name, "a target label node makes alerts name the wrong node: "+list(with), repair))
	}

	for _, label := range []string{"hostname", "name", "id"} {
		if with := s.targetNames(func(t target) bool { return slices.Contains(t.replaced, label) }); with != nil {
			items = append(items, warning(name, "a target label "+label+" replaces the exporter's, so alerts and dashboards are wrong: "+list(with), repair))
		}
	}
	return items
}

// checkNodes checks that each member of the cluster has exactly one target. name is the name of the items.
func (s snapshot) checkNodes(name string, c cluster) (items []check.Item) {
	members := c.members()
	if len(members) == 0 {
		return []check.Item{unknown(name, "no target reports the nodes of the cluster", "repair the targets; if they are up, run `quorate check` on the machine of an exporter")}
	}

	var unidentified, seen, twice []string
	for _, t := range c {
		switch {
		case t.node == "" && !slices.Contains(members, t.nodeName()):
			unidentified = append(unidentified, t.instance)
		case t.node != "" && slices.Contains(seen, t.node):
			twice = append(twice, t.node)
		}
		seen = append(seen, t.node)
	}

	if twice != nil && !c.mixesClusters() {
		items = append(items, failed(name, "more than one target for "+list(twice), "keep one target for each node, and give each cluster its own label"))
	}

	missing := slices.DeleteFunc(slices.Clone(members), c.scrapes)
	switch {
	case len(missing) == 0:
	case unidentified == nil:
		repair := "add each node to the targets of the job " + s.names.NodeJob + ", and reload Prometheus"
		if s.usesBundle() {
			repair = "add each node to both jobs (`quorate bundle write --nodes`, then `quorate bundle prometheus`), and reload Prometheus"
		}
		items = append(items, failed(name, "no target for "+list(missing), repair))
	default:
		items = append(items, unknown(name, "no data from "+list(missing)+"; the node of "+list(unidentified)+" is unknown",
			"repair the targets, and check that each node has one"))
	}
	return orGood(items, name, human.Count(len(members), "node")+" with a target")
}

// checkCephJob checks that Ceph's metrics are scraped from each exporter of a cluster. Scraping none is fine if another target has these
// metrics, or if the cluster has no Ceph storage.
func (s snapshot) checkCephJob(name string, c cluster) check.Item {
	var without, storageTypes []string
	for _, main := range c {
		storageTypes = append(storageTypes, main.storageTypes...)
		if !slices.ContainsFunc(s.targets, func(t target) bool { return t.sameExporter(main) && t.collects(cephCollector) }) {
			without = append(without, main.instance)
		}
	}
	switch {
	case without == nil:
		return good(name, "each exporter is scraped for Ceph")
	case len(without) < len(c):
		return failed(name, "no job scrapes /ceph of "+list(without), "give the job for Ceph the same targets as the job "+s.names.NodeJob)
	case s.cephIn[c[0].cluster]:
		return good(name, "another target has the metrics of Ceph")
	case storageTypes != nil && !slices.Contains(storageTypes, "rbd") && !slices.Contains(storageTypes, "cephfs"):
		return good(name, "none, and the cluster has no Ceph storage")
	}
	return failed(name, "no job scrapes the metrics of Ceph, so no alert about Ceph can fire",
		"add a job with the same targets and `metrics_path: /ceph`; it does no harm in a cluster without Ceph")
}

const nodesItem = "nodes"

// IsAboutNodesOf reports whether an item says if the nodes of one of several clusters are read.
func IsAboutNodesOf(item check.Item, cluster string) bool {
	return item.Name == nodesItem+" of "+cluster
}
