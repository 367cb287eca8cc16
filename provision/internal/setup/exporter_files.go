package setup

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/artifact"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// A nodeFile is the wanted state of a file on every node. If it has neither data nor link, the file must not exist: it is removed if
// quorate has written it.
type nodeFile struct {
	kind, path, mode string
	text, to         string // Text and To of the change in the plan
	data             []byte
	link             string // if set, an existing file with other content is replaced by a symlink to this path
	program          []byte // for a package: the program in it, if that is known
}

// absentFile returns a nodeFile that must not exist.
func absentFile(kind, path string) nodeFile {
	return nodeFile{kind: kind, path: path, to: "none", text: "remove " + path}
}

// exporterFiles returns the program or the Debian package, and the configuration of its service.
func exporterFiles(o *op.Op, access accessChoice, prometheus string) ([]nodeFile, error) {
	e := o.Env
	name, deb, program, err := exporterProgram(o)
	if err != nil {
		return nil, err
	}
	if deb == nil {
		unit := []byte(fileHeader + packaging.Unit(programPath))
		return []nodeFile{
			exporterSettings(e, access, prometheus),
			{kind: "program", path: programPath, mode: "0755", to: "this quorate", data: program, text: "copy this quorate to " + programPath},
			{kind: "unit", path: unitPath, mode: "0644", to: "as in this quorate", data: unit, text: "write the service file " + unitPath},
		}, nil
	}

	// An earlier installation without a package may have left a program in /usr/local/bin and a unit in /etc/systemd. These take precedence
	// over the files of the package, so they must go. The program is replaced by a link, because the units of the pager may use its path.
	// The unit is removed last, because systemd needs a unit to stop the service.
	link := "link to " + packagedPath
	return []nodeFile{
		exporterSettings(e, access, prometheus),
		{kind: "package", path: packagePath, to: name, data: deb, program: program, text: "install " + name},
		{kind: "program", path: programPath, link: packagedPath, to: link, text: "replace " + programPath + " by a " + link},
		absentFile("unit", unitPath),
	}, nil
}

// exporterSettings returns the systemd drop-in with those flags of the exporter that differ from their default values. It exists even
// without flags: the package would otherwise write its own, which limits the exporter to localhost. prometheus is the URL of the user's
// Prometheus, or "".
func exporterSettings(e *op.Env, access accessChoice, prometheus string) nodeFile {
	m := e.Want().Monitoring
	var flags []string
	if m.Exporter.Port != nodes.ExporterPort {
		flags = append(flags, fmt.Sprintf("--web.listen-address=:%d", m.Exporter.Port))
	}
	if m.Cephx.Name != "" && m.Cephx.Name != nodes.ExporterCephUser {
		flags = append(flags, "--ceph.user="+m.Cephx.Name)
	}
	if m.Cephx.Name != "" && m.Cephx.Keyring != nodes.ExporterKeyring {
		flags = append(flags, "--ceph.keyring="+m.Cephx.Keyring)
	}
	if access == accessSecure {
		flags = append(flags, secure.Flag)
	}
	to := "port, user and keyring of the file"
	text := "write the flags of the exporter to " + dropInPath
	if prometheus != "" {
		flags = append(flags, prometheusFlag+"="+prometheus)
		to += ", Prometheus " + prometheus
		text += ", with the Prometheus " + prometheus
	}

	header := fileHeader
	if access == accessOpen {
		header += packaging.OpenByChoice
	}
	return nodeFile{
		kind: "settings", path: dropInPath, mode: "0644", data: []byte(header + packaging.ClusterArguments(flags...)),
		to: to, text: text,
	}
}

// exporterProgram returns what to install on the nodes. deb is a Debian package, and name is its file name. It is the package that the
// cluster file names. If the file names none and installsPackage is true, the package is built from the running program. Otherwise deb
// is nil, and program is copied instead.
func exporterProgram(o *op.Op) (name string, deb, program []byte, err error) {
	e := o.Env
	if file := e.Want().Monitoring.Exporter.Package; file != "" {
		if deb, err = e.Files.Read(file); err != nil {
			return "", nil, nil, fmt.Errorf("spec.monitoring.exporter.package: %w", err)
		}
		if len(deb) == 0 {
			return "", nil, nil, fmt.Errorf("spec.monitoring.exporter.package: %s is empty: download the package again", file)
		}
		return filepath.Base(file), deb, nil, nil
	}

	p, err := e.Program()
	if err != nil {
		return "", nil, nil, err
	}
	asPackage, err := installsPackage(o)
	if err != nil {
		return "", nil, nil, err
	}
	if asPackage {
		if name, deb, err = p.Package(); err != nil {
			return "", nil, nil, fmt.Errorf("build the Debian package from this program: %w", err)
		}
	}
	return name, deb, p.Data, nil
}

