package promcheck

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	exporterPort  = "9921"
	cephCollector = "ceph"

	bundleJobsHint = "; or name your jobs with `quorate bundle write DIR --jobs JOB,CEPH-JOB`"
)

// A target is a scrape target of Prometheus that seems to be an exporter of Quorate. One sign is enough: it delivers Quorate's
// metrics, or it has the job name for the nodes, the exporter's port, or the path /ceph.
type target struct {
	prom.Target
	job, instance, cluster string
	url                    *url.URL

	isRead       bool     // the alert rules read the metrics of the target's job
	inNodeJob    bool     // the target is in the job from which the rules take the state of nodes
	isExporter   bool     // the target delivers metrics of Quorate
	coreVersion  int      // of the metrics that the exporter has for the core alerts; 0 if it has none
	isRemote     bool     // the exporter is not on a node
	node         string   // the node on which the exporter runs; "" if it does not report that
	recordedNode string   // the node that the recording rule quorate:instance_node assigns to the target
	members      []string // the nodes of the cluster, as the exporter reports them
	clusterName  string   // the name of the cluster in Proxmox VE
	storageTypes []string
	replaced     []string // labels of the exporter that a label of the target has replaced
}

func (t target) String() string { return t.instance + " in job " + cmp.Or(t.ScrapePool, t.job) }

func (t target) isForCeph() bool {
	return strings.HasSuffix(t.url.Path, "/ceph") || slices.Equal(t.url.Query()["collect[]"], []string{"ceph"})
}

// isMain reports whether the target is the main scrape of its exporter: in the job for the nodes, and not the separate scrape of Ceph.
func (t target) isMain() bool { return t.inNodeJob && !t.isForCeph() }

// sameExporter reports whether two targets scrape the same exporter, such as its /metrics and its /ceph.
func (t target) sameExporter(other target) bool {
	haveSameLabels := t.instance == other.instance && t.cluster == other.cluster
	haveSameBaseURL := strings.EqualFold(t.url.Host, other.url.Host) && path.Dir(t.url.Path) == path.Dir(other.url.Path)
	return haveSameLabels || haveSameBaseURL
}

// readTargets returns the active targets that belong to Quorate, with what their series say about them. cephIn has the clusters for which
// the rules get metrics of Ceph.
func (s snapshot) readTargets(ctx context.Context, p prom.Client) (targets []target, cephIn map[string]bool, err error) {
	active, err := p.TargetsWithIntervals(ctx)
	if err != nil {
		return nil, nil, err
	}

	// Read all series that identify an exporter, its node or its cluster in one query. The user's prefix for metric names is optional
	// in the pattern, because a job that the rules do not read may lack it.
	series, err := p.Query(ctx, `{__name__=~"quorate_build_info|quorate_source_up|quorate_node_info|quorate:instance_node|corosync_member_up|`+
		metricname.CoreMetricsVersion+`|`+metricname.RemoteUp+`|(`+s.names.Prefix+`)?(pve_node_info|pve_cluster_info|pve_storage_info|ceph_health_status|ceph_mon_metadata)"}`, time.Time{})
	if err != nil {
		return nil, nil, err
	}

	cephIn = map[string]bool{}
	for _, a := range active {
		t := target{Target: a, job: string(a.Labels["job"]), instance: string(a.Labels["instance"]), cluster: string(a.Labels["cluster"])}
		if t.url, err = url.Parse(a.ScrapeURL); err != nil {
			t.url = &url.URL{} // Prometheus cannot scrape this URL either, so LastError reports it
		}
		t.inNodeJob = s.isNodeJob(t.job)
		t.isRead = s.reads(t)

		// Use only the series that belong to this active target. Those of a removed target remain in query results for some minutes.
		for _, sample := range series {
			if !t.ownsSeries(sample.Metric) {
				continue
			}
			t.add(sample, s.names)
			isForeignToCore := s.core != nil && !t.inNodeJob && !t.isForCeph()
			if t.isRead && !isForeignToCore && string(sample.Metric[model.MetricNameLabel]) == s.names.Metric(metricname.CephHealthStatus) {
				cephIn[t.cluster] = true
			}
		}

		looksLikeOurs := t.isExporter || t.url.Port() == exporterPort || strings.HasSuffix(t.url.Path, "/ceph")
		isPVEExporter := strings.HasSuffix(t.url.Path, "/pve") // the path of prometheus-pve-exporter
		isOursInOtherJob := looksLikeOurs && !isPVEExporter
		if t.inNodeJob || isOursInOtherJob {
			targets = append(targets, t)
		}
	}

	slices.SortFunc(targets, func(a, b target) int { return strings.Compare(a.String(), b.String()) })
	return targets, cephIn, nil
}

// reads reports whether the loaded rules read the metrics of a target.
func (s snapshot) reads(t target) bool {
	if s.readsAllJobs || slices.Contains(s.names.Jobs(), t.job) {
		return true
	}
	return t.isForCeph() && slices.ContainsFunc(s.rules, func(r rule) bool { return metricname.ReadsAnyCephJob(r.Query) })
}

