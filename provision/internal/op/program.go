package op

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/packaging"
)

// A Program is the quorate that is copied to the nodes.
type Program struct {
	Path     string
	Host     string // name of the machine on which it runs
	OS, Arch string // names of Go: linux, amd64
	Cgo      bool   // with the libraries of corosync and Ceph
	Data     []byte
}

// Package builds the Debian package from which the program was installed. The program contains all its files, except the licences.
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

// RunningProgram returns the source of the program that runs.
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
		info, ok := debug.ReadBuildInfo()
		cgo := ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"})
		host, _ := os.Hostname() // unknown: the program is not on a node
		return Program{Path: path, Host: host, OS: runtime.GOOS, Arch: runtime.GOARCH, Cgo: cgo, Data: data}, nil
	})
}

// Machine returns the output of `uname -m` on a node that can run the program, or "".
func (p Program) Machine() string {
	switch p.OS + "/" + p.Arch {
	case "linux/amd64":
		return "x86_64"
	case "linux/arm64":
		return "aarch64"
	}
	return ""
}
