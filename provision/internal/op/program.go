package op

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"sync"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/packaging"
)

// A Program is the quorate binary that is copied to the nodes.
type Program struct {
	Path     string
	Host     string // name of the machine on which it runs
	OS, Arch string // as in GOOS and GOARCH: linux, amd64
	Cgo      bool   // it can load the libraries of corosync and Ceph
	Data     []byte
}

// Package rebuilds the Debian package from which the program was installed. The program embeds all files of the package except the
// copyright file, which is read from this machine.
func (p Program) Package() (name string, data []byte, err error) {
	d := packaging.Deb{Program: p.Data, Version: version.Version, Revision: version.Revision}
	d.Copyright, err = os.ReadFile(packaging.PackagedCopyright)
	if errors.Is(err, fs.ErrNotExist) { // dpkg can be configured not to install documentation
		d.Copyright = []byte("Apache-2.0\n")
	} else if err != nil {
		return "", nil, err
	}
	return d.Build()
}

// A ProgramSource returns the program. It reads the file only once.
type ProgramSource func() (Program, error)

// RunningProgram returns a ProgramSource for the binary of this process.
func RunningProgram() ProgramSource {
	return sync.OnceValues(func() (Program, error) {
		path, err := os.Executable()
		if err != nil {
			return Program{}, fmt.Errorf("find the path of this quorate: %w", err)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return Program{}, fmt.Errorf("read the quorate that is copied to the nodes: %w", err)
		}
		host, _ := os.Hostname() // after an error, host is "", and this machine counts as none of the nodes
		return Program{Path: path, Host: host, OS: runtime.GOOS, Arch: runtime.GOARCH, Cgo: clib.Supported, Data: data}, nil
	})
}

// RunsOn reports whether the program runs on a node. Proxmox VE names a node after its host name without the domain.
func (p Program) RunsOn(node string) bool {
	host, _, _ := strings.Cut(p.Host, ".")
	return host == node
}

// Machine returns what `uname -m` prints on a node that can run the program, or "" if no node can run it.
func (p Program) Machine() string {
	switch p.OS + "/" + p.Arch {
	case "linux/amd64":
		return "x86_64"
	case "linux/arm64":
		return "aarch64"
	}
	return ""
}
