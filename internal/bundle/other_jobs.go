package bundle

import (
	"net"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/textfile"
)

// An otherJob has the parts of a user's scrape job that show which exporter it scrapes, and with which label job.
type otherJob struct {
	Name    string        `yaml:"job_name"`
	Path    string        `yaml:"metrics_path"`
	Groups  []TargetGroup `yaml:"static_configs"`
	Relabel []Rename      `yaml:"relabel_configs"`
	FileSD  []struct {
		Files []string `yaml:"files"`
	} `yaml:"file_sd_configs"`
}

// otherJobs returns the user's jobs, with those of scrape_config_files, and with the targets of file_sd_configs. unread has the entries of
// scrape_config_files that could not be read.
func (f PrometheusFile) otherJobs(root *yaml.Node) (jobs []otherJob, unread []string, err error) {
	for _, n := range yamledit.Items(root, "scrape_configs") {
		var job otherJob
		if err := n.Decode(&job); err != nil {
			return nil, nil, yamledit.Redact(err)
		}
		jobs = append(jobs, job.withTargetFiles(f.Dir))
	}

	for _, pattern := range f.patterns(root, "scrape_config_files") {
		for _, file := range filesOf(pattern) {
			if slices.Contains(f.pathsOf(ScrapeFile), file) {
				continue
			}
			included, err := readYAML[map[string][]otherJob](file)
			if err != nil {
				unread = append(unread, file)
			}
			for _, job := range included["scrape_configs"] {
				jobs = append(jobs, job.withTargetFiles(filepath.Dir(file)))
			}
		}
	}
	return jobs, unread, nil
}

// filesOf returns the files that match a pattern. Without a match it returns the pattern itself, so that the caller fails to read it:
// the path may exist only in the container of Prometheus.
func filesOf(pattern string) []string {
	if files, err := filepath.Glob(pattern); err == nil && len(files) > 0 {
		return files
	}
	return []string{pattern}
}

func readYAML[T any](file string) (content T, err error) {
	text, err := textfile.ReadText(file)
	if err == nil {
		err = yaml.Unmarshal(text, &content)
	}
	return content, err
}

// withTargetFiles adds the targets of file_sd_configs to j.Groups. A file that cannot be read counts as one target with an unknown port.
func (j otherJob) withTargetFiles(dir string) otherJob {
	for _, discovery := range j.FileSD {
		for _, pattern := range discovery.Files {
			if !filepath.IsAbs(pattern) {
				pattern = filepath.Join(dir, pattern)
			}
			for _, file := range filesOf(pattern) {
				groups, err := readYAML[[]TargetGroup](file)
				if err != nil {
					groups = []TargetGroup{{Targets: []string{"unknown"}}}
				}
				j.Groups = append(j.Groups, groups...)
			}
		}
	}
	return j
}

// labels returns the values that the label job can have.
func (j otherJob) labels() []string {
	all := []string{j.Name}
	for _, group := range j.Groups {
		if label := group.Labels["job"]; label != "" {
			all = append(all, label)
		}
	}
	for _, rule := range j.Relabel {
		if rule.Target == "job" {
			all = append(all, rule.Replacement)
		}
	}
	return all
}

// addresses returns the addresses that Prometheus connects to, as far as the file has them.
func (j otherJob) addresses() (all []string) {
	for _, rule := range j.Relabel {
		if rule.Target == "__address__" && strings.Contains(rule.Replacement, ":") {
			all = append(all, rule.Replacement)
		}
	}
	if all != nil {
		return all
	}

	for _, group := range j.Groups {
		all = append(all, group.Targets...)
	}
	return all
}

// exporters recognises the exporters of the job by their usual paths and ports. isComplete is false if a target was not recognised.
func (j otherJob) exporters() (found []metricname.Exporter, isComplete bool) {
	switch {
	case strings.HasSuffix(j.Path, "/pve"):
		return []metricname.Exporter{metricname.PVEExporter}, true
	case j.Path == "/federate": // gives the metrics of any exporter
		return nil, false
	case j.Path == "/probe", j.Path == "/snmp":
		return nil, true
	}

	addresses := j.addresses()
	isComplete = len(addresses) > 0
	for _, address := range addresses {
		_, port, _ := net.SplitHostPort(address) // an address without a port is not recognised
		switch port {
		case "9100":
			found = append(found, metricname.NodeExporter)
		case "9221":
			found = append(found, metricname.PVEExporter)
		case "9283", "9926", "9128": // the module, ceph-exporter, and DigitalOcean's ceph_exporter
			found = append(found, metricname.CephModule)
		case "9633":
			found = append(found, metricname.SmartctlExporter)
		case "9090", "9093", "3000", exporterPort: // Prometheus, Alertmanager, Grafana and Quorate
		default:
			isComplete = false
		}
	}
	return found, isComplete || j.Name == "prometheus"
}

// guessExporter returns the exporter that the name of the job suggests, or "". The order matters: a job "ceph-nodes" or "pve-smart" is
// named after the machines that it scrapes.
func (j otherJob) guessExporter() metricname.Exporter {
	name := strings.ToLower(j.Name)
	switch {
	case strings.Contains(name, "smart"):
		return metricname.SmartctlExporter
	case strings.Contains(name, "node"):
		return metricname.NodeExporter
	case strings.Contains(name, "ceph"):
		return metricname.CephModule
	case strings.Contains(name, "pve"), strings.Contains(name, "proxmox"):
		return metricname.PVEExporter
	}
	return ""
}
