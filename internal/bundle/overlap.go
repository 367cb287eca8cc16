package bundle

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/textfile"
)

// cephModulePort is the default of the module prometheus of Ceph's manager.
const cephModulePort = ":9283"

// selectorWithJob matches a metric whose labels select jobs.
var selectorWithJob = lazyregexp.New(`[\w:]+\s*\{[^}]*\bjob\s*(?:=|!~\s*["'][^"']*` + CephJob + `)[^}]*\}`)

// overlap returns a note if this job of the user has metrics that our rules read, and no label cluster.
func (j Job) overlap() []string {
	for _, g := range j.Static {
		readsCeph := slices.ContainsFunc(g.Targets, func(target string) bool { return strings.HasSuffix(target, cephModulePort) })
		if (readsCeph || j.Path == "/pve") && g.Labels["cluster"] == "" {
			return []string{fmt.Sprintf("The rules of Quorate also read the metrics of your job %q. "+
				"Give its targets the label cluster, with the name of their cluster. Otherwise you get false alerts.", j.Name)}
		}
	}
	return nil
}

// affectedRules returns a note for each rule of the user whose result can change with our jobs.
func (f PrometheusFile) affectedRules(root *yaml.Node) (notes []string) {
	for _, pattern := range f.patterns(root, "rule_files") {
		files, _ := filepath.Glob(pattern) // Prometheus refuses a pattern that is not valid
		for _, file := range files {
			if filepath.Dir(file) != filepath.Join(f.BundleDir, "rules") {
				notes = append(notes, affectedIn(file)...)
			}
		}
	}
	return notes
}

func affectedIn(file string) (notes []string) {
	var content struct{ Groups []alerts.Group }
	text, err := textfile.ReadText(file)
	if err != nil || yaml.Unmarshal(text, &content) != nil {
		return []string{file + " cannot be read. Check yourself whether its rules read up, pve_* or ceph_* of all jobs."}
	}
	for _, g := range content.Groups {
		for _, r := range g.Rules {
			metrics := install.MetricsIn(selectorWithJob.ReplaceAllString(r.Expr, " "))
			if i := slices.IndexFunc(metrics, isSharedMetric); i >= 0 {
				notes = append(notes, fmt.Sprintf(`%s: your rule %s can also match the series of Quorate. To keep its result, write %s{job!~"%s|%s"}.`,
					file, cmp.Or(r.Alert, r.Record), metrics[i], NodeJob, CephJob))
			}
		}
	}
	return notes
}

// isSharedMetric reports whether both our jobs and other jobs can have a metric.
func isSharedMetric(name string) bool {
	return name == "up" || slices.Contains(install.ExportedNames(), name) && !strings.HasPrefix(name, "quorate_")
}
