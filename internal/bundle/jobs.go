package bundle

import (
	"cmp"

	"github.com/quorate/quorate/internal/secure"
)

const (
	// JobPrefix begins each job_name of a bundle, so that it differs from those of the user.
	JobPrefix = "quorate/"

	cephPath = "/ceph"

	// maxFullCopies is the number of nodes up to which Prometheus scrapes the cluster-wide metrics from each node. In a larger cluster,
	// only three nodes export them.
	maxFullCopies = 5
)

// A Job is an entry of scrape_configs. It sets its own interval and timeout, so the user's global ones do not matter.
type Job struct {
	Name     string              `yaml:"job_name"`
	Interval string              `yaml:"scrape_interval"`
	Timeout  string              `yaml:"scrape_timeout"`
	Scheme   string              `yaml:"scheme"`
	Path     string              `yaml:"metrics_path"`
	Params   map[string][]string `yaml:"params,omitempty"`
	TLS      *TLS                `yaml:"tls_config,omitempty"`
	Login    *Login              `yaml:"basic_auth,omitempty"`
	Static   []TargetGroup       `yaml:"static_configs"`
	Renames  []Rename            `yaml:"metric_relabel_configs,omitempty"`
}

// A Rename is an entry of metric_relabel_configs.
type Rename struct {
	Source      []string `yaml:"source_labels,flow"`
	Regex       string   `yaml:"regex"`
	Target      string   `yaml:"target_label"`
	Replacement string   `yaml:"replacement"`
}

// TLS is the tls_config of a Job.
type TLS struct {
	CAFile     string `yaml:"ca_file"`
	ServerName string `yaml:"server_name"`
}

// Login is the basic_auth of a Job.
type Login struct {
	User         string `yaml:"username"`
	PasswordFile string `yaml:"password_file"`
}

// A TargetGroup is an entry of static_configs.
type TargetGroup struct {
	Targets []string          `yaml:"targets,flow"`
	Labels  map[string]string `yaml:"labels,flow"`
}

// Jobs returns two scrape jobs for each cluster: one for the metrics of Ceph, and one for all others.
func (s Settings) Jobs() (all []Job) {
	for _, c := range s.Clusters {
		nodes := c.job(c.Name, s.Names().NodeJob, "/metrics")
		nodes.Params["exclude[]"] = []string{"ceph"}
		all = append(all, nodes, c.job(c.Name+"/ceph", s.cephJob(), cephPath))
	}

	if s.MetricPrefix != "" {
		rename := Rename{Source: []string{"__name__"}, Regex: "(" + s.Names().PrefixedMetrics() + ")", Target: "__name__", Replacement: s.MetricPrefix + "$1"}
		for i := range all {
			all[i].Renames = []Rename{rename}
		}
	}
	return all
}

// job returns a job that scrapes path on each node of the cluster. label is the value of the label job.
func (c Cluster) job(name, label, path string) Job {
	job := Job{
		Name:     JobPrefix + name,
		Interval: "15s",
		Timeout:  "10s",
		Scheme:   c.scheme(),
		Path:     path,
		Params:   map[string][]string{},
		Static:   []TargetGroup{{Targets: c.Targets(), Labels: map[string]string{"job": label, "cluster": c.Name}}},
	}
	if len(c.Nodes) > maxFullCopies {
		job.Params["copies"] = []string{"3"}
	}
	if c.CAFile != "" {
		job.TLS = &TLS{CAFile: c.CAFile, ServerName: cmp.Or(c.ServerName, secure.ServerName)}
	}
	if c.PasswordFile != "" {
		job.Login = &Login{User: cmp.Or(c.User, secure.User), PasswordFile: c.PasswordFile}
	}
	return job
}
