package setup

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/promtext"
	"github.com/quorate/quorate/provision/internal/op"
)

// scrapeTimeout is longer than the time for which an exporter waits for a source that hangs.
const scrapeTimeout = 20 * time.Second

// SourcesDown scrapes each exporter, and lists the sources that it cannot read, such as "ceph on pve2".
func SourcesDown(o *op.Op) ([]string, error) { return op.OnNodes(o, o.Names(), sourcesDownOn) }

func sourcesDownOn(o *op.Op, node string) ([]string, error) {
	process, err := o.Output(node, nodes.ExporterProcess())
	if nodes.ExitedWith(err, 1) {
		return []string{"all sources on " + node + " (no exporter runs)"}, nil
	}
	if err != nil {
		return nil, err
	}

	out, err := nodes.FindExporter(o.Ctx, o.Nodes.Shell(node), process).ReadPage(o.Ctx, "/metrics", scrapeTimeout)
	if err != nil {
		return nil, fmt.Errorf("scrape the exporter of %s: %w", node, err)
	}
	isUp, err := sourceStates(out.Stdout)
	if err != nil {
		return nil, fmt.Errorf("read the metrics of %s: %w", node, err)
	}

	sources := slices.AppendSeq(requiredSources(o.Env, node, process), maps.Keys(isUp))
	slices.Sort(sources)
	var down []string
	for _, source := range slices.Compact(sources) {
		if !isUp[source] {
			down = append(down, source+" on "+node)
		}
	}
	return down, nil
}

// requiredSources lists the sources that the exporter of a node must report. An exporter without a token or without ceph.conf omits that
// source instead of reporting it as down. process is its command line, in which the user may have turned a collector off.
func requiredSources(e *op.Env, node, process string) []string {
	required := []string{"pve"}
	if slices.Contains(e.Spec.CephNodes(), node) {
		required = append(required, "ceph")
	}
	flags := strings.Fields(process)
	return slices.DeleteFunc(required, func(source string) bool { return slices.Contains(flags, "--no-collector."+source) })
}

// sourceStates returns whether each source in the metrics of an exporter is up.
func sourceStates(metrics string) (map[string]bool, error) {
	families, err := promtext.Parse(metrics)
	if err != nil {
		return nil, err
	}

	isUp := map[string]bool{}
	for _, series := range families[metricname.SourceUp].GetMetric() {
		for _, label := range series.GetLabel() {
			if label.GetName() == "source" {
				isUp[label.GetValue()] = series.GetGauge().GetValue() == 1
			}
		}
	}
	return isUp, nil
}
