package bundle

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/textfile"
)

// The parts of an alert in the text of the core.
var (
	coreAlertText = lazyregexp.New(`(?m)^ {6}- alert: .*\n(?: {8}.*\n)+`)
	coreExprText  = lazyregexp.New(`(?m)^ {8}expr:.*\n(?: {10}.*\n)*`)
	coreWaitText  = lazyregexp.New(`(?m)^ {8}for: .*\n`)
	coreLabelText = lazyregexp.New(`(?m)^ {8}labels: .*\n`)
)

// An AlertsFile is the alerts file of one cluster's exporter.
type AlertsFile struct {
	Cluster, Path string
	Config        alertconfig.Config
}

// ReadAlertsFile reads and checks the file of a cluster. A missing file, or the path "", changes nothing. Its own rules get the given names.
func ReadAlertsFile(cluster, path string, names metricname.Names) (AlertsFile, error) {
	f := AlertsFile{Cluster: cluster, Path: path}
	if path == "" {
		return f, nil
	}
	text, err := textfile.Read(path, alertconfig.MaxSize)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return f, nil
	case err != nil:
		return f, fmt.Errorf("cannot read the alerts file: %w", err)
	}

	if f.Config, err = parseAlerts(text, names); err == nil {
		_, err = f.Config.Settings()
	}
	return f, alertconfig.InFile(path, err)
}

// KeysWithoutEffect returns the keys of the file that are about an alert that only the full set has.
func (f AlertsFile) KeysWithoutEffect() (keys []normal.RuleKey, err error) {
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	for _, key := range f.Config.RuleKeys() {
		if key.Alert != "" && !bytes.Contains(core, []byte("- alert: "+key.Alert+"\n")) {
			keys = append(keys, key)
		}
	}
	return keys, err
}

// CoreCopy returns core.yaml with the waits, labels and own rules of the files. Without such keys, that is the shipped text.
// hasOtherClusters says whether the rules can also read clusters that have none of these files.
func CoreCopy(files []AlertsFile, hasOtherClusters bool) ([]byte, error) {
	shipped, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		return nil, err
	}
	var header string
	for _, f := range files {
		if f.Config.RuleKeys() != nil {
			header += fmt.Sprintf("# Written by `quorate connect` with the keys of %q. Make your changes there, and run it again.\n", f.Path)
		}
	}
	return withAlertsFiles(append([]byte(header), shipped...), files, hasOtherClusters)
}

// withAlertsFiles returns a text of the core with the keys of the files. It edits that text, so that comments and layout stay.
func withAlertsFiles(core []byte, files []AlertsFile, hasOtherClusters bool) ([]byte, error) {
	text := string(core)
	for _, alert := range coreAlertText.FindAllString(text, -1) {
		changed, err := alertForClusters(alert, files, hasOtherClusters)
		if err != nil {
			return nil, err
		}
		text = strings.Replace(text, alert, changed, 1)
	}

	groups := ownGroupsOf(files)
	for _, f := range files {
		record, err := f.recordOfKeys()
		if err != nil {
			return nil, err
		}
		groups = append(groups, record...)
	}
	return withGroups([]byte(text), groups)
}

// A ruleChange is what one file changes in the rule of an alert.
type ruleChange struct {
	cluster string
	wait    string
	labels  map[string]string
}

// alertForClusters returns the text of an alert with the changes of the files. If these are not the same for all clusters, each cluster
// with a change gets a rule of its own, and the shipped rule leaves it out.
func alertForClusters(text string, files []AlertsFile, hasOtherClusters bool) (string, error) {
	var parsed []alerts.Rule
	if err := yaml.Unmarshal([]byte(text), &parsed); err != nil {
		return "", err
	}
	r := parsed[0]

	var changes []ruleChange
	for _, f := range files {
		if wait, labels := f.Config.RuleChanges(r.Alert); wait != "" || len(labels) > 0 {
			changes = append(changes, ruleChange{f.Cluster, wait, labels})
		}
	}
	if changes == nil {
		return text, nil
	}

	first := changes[0]
	differs := func(c ruleChange) bool { return c.wait != first.wait || !maps.Equal(c.labels, first.labels) }
	isForAll := !hasOtherClusters && len(changes) == len(files) && !slices.ContainsFunc(changes, differs)
	hasNoCluster := !strings.Contains(r.Expr, "(cluster")
	if isForAll || hasNoCluster {
		return withWaitAndLabels(text, r, first.wait, first.labels)
	}

	var copies string
	var clusters []string
	for _, c := range changes {
		labels := map[string]string{"cluster": c.cluster} // without it, promtool reports a duplicate rule
		maps.Copy(labels, c.labels)
		one, err := withWaitAndLabels(withExpr(text, ofClusters(r.Expr, "and", c.cluster)), r, c.wait, labels)
		if err != nil {
			return "", err
		}
		copies += one
		clusters = append(clusters, c.cluster)
	}
	return withExpr(text, ofClusters(r.Expr, "unless", clusters...)) + copies, nil
}

