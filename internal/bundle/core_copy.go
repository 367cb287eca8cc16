package bundle

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/text/metricname"
)

// PageLabel is the label of an alert that has the URL of its status page.
const PageLabel = "status_page"

// tokenJob is the job label of an exporter with only a token, beside a copy of core.yaml.
const tokenJob = "quorate"

// A TokenExporter is an exporter with only a token, behind TLS and a login.
type TokenExporter struct {
	Cluster string
	// Targets has each HOST:PORT by which a job of the user may scrape it. A new job uses the first.
	Targets              []string
	CAFile, PasswordFile string
	PageURL              string
}

// MergeCore returns the text for a copy of core.yaml: with the rule files, which have absolute paths, a job for each exporter, and the
// links to their pages. f.Text must have no blocks.
//
// A job of the user that scrapes one of the exporters is commented out. The new jobs keep its settings, its labels and its other targets.
func (f PrometheusFile) MergeCore(exporters []TokenExporter, ruleFiles []string) (m MergedPrometheus, err error) {
	root, _, err := readTheirJobs(f.Text)
	if err != nil {
		return m, err
	}
	others, err := f.others(root)
	if err != nil {
		return m, err
	}
	subjects, err := coreSubjects()
	if err != nil {
		return m, err
	}

	isReplaced := func(job *yaml.Node) bool {
		return slices.ContainsFunc(exporters, func(e TokenExporter) bool { return e.isTargetOf(job) })
	}
	text, _, err := yamledit.CommentOut(f.Text, []string{"scrape_configs"}, isReplaced)
	if err != nil {
		return m, err
	}
	replaced := slices.DeleteFunc(slices.Clone(yamledit.Items(root, "scrape_configs")), func(job *yaml.Node) bool { return !isReplaced(job) })

	jobs := yamledit.Sequence()
	var links []string
	var targets []Job
	for i, e := range exporters {
		job, group, err := e.takeJob(replaced)
		if err != nil {
			return m, err
		}
		jobs.Content = append(jobs.Content, job)
		links = append(links, e.link(group.Labels["cluster"], subjects, i == 0))
		targets = append(targets, Job{Static: []TargetGroup{group}})
	}
	for _, rest := range replaced {
		if hasTargets(rest) {
			jobs.Content = append(jobs.Content, rest)
		}
	}

	items, err := yamledit.Encode(jobs)
	if err != nil {
		return m, err
	}
	blocks := slices.Concat(f.ruleBlocks(root, ruleFiles), f.alertmanagerBlocks(root), []yamledit.Block{
		{Path: []string{"scrape_configs"}, Items: items, By: yamledit.ByConnect},
		{Path: []string{"alerting", "alert_relabel_configs"}, Items: strings.Join(links, ""), By: yamledit.ByConnect},
	})
	f.HasOnlyTokens = true
	m.Notes = f.userRuleNotes(metricname.Names{NodeJob: targets[0].Static[0].Labels["job"]}, targets, others)
	m.Text, err = yamledit.Merge(text, blocks...)
	return m, err
}

// ClusterLabel returns the value that MergeCore gives the label cluster of an exporter. A job of the user that has its target decides it.
func (f PrometheusFile) ClusterLabel(e TokenExporter) (string, error) {
	root, _, err := readTheirJobs(f.Text)
	if err != nil {
		return "", err
	}
	_, group, err := e.takeJob(yamledit.Items(root, "scrape_configs"))
	return group.Labels["cluster"], err
}

func (e TokenExporter) isTarget(n *yaml.Node) bool {
	return slices.ContainsFunc(e.Targets, func(target string) bool { return strings.EqualFold(target, n.Value) })
}

func (e TokenExporter) isTargetOf(job *yaml.Node) bool {
	// A job for blackbox_exporter can list the exporter without scraping it.
	if cmp.Or(yamledit.Text(job, "metrics_path"), "/metrics") != "/metrics" {
		return false
	}
	return slices.ContainsFunc(yamledit.Items(job, "static_configs"), func(group *yaml.Node) bool {
		return slices.ContainsFunc(yamledit.Items(group, "targets"), e.isTarget)
	})
}