// ownsSeries reports whether a series was scraped from the target, or recorded for it by the rule quorate:instance_node.
func (t target) ownsSeries(m model.Metric) bool {
	if m[model.MetricNameLabel] == "quorate:instance_node" {
		return string(m["instance"]) == t.instance && string(m["cluster"]) == t.cluster
	}
	// A series with exported_node was scraped while the target had a label "node". If that label is gone, the series is outdated.
	hadNodeLabel := m["exported_node"] != "" && t.Labels["node"] == ""
	return string(m["instance"]) == t.instance && string(m["job"]) == t.job && string(m["cluster"]) == t.cluster && !hadNodeLabel
}

// add notes in the target what one of its series says about it.
func (t *target) add(sample *model.Sample, names metricname.Names) {
	m := sample.Metric
	for _, label := range []model.LabelName{"node", "hostname", "name", "id"} {
		if m["exported_"+label] != "" && t.Labels[label] != "" {
			t.replaced = distinct(append(t.replaced, string(label)))
		}
	}

	node := string(cmp.Or(m["exported_node"], m["node"])) // if the target has a label "node", the exporter's is exported_node
	switch string(m[model.MetricNameLabel]) {
	case "quorate_build_info", metricname.SourceUp:
		t.isExporter = true
	case metricname.CoreMetricsVersion:
		t.coreVersion = int(sample.Value)
	case metricname.RemoteUp:
		t.isRemote = true
	case metricname.NodeInfo:
		t.node = node
	case "quorate:instance_node":
		t.recordedNode = node
	case metricname.CorosyncMemberUp:
		t.members = distinct(append(t.members, node))
	case names.Metric(metricname.PVENodeInfo):
		t.members = distinct(append(t.members, string(cmp.Or(m["exported_name"], m["name"]))))
	case names.Metric(metricname.PVEStorageInfo):
		t.storageTypes = distinct(append(t.storageTypes, string(m["plugintype"])))
	case names.Metric(metricname.PVEClusterInfo):
		t.clusterName = string(m["id"])
	}
}

func (s snapshot) checkTargets() []check.Item {
	if s.targetsErr != nil {
		return []check.Item{unreadable("targets", s.targetsErr)}
	}
	if !s.namesKnown {
		return s.checkTargetsWithoutNames()
	}
	if !slices.ContainsFunc(s.targets, func(t target) bool { return !t.isForCeph() }) {
		if s.hasCopiedCore() {
			return []check.Item{failed("job name", "Prometheus has no job that scrapes the exporters",
				"add a job with port 9921 of each exporter to the list scrape_configs, and reload Prometheus; with a token, `quorate connect NODE` does that")}
		}
		return []check.Item{failed("job name", "Prometheus has no job "+s.names.NodeJob+" that scrapes the exporters",
			"run `quorate bundle write DIR --cluster NAME --nodes NODES` and `quorate bundle prometheus --write FILE`, and reload Prometheus")}
	}
	return slices.Concat(s.checkJobName(), s.checkHealth(), s.checkExporterVersions(), s.checkInterval(), s.checkClusters())
}

// checkTargetsWithoutNames runs only the checks that do not depend on the jobs and metric names that the rules read. Advice for the
// default names would break a bundle that has others.
func (s snapshot) checkTargetsWithoutNames() []check.Item {
	if len(s.targets) == 0 {
		return notChecked("targets")
	}
	return slices.Concat(notChecked("job name"), s.checkHealth(), s.checkInterval(), notChecked("labels", "nodes", "Ceph job"))
}

// targetNames returns the names of the targets that meet a condition.
func (s snapshot) targetNames(condition func(target) bool) (names []string) {
	for _, t := range s.targets {
		if condition(t) {
			names = append(names, t.String())
		}
	}
	return names
}

// isMisnamed reports whether a target seems to have the wrong job name: it is not the scrape of Ceph, and its exporter has no target in the
// job for the nodes.
func (s snapshot) isMisnamed(t target) bool {
	return !t.isForCeph() && !slices.ContainsFunc(s.targets, func(main target) bool { return main.isMain() && main.sameExporter(t) })
}

func (s snapshot) checkJobName() (items []check.Item) {
	const name = "job name"
	if wrong := s.targetNames(s.isMisnamed); wrong != nil {
		items = append(items, failed(name, fmt.Sprintf("the rules need the label job=%q, which is missing on %s", s.names.NodeJob, list(wrong)),
			fmt.Sprintf("set `job_name: %s` in prometheus.yml, or `job: %[1]s` in the labels of the targets", s.names.NodeJob)+bundleJobsHint))
	}
	items = append(items, s.checkUnreadJobs(name)...)
	items = append(items, s.checkLoneTargets()...)

	foreign := s.targetNames(func(t target) bool {
		return t.isMain() && t.Health == v1.HealthGood && !t.isExporter && t.ScrapeInterval <= model.Duration(maxInterval)
	})
	if foreign != nil {
		items = append(items, failed(name, "no metrics of Quorate from "+list(foreign),
			"scrape port 9921 and /metrics, without metric_relabel_configs; move other exporters to a job with another name"))
	}
	return orGood(items, name, s.names.NodeJob)
}

