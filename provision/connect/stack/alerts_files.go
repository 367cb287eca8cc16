package stack

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// alertsPath returns the path at which this program reads the alerts file of a cluster, or "".
func (s *Stack) alertsPath(c cluster) string {
	if c.AlertsFile == "" {
		return ""
	}
	return s.m.Path(c.AlertsFile)
}

// readAlertsFiles reads the files of all wanted clusters, because these share one core. A broken file stops the run: without its keys,
// the new core would lack rules that the old one has.
func (s *Stack) readAlertsFiles() (all []bundle.AlertsFile, _ error) {
	for _, c := range s.want.Clusters {
		f, err := bundle.ReadAlertsFile(c.Name, s.alertsPath(c), metricname.DefaultNames())
		if err != nil {
			return nil, fmt.Errorf("%w; correct that file, and run this again", err)
		}
		all = append(all, f)
	}
	return all, nil
}

// useLabelsOfJobs gives the files of readAlertsFiles the label cluster that their series have in Prometheus. It differs from the name of
// the cluster if a job of the user was taken over.
func (s *Stack) useLabelsOfJobs(files []bundle.AlertsFile) error {
	text, err := s.readConfig(s.prometheus)
	if err == nil {
		text, err = s.withoutOurEntries(text)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.prometheus.config, err)
	}

	names := map[string]string{} // by label
	for i, c := range s.want.Clusters {
		label, err := s.prometheusFile(text).ClusterLabel(bundle.TokenExporter{Cluster: c.Name, Targets: s.targetsOf(c)})
		if err != nil {
			return fmt.Errorf("%s: %w", s.prometheus.config, err)
		}
		if other, isTaken := names[label]; isTaken {
			return fmt.Errorf("the clusters %s and %s both have the label cluster=%q from your job in %s, so the rules cannot tell them "+
				"apart: remove for, severity, labels and groups from the alerts files", other, c.Name, label, s.prometheus.config)
		}
		names[label] = c.Name
		files[i].Cluster = label
	}
	return nil
}

// coreText returns core.yaml with the keys of the alerts files.
func (s *Stack) coreText() ([]byte, error) {
	files, err := s.readAlertsFiles()
	if err != nil {
		return nil, err
	}
	if s.prometheus.owner != elsewhere && slices.ContainsFunc(files, hasRuleKeys) {
		if err := s.useLabelsOfJobs(files); err != nil {
			return nil, err
		}
	}
	return bundle.CoreCopy(files, s.prometheus.owner != ours)
}

// checkRules refuses a core that Prometheus cannot load. It would then load no rule file at all, and not start again.
func (s *Stack) checkRules(ctx context.Context, text []byte) error {
	files, err := s.readAlertsFiles()
	if err != nil {
		return err
	}
	var withOwnRules []string
	for _, f := range files {
		if f.Config.HasOwnRules() {
			withOwnRules = append(withOwnRules, s.unrooted(f.Path))
		}
	}
	if s.prometheus.owner != theirs && withOwnRules == nil {
		return nil
	}

	refusal := s.checkWithTool(ctx, s.prometheus, text, "check", "rules")
	if refusal == nil {
		return nil
	}
	shipped, err := bundle.CoreCopy(nil, false)
	if err != nil {
		return err
	}
	if withOwnRules != nil && s.checkWithTool(ctx, s.prometheus, shipped, "check", "rules") == nil {
		return fmt.Errorf("promtool refuses a rule below groups in %s: correct it, and run this again (%.500w)", strings.Join(withOwnRules, " or "), refusal)
	}
	return fmt.Errorf("your Prometheus cannot load the alerts of Quorate: upgrade it to 2.42 or newer (%.300w)", refusal)
}

// alertsFileAdvice returns a note for each key that is about an alert which the core lacks.
func (s *Stack) alertsFileAdvice() (notes []engine.Change, _ error) {
	files, err := s.readAlertsFiles()
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		keys, err := f.KeysWithoutEffect()
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			path := s.unrooted(f.Path)
			notes = append(notes, machine.Note(path, path+", "+key.Sentence()+" has no effect, because only the full set has that alert"))
		}
	}
	return notes, nil
}

// hasRuleKeys reports whether an alerts file has a key that only the rules can apply.
func (s *Stack) hasRuleKeys() bool {
	files, _ := s.readAlertsFiles() // coreText reports the error
	return slices.ContainsFunc(files, hasRuleKeys)
}

func hasRuleKeys(f bundle.AlertsFile) bool { return f.Config.RuleKeys() != nil }