// ofClusters joins an expression with a list of clusters. The operator is "and" or "unless".
func ofClusters(expr, operator string, clusters ...string) string {
	var series []string
	for _, name := range clusters {
		series = append(series, rulegen.ConstantSeries("cluster", name))
	}
	indented := strings.ReplaceAll(strings.TrimSpace(expr), "\n", "\n  ")
	return fmt.Sprintf("(\n  %s\n) %s on (cluster) %s", indented, operator, rulegen.MarkAsUsers(strings.Join(series, " or ")))
}

func withExpr(text, expr string) string {
	const lineStart = "\n          "
	return strings.Replace(text, coreExprText.FindString(text), "        expr: |"+lineStart+strings.ReplaceAll(expr, "\n", lineStart)+"\n", 1)
}

// withWaitAndLabels returns the text of the core alert r with another wait, unless that is "", and with further labels.
func withWaitAndLabels(text string, r alerts.Rule, wait string, labels map[string]string) (string, error) {
	if !coreWaitText.MatchString(text) || !coreLabelText.MatchString(text) {
		return "", fmt.Errorf("%s lacks for or labels in the layout that a bundle edits", alerts.CoreFile)
	}
	if wait != "" {
		text = strings.Replace(text, coreWaitText.FindString(text), "        for: "+wait+"\n", 1)
	}

	all := maps.Clone(r.Labels)
	if maps.Copy(all, labels); maps.Equal(all, r.Labels) {
		return text, nil
	}
	line, err := json.Marshal(all) // JSON is YAML in one line
	return strings.Replace(text, coreLabelText.FindString(text), "        labels: "+string(line)+"\n", 1), err
}

// ownGroupsOf returns the user's groups. One that several files have is returned once. Its alerts leave out the clusters of the other
// files, and get the label by which our routes know them.
func ownGroupsOf(files []AlertsFile) (all []*yaml.Node) {
	for i, f := range files {
		for _, group := range f.Config.OwnGroups() {
			hasIt := func(other AlertsFile) bool {
				return slices.ContainsFunc(other.Config.OwnGroups(), func(g alertconfig.OwnGroup) bool { return g.Sum == group.Sum })
			}
			if slices.ContainsFunc(files[:i], hasIt) {
				continue
			}

			var others []string
			for _, other := range files {
				if !hasIt(other) {
					others = append(others, other.Cluster)
				}
			}
			yamledit.Set(group.Node, "name", yamledit.String(userrules.OwnGroupPrefix+f.Cluster+"/"+group.Name))
			for _, rule := range yamledit.Items(group.Node, "rules") {
				adaptOwnRule(rule, others)
			}
			all = append(all, group.Node)
		}
	}
	return all
}

func adaptOwnRule(rule *yaml.Node, otherClusters []string) {
	if yamledit.Text(rule, "alert") == "" {
		return
	}
	yamledit.Set(yamledit.Get(rule, "labels"), userrules.OwnLabel, yamledit.String(userrules.OwnValue)) // each alert has a severity
	if otherClusters != nil {
		yamledit.Set(rule, "expr", yamledit.String(ofClusters(yamledit.Text(rule, "expr"), "unless", otherClusters...)))
	}
}

// recordOfKeys returns a group that lists the keys of the file, or none. By it, the status page and `quorate check` see what is in effect.
func (f AlertsFile) recordOfKeys() ([]*yaml.Node, error) {
	group := alerts.Group{Name: strings.TrimSuffix("quorate-alerts-file-"+f.Cluster, "-")}
	for _, key := range f.Config.RuleKeys() {
		labels := map[string]string{"cluster": f.Cluster, "file": f.Path, "key": key.Text, "checksum": key.Sum}
		maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
		group.Rules = append(group.Rules, alerts.Rule{Record: normal.RuleKeyRecord, Expr: "vector(1)", Labels: labels})
	}
	if group.Rules == nil {
		return nil, nil
	}

	var node yaml.Node
	err := node.Encode(group)
	return []*yaml.Node{&node}, err
}

// withGroups appends groups to the text of a rule file.
func withGroups(text []byte, groups []*yaml.Node) ([]byte, error) {
	if groups == nil {
		return text, nil
	}

	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := e.Encode(map[string][]*yaml.Node{"groups": groups})
	return slices.Concat(text, bytes.TrimPrefix(b.Bytes(), []byte("groups:"))), err
}
