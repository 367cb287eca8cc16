// Package packaging contains the files that quorate installs: the Debian package, the systemd unit, and the example configurations of
// Prometheus and Alertmanager.
package packaging

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/md5"
	"debug/elf"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/artifact"
	"github.com/quorate/quorate/internal/manual"
)

//go:embed */*.yml compose/compose.yaml
var configurations embed.FS

// The examples by their names in Examples.
const (
	Prometheus   = "prometheus/prometheus.yml"
	Alertmanager = "alertmanager/alertmanager.yml"
)

// Examples returns the example configurations, and compose/compose.yaml, which runs the bundle in containers.
func Examples() fs.FS { return configurations }

//go:embed systemd/quorate.service
var unit string

// Unit returns the systemd unit of the exporter for a program at path.
func Unit(path string) string { return strings.ReplaceAll(unit, PackagedProgram, path) }

// ClusterArguments returns a systemd drop-in that passes arguments to the exporter. They are escaped twice, because systemd unquotes them
// twice: when it reads the setting, and when it puts $CLUSTER_ARGS into the command (systemd.exec(5), Environment=).
func ClusterArguments(args ...string) string {
	inner := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	outer := strings.NewReplacer(`\`, `\\`, `"`, `\"`, `%`, `%%`, "\n", `\n`, "\r", `\r`)
	var words []string
	for _, a := range args {
		if strings.ContainsAny(a, " \t\r\n\"'\\") {
			a = `"` + inner.Replace(a) + `"`
		}
		words = append(words, outer.Replace(a))
	}
	return "[Service]\nEnvironment=\"CLUSTER_ARGS=" + strings.Join(words, " ") + "\"\n"
}

// PackagedProgram is where the Debian package installs the program.
const PackagedProgram = "/usr/bin/quorate"

// FlagsFile has the user's flags for the exporter.
const FlagsFile = "/etc/default/quorate"

// DropInFile has the flags that `quorate setup` gives the exporter.
const DropInFile = "/etc/systemd/system/quorate.service.d/cluster.conf"

// OpenByChoice is a line in DropInFile. It stores the answer --no-secure. Later releases read it, so it must not change.
const OpenByChoice = "# No TLS and no login, as chosen with --no-secure or secure: false.\n"

// LocalOnlySetting is the line with which the first installation of the package limits the exporter to its own machine. postinst writes it
// to the drop-in that `quorate setup` replaces.
const LocalOnlySetting = "Environment=QUORATE_LISTEN_ADDRESS=127.0.0.1:9921\n"

// PackagedCopyright is where the Debian package installs the licences.
const PackagedCopyright = "/usr/share/doc/quorate/copyright"

//go:embed deb default
var debFiles embed.FS

// A Deb has the inputs of the Debian package. All its other files are embedded in this Go package.
type Deb struct {
	Program   []byte // for Linux, and not static
	Copyright []byte // licences of the program and of its modules
	Version   string // as --version prints it
	Revision  string // as --version prints it; optional
}

// debFile is a file of an archive. A directory has the mode 0 and no data.
type debFile struct {
	name string
	mode int64
	data []byte
}

// Build returns the package and its file name. The same content gives the same bytes, so `quorate setup` can build the package from an
// installed program.
func (d Deb) Build() (name string, archive []byte, err error) {
	arch, err := debArch(d.Program)
	if err != nil {
		return "", nil, err
	}

	data, err := d.installedFiles()
	if err != nil {
		return "", nil, err
	}

	controlTar, controlErr := tarGz(d.controlFiles(arch, data))
	dataTar, dataErr := tarGz(append(directories(data), data...))
	archive = arArchive(
		debFile{name: "debian-binary", data: []byte("2.0\n")},
		debFile{name: "control.tar.gz", data: controlTar},
		debFile{name: "data.tar.gz", data: dataTar},
	)
	return debFileName(d.Version, arch), archive, errors.Join(controlErr, dataErr)
}

// installedFiles returns the files that the package puts on a machine.
func (d Deb) installedFiles() ([]debFile, error) {
	data := []debFile{
		{"etc/default/quorate", 0o644, embeddedDebFile("default/quorate")},
		{PackagedProgram[1:], 0o755, d.Program},
		{"usr/lib/systemd/system/quorate.service", 0o644, []byte(unit)},
		{PackagedCopyright[1:], 0o644, d.Copyright},
	}

	completions, err := completionFiles()
	if err != nil {
		return nil, err
	}
	manPages, err := manFiles()
	if err != nil {
		return nil, err
	}
	examples, err := exampleFiles()
	if err != nil {
		return nil, err
	}
	coreAlerts, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		return nil, err
	}
	data = slices.Concat(data, completions, manPages, examples)
	data = append(data, debFile{examplesDir + "/" + alerts.CoreFile, 0o644, coreAlerts})
	data = append(data, debFile{examplesDir + "/" + alerts.CoreInhibitionsFile, 0o644, alerts.CoreInhibitions()})

	pages := manual.Files()
	for _, name := range manual.Names() {
		data = append(data, debFile{"usr/share/doc/quorate/" + name, 0o644, pages[name]})
	}
	return data, nil
}