// installsPackage reports whether the nodes get a Debian package: the cluster file names one, the running program is from one, or the
// exporter of a node is. A copy in /usr/local/bin would hide that package and each of its upgrades.
func installsPackage(o *op.Op) (bool, error) {
	if o.Want().Monitoring.Exporter.Package != "" {
		return true, nil
	}
	p, err := o.Program()
	if err != nil || p.Path == packagedPath {
		return err == nil, err
	}

	packaged, err := op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		found, err := o.Existing(node, packagedPath, unitPath)
		if !slices.Equal(found, []string{packagedPath}) { // with that unit, the exporter is a copy
			return nil, err
		}
		return []string{node}, nil
	})
	return len(packaged) > 0, err
}

// planExporterFiles plans the files of one node. stop are the commands that stop the exporter before a file is replaced.
func planExporterFiles(o *op.Op, node string, files []nodeFile, stop []nodes.Command) ([]engine.Change, error) {
	var paths []string
	for _, f := range files {
		paths = append(paths, f.path)
		if f.link != "" {
			paths = append(paths, f.link)
		}
	}
	sums, err := o.Sums(node, paths...)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for _, f := range files {
		differs, err := fileDiffers(o, node, f, sums)
		if err != nil {
			return nil, err
		}
		if !differs {
			continue
		}

		isInstalled, err := hasSamePackage(o, node, f, sums)
		if err != nil {
			return nil, err
		}
		if isInstalled { // `setup --undo` removes a package only if the node has this copy
			keep := func(o *op.Op) error { return o.Run(node, nodes.WriteFile(f.path, "0644", f.data)) }
			changes = append(changes, fileChange(o.Env, node, "keep a copy of the installed "+f.to, f.kind+f.path, sums[f.path], f.to, keep))
			continue
		}

		changes = append(changes, fileChange(o.Env, node, f.text, f.kind+f.path, sums[f.path], f.to, func(o *op.Op) error {
			commands, err := prepareFile(o, node, f)
			if err != nil {
				return err
			}
			return o.Run(node, slices.Concat(stop, commands)...)
		}))
	}
	return changes, nil
}

// hasSamePackage returns whether f is a package that is installed on the node. It also compares the program, because two builds can have
// the same version. sums has the checksums of the files on the node, by path.
func hasSamePackage(o *op.Op, node string, f nodeFile, sums map[string]string) (bool, error) {
	if f.program == nil || sums[packagedPath] != op.Sum(f.program) {
		return false, nil
	}

	control, err := artifact.ReadControl(f.data)
	if err != nil {
		return false, fmt.Errorf("read %s: %w", f.to, err)
	}
	installed, err := o.PackageVersion(node, exporterUnit)
	return installed == control.Version, err
}

// fileDiffers returns whether a file must be written or removed. sums has the checksums of the files that exist on the node, by path.
func fileDiffers(o *op.Op, node string, f nodeFile, sums map[string]string) (bool, error) {
	sum := sums[f.path]
	switch {
	case f.link != "": // a link has the sum of its target; a missing file needs no link
		return sum != "" && sum != sums[f.link], nil
	case f.data == nil && sum == "": // the unwanted file does not exist
		return false, nil
	case f.data == nil: // an unwanted file is removed only if quorate has written it
		text, err := o.ReadFile(node, f.path)
		return strings.HasPrefix(text, fileHeader), err
	case f.path == packagePath && sum == op.Sum(f.data): // the .deb is current, but the user may have removed or replaced the package
		installed, err := o.PackageVersion(node, exporterUnit)
		if err != nil {
			return false, err
		}
		version, err := o.Output(node, nodes.DebVersion(packagePath))
		return installed != strings.TrimSpace(version), err
	}
	return sum != op.Sum(f.data), nil
}

// prepareFile returns the commands that put a file in its place or remove it. The program and the package are large, so it first uploads
// them to a temporary path, while the exporter still runs.
func prepareFile(o *op.Op, node string, f nodeFile) ([]nodes.Command, error) {
	switch {
	case f.link != "":
		return []nodes.Command{nodes.Change("ln", "-sf", f.link, f.path)}, nil
	case f.data == nil:
		return []nodes.Command{nodes.RemoveFile(f.path)}, nil
	case f.path == packagePath:
		o.Report.Progress(node, "installing "+f.to)
		if err := o.Run(node, nodes.WriteFile(packageUpload, "0644", f.data)); err != nil {
			return nil, err
		}
		return []nodes.Command{nodes.InstallDeb(packageUpload), nodes.Change("mv", "-f", packageUpload, packagePath)}, nil
	case f.path == programPath:
		o.Report.Progress(node, fmt.Sprintf("copying quorate, %d MiB", len(f.data)>>20))
		if err := o.Run(node, nodes.WriteFile(programUpload, f.mode, f.data)); err != nil {
			return nil, err
		}

		// Try the new program first, so that the old one stays if the new one does not run on this node.
		err := o.Run(node, nodes.Query(programUpload, "--version"))
		if op.CommandFailed(err) {
			err = op.Advise(err, node, "use a quorate that was built on Debian 12, or set spec.monitoring.exporter.package to a .deb file")
		}
		if err != nil {
			return nil, err
		}
		return []nodes.Command{nodes.Change("mv", "-f", programUpload, programPath)}, nil
	}
	return []nodes.Command{nodes.WriteFile(f.path, f.mode, f.data)}, nil
}
