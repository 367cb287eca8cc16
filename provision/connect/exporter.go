package connect

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// The files that all instances share, at the places of `make install`.
const (
	programFile = "/usr/local/bin/quorate"
	unitFile    = "/usr/local/lib/systemd/system/quorate@.service"
)

//go:embed alerts.yaml
var exampleAlerts string

// ownFiles returns the names of the files of an instance that a run can replace.
func ownFiles() []string {
	return append([]string{flagsName, tokenName, caName, watchName, sites.File, pbsTokensName}, pageFiles()...)
}

// privateFile returns a file that only root can read, and whose change needs a restart of the instance.
func (i instance) privateFile(name string, data []byte) machine.File {
	return machine.File{Path: i.file(name), Data: data, Mode: 0o600, Marks: []string{i.unit()}}
}

// recordStep returns the step that stores the record, and prepares the directory of the instance.
func (r *Run) recordStep(t *target) engine.Step {
	file := machine.File{Path: t.recordFile(), Data: t.wantRecord.text(), Mode: 0o600, Marks: []string{t.proofMark()}}
	file.Text = "save the settings of this run in " + file.Path
	if t.record == nil && t.token != "" {
		file.Text = "take over " + t.unit() + ", and save a copy of its files in " + file.Path
	}

	return engine.Step{Name: "instance", Title: t.unit(), Plan: func(context.Context) ([]engine.Change, error) {
		changes, err := r.Machine.PlanFiles(file)
		return append(changes, r.planDirectory(t.instance)...), err
	}}
}

// dirMode lets the service, which has its own user, open alerts.yaml.
const dirMode = 0o711

func (r *Run) planDirectory(i instance) []engine.Change {
	info, err := os.Stat(r.Machine.Path(i.dir()))
	if err == nil && info.Mode().Perm() == dirMode {
		return nil
	}

	text := "let the service read " + i.file(alertsName) + "; only root can read the other files there"
	c := machine.Change(i.dir(), text, func(context.Context) error { return r.openDirectory(i) })
	if err != nil {
		c.Action = engine.Create
		c.Text = "create " + i.dir()
	}
	return []engine.Change{c}
}

// openDirectory gives the directory of an instance its mode. The old mode may have been all that protected a token, or a copy of it.
func (r *Run) openDirectory(i instance) error {
	if err := r.Machine.MakeDir(i.dir()); err != nil {
		return err
	}
	entries, err := os.ReadDir(r.Machine.Path(i.dir()))
	if err != nil {
		return err
	}

	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return err
		}
		if e.Name() == alertsName || e.Type() == fs.ModeSymlink {
			continue
		}
		if err := os.Chmod(r.Machine.Path(i.file(e.Name())), info.Mode().Perm()&0o700); err != nil {
			return err
		}
	}
	return os.Chmod(r.Machine.Path(i.dir()), dirMode)
}

// programStep returns the step that installs the running program and the unit.
func (r *Run) programStep(t *target) engine.Step {
	return engine.Step{Name: "program", Title: "the program and its unit", Plan: func(context.Context) ([]engine.Change, error) {
		unit, err := fs.ReadFile(examples.Services(), "systemd/quorate@.service")
		if err != nil {
			return nil, err
		}
		old, err := r.Machine.Read(unitFile)
		if err != nil {
			return nil, err
		}

		files := []machine.File{{Path: programFile, Data: t.program, Mode: 0o755, Text: "copy this program to " + programFile}}
		if old != nil && !bytes.Equal(old, unit) { // the user may have edited it
			files = append(files, machine.File{Path: unitFile + ".old", Data: old, Mode: 0o644, Text: "save the old unit as " + unitFile + ".old"})
		}
		return r.Machine.PlanFiles(append(files, machine.File{Path: unitFile, Data: unit, Mode: 0o644, Marks: []string{t.unit()}})...)
	}}
}

const dropInHead = "# Written by `quorate connect`, which overwrites your changes.\n"

// dropInFile returns the settings of the unit. As a drop-in, they also apply to a user's own copy of the unit. With the sum of the program,
// a new program changes a file, and so restarts the service, also if `make install` has installed that program.
func (i instance) dropInFile(programSum [sha256.Size]byte) machine.File {
	text := dropInHead + fmt.Sprintf("# The SHA-256 sum of the program: %x\n", programSum)
	text += "[Service]\nEnvironment=" + exporter.AlertsVariable + "=" + i.file(alertsName) + "\n"
	text += "Environment=" + exporter.WatchVariable + "=" + watchName + "\n"
	return machine.File{Path: i.dropIn(), Data: []byte(text), Mode: 0o644, Marks: []string{i.unit()}}
}