// controlFiles returns the files for dpkg: the description of the package, its checksums and its scripts.
func (d Deb) controlFiles(arch string, installed []debFile) []debFile {
	var sums strings.Builder
	size := 0
	for _, f := range installed {
		size += len(f.data)
		if strings.HasPrefix(f.name, "usr/") {
			fmt.Fprintf(&sums, "%x  %s\n", md5.Sum(f.data), f.name)
		}
	}
	sizeKiB := size >> 10
	fill := strings.NewReplacer("@VERSION@", d.packageVersion(), "@ARCH@", arch, "@SIZE@", fmt.Sprint(sizeKiB))
	control := fill.Replace(string(embeddedDebFile("deb/control")))

	return []debFile{
		{"conffiles", 0o644, []byte("/etc/default/quorate\n")},
		{"control", 0o644, []byte(control)},
		{"md5sums", 0o644, []byte(sums.String())},
		{"postinst", 0o755, embeddedDebFile("deb/postinst")},
		{"postrm", 0o755, embeddedDebFile("deb/postrm")},
		{"preinst", 0o755, embeddedDebFile("deb/preinst")},
		{"prerm", 0o755, embeddedDebFile("deb/prerm")},
	}
}

func embeddedDebFile(name string) []byte {
	text, _ := debFiles.ReadFile(name) // reading an embedded file cannot fail
	return text
}

// directories returns the directories that contain some files, parents first. dpkg needs each directory before its first file.
func directories(files []debFile) (dirs []debFile) {
	var names []string
	for _, f := range files {
		for dir := path.Dir(f.name); dir != "."; dir = path.Dir(dir) {
			names = append(names, dir+"/")
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		dirs = append(dirs, debFile{name: name})
	}
	return dirs
}

// debFileName returns the file name of the package. The name has no revision, and each ~ of the version becomes a dot. GitHub makes that
// replacement in the file names of a release anyway, so a name with ~ in SHA256SUMS would not match the download.
func debFileName(version, arch string) string {
	return fmt.Sprintf("quorate_%s_%s.deb", strings.ReplaceAll(DebVersion(version), "~", "."), arch)
}

// orderedRevision matches a revision that .ci/revision has printed. It begins with the time of the commit.
var orderedRevision = regexp.MustCompile(`^[0-9]{14}\.[0-9]+\.[0-9a-f]+(-dirty)?$`)

// packageVersion returns the field Version of the package, such as 0.9.0-20260102030405.17.abc1234. The part after the dash is the Debian
// revision, by which apt orders the builds of one version. A revision without a time, such as a plain commit hash, has no order and is
// omitted.
func (d Deb) packageVersion() string {
	if !orderedRevision.MatchString(d.Revision) {
		return DebVersion(d.Version)
	}
	return DebVersion(d.Version) + "-" + strings.ReplaceAll(d.Revision, "-", "+")
}

var prerelease = regexp.MustCompile(`-(alpha|beta|rc)`)

// DebVersion converts a version of the program to a Debian version. A dash would begin the Debian revision, so it becomes "~" before a
// pre-release and "+" elsewhere, which sorts as 1.0.0~rc1 < 1.0.0 < 1.0.0+3+gabc. A version that does not look like a release, such as a
// commit hash, gets the prefix "0~" and sorts before all releases.
func DebVersion(version string) string {
	v := prerelease.ReplaceAllString(strings.TrimPrefix(version, "v"), "~$1")
	v = strings.ReplaceAll(v, "-", "+")
	if v == "" || v[0] < '0' || v[0] > '9' || !strings.Contains(v, ".") {
		v = "0~" + v
	}
	return v
}

// debArch returns Debian's name for the architecture of a program. It returns an error if the program cannot read corosync and Ceph.
func debArch(program []byte) (string, error) {
	file, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return "", fmt.Errorf("the program was not built for Linux: %w", err)
	}
	if !artifact.LoadsLibraries(program) {
		return "", errors.New("the program is a static build, so it cannot read corosync and Ceph: build it without the tag static")
	}
	arch := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}[file.Machine]
	if arch == "" {
		return "", fmt.Errorf("no Proxmox VE runs on %s", file.Machine)
	}
	return arch, nil
}

func tarGz(files []debFile) ([]byte, error) {
	var out bytes.Buffer
	var errs []error
	zipped := gzip.NewWriter(&out)
	archive := tar.NewWriter(zipped)
	for _, f := range files {
		header := tar.Header{
			Name:     "./" + f.name,
			Typeflag: tar.TypeReg,
			Mode:     f.mode,
			Size:     int64(len(f.data)),
			ModTime:  time.Unix(0, 0),
			Uname:    "root",
			Gname:    "root",
			Format:   tar.FormatGNU,
		}
		if strings.HasSuffix(f.name, "/") {
			header.Typeflag = tar.TypeDir
			header.Mode = 0o755
		}
		headerErr := archive.WriteHeader(&header)
		_, dataErr := archive.Write(f.data)
		errs = append(errs, headerErr, dataErr)
	}
	errs = append(errs, archive.Close(), zipped.Close())
	return out.Bytes(), errors.Join(errs...)
}

// arArchive returns an archive of ar(1), the outer format of a Debian package.
func arArchive(files ...debFile) []byte {
	out := []byte("!<arch>\n")
	for _, f := range files {
		// The header has the name, the time, the owner, the group, the mode and the size.
		out = fmt.Appendf(out, "%-16s%-12d%-6d%-6d%-8s%-10d`\n", f.name, 0, 0, 0, "100644", len(f.data))
		out = append(out, f.data...)
		if len(f.data)%2 == 1 { // each header begins at an even offset
			out = append(out, '\n')
		}
	}
	return out
}
