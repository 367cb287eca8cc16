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

const prometheusStep = "prometheus"

func (s *Stack) prometheusStep() engine.Step {
	return engine.Step{Name: prometheusStep, Title: "scrape job and alert rules", Plan: s.planPrometheus}
}

// planPrometheus writes a file before the configuration names it, and removes it afterwards. So Prometheus can start at any time.
func (s *Stack) planPrometheus(ctx context.Context) ([]engine.Change, error) {
	svc := s.prometheus
	if svc.owner == elsewhere {
		return s.planPrometheusElsewhere()
	}
	old, err := s.readConfig(svc)
	if err != nil {
		return nil, err
	}

	files, ruleFiles, changes, err := s.prometheusInputs(ctx)
	if err != nil {
		return nil, err
	}
	writes, err := s.planWrites(prometheusStep, files)
	if err != nil {
		return nil, err
	}
	undo, err := s.planUndo(prometheusStep, append(pathsOf(files), ruleFiles...), svc.unit)
	if err != nil {
		return nil, err
	}

	merged, err := s.mergePrometheus(old, ruleFiles)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", svc.config, err)
	}
	switch {
	case s.want.BundleDir == "":
	case len(merged.Settings.Clusters) == 0 && s.want.CreatedBundle:
		undo = append(undo, s.planBundleRemoval()...)
	default:
		update, err := s.planBundle(ctx, merged.Settings)
		if err != nil {
			return nil, err
		}
		writes = append(writes, update...)
	}

	what := "scrape the exporter, load the alerts, and link them to the status page"
	if s.settings.Remove {
		what = "remove the entries for " + s.settings.Cluster
	}
	edit, err := s.planEdit(ctx, svc, old, merged.Text, what, merged.Notes)
	if err != nil {
		return nil, err
	}
	flag, err := s.planGraceFlag()
	if err != nil {
		return nil, err
	}

	changes = slices.Concat(writes, edit, undo, flag, changes)
	if s.settings.Remove && hasWrites(changes) {
		changes = append(s.planEndOfAlerts(), changes...)
	}
	load, err := s.planLoad(ctx, svc, merged.Text, hasWrites(changes), hasWrites(flag))
	if err != nil {
		return nil, err
	}
	advice, err := s.prometheusAdvice(edit != nil)
	return slices.Concat(changes, load, advice), err
}

// prometheusInputs returns the files to write for Prometheus, and the paths of its rule files.
func (s *Stack) prometheusInputs(ctx context.Context) (files []machine.File, ruleFiles []string, notes []engine.Change, err error) {
	if s.isLast() {
		return nil, nil, nil, nil
	}
	if s.want.CoreFile != "" {
		ruleFiles = []string{s.want.CoreFile}
	}
	if s.want.CoreFile != "" && s.core == nil { // a later step replaces a core that is in use
		if files, notes, err = s.coreFile(ctx); err != nil {
			return nil, nil, nil, err
		}
	}

	if s.hasHeartbeat() {
		rule, err := heartbeatRule()
		if err != nil {
			return nil, nil, nil, err
		}
		file := s.besideConfig(heartbeatFile)
		if s.want.BundleDir != "" {
			file = path.Join(s.want.BundleDir, "rules", heartbeatFile)
		}
		files = append(files, s.prometheusInput(file, rule))
		ruleFiles = append(ruleFiles, file)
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
	if m.Text, err = s.withoutOurEntries(old); err != nil || s.isLast() {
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
func (s *Stack) mayAddGraceFlag(loaded bundle.Loaded) bool {
	svc := s.prometheus
	text, err := s.m.Read(svc.argsFile())
	usesArgsFile := err == nil && svc.binary == svc.debianBinary() && len(argsLine.FindAll(text, -1)) == 1 && slices.Equal(argsIn(text), svc.args)
	return svc.owner == theirs && usesArgsFile && s.lacksGraceFlag() && len(loaded.OwnRules) == 0
}

// planGraceFlag adds graceFlag to the arguments of the user's Prometheus, or takes it back.
func (s *Stack) planGraceFlag() ([]engine.Change, error) {
	if !s.want.AddsGraceFlag {
		return nil, nil
	}
	file := s.prometheus.argsFile()
	old, err := s.m.Read(file)
	if err != nil {
		return nil, err
	}

	text := old
	what := "add " + graceFlag + " to ARGS in " + file + ", so that alerts survive a restart; keep a copy beside it"
	switch {
	case s.isLast():
		text = withoutGraceFlag(old)
		what = "remove " + graceFlag + " from " + file
	case !bytes.Contains(old, []byte("--rules.alert.for-grace-period")):
		text = argsLine.ReplaceAll(old, []byte(`ARGS="$1 `+graceFlag+`"`))
	}
	if bytes.Equal(text, old) {
		return nil, nil
	}
	return []engine.Change{machine.Change(file, what, func(context.Context) error {
		if err := s.m.Mark(restartMark(s.prometheus.unit)); err != nil {
			return err
		}
		return s.edit(file, text)
	})}, nil
}

func withoutGraceFlag(text []byte) []byte { return bytes.Replace(text, []byte(" "+graceFlag), nil, 1) }

// removeBackupsOfArgs removes the copies that planGraceFlag has made, unless they differ in more than the flag.
func (s *Stack) removeBackupsOfArgs() error {
	file := s.prometheus.argsFile()
	current, err := s.m.Read(file)
	if err != nil || !s.want.AddsGraceFlag {
		return err
	}
	return yamledit.RemoveBackups(s.m.Path(file), func(text []byte) bool { return bytes.Equal(withoutGraceFlag(text), current) })
}

// prometheusAdvice returns notes about what only the user can change. Those about their Prometheus come only with an edit.
func (s *Stack) prometheusAdvice(isEdited bool) ([]engine.Change, error) {
	if s.settings.Remove {
		return nil, nil
	}
	loaded, err := s.readLoaded()
	if err != nil {
		return nil, err
	}
	notes := s.heartbeatAdvice(loaded.OwnRules)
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
