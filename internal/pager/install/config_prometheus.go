package install

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/packaging"
)

// sharedMetricCopies is the number of nodes from which a pager scrapes the cluster-wide metrics, which are the same on all nodes. The pager
// also scrapes them from its own node.
const sharedMetricCopies = 3

type scrapeConfig struct {
	Job     string              `yaml:"job_name"`
	Every   string              `yaml:"scrape_interval,omitempty"`
	Path    string              `yaml:"metrics_path,omitempty"`
	Params  map[string][]string `yaml:"params,omitempty"`
	Static  []staticConfig      `yaml:"static_configs,omitempty"`
	Files   []fileConfig        `yaml:"file_sd_configs,omitempty"`
	TLS     *tlsConfig          `yaml:"tls_config,omitempty"`
	Login   *basicAuth          `yaml:"basic_auth,omitempty"`
	Targets []relabelConfig     `yaml:"relabel_configs,omitempty"`
	Metrics []relabelConfig     `yaml:"metric_relabel_configs,omitempty"`
}

type staticConfig struct {
	Targets []string          `yaml:"targets"`
	Labels  map[string]string `yaml:"labels,omitempty"`
}

type fileConfig struct {
	Files []string `yaml:"files"`
}

type tlsConfig struct {
	CA         string `yaml:"ca_file,omitempty"`
	ServerName string `yaml:"server_name,omitempty"`
	Unverified bool   `yaml:"insecure_skip_verify,omitempty"`
}

type basicAuth struct {
	User         string `yaml:"username"`
	PasswordFile string `yaml:"password_file"`
}

type relabelConfig struct {
	Source      []string `yaml:"source_labels,omitempty"`
	Regex       string   `yaml:"regex,omitempty"`
	Action      string   `yaml:"action,omitempty"`
	Target      string   `yaml:"target_label,omitempty"`
	Replacement string   `yaml:"replacement,omitempty"`
}

type remoteWriteConfig struct {
	URL    string          `yaml:"url"`
	Login  *basicAuth      `yaml:"basic_auth,omitempty"`
	Labels []relabelConfig `yaml:"write_relabel_configs"`
	Queue  struct {
		MaxShards  int    `yaml:"max_shards"`
		Batch      int    `yaml:"max_samples_per_send"`
		Capacity   int    `yaml:"capacity"`
		MaxBackoff string `yaml:"max_backoff"`
	} `yaml:"queue_config"`
}

type alertmanagerConfig struct {
	Static []staticConfig `yaml:"static_configs"`
	Login  *basicAuth     `yaml:"basic_auth,omitempty"`
}

type prometheusConfig struct {
	Global   yaml.Node `yaml:"global"`
	Rules    []string  `yaml:"rule_files"`
	Alerting struct {
		Alertmanagers []alertmanagerConfig `yaml:"alertmanagers"`
	} `yaml:"alerting"`
	Scrapes     []scrapeConfig      `yaml:"scrape_configs"`
	RemoteWrite []remoteWriteConfig `yaml:"remote_write,omitempty"`
}

// credentialPath returns the path at which a program finds a credential of its unit.
func credentialPath(unit, name string) string {
	return "/run/credentials/" + unit + "/" + name
}

// prometheus returns prometheus.yml. rules are the pager's rule files: if limits.Lean is set, the metrics that they read are not dropped.
func (c Config) prometheus(self Node, limits Limits, rules map[string][]byte) ([]byte, error) {
	var shipped struct {
		Global  map[string]string `yaml:"global"`
		Scrapes []scrapeConfig    `yaml:"scrape_configs"`
	}
	if err := readExample(packaging.Prometheus, &shipped); err != nil {
		return nil, err
	}

	doc := prometheusConfig{Rules: []string{pager.Dir + "/rules/*.yaml"}}
	if err := doc.Global.Encode(shipped.Global); err != nil {
		return nil, err
	}
	localAlertmanager := staticConfig{Targets: []string{pager.Local(pager.AlertmanagerPort)}}
	login := c.Login.authOf(pager.PrometheusUnit)
	doc.Alerting.Alertmanagers = []alertmanagerConfig{{Static: []staticConfig{localAlertmanager}, Login: login}}

	var unread []relabelConfig
	if limits.Lean {
		var err error
		if unread, err = dropUnread(rules); err != nil {
			return nil, err
		}
	}

	for _, job := range shipped.Scrapes {
		job = c.exporterJob(job, self, limits.Lean)
		job.Metrics = unread
		doc.Scrapes = append(doc.Scrapes, job)
	}

	relayJob := c.pagerServiceJob(self, pager.RelayJob, pager.RelayPort, "")
	relayJob.Every = pager.RelayScrapeInterval.String()

	const prometheusMetrics = "go_memstats_next_gc_bytes|prometheus_tsdb_head_series|prometheus_rule_evaluation_failures_total|" +
		"prometheus_rule_group_iterations_missed_total|prometheus_remote_storage_(samples_failed_total|queue_highest_sent_timestamp_seconds)"
	const alertmanagerMetrics = "alertmanager_cluster_members|alertmanager_tls_transport_write_errors_total"
	alertmanagerJob := c.pagerServiceJob(self, pager.AlertmanagerJob, pager.AlertmanagerPort, alertmanagerMetrics)
	alertmanagerJob.Login = login
	doc.Scrapes = append(doc.Scrapes,
		relayJob,
		c.pagerServiceJob(self, pager.PrometheusJob, pager.PrometheusPort, prometheusMetrics),
		alertmanagerJob,
	)

	if c.Settings.RemoteWrite != "" {
		remote, err := c.remoteWrite(self)
		if err != nil {
			return nil, err
		}
		doc.RemoteWrite = []remoteWriteConfig{remote}
	}
	return marshal(doc)
}

