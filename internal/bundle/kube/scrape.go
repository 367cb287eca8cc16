package kube

import (
	"path"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
)

// The keys of the Secret of a cluster.
const (
	caKey       = "ca.pem"
	userKey     = "username"
	passwordKey = "password"
)

// scrapeSpec is the spec of a ScrapeConfig. It has no jobName, because older operators lack that field. The targets carry the label job
// instead.
type scrapeSpec struct {
	Interval string               `yaml:"scrapeInterval"`
	Timeout  string               `yaml:"scrapeTimeout"`
	Scheme   string               `yaml:"scheme"`
	Path     string               `yaml:"metricsPath"`
	Params   map[string][]string  `yaml:"params,omitempty"`
	TLS      tlsConfig            `yaml:"tlsConfig,omitempty"`
	Login    basicAuth            `yaml:"basicAuth,omitempty"`
	Static   []bundle.TargetGroup `yaml:"staticConfigs"`
	Renames  []relabeling         `yaml:"metricRelabelings,omitempty"`
}

// relabeling has the fields of bundle.Rename.
type relabeling struct {
	Source      []string `yaml:"sourceLabels,flow"`
	Regex       string   `yaml:"regex"`
	Target      string   `yaml:"targetLabel"`
	Replacement string   `yaml:"replacement"`
}

type tlsConfig struct {
	CA struct {
		Secret secretKey `yaml:"secret"`
	} `yaml:"ca"`
	ServerName string `yaml:"serverName"`
}

type basicAuth struct {
	User     secretKey `yaml:"username"`
	Password secretKey `yaml:"password"`
}

type secretKey struct {
	Name string `yaml:"name"`
	Key  string `yaml:"key"`
}

func scrapeConfig(job bundle.Job, labels map[string]string) object[scrapeSpec] {
	spec := scrapeSpec{
		Interval: job.Interval,
		Timeout:  job.Timeout,
		Scheme:   strings.ToUpper(job.Scheme), // older operators reject lower case
		Path:     job.Path,
		Params:   job.Params,
		Static:   job.Static,
	}
	for _, rename := range job.Renames {
		spec.Renames = append(spec.Renames, relabeling(rename))
	}

	secret := secretName(job)
	if job.TLS != nil {
		spec.TLS.CA.Secret = secretKey{secret, caKey}
		spec.TLS.ServerName = job.TLS.ServerName
	}
	if job.Login != nil {
		spec.Login = basicAuth{User: secretKey{secret, userKey}, Password: secretKey{secret, passwordKey}}
	}

	return object[scrapeSpec]{
		APIVersion: "monitoring.coreos.com/v1alpha1",
		Kind:       "ScrapeConfig",
		Metadata:   newMetadata(path.Base(job.Path)+"-"+clusterOf(job), labels),
		Spec:       spec,
	}
}

func clusterOf(job bundle.Job) string { return job.Static[0].Labels["cluster"] }

func secretName(job bundle.Job) string { return objectName("login-" + clusterOf(job)) }

// Secrets returns the Secrets that the ScrapeConfigs of jobs need: their keys by the name of the Secret. The user creates the Secrets, so
// that the manifest contains no password.
func Secrets(jobs []bundle.Job) map[string][]string {
	all := map[string][]string{}
	for _, job := range jobs {
		var keys []string
		if job.TLS != nil {
			keys = append(keys, caKey)
		}
		if job.Login != nil {
			keys = append(keys, userKey, passwordKey)
		}
		if len(keys) > 0 {
			all[secretName(job)] = keys
		}
	}
	return all
}