// credentialsFile returns the drop-in with all files that systemd copies for a service with these flags, also those that the unit names.
func (i instance) credentialsFile(flags flagsFile) machine.File {
	names := []string{flagsName, tokenName, secure.PageWebConfig, secure.PageKeyPair, secure.PageSecrets, watchName, sites.File}
	if flags.value(flagCA) == caName {
		names = append(names, caName)
	}
	if flags.value(flagPBSTokens) == pbsTokensName {
		names = append(names, pbsTokensName)
	}

	text := dropInHead + "[Service]\n"
	for _, name := range names {
		text += "LoadCredential=" + name + ":" + i.file(name) + "\n"
	}
	return machine.File{Path: i.credentialsDropIn(), Data: []byte(text), Mode: 0o644, Marks: []string{i.unit()}}
}

// flagsBlock returns the flags that the command writes. prometheus is the URL from which the page reads its history, or "".
func (t *target) flagsBlock(prometheus string) []flagLine {
	block := append(slices.Clone(t.api.lines), flagLine{}, newFlagLine(flagToken, tokenName))
	if t.api.ca != nil {
		block = append(block, newFlagLine(flagCA, caName))
	}
	if len(t.backupServers.tokens) > 0 {
		block = append(block, newFlagLine(flagPBSTokens, pbsTokensName))
	}
	block = append(block, newFlagLine(flagListen, ":"+strconv.Itoa(t.wantRecord.Port)), newFlagLine(flagWebConfig, secure.PageWebConfig))
	if prometheus != "" && valuesOf(t.flags.own, flagPrometheus) == nil {
		block = append(block, newFlagLine(flagPrometheus, prometheus))
	}
	return append(block, flagLine{text: smartComment})
}

// exporterStep returns the step that writes the files of the instance, and starts it. The flags are written last, so that the service can
// start after each change.
func (r *Run) exporterStep(t *target) engine.Step {
	return engine.Step{Name: "exporter", Title: "the service and its status page", Plan: func(ctx context.Context) ([]engine.Change, error) {
		var changes []engine.Change
		for i, note := range t.api.notes {
			changes = append(changes, machine.Note("url/"+strconv.Itoa(i), note))
		}

		var files []machine.File
		if t.api.ca != nil {
			files = append(files, t.privateFile(caName, t.api.ca))
		}
		if tokens := t.backupServers.tokens; len(tokens) > 0 {
			files = append(files, t.privateFile(pbsTokensName, tokens.File()))
		}
		if !r.Machine.Exists(t.file(alertsName)) {
			alerts := machine.File{Path: t.file(alertsName), Data: []byte(exampleAlerts), Mode: 0o644}
			alerts.Text = "write examples of own limits and exceptions to " + alerts.Path
			files = append(files, alerts)
		}
		files = slices.Concat(files, t.shared.rootFiles(), t.shared.filesOfPage(t.site()))
		files = append(files, t.site().watchFile(t.watched))
		files = append(files, t.credentialsFile(t.wantFlags), t.dropInFile(t.programSum), t.privateFile(flagsName, t.wantFlags.text()))
		writes, err := r.Machine.PlanFiles(files...)
		if err != nil {
			return nil, err
		}

		isOutdated := r.isTokenPending(t)
		for i, c := range writes {
			isOutdated = isOutdated || c.Path != t.file(alertsName) && c.Path != t.file(secure.PageCA)
			if c.Path == t.file(flagsName) {
				writes[i].Impacts = t.flagImpacts()
			}
		}

		service, err := r.Machine.PlanService(ctx, t.unit(), "restart", isOutdated)
		if r.isInLXC() {
			adviseNesting(service)
		}
		return slices.Concat(changes, writes, service), err
	}}
}

func (r *Run) isInLXC() bool {
	manager, _ := r.Machine.Read("/run/systemd/container") // it only selects an advice
	return strings.TrimSpace(string(manager)) == "lxc"
}

// adviseNesting adds to the errors of some changes of a service their usual cause in a container: without nesting, AppArmor forbids the
// mounts with which systemd isolates a service.
func adviseNesting(changes []engine.Change) {
	for i, c := range changes {
		changes[i].Do = func(ctx context.Context, report operation.Reporter) error {
			if err := c.Do(ctx, report); err != nil {
				return fmt.Errorf("%w\nIn an LXC container, the service needs nesting. If that is off, turn it on under Options > Features "+
					"of the container, and reboot it", err)
			}
			return nil
		}
	}
}

// isTokenPending reports whether the step before this one has yet to write a token.
func (r *Run) isTokenPending(t *target) bool {
	saved, _ := r.readToken(t.instance) // a file without a token is replaced
	if t.wantToken == "" {
		return saved == t.token
	}
	return saved != t.wantToken
}

// flagImpacts returns the lines of the plan that show how the flags change.
func (t *target) flagImpacts() (impacts []engine.Impact) {
	for _, flag := range t.flags.notIn(t.wantFlags) {
		impacts = append(impacts, engine.Impact{Text: "- " + flag})
	}
	for _, flag := range t.wantFlags.notIn(t.flags) {
		impacts = append(impacts, engine.Impact{Text: "+ " + flag})
	}
	if t.token != "" && t.flags.value(flagWebConfig) == "" {
		impacts = append(impacts, engine.Impact{Text: "From now on, the page and the metrics need HTTPS and a login, also for a Prometheus on another machine."})
	}
	return impacts
}