// exporterJob adapts a scrape job of the example configuration to this cluster. The job always asks the exporter on the pager's own node
// for the cluster-wide metrics, because that exporter answers even when the network is down.
func (c Config) exporterJob(job scrapeConfig, self Node, lean bool) scrapeConfig {
	job.Static = nil
	job.Files = []fileConfig{{Files: []string{TargetsFile}}}
	if job.Params == nil {
		job.Params = map[string][]string{}
	}

	// ofOwnNode returns a relabeling rule that overrides a URL parameter for the exporter on the pager's own node.
	ofOwnNode := func(parameter, value string) relabelConfig {
		return relabelConfig{
			Source:      []string{"instance"},
			Regex:       regexp.QuoteMeta(self.Name) + ":[0-9]+",
			Target:      "__param_" + parameter,
			Replacement: value,
		}
	}
	job.Params["copies"] = []string{strconv.Itoa(sharedMetricCopies)}
	job.Targets = []relabelConfig{ofOwnNode("copies", "all")}
	if lean {
		job.Params["states"] = []string{"seen"}
		job.Params["usage"] = []string{"no"}
		job.Targets = append(job.Targets, ofOwnNode("usage", "yes"))
	}

	switch {
	case c.CA != "":
		job.TLS = &tlsConfig{CA: CAFile, ServerName: secure.ServerName}
	case slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.TLS }):
		// The exporters have the user's own certificates, which cannot be verified: they are for node names while the targets are
		// addresses, and they are often from a private CA.
		job.TLS = &tlsConfig{Unverified: true}
	}
	if c.Password != "" {
		job.Login = &basicAuth{User: secure.PagerUser, PasswordFile: credentialPath(pager.PrometheusUnit, ExportersCredential)}
	}
	return job
}

// pagerServiceJob returns the scrape job for one of the pager's own services. metrics is a regular expression for the metric names to keep,
// or "" for all.
func (c Config) pagerServiceJob(self Node, name string, port int, metrics string) scrapeConfig {
	labels := map[string]string{"cluster": c.Cluster, "instance": self.Name}
	job := scrapeConfig{Job: name, Static: []staticConfig{{Targets: []string{pager.Local(port)}, Labels: labels}}}
	if metrics != "" {
		job.Metrics = []relabelConfig{{Source: []string{"__name__"}, Regex: metrics, Action: "keep"}}
	}
	return job
}

// remoteWrite returns the remote_write entry. It adds the labels for the cluster and the replica by relabeling, and not as external labels.
// External labels are also added to alerts. The alerts of the pagers would then differ, and Alertmanager would send each of them.
func (c Config) remoteWrite(self Node) (remoteWriteConfig, error) {
	var r remoteWriteConfig
	u, err := url.Parse(c.Settings.RemoteWrite)
	if err != nil {
		return r, fmt.Errorf("%s has no valid URL: run `quorate pager install --remote-write URL`", SettingsFile)
	}
	if u.User != nil {
		r.Login = &basicAuth{User: u.User.Username(), PasswordFile: credentialPath(pager.PrometheusUnit, "remote-write")}
		u.User = nil
	}
	r.URL = u.String()

	// Escape each $ in the names, because in a replacement it refers to a group of the regex.
	literal := strings.NewReplacer("$", "$$")
	// Set the label cluster, because some recorded series lack it.
	r.Labels = []relabelConfig{{Target: "cluster", Replacement: literal.Replace(c.Cluster)}}
	if c.Settings.ReplicaLabel != "" {
		r.Labels = append(r.Labels, relabelConfig{Target: c.Settings.ReplicaLabel, Replacement: literal.Replace(self.Name)})
	}

	// While the remote store is down, Prometheus would start up to 200 shards by default, and use up the memory that the alerts need.
	r.Queue.MaxShards = 4
	r.Queue.Batch = 2000
	r.Queue.Capacity = 4000
	r.Queue.MaxBackoff = "30s"
	return r, nil
}

// remotePassword returns the password in the URL of the remote store.
func (c Config) remotePassword() (password string, hasLogin bool) {
	u, err := url.Parse(c.Settings.RemoteWrite)
	if err != nil || u.User == nil {
		return "", false
	}
	password, _ = u.User.Password()
	return password, true
}
