package metricname

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// An Exporter is a program of another project that has some of Quorate's metric names. Its value is the first word of these names.
type Exporter string

// The exporters that share metric names with Quorate.
const (
	CephModule       Exporter = "ceph"
	NodeExporter     Exporter = "node"
	PVEExporter      Exporter = "pve"
	SmartctlExporter Exporter = "smartctl"
)

// Exporters returns each Exporter, in alphabetical order.
func Exporters() []Exporter {
	return []Exporter{CephModule, NodeExporter, PVEExporter, SmartctlExporter}
}

// Regular expressions for the names that Quorate shares with each Exporter. They match no name that only Quorate has.
const (
	sharedWithCeph = `ceph_.+`
	sharedWithNode = `node_(?:bonding_.+|hwmon_.+|network_(?:carrier.*|mtu_bytes|speed_bytes|(?:receive|transmit)_errs_total))`
	sharedWithPVE  = `pve_(?:up|cluster_info|guest_info|ha_state|lock_state|node_info|onboot_status|uptime_seconds|version_info|` +
		`(?:cpu|disk|memory|network|not_backed_up|qdevice|replication|storage|subscription)_.+)`
	sharedWithSmartctl = `smartctl_.+`
)

var sharedMetric = lazyregexp.New(`^(?:` + sharedWithCeph + `|` + sharedWithNode + `|` + sharedWithPVE + `|` + sharedWithSmartctl + `)$`)

// SharedMetrics returns a regular expression for the metric names that both e and Quorate have.
func (e Exporter) SharedMetrics() string {
	switch e {
	case CephModule:
		return sharedWithCeph
	case NodeExporter:
		return sharedWithNode
	case PVEExporter:
		return sharedWithPVE
	case SmartctlExporter:
		return sharedWithSmartctl
	}
	return ""
}

// Title returns the name of the program, for a message.
func (e Exporter) Title() string {
	switch e {
	case CephModule:
		return "Ceph's module"
	case PVEExporter:
		return "prometheus-pve-exporter"
	}
	return string(e) + "_exporter"
}

// ExporterOf returns the Exporter that also has this metric of Quorate, or "" if there is none.
func ExporterOf(metric string) Exporter {
	if !sharedMetric.MatchString(metric) {
		return ""
	}
	word, _, _ := strings.Cut(metric, "_")
	return Exporter(word)
}

// SplitExporters returns the entries of a list with commas, sorted and each once. Names.Validate refuses unknown ones.
func SplitExporters(list string) (all []Exporter) {
	for word := range strings.SplitSeq(list, ",") {
		if word = strings.TrimSpace(word); word != "" {
			all = append(all, Exporter(word))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// JoinExporters is the reverse of SplitExporters.
func JoinExporters(all []Exporter) string {
	var words []string
	for _, e := range all {
		words = append(words, string(e))
	}
	return strings.Join(words, ",")
}

// Avoids reports whether the metrics that Quorate shares with e are renamed.
func (n Names) Avoids(e Exporter) bool {
	if n.Prefix == "" {
		return false
	}
	return len(n.Beside) == 0 || slices.Contains(n.Beside, e)
}

// CompatPrefix is the Prefix that a bundle chooses beside other exporters.
const CompatPrefix = "quorate_compat_"

// Metric returns the name under which Prometheus stores the metric with this documented name.
func (n Names) Metric(documented string) string {
	if compatibleMetric.MatchString(documented) && n.Avoids(ExporterOf(documented)) {
		return n.Prefix + documented
	}
	return documented
}

// PrefixedMetrics returns a regular expression for the documented names that get the Prefix.
func (n Names) PrefixedMetrics() string {
	if len(n.Beside) == 0 {
		return CompatibleMetrics
	}

	var patterns []string
	for _, e := range n.Beside {
		patterns = append(patterns, e.SharedMetrics())
	}
	return strings.Join(patterns, "|")
}
