package stack

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

const mailPort = 25

var errNoAddress = errors.New("nobody would get a message, because Alertmanager has no address for the alerts of Quorate: " +
	"add --notify, such as --notify ntfy://ntfy.sh/TOPIC")

func (s *Stack) planAlertmanager(ctx context.Context) ([]engine.Change, error) {
	svc := s.alertmanager
	if svc.owner == elsewhere {
		return s.planElsewhere(alertmanagerStep, s.filesForAlertmanager, svc.elsewhereNote())
	}
	old, err := s.readConfig(svc)
	if err != nil {
		return nil, err
	}
	merged, err := s.mergeAlertmanager(old)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", svc.config, err)
	}
	if merged.Losses != nil {
		return nil, refuseLosses(svc.config, merged.Losses)
	}
	if merged.IsSilent {
		return nil, errNoAddress
	}
	if merged.NeedsLastRoute {
		return nil, fmt.Errorf("%s: the routes for the teams would take alerts from you: %s. Then run this command again", svc.config, ammerge.LastRouteAdvice)
	}

	writes, undo, err := s.planFiles(alertmanagerStep, templateFiles(shareDir, merged.Templates, svc.unit), svc.unit)
	if err != nil {
		return nil, err
	}
	edit, err := s.planCheckedEdit(ctx, svc, old, merged.Text, s.describeAlertmanagerEdit(), append(merged.Notes, merged.Warnings...))
	if err != nil {
		return nil, err
	}
	hide, err := s.planHiding(old)
	if err != nil {
		return nil, err
	}

	changes := slices.Concat(writes, hide, s.planEndOfHeartbeat(old), edit, undo)
	load, err := s.planStart(ctx, svc, hasWrites(slices.Concat(writes, edit, undo)), false)
	if err != nil {
		return nil, err
	}
	advice, err := s.alertmanagerAdvice(merged)
	return slices.Concat(changes, load, advice), err
}

func (s *Stack) describeAlertmanagerEdit() string {
	kinds := kindsOf(s.addresses())
	if kinds == nil {
		return "add the inhibition rules of Quorate"
	}
	return "add the inhibition rules of Quorate, and receivers for " + strings.Join(kinds, ", ")
}

// alertmanagerAdvice returns the notes that each run repeats.
func (s *Stack) alertmanagerAdvice(merged *ammerge.Result) (notes []engine.Change, err error) {
	svc := s.alertmanager
	if lost := s.lostAddresses(); lost != nil {
		notes = append(notes, machine.Note(svc.config, "--notify replaces the addresses of all clusters, so an earlier one for "+
			strings.Join(kindsOf(lost), ", ")+" is removed: to keep it, give it again"))
	}
	for _, a := range s.addresses() {
		if err := a.CheckTopic(); err != nil {
			notes = append(notes, machine.Note(svc.config, "replace your address of ntfy with --notify: "+err.Error()))
		}
	}
	if svc.owner == ours {
		for _, warning := range merged.Warnings {
			notes = append(notes, machine.Note(svc.config, warning))
		}
		if s.dropsOwnAlerts(merged.Text) {
			notes = append(notes, machine.Note(svc.config, "the alerts of your own rules are not sent: give the receiver default in "+svc.config+" an address"))
		}
	}

	_, others, err := s.countAlertmanagers()
	if others > 0 {
		notes = append(notes, machine.Note(svc.config, "Prometheus also sends alerts to another machine: give its Alertmanager the same entries"))
	}
	return notes, err
}

// dropsOwnAlerts reports whether Prometheus has rules of the user, while our Alertmanager has nothing but our blocks.
func (s *Stack) dropsOwnAlerts(text []byte) bool {
	loaded, _ := s.readLoaded()              // the step for Prometheus reports the error
	theirs, _ := s.restoreAlertmanager(text) // fails only for a file that the user has edited
	return len(loaded.OwnRules) > 0 && bytes.Equal(theirs, s.firstConfig(s.alertmanager))
}

// noteBundleBlocks remembers whether our blocks will replace those of a bundle.
func (s *Stack) noteBundleBlocks() error {
	if s.alertmanager.owner == elsewhere || s.stored.AlertmanagerConfig != "" {
		return nil
	}
	text, err := s.readConfig(s.alertmanager)
	s.want.HadBundleBlocks = yamledit.HasBlocks(text) && !yamledit.HasBlocksBy(text, yamledit.ByConnect)
	return err
}

