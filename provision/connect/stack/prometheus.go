package stack

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

func (s *Stack) planPrometheus(ctx context.Context) ([]engine.Change, error) {
	svc := s.prometheus
	if svc.owner == elsewhere {
		return s.planElsewhere(prometheusStep, s.filesForPrometheus, append(s.heartbeatAdvice(nil), svc.elsewhereNote())...)
	}
	u, err := s.planPrometheusUpdate(ctx)
	if err != nil {
		return nil, err
	}
	edit, err := s.planCheckedEdit(ctx, svc, u.old, u.Text, "scrape the exporter, load the alerts, and link them to the status page", u.Notes)
	if err != nil {
		return nil, err
	}
	flag, err := s.planGraceFlag(withGraceFlag,
		"add "+graceFlag+" to ARGS in "+svc.argsFile()+", so that alerts survive a restart; keep a copy beside it")
	if err != nil {
		return nil, err
	}
	retention, err := s.planRetention()
	if err != nil {
		return nil, err
	}

	changes := slices.Concat(u.writes, edit, u.undo, flag, retention, u.advice)
	load, err := s.planStart(ctx, svc, hasWrites(changes), hasWrites(flag) || hasWrites(retention))
	if err != nil {
		return nil, err
	}
	advice, err := s.prometheusAdvice(edit != nil)
	return slices.Concat(changes, load, advice), err
}

// A prometheusUpdate gives Prometheus the wanted clusters. A file is written before the configuration names it, and removed afterwards. So
// Prometheus can start at any time.
type prometheusUpdate struct {
	bundle.MergedPrometheus
	old                  []byte
	writes, undo, advice []engine.Change
}

func (s *Stack) planPrometheusUpdate(ctx context.Context) (u prometheusUpdate, err error) {
	svc := s.prometheus
	if u.old, err = s.readConfig(svc); err != nil {
		return u, err
	}
	files, ruleFiles, advice, err := s.prometheusInputs(ctx)
	if err != nil {
		return u, err
	}
	u.advice = advice
	if u.writes, err = s.planWrites(prometheusStep, files); err != nil {
		return u, err
	}
	if u.undo, err = s.planUndo(prometheusStep, append(pathsOf(files), ruleFiles...), svc.unit); err != nil {
		return u, err
	}

	if u.MergedPrometheus, err = s.mergePrometheus(u.old, ruleFiles); err != nil {
		return u, fmt.Errorf("%s: %w", svc.config, err)
	}
	switch {
	case s.want.BundleDir == "":
	case len(u.Settings.Clusters) == 0 && s.want.CreatedBundle:
		u.undo = append(u.undo, s.planBundleRemoval()...)
	default:
		update, err := s.planBundle(ctx, u.Settings)
		u.writes = append(u.writes, update...)
		return u, err
	}
	return u, nil
}

// prometheusInputs returns the files to write for Prometheus, and the paths of its rule files.
func (s *Stack) prometheusInputs(ctx context.Context) (files []machine.File, ruleFiles []string, notes []engine.Change, err error) {
	if s.want.CoreFile != "" {
		ruleFiles = []string{s.want.CoreFile}
	}
	if s.want.CoreFile != "" && s.core == nil { // a later step replaces a core that is in use
		if files, notes, err = s.coreFile(ctx); err != nil {
			return nil, nil, nil, err
		}
	}

	addRules := func(name string, text []byte) {
		file := s.besideConfig(name)
		if s.want.BundleDir != "" {
			file = path.Join(s.want.BundleDir, "rules", name)
		}
		files = append(files, s.prometheusInput(file, text))
		ruleFiles = append(ruleFiles, file)
	}
	if s.hasHeartbeat() {
		rule, err := heartbeatRule()
		if err != nil {
			return nil, nil, nil, err
		}
		addRules(heartbeatFile, rule)
	}
	if s.hasTeams() && len(s.want.Clusters) > 0 {
		rules, err := s.teamRules()
		if err != nil {
			return nil, nil, nil, err
		}
		addRules(teamsFile, rules)
	}

	for _, c := range s.want.Clusters {
		ca, password := s.loginFiles(c)
		files = append(files, ca, password)
	}
	return files, ruleFiles, notes, nil
}

// loginFiles returns Prometheus's copies of the CA and the password of an exporter. Their names differ from bundle.LoginFiles, which can
// hold those of the package on the same cluster.
func (s *Stack) loginFiles(c cluster) (ca, password machine.File) {
	base := s.besideConfig("quorate@" + c.Name)
	ca = s.prometheusInput(base+".pem", []byte(c.CA))
	password = s.prometheusInput(base+".password", []byte(c.Password+"\n"))
	password.Mode = 0o640
	password.Group = s.prometheus.group
	return ca, password
}

// targetsOf returns each HOST:PORT that stands for an exporter on this machine.
func (s *Stack) targetsOf(c cluster) (targets []string) {
	for _, host := range s.hosts {
		targets = append(targets, net.JoinHostPort(host, strconv.Itoa(c.Port)))
	}
	return targets
}

