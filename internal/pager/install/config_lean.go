package install

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/metricname"
)

// readByCommands returns the metrics that `quorate history`, the relay, the status page or a runbook needs. They must be listed here,
// because no rule or dashboard names them, and dropUnread would otherwise drop them.
func readByCommands() []string {
	return slices.Concat(history.OutageMetrics(), history.ChartMetrics(), []string{
		metricname.PagerSentTimestamp,
		metricname.PagerBootSentTimestamp,
		metricname.PagerAlertSentTimestamp,
		metricname.PagerAlertStartTimestamp,
		metricname.UpdatesPending,
		metricname.RebootPending,
		metricname.UnexpectedBootUptime,
		metricname.PagerAlertSinceTimestamp,
		metricname.RingChangeTimestamp,
		metricname.PagerFileLostTimestamp,
		metricname.GuestStopTimestamp,
		metricname.QEMUMigrationRAMTransferredBytes,
		prom.ExporterIDMetric,
	})
}

// finerBuckets matches the buckets that a large cluster drops from the histograms of the round-trip time. That saves many series: 20 nodes
// have 760 such histograms. The buckets from 0.5 to 50 ms stay, because an alert estimates the round-trip time from them.
const finerBuckets = `5e-05|0\.0001|0\.0002|0\.1|1|1\.0`

var word = regexp.MustCompile(`[A-Za-z_:][A-Za-z0-9_:]*`)

// dropUnread returns metric_relabel_configs that keep only the metrics that a rule file, a dashboard or a command reads.
func dropUnread(rules map[string][]byte) ([]relabelConfig, error) {
	dashboards, err := readFiles(dashboardjson.Files())
	if err != nil {
		return nil, err
	}

	// All shipped rules count, also those that are switched off, because commands read their metrics too.
	shipped, err := glob.Read(alerts.Rules(), "*.yaml")
	if err != nil {
		return nil, err
	}
	readers := map[string][]byte{}
	maps.Copy(readers, rules)
	for name, text := range shipped {
		readers[name] = rulegen.WithoutComments(text)
	}
	named := wordsIn(readers)
	maps.Copy(named, wordsIn(dashboards))

	keep := readByCommands()
	for _, name := range ExportedNames() {
		if named[name] {
			keep = append(keep, name)
		}
	}
	for name := range named { // ExportedNames lacks the metrics that the Prometheus client library exports
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") || name == "quorate_build_info" {
			keep = append(keep, name)
		}
	}
	slices.Sort(keep)

	all := []relabelConfig{
		{Source: []string{"__name__"}, Regex: strings.Join(slices.Compact(keep), "|"), Action: "keep"},
		{Source: []string{"__name__", "le"}, Regex: metricname.CorosyncLinkProbeRTTSeconds + "_bucket;(?:" + finerBuckets + ")", Action: "drop"},
	}
	// The shipped rules read disk usage and size only for nodes and storages. Drop them for guests, unless a rule of the user may read
	// them. Two columns of the dashboards' table of guests are missing then.
	if !bytes.Contains(rules[alertconfig.OwnFile], []byte("pve_disk_")) {
		all = append(all, relabelConfig{Source: []string{"__name__", "id"}, Regex: "pve_disk_(?:usage|size)_bytes;(?:qemu|lxc)/.+", Action: "drop"})
	}
	return all, nil
}

// wordsIn returns the set of words in the files. A word is any text that has the form of a metric name.
func wordsIn(files map[string][]byte) map[string]bool {
	words := map[string]bool{}
	for _, text := range files {
		// In a JSON string, a name can directly follow the escape \n. The n must not become part of the name.
		plain := strings.ReplaceAll(string(text), `\n`, " ")
		for _, name := range word.FindAllString(plain, -1) {
			words[name] = true
		}
	}
	return words
}

// ExportedNames returns the names of all series of the collectors.
func ExportedNames() (names []string) {
	families := collector.SelfFamilies()
	for _, s := range collector.Specs() {
		families = append(families, s.Families...)
	}
	for _, f := range families {
		if f.Kind == collector.Histogram {
			names = append(names, f.Name+"_bucket", f.Name+"_sum", f.Name+"_count")
		} else {
			names = append(names, f.Name)
		}
	}
	return names
}
