package op

import "github.com/quorate/quorate/internal/artifact"

// ProgramMisfit returns why a program cannot be the exporter of a node, or "" if it can. machine is what `uname -m` prints on the node.
// If it is "", the result holds for all nodes.
func ProgramMisfit(p Program, machine string) string {
	built := p.OS + "/" + p.Arch
	switch {
	case p.Machine() == "":
		return "this quorate was built for " + built + ", and does not run on a node"
	case !p.Cgo:
		return "this quorate is a static build, and can read neither corosync nor Ceph"
	case machine != "" && machine != p.Machine():
		return "the node has the CPU architecture " + machine + ", but this quorate was built for " + built
	}

	if need := artifact.ForeignNeed(p.Data); need != "" {
		return "this quorate needs " + need + ", which not all releases of Proxmox VE have"
	}
	return ""
}

// PackageMisfit returns why a Debian package is not for the CPU architecture of a node, or "". apt judges a package that was packed in
// another way than ours.
func PackageMisfit(deb []byte, machine string) string {
	control, err := artifact.ReadControl(deb)
	runsOn := Program{OS: "linux", Arch: control.Architecture}.Machine()
	if err != nil || runsOn == "" || runsOn == machine {
		return ""
	}
	return "the node has the CPU architecture " + machine + ", but the package is for " + control.Architecture
}

// PackageAdvice is what to do if the program or the package does not fit the nodes.
const PackageAdvice = "build the package with `make deb`, or `make deb ARCH=arm64` for arm64 nodes. " +
	"Name it with --package=FILE, or for `provision` in spec.monitoring.exporter.package"