func (s *Stack) mergePrometheus(old []byte, ruleFiles []string) (m bundle.MergedPrometheus, err error) {
	if s.want.BundleDir != "" {
		return s.mergeBundle(old)
	}
	if m.Text, err = s.withoutOurEntries(old); err != nil || len(s.want.Clusters) == 0 {
		return m, err
	}

	var exporters []bundle.TokenExporter
	for _, c := range s.want.Clusters {
		ca, password := s.loginFiles(c)
		exporters = append(exporters, c.exporter(s.targetsOf(c), ca.Path, password.Path))
	}
	var paths []string
	for _, file := range ruleFiles {
		paths = append(paths, s.m.Path(file))
	}
	return s.prometheusFile(m.Text).MergeCore(exporters, paths)
}

// exporter returns a cluster for a prometheus.yml that is beside the two files.
func (c cluster) exporter(targets []string, caFile, passwordFile string) bundle.TokenExporter {
	return bundle.TokenExporter{
		Cluster:      c.Name,
		Targets:      targets,
		CAFile:       path.Base(caFile),
		PasswordFile: path.Base(passwordFile),
		PageURL:      c.PageURL,
	}
}

func (s *Stack) withoutOurEntries(text []byte) ([]byte, error) {
	return bundle.RemoveFromPrometheus(text, yamledit.ReadOriginal(s.m.Path(s.prometheus.config)))
}

func (s *Stack) lacksGraceFlag() bool { return s.prometheus.flag("rules.alert.for-grace-period") == "" }

// mayAddGraceFlag reports whether the user's Prometheus lacks graceFlag, and has no rule that the flag could change.
func (s *Stack) mayAddGraceFlag(ctx context.Context, loaded bundle.Loaded) bool {
	svc := s.prometheus
	text, err := s.m.Read(svc.argsFile())
	usesArgsFile := err == nil && svc.binary == svc.debianBinary() && len(argsLine.FindAll(text, -1)) == 1 && slices.Equal(argsIn(text), svc.args)
	mayEdit := managedNotice(text) == "" || s.want.EditsManagedFiles
	return svc.owner == theirs && usesArgsFile && mayEdit && s.lacksGraceFlag() && len(loaded.OwnRules) == 0 && s.wouldRestart(ctx)
}

// wouldRestart reports whether Prometheus would start with the files that it has now. It can still run with older ones.
func (s *Stack) wouldRestart(ctx context.Context) bool {
	tool := s.prometheus.toolPath()
	if !s.m.Exists(tool) {
		return true
	}
	_, err := s.m.Run(ctx, tool, "check", "config", s.m.Path(s.prometheus.config))
	if err != nil {
		s.m.Log.Debug("Prometheus gets no new flag, because it may not start again") // the error can quote a secret
	}
	return err == nil
}

// planGraceFlag edits the arguments of the user's Prometheus, if they are to get graceFlag, or have got it.
func (s *Stack) planGraceFlag(edit func([]byte) []byte, what string) ([]engine.Change, error) {
	file := s.prometheus.argsFile()
	old, err := s.m.Read(file)
	if err != nil || !s.want.AddsGraceFlag || bytes.Equal(edit(old), old) {
		return nil, err
	}
	return []engine.Change{machine.Change(file, what, func(context.Context) error {
		if err := s.m.Mark(restartMark(s.prometheus.unit)); err != nil {
			return err
		}
		return s.edit(file, edit(old))
	})}, nil
}

func withGraceFlag(text []byte) []byte {
	if bytes.Contains(text, []byte("--rules.alert.for-grace-period")) {
		return text
	}
	return argsLine.ReplaceAll(text, []byte(`ARGS="$1 `+graceFlag+`"`))
}

func withoutGraceFlag(text []byte) []byte { return bytes.Replace(text, []byte(" "+graceFlag), nil, 1) }

// prometheusAdvice returns notes about what only the user can change. Those about their Prometheus come only with an edit.
func (s *Stack) prometheusAdvice(isEdited bool) ([]engine.Change, error) {
	loaded, err := s.readLoaded()
	if err != nil {
		return nil, err
	}
	notes, err := s.alertsFileAdvice()
	if err != nil {
		return nil, err
	}
	notes = append(notes, s.heartbeatAdvice(loaded.OwnRules)...)
	svc := s.prometheus
	if svc.owner != theirs || !isEdited {
		return notes, nil
	}

	add := func(text string) { notes = append(notes, machine.Note(svc.config, text)) }
	if s.lacksGraceFlag() && !s.want.AddsGraceFlag {
		add("a restart of your Prometheus can end an alert that still fires. " + graceFlag + " prevents that; it is not added, " +
			"because your own alerts can then fire sooner after a restart")
	}
	if svc.listensOnAll() && svc.url != "" {
		add("your Prometheus listens on all addresses without a login, so others can read the metrics of the cluster there")
	}
	if loaded.Beside != nil && s.want.BundleDir == "" {
		add("Quorate has metric names of " + loaded.Beside[0].Title() + ", so your queries can read both. To rename these of Quorate, " +
			"remove your copy of core.yaml from rule_files, and your job for Quorate, and run this command again")
	}
	return notes, nil
}