func (s *Stack) mergeAlertmanager(old []byte) (*ammerge.Result, error) {
	choice, err := s.choice()
	if err != nil {
		return nil, err
	}
	choice.Sender = s.sender()
	return ammerge.Merge(old, choice, s.m.Path(shareDir))
}

// choice returns the choice of a merge for the wanted setup.
func (s *Stack) choice() (ammerge.Choice, error) {
	hostname, hostErr := s.hostname()
	hosts, _ := s.m.Read("/etc/hosts") // without it, the name has no domain
	hasMailServer, mailErr := s.isListening(mailPort)
	choice := ammerge.Choice{Core: true, Delivery: &ammerge.Delivery{
		Addresses: s.addresses(),
		Hostname:  cmp.Or(notify.FullName(hostname, string(hosts)), hostname),
		IP:        s.networkAddress(),
		// A mail server that is stopped for a moment must not prevent a later run.
		HasMailServer: hasMailServer || s.alertmanager.owner == elsewhere || slices.Equal(s.want.Addresses, s.stored.Addresses),
	}}
	if s.want.BundleDir == "" {
		return choice, errors.Join(hostErr, mailErr)
	}

	settings, err := s.bundleSettings()
	choice.Core = settings.Rules == bundle.CoreRules
	return choice, errors.Join(hostErr, mailErr, err)
}

// networkAddress returns an IP address by which other machines reach this one, or "".
func (s *Stack) networkAddress() string {
	for _, host := range s.hosts {
		if net.ParseIP(host).IsGlobalUnicast() {
			return host
		}
	}
	return ""
}

// restoreAlertmanager returns the file without our blocks, or with those of the user's bundle that they have replaced.
func (s *Stack) restoreAlertmanager(text []byte) ([]byte, error) {
	file := s.m.Path(s.alertmanager.config)
	if !yamledit.HasBlocksBy(text, yamledit.ByConnect) {
		return text, nil
	}
	if !s.want.HadBundleBlocks {
		return ammerge.Remove(text, yamledit.ReadOriginal(file))
	}

	var choice ammerge.Choice
	if err := choice.CompleteFrom(text); err != nil {
		return nil, err
	}
	settings, err := bundle.ReadSettings(cmp.Or(choice.Bundle, path.Join(path.Dir(file), "quorate")))
	if err != nil {
		return nil, err
	}
	choice.Core = settings.Rules == bundle.CoreRules
	merged, err := ammerge.Merge(text, choice, settings.MountedAt)
	if err != nil {
		return nil, err
	}
	return merged.Text, nil
}

// templateFiles returns the files for the templates that a merge has listed.
func templateFiles(dir string, names []string, marks ...string) (files []machine.File) {
	all := amtemplate.Files()
	for _, name := range names {
		files = append(files, machine.File{Path: path.Join(dir, name), Data: all[name], Mode: 0o644, Marks: marks})
	}
	return files
}

// planHiding keeps other users from reading the configuration, before it gets the secrets of addresses.
func (s *Stack) planHiding(text []byte) ([]engine.Change, error) {
	svc := s.alertmanager
	file := s.m.Path(svc.config)
	info, err := os.Stat(file)
	switch {
	case len(s.want.Addresses) == 0:
		return nil, nil
	case errors.Is(err, fs.ErrNotExist): // an earlier step writes it
	case err != nil:
		return nil, err
	case info.Mode()&0o004 == 0:
		return nil, nil
	}

	what := fmt.Sprintf("let only root and the group %s read %s, because an address can be a secret", svc.group, svc.config)
	return []engine.Change{machine.Change(svc.config+"/mode", what, func(context.Context) error {
		info, statErr := os.Stat(file)
		group, groupErr := s.m.GroupID(svc.group)
		if err := errors.Join(statErr, groupErr); err != nil {
			return err
		}
		before := readableFile{Mode: info.Mode().Perm(), Group: int(info.Sys().(*syscall.Stat_t).Gid)}
		if theirs, err := s.restoreAlertmanager(text); err == nil { // otherwise the file stays hidden
			before.Sum = checksum(theirs)
		}

		if err := s.updateJournal(func(j *journal) { j.Readable = cmp.Or(j.Readable, &before) }); err != nil {
			return err
		}
		if err := os.Chown(file, -1, group); err != nil {
			return err
		}
		return os.Chmod(file, before.Mode&0o700|0o040)
	})}, nil
}
