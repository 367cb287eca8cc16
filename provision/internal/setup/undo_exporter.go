package setup

import (
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// undoExporter returns the step that removes the exporter that quorate has installed.
func undoExporter(e *op.Env) engine.Step {
	ofNodes := planRemoval(e, "exporter", planTimerAndExporterRemoval)
	return engine.Step{
		Name:    "exporter",
		Title:   "remove the exporter from every node",
		Needs:   []string{"pager"},
		Spread:  -1,
		CarryOn: true,
		Plan:    withClusterFiles(e, ofNodes, "the CA and the password of the exporters", secure.SecretsFile, secure.PasswordFile),
	}
}

func planTimerAndExporterRemoval(o *op.Op, node string) ([]engine.Change, error) {
	exporter, removed, err := planExporterRemoval(o, node)
	if err != nil {
		return nil, err
	}
	timer, err := planBackupTimerRemoval(o, node, removed)
	return append(timer, exporter...), err
}

// planExporterRemoval plans to remove the exporter from a node, except for what the user has installed. removed lists the files that the
// changes remove.
func planExporterRemoval(o *op.Op, node string) (changes []engine.Change, removed []string, err error) {
	keyring := o.Want().Monitoring.Cephx.Keyring
	paths := append([]string{unitPath, dropInPath, programPath, exporterTokenPath, keyring, packagePath}, secure.Paths()...)
	paths = append(paths, packageUpload, programUpload) // left by an installation that has failed
	found, err := o.Existing(node, paths...)
	if err != nil {
		return nil, nil, err
	}
	hasPackage, err := o.HasPackage(node, exporterUnit)
	if err != nil {
		return nil, nil, err
	}
	unit, err := o.ReadFile(node, unitPath)
	if err != nil {
		return nil, nil, err
	}
	dropIn, err := o.ReadFile(node, dropInPath)
	if err != nil {
		return nil, nil, err
	}
	this, err := o.Program()
	if err != nil {
		return nil, nil, err
	}

	installedBySetup := slices.Contains(found, packagePath) // only quorate puts the .deb there
	var kept []string
	if hasPackage && !installedBySetup {
		kept = append(kept, exporterTokenPath, keyring) // the package that the user has installed needs them
		if isLocalOnly(dropIn) {
			kept = append(kept, dropInPath) // without it, that package would serve all machines
		}
	}
	// The program stays if the user has copied it, or if it runs this command. quorate installs the program only with a unit or a package,
	// so without these it is the user's copy.
	isUsersCopy := unit == "" && !installedBySetup
	isThisProgram := this.Path == programPath && this.RunsOn(node)
	if isUsersCopy || isThisProgram {
		kept = append(kept, programPath)
	}
	files := slices.DeleteFunc(found, func(f string) bool { return slices.Contains(kept, f) })
	if len(files) == 0 {
		return nil, nil, nil
	}
	if unit != "" && !strings.HasPrefix(unit, fileHeader) {
		text := "the exporter is kept, because " + unitPath + " was not written by quorate"
		return []engine.Change{{Node: node, Path: "exporter", Action: engine.Noop, Text: text}}, nil, nil
	}

	var commands []nodes.Command
	if unit != "" {
		commands = append(commands, nodes.Change("systemctl", "disable", "--now", exporterUnit))
	}
	if hasPackage && installedBySetup {
		commands = append(commands, nodes.PurgePackage(exporterUnit))
		removed = []string{nodes.PackagedProgram}
	}
	if unit != "" && !hasPackage { // a package removes the state when it is purged
		commands = append(commands, nodes.RemoveTree(exporterStateDir))
	}
	commands = append(commands,
		nodes.RemoveFile(files...),
		nodes.RemoveEmptyDirs(installedDirs()...),
		nodes.Change("systemctl", "daemon-reload"),
	)

	text := "the exporter (" + strings.Join(files, ", ") + ")"
	c := o.Remove(node, "exporter", text, func(o *op.Op) error { return o.Run(node, commands...) })
	return []engine.Change{c}, append(removed, files...), nil
}

// installedDirs returns the directories that Quorate creates on a node, each before its parent. They can also contain
// files of the user, such as another drop-in.
func installedDirs() []string {
	return []string{
		path.Dir(dropInPath),
		path.Dir(packageUpload),
		path.Dir(packagePath),
		secure.Dir,
		path.Dir(exporterTokenPath),
		"/var/lib/quorate", // created by operations
	}
}
