package bundle

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// Others describes what a Prometheus scrapes apart from Quorate's exporters.
type Others struct {
	Exporters []metricname.Exporter // those that share metric names with Quorate, sorted
	JobLabels []string

	assumptions []string // one for each job or file that does not show its exporters
}

// QueryOthers reads the Others from a running Prometheus. It finds only the targets that answer.
func QueryOthers(ctx context.Context, p prom.Client) (o Others, err error) {
	const withoutOurs = ` unless on (job, instance) quorate_scrape_collector_success`

	jobs, err := p.Query(ctx, `group by (job) (up == 1`+withoutOurs+`)`, time.Time{})
	if err != nil {
		return o, err
	}
	for _, sample := range jobs {
		o.JobLabels = append(o.JobLabels, string(sample.Metric["job"]))
	}

	for _, e := range metricname.Exporters() {
		// A name with a colon belongs to a recording rule, such as Quorate's ceph_daemon:ceph_osd_up:max.
		query := fmt.Sprintf(`group(group by (job, instance) ({__name__=~%q, __name__!~".*:.*"})%s)`, e.SharedMetrics(), withoutOurs)
		series, err := p.Query(ctx, query, time.Time{})
		if err != nil {
			return o, err
		}
		if len(series) > 0 {
			o.Exporters = append(o.Exporters, e)
		}
	}
	return o, nil
}

// others joins what the configuration shows with f.Running. The configuration still counts, because an exporter may be down at the moment.
func (f PrometheusFile) others(root *yaml.Node) (Others, error) {
	jobs, unread, err := f.otherJobs(root)
	if err != nil {
		return Others{}, err
	}

	o := Others{Exporters: slices.Clone(f.Running.Exporters), JobLabels: slices.Clone(f.Running.JobLabels)}
	for _, job := range jobs {
		found, isComplete := job.exporters()
		o.Exporters = append(o.Exporters, found...)
		o.JobLabels = append(o.JobLabels, job.labels()...)
		if !isComplete && !slices.ContainsFunc(job.labels(), f.Running.hasJob) {
			o.assume(job)
		}
	}
	if len(f.Running.JobLabels) == 0 {
		for _, file := range unread {
			o.assumptions = append(o.assumptions, fmt.Sprintf("%q, which cannot be read here, adds none of Quorate's job and metric names", file))
		}
	}

	slices.Sort(o.Exporters)
	o.Exporters = slices.Compact(o.Exporters)
	return o, nil
}

func (o Others) hasJob(label string) bool { return slices.Contains(o.JobLabels, label) }

// assume decides on a job whose targets were not all recognised.
func (o *Others) assume(job otherJob) {
	guess := job.guessExporter()
	if guess == "" {
		o.assumptions = append(o.assumptions, fmt.Sprintf("the unknown targets of job %q have none of Quorate's metric names", job.Name))
		return
	}
	o.Exporters = append(o.Exporters, guess)
	o.assumptions = append(o.assumptions, fmt.Sprintf("job %q scrapes %s", job.Name, guess.Title()))
}

// assumptionNotes returns the lines that say on which assumptions the names were chosen.
func (f PrometheusFile) assumptionNotes(o Others) (notes []string) {
	if len(o.assumptions) == 0 {
		return nil
	}
	for _, assumption := range o.assumptions {
		notes = append(notes, "Assumed: "+assumption+".")
	}
	if f.IsForConnect {
		return append(notes, "If that is wrong, run "+f.writeCommand("--beside=LIST")+", and then this command again. "+
			"LIST has those of "+metricname.JoinExporters(metricname.Exporters())+" that you scrape.")
	}
	return append(notes, "If that is wrong, run this command again with --choose-names --prometheus URL, while these targets answer.")
}

// mismatchNotes returns a line if the names rename too few metrics for these exporters, or too many.
func (f PrometheusFile) mismatchNotes(o Others, s Settings) []string {
	repair := "run this command again with --choose-names."
	if f.IsForConnect {
		repair = "run " + f.writeCommand(s.withoutSeparateJobs().avoiding(o).NameFlags()) + ", and then this command again."
	}

	names := s.Names()
	if names.Prefix != "" && len(names.Beside) == 0 {
		return []string{"This bundle puts " + names.Prefix + " before all of pve_*, ceph_*, node_* and smartctl_*. " +
			"To rename only the metrics that your other exporters have too, " + repair}
	}

	var colliding []string
	for _, e := range o.Exporters {
		if !names.Avoids(e) {
			colliding = append(colliding, e.Title())
		}
	}
	if colliding == nil {
		return nil
	}
	return []string{"You seem to scrape " + strings.Join(colliding, " and ") + ". Quorate has metrics with the same names, " +
		"so the results of your queries can change. To rename these metrics of Quorate, " + repair}
}

func (f PrometheusFile) writeCommand(flags string) string {
	return "`quorate bundle write " + shellquote.Word(f.BundleDir) + " " + flags + "`"
}
