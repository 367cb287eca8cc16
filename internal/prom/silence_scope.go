package prom

import (
	"regexp"
	"slices"

	"github.com/quorate/quorate/docs/runbooks"
)

// WithAbsence completes a selector for an Alertmanager that gets the alerts of the core: that of a whole node then has Absence.
//
// The core warns of the effects of a node's absence; in the full set of a pager, the node's alert inhibits them. These warnings name
// no node, so only the label "cluster" keeps a silence from hiding those of another cluster.
func (s Selector) WithAbsence() Selector {
	namesOnlyCluster := len(s.Labels) == 1 && s.Labels["cluster"] != ""
	s.Absence = s.Node != "" && s.Alert == "" && s.Guest == 0 && namesOnlyCluster
	return s
}

// accepts reports whether the value of a label meets the condition. A label that is absent has the value "".
func (m matcher) accepts(value string) bool {
	isEqual := value == m.Value
	if m.IsRegex {
		isEqual, _ = regexp.MatchString("^(?:"+m.Value+")$", value) // Alertmanager has compiled it
	}
	return isEqual != m.isNegated()
}

// Selects reports whether an alert with these labels meets the conditions of the silence.
func (s Silence) Selects(labels map[string]string) bool {
	rejects := func(m matcher) bool { return !m.accepts(labels[m.Name]) }
	return slices.ContainsFunc(s.alternatives, func(all []matcher) bool { return !slices.ContainsFunc(all, rejects) })
}

// Labels returns the labels for which the silence demands one value.
func (s Silence) Labels() map[string]string {
	labels := map[string]string{}
	for _, m := range slices.Concat(s.alternatives...) {
		if !m.IsRegex && !m.isNegated() && m.Value != "" {
			labels[m.Name] = m.Value
		}
	}
	return labels
}

// IsAbout reports whether the silence is meant for Quorate's alerts about a cluster, alone or with others. An Alertmanager can also have
// the silences of other clusters, and of the user's own alerts.
func (s Silence) IsAbout(cluster string) bool {
	ownLabels := []string{"alertname", "severity", "subject", "node", "id", "vmid", "ceph_daemon", "storage", "pool", "serial"}
	namesCluster, needsOtherLabel := false, false
	for _, m := range slices.Concat(s.alternatives...) {
		switch {
		case m.Name == "cluster" && !m.accepts(cluster):
			return false
		case m.accepts(""):
		case m.Name == "cluster":
			namesCluster = true
		case !slices.Contains(ownLabels, m.Name):
			needsOtherLabel = true
		}
	}

	if alert := s.Labels()["alertname"]; alert != "" {
		return runbooks.Meaning(alert) != ""
	}
	return namesCluster || !needsOtherLabel
}
