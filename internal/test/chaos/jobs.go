package chaos

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
)

// A scrapeJob is a job of the pager's Prometheus that scrapes the exporters.
type scrapeJob struct {
	Name    string            `yaml:"job_name"`
	Path    string            `yaml:"metrics_path"`
	Params  url.Values        `yaml:"params"`
	Targets []*relabel.Config `yaml:"relabel_configs"`
	Metrics []*relabel.Config `yaml:"metric_relabel_configs"`

	HonorLabels bool `yaml:"honor_labels"`
	labelsNode  bool // each target has the label node
}

// readJobs returns the jobs proxmox and ceph of a prometheus.yml.
func readJobs(config []byte) ([]scrapeJob, error) {
	var doc struct {
		Jobs []scrapeJob `yaml:"scrape_configs"`
	}
	if err := yaml.Unmarshal(config, &doc); err != nil {
		return nil, fmt.Errorf("prometheus.yml: %w", err)
	}
	if len(doc.Jobs) < 2 || doc.Jobs[0].Name != "proxmox" || doc.Jobs[1].Name != "ceph" {
		return nil, errors.New("prometheus.yml does not begin with the jobs proxmox and ceph")
	}
	for _, job := range doc.Jobs {
		for _, rule := range slices.Concat(job.Targets, job.Metrics) {
			if err := rule.Validate(model.LegacyValidation); err != nil {
				return nil, fmt.Errorf("job %s: %w", job.Name, err)
			}
		}
	}
	return doc.Jobs[:2], nil
}

// request returns what the job asks of an exporter.
func (j scrapeJob) request(ownNode bool) (collector.Filter, collector.Reduction, error) {
	instance := "other:9921"
	if ownNode {
		instance = firstPager + ":9921"
	}
	query := maps.Clone(j.Params)
	target := labels.NewBuilder(labels.FromStrings("instance", instance))
	relabel.ProcessBuilder(target, j.Targets...)
	target.Range(func(l labels.Label) {
		if name, is := strings.CutPrefix(l.Name, model.ParamLabelPrefix); is {
			query.Set(name, l.Value)
		}
	})
	filter := collector.Filter{Exclude: query["exclude[]"]}
	if j.Path == "/ceph" {
		filter = collector.Filter{Collect: []string{"ceph"}}
	}
	reduction, err := collector.ParseReduction(query.Get)
	return filter, reduction, err
}

// keeps reports whether Prometheus stores a series of the job.
func (j scrapeJob) keeps(series labels.Labels) bool {
	return relabel.ProcessBuilder(labels.NewBuilder(series), j.Metrics...)
}
