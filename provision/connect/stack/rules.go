package stack

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// chooseRules decides between a copy of core.yaml and a bundle. It takes what Prometheus loads already. Otherwise it takes a bundle only
// beside an exporter with the same metric names, because a bundle renames ours.
func (s *Stack) chooseRules(ctx context.Context) error {
	if s.prometheus.owner == elsewhere {
		return nil
	}
	if s.prometheus.owner == theirs && s.prometheus.url != "" {
		var err error
		if s.running, err = bundle.QueryOthers(ctx, prom.Direct(s.prometheus.url, "")); err != nil {
			s.m.Log.Debug("only the configuration shows the other exporters, because Prometheus does not answer", "err", err)
		}
	}

	loaded, err := s.readLoaded()
	if err != nil {
		return err
	}
	if loaded.FullSetFile != "" {
		return fmt.Errorf("it loads the full set from %s, beside which the core must not run: remove these rules, or use "+
			"another machine", s.unrooted(loaded.FullSetFile))
	}
	s.want.AddsGraceFlag = s.want.AddsGraceFlag || s.mayAddGraceFlag(ctx, loaded)

	core := s.unrooted(loaded.CoreFile)
	hasTheirCore := false
	if core != "" {
		text, err := s.m.Read(core)
		if err != nil {
			return err
		}
		hasTheirCore = !s.journal.hasWritten(core, text) || s.journal.Files[core].Original != nil
	}

	switch {
	case s.want.BundleDir != "":
	case loaded.BundleDir != "":
		s.want.BundleDir = s.unrooted(loaded.BundleDir)
	case loaded.Beside != nil && !hasTheirCore:
		s.want.BundleDir = s.besideConfig("quorate")
		if s.m.Exists(s.want.BundleDir) {
			s.want.BundleDir += "-connect"
		}
		s.want.CreatedBundle = true
	case core != "":
		s.want.CoreFile = core
	case s.want.CoreFile == "":
		s.want.CoreFile, err = s.newCoreFile()
	}
	if s.want.BundleDir == "" {
		return err
	}

	s.want.CoreFile = ""
	return s.noteEntryInBundle()
}

// besideConfig returns the path of a file in the directory of prometheus.yml.
func (s *Stack) besideConfig(name string) string {
	return path.Join(path.Dir(s.prometheus.config), name)
}

// newCoreFile returns the path for the core. The usual one is not taken if the user has other rules there.
func (s *Stack) newCoreFile() (string, error) {
	text, err := s.m.Read(s.besideConfig(alerts.CoreFile))
	if text != nil && !bundle.IsCore(text) {
		return s.besideConfig("quorate-" + alerts.CoreFile), err
	}
	return s.besideConfig(alerts.CoreFile), err
}

// prometheusFile returns a text of prometheus.yml, ready for a merge.
func (s *Stack) prometheusFile(text []byte) bundle.PrometheusFile {
	f := bundle.PrometheusFile{
		Text:         text,
		Dir:          s.m.Path(path.Dir(s.prometheus.config)),
		Running:      s.running,
		Alertmanager: s.alertmanager.address,
		IsForConnect: true,
	}
	if s.want.BundleDir != "" {
		f.BundleDir = s.m.Path(s.want.BundleDir)
	}
	return f
}

func (s *Stack) readLoaded() (bundle.Loaded, error) {
	text, err := s.readConfig(s.prometheus)
	if err != nil {
		return bundle.Loaded{}, err
	}
	return s.prometheusFile(text).Loaded()
}

// isReleasedCore reports whether a text is the core.yaml of a release whose manual said to copy it.
func isReleasedCore(text []byte) bool {
	return slices.Contains([]string{
		"c164b0893f4df17530fd6f12bc6b7e51301a00e05ed75aec293c640a0a8e77cf", // 0.11.0
		"16bfd8abb1569820080f8db335e75a198cf30636b281a658ddf8b71be77dd748", // 0.12.0
		"8ad626ae1ff80caf08873ffb08aad03824d9169dacef20fcfdfcc0fe6a9c6887", // 0.13.0
		"97cf8d327744b69b10726c79dc4819c72ea98dc2175b77691a65712f6bb1e6d4", // 0.14.0
		"97415d862feedd3a880d2d1a65ec03732abb302d919f2fa068ad3bdd93a65bd0", // 0.14.0, with a later repair
		"205b7ff877ac9a526eef416bcfbd1cc098faae468f1a680f2098b7b97ef9e7eb", // 0.15.0
	}, checksum(text))
}

// coreFile returns the core to write. If the user has edited their copy, it returns a note instead.
func (s *Stack) coreFile(ctx context.Context) (files []machine.File, notes []engine.Change, err error) {
	wanted, err := s.coreText()
	if err != nil {
		return nil, nil, err
	}
	file := s.want.CoreFile
	old, err := s.m.Read(file)
	if err != nil || bytes.Equal(old, wanted) {
		return nil, nil, err
	}

	isEdited := old != nil && !s.journal.hasWritten(file, old) && !isReleasedCore(old)
	if isEdited && !s.settings.ReplaceRules {
		note := file + " stays, because you have edited it; it may lack newer alerts. --replace-rules replaces it, and keeps a copy"
		if s.hasRuleKeys() {
			note += ". Until then, changes of for, severity, labels and groups in an alerts file have no effect"
		}
		return nil, []engine.Change{machine.Note(file, note)}, nil
	}
	if isEdited {
		loaded, err := s.readLoaded()
		if err != nil {
			return nil, nil, err
		}
		if loaded.WouldLoadBackupOf(s.m.Path(file)) {
			return nil, nil, fmt.Errorf("a pattern in rule_files would also load the copy of your %s: move that file to another directory, "+
				"and run this again", file)
		}
	}
	if err := s.checkRules(ctx, wanted); err != nil {
		return nil, nil, err
	}
	return []machine.File{s.prometheusInput(file, wanted)}, nil, nil
}

func (s *Stack) prometheusInput(file string, text []byte) machine.File {
	return machine.File{Path: file, Data: text, Mode: 0o644, Marks: []string{s.prometheus.unit}}
}

const heartbeatFile = "quorate-heartbeat.yaml"

func heartbeatRule() ([]byte, error) {
	groups, err := ammerge.HeartbeatRule()
	return append([]byte("# Written by `quorate connect --heartbeat URL`. `--heartbeat none` removes it.\n"), groups...), err
}

// heartbeatAdvice recommends a heartbeat for a machine that can fail with the cluster.
func (s *Stack) heartbeatAdvice(theirs []userrules.Rule) []engine.Change {
	isHeartbeat := func(r userrules.Rule) bool { return r.Name == pager.HeartbeatAlert || r.Name == "Watchdog" }
	if !s.settings.IsGuest || s.hasHeartbeat() || slices.ContainsFunc(theirs, isHeartbeat) {
		return nil
	}
	return []engine.Change{machine.Note("heartbeat", "this machine seems to be in the cluster, so it can fail with it and send nothing: "+
		"create a check at healthchecks.io or a similar service, and add --heartbeat URL")}
}