// checkUnreadJobs returns a failed item for each job that the rules do not read. Such a job is no fault if the rules get the same
// metrics from another job.
func (s snapshot) checkUnreadJobs(name string) (items []check.Item) {
	instances := map[string][]string{} // by job
	for _, t := range s.targets {
		if !t.isRead && !s.isMisnamed(t) && !s.isReadElsewhere(t) {
			instances[t.job] = append(instances[t.job], t.instance)
		}
	}

	others := cmp.Or(strings.Join(s.names.OtherJobs, ", "), s.names.NodeJob)
	for _, job := range sortedKeys(instances) {
		items = append(items, failed(name, fmt.Sprintf("the rules do not read the job %q, so no alert can fire for its metrics from %s", job, list(instances[job])),
			"give the targets one of these job labels: "+others+bundleJobsHint))
	}
	return items
}

// isReadElsewhere reports whether the rules get all metrics of the target t from other targets. For each collector of t, a job that
// the rules read must scrape that collector from the same exporter.
func (s snapshot) isReadElsewhere(t target) bool {
	for _, spec := range collector.Specs() {
		isRead := slices.ContainsFunc(s.targets, func(other target) bool {
			return other.isRead && other.sameExporter(t) && other.collects(spec.Name)
		})
		if t.collects(spec.Name) && !isRead {
			return false
		}
	}
	return true
}

// collects reports whether the URL of the target selects a collector.
func (t target) collects(name string) bool {
	if t.isForCeph() {
		return name == cephCollector
	}
	params := t.url.Query()
	selected := !params.Has("collect[]") || slices.Contains(params["collect[]"], name)
	return selected && !slices.Contains(params["exclude[]"], name)
}

func (s snapshot) checkHealth() (items []check.Item) {
	const name = "targets"
	down := map[string][]target{} // grouped by the repair, so that one mistake on many targets gives one item
	for _, t := range s.targets {
		if t.Health == v1.HealthBad {
			repair := scrapeRepair(t.LastError)
			down[repair] = append(down[repair], t)
		}
	}
	for _, repair := range sortedKeys(down) {
		var names []string
		for _, t := range down[repair] {
			names = append(names, t.String())
		}
		items = append(items, failed(name, "down: "+list(names)+": "+down[repair][0].LastError, repair))
	}
	if unscraped := s.targetNames(func(t target) bool { return t.Health != v1.HealthGood && t.Health != v1.HealthBad }); unscraped != nil {
		items = append(items, unknown(name, "not scraped yet: "+list(unscraped), "run this check again after one scrape interval"))
	}
	return orGood(items, name, human.Count(len(s.targets), "target")+" up")
}

// scrapeRepair returns the advice for a failed scrape. It matches on the text, because Prometheus gives no error code.
func scrapeRepair(lastError string) string {
	has := func(text string) bool { return strings.Contains(lastError, text) }
	switch {
	case has("unable to read"):
		return "create that file, and let the user of Prometheus read it"
	case has("status 401"), has("status 403"):
		return "set basic_auth in the job: the user admin, and the password in /etc/pve/priv/quorate-password of a node; " +
			"after `quorate connect`, it is in /etc/quorate/NAME/password"
	case has("HTTP response to HTTPS"):
		return "remove `scheme: https` from the job, or turn on TLS with `quorate setup --secure`; with a token, `quorate connect NODE` does that"
	case has("x509:"), has("tls:"):
		return "set tls_config in the job: a new copy of /etc/quorate/secure/ca.pem as ca_file, and `server_name: quorate-exporter`; " +
			"after `quorate connect`, that CA is /etc/quorate/NAME/page-ca.pem"
	case has("status 400"):
		return "if the exporter has TLS, set `scheme: https` and tls_config in the job; otherwise correct its params"
	case has("status 404"):
		return "set metrics_path to /metrics in the job for the nodes, and to /ceph in the job for Ceph"
	case has("limit exceeded"):
		return "raise or remove that limit in the job"
	case has("lookup "):
		return "correct the name of the target, or add it to DNS or to /etc/hosts of Prometheus"
	}
	return "run `quorate check` on the machine of the exporter; check the address of the target, and that the firewall lets Prometheus reach it"
}

func (s snapshot) checkInterval() []check.Item {
	const (
		name   = "scrape interval"
		repair = "set `scrape_interval: 15s` in the job"
	)
	var longest model.Duration
	var slow []string
	for _, t := range s.targets {
		if t.ScrapeInterval == 0 {
			return []check.Item{unknown(name, "the server does not report it", repair)}
		}
		longest = max(longest, t.ScrapeInterval)
		if t.ScrapeInterval > model.Duration(maxInterval) {
			slow = append(slow, fmt.Sprintf("%s in job %s", t.ScrapeInterval, cmp.Or(t.ScrapePool, t.job)))
		}
	}
	if slow != nil {
		return []check.Item{failed(name, list(slow)+"; the rules need at most 1m", repair)}
	}
	return []check.Item{good(name, longest.String())}
}
