package prom

import "slices"

// absenceMatchers select the warnings about the whole cluster that fire while a node is off: for its vote, its copies of Ceph's data, its
// flag noout, its standby MDS, and a chassis or rack in which it is alone. Only CephHealthWarning has the label "name".
//
// A second fault is still sent, because it has a critical alert, or one that names its node. The label "subject" leaves out the user's
// own alerts of the same names. The condition on "node" records in Alertmanager which node the silence belongs to.
func absenceMatchers(node string) []matcher {
	isEqual := false
	return []matcher{
		{Name: "node", Value: node, IsEqual: &isEqual},
		{Name: "severity", Value: "warning"},
		{Name: "subject", Value: "quorum|ceph", IsRegex: true},
		{Name: "alertname", Value: "ClusterQuorumAtRisk|CephPGsDegraded|CephHealthWarning", IsRegex: true},
		{Name: "name", Value: "|OSD_FLAGS|MDS_INSUFFICIENT_STANDBY|OSD_(CHASSIS|RACK)_DOWN", IsRegex: true},
	}
}

// cutAbsence reports whether the matchers include the absenceMatchers of a node. If so, it replaces these with the matcher for that node,
// so that mergeSilences can join both silences of the node.
func cutAbsence(matchers []matcher) (rest []matcher, found bool) {
	i := slices.IndexFunc(matchers, func(m matcher) bool { return m.Name == "node" && m.isNegated() })
	if i < 0 {
		return matchers, false
	}
	node := matchers[i].Value

	if rest, found = cutMatchers(matchers, absenceMatchers(node)); !found {
		return matchers, false
	}
	return append(rest, matcher{Name: "node", Value: node}), true
}