// takeJob returns the job for the exporter, and its only target. If one of the user's jobs has that target, the result has the settings of
// that job, and the target is removed from it.
func (e TokenExporter) takeJob(theirs []*yaml.Node) (job *yaml.Node, group TargetGroup, err error) {
	job = &yaml.Node{Kind: yaml.MappingNode}
	yamledit.Set(job, "job_name", yamledit.String(tokenJob))
	yamledit.Set(job, "scrape_interval", yamledit.String("15s"))
	group = TargetGroup{Targets: e.Targets[:1]}

	if i := slices.IndexFunc(theirs, e.isTargetOf); i >= 0 {
		if group, err = e.takeTarget(theirs[i]); err != nil {
			return nil, group, err
		}
		job = withoutDiscovery(theirs[i])
	}
	if group.Labels == nil {
		group.Labels = map[string]string{}
	}
	group.Labels["job"] = cmp.Or(group.Labels["job"], yamledit.Text(job, "job_name"))
	group.Labels["cluster"] = cmp.Or(group.Labels["cluster"], e.Cluster)

	var own yaml.Node
	err = own.Encode(Job{
		Name:   tokenJob + "@" + e.Cluster,
		Scheme: "https",
		TLS:    &TLS{CAFile: e.CAFile, ServerName: secure.ServerName},
		Login:  &Login{User: secure.User, PasswordFile: e.PasswordFile},
		Static: []TargetGroup{group},
	})
	if err != nil {
		return nil, group, err
	}
	for _, key := range []string{"job_name", "scheme", "tls_config", "basic_auth", "static_configs"} {
		yamledit.Set(job, key, yamledit.Get(&own, key))
	}
	return job, group, nil
}

// takeTarget removes the exporter from the static targets of a job, and returns it with its labels.
func (e TokenExporter) takeTarget(job *yaml.Node) (taken TargetGroup, err error) {
	groups := yamledit.Get(job, "static_configs")
	for _, group := range groups.Content {
		targets := yamledit.Get(group, "targets")
		i := slices.IndexFunc(yamledit.Items(targets), e.isTarget)
		if i < 0 {
			continue
		}
		if err := group.Decode(&taken); err != nil {
			return taken, yamledit.Redact(err)
		}
		taken.Targets = taken.Targets[i : i+1]
		targets.Content = slices.DeleteFunc(targets.Content, e.isTarget)
	}

	groups.Content = slices.DeleteFunc(groups.Content, func(group *yaml.Node) bool { return len(yamledit.Items(group, "targets")) == 0 })
	return taken, nil
}

func isDiscovery(key *yaml.Node) bool { return strings.HasSuffix(key.Value, "_sd_configs") }

// hasTargets reports whether a job, or an entry of alertmanagers, has a target or a service discovery. The sample configuration of
// Prometheus has an entry whose only target is commented out.
func hasTargets(entry *yaml.Node) bool {
	isFilled := func(group *yaml.Node) bool { return len(yamledit.Items(group, "targets")) > 0 }
	return slices.ContainsFunc(yamledit.Items(entry, "static_configs"), isFilled) || len(withoutDiscovery(entry).Content) < len(entry.Content)
}

// withoutDiscovery returns a copy of a job without its service discovery.
func withoutDiscovery(job *yaml.Node) *yaml.Node {
	result := &yaml.Node{Kind: yaml.MappingNode}
	for pair := range slices.Chunk(yamledit.Clone(job).Content, 2) {
		if !isDiscovery(pair[0]) {
			result.Content = append(result.Content, pair...)
		}
	}
	return result
}

// link returns the entry of alert_relabel_configs that gives the alerts of a cluster the PageLabel. It knows Quorate's alerts by their
// subjects. With isDefault, it also applies to those without a cluster.
func (e TokenExporter) link(cluster string, subjects []string, isDefault bool) string {
	clusters := regexp.QuoteMeta(cluster)
	if isDefault {
		clusters = "(" + clusters + ")?"
	}
	return fmt.Sprintf("- {source_labels: [cluster, subject], regex: %q, target_label: %s, replacement: %q}\n",
		clusters+";("+strings.Join(subjects, "|")+")", PageLabel, e.PageURL)
}

// ruleBlocks returns the block with the rule files that the user's patterns do not match, if there are any.
func (f PrometheusFile) ruleBlocks(root *yaml.Node, files []string) []yamledit.Block {
	items := ""
	for _, file := range files {
		isLoaded := slices.ContainsFunc(f.patterns(root, "rule_files"), func(pattern string) bool {
			matches, _ := filepath.Match(pattern, file) // Prometheus refuses an invalid pattern
			return matches
		})
		if !isLoaded {
			items += fmt.Sprintf("- %q\n", strings.TrimPrefix(file, f.Dir+"/"))
		}
	}
	if items == "" {
		return nil
	}
	return []yamledit.Block{{Path: []string{"rule_files"}, Items: items, By: yamledit.ByConnect}}
}

// alertmanagerBlocks returns the block for f.Alertmanager, unless the user's file has an Alertmanager.
func (f PrometheusFile) alertmanagerBlocks(root *yaml.Node) []yamledit.Block {
	if f.Alertmanager == "" || slices.ContainsFunc(yamledit.Items(root, "alerting", "alertmanagers"), hasTargets) {
		return nil
	}
	items := fmt.Sprintf("- static_configs: [{targets: [%q]}]\n", f.Alertmanager)
	return []yamledit.Block{{Path: []string{"alerting", "alertmanagers"}, Items: items, By: yamledit.ByConnect}}
}
