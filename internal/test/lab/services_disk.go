package lab

import (
	"context"
	_ "embed" // services_disk.sh
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/pvesim"
)

//go:embed services_disk.sh
var diskScript string

// Paths on a node.
const (
	installedProgram = "/usr/local/bin/quorate"
	unitDir          = "/etc/systemd/system/"
	pagerDir         = "/etc/quorate-pager"
	stateDir         = "/var/lib/"
)

// ownDirs are the directories that each node of a lab with services has for itself. The others are those of the machine.
func ownDirs() []string {
	return []string{"/etc/quorate", pagerDir, "/etc/systemd", "/etc/prometheus", "/usr/local/bin", "/var/backups"}
}

// diskPath is the place on the machine of a file in ownDirs, or of the state of a service.
func (l *Lab) diskPath(node int, name string) string {
	return filepath.Join(l.NodeDir(node), "disk", path.Clean("/"+name))
}

func (l *Lab) makeOwnDirs(ctx context.Context, node int) error {
	if _, err := l.runInput(ctx, diskScript, node, append([]string{"sh", "-s", l.diskPath(node, "/")}, ownDirs()...)...); err != nil {
		return fmt.Errorf("make the directories for services: %w", err)
	}
	return nil
}

// realPath returns where a file of the simulated node is on the machine, or "" if it exists only in the simulator.
func (l *Lab) realPath(node int, name string) string {
	name = path.Clean(name)
	if name == "/etc/ceph/ceph."+cephClient+".keyring" {
		return filepath.Join(l.NodeDir(node), "ceph-etc", path.Base(name))
	}
	if slices.ContainsFunc(ownDirs(), func(dir string) bool { return strings.HasPrefix(name, dir+"/") }) {
		return l.diskPath(node, name)
	}
	return ""
}

// writeFiles makes the real files of the node equal to the simulated ones.
func (m *serviceManager) writeFiles(files map[string]pvesim.File) error {
	for name := range m.written {
		if _, kept := files[name]; kept {
			continue
		}
		if err := os.Remove(m.l.realPath(m.node, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		delete(m.written, name)
	}
	for name, f := range files {
		to := m.l.realPath(m.node, name)
		if old, known := m.written[name]; to == "" || f.Mode == "link" || known && old == f {
			continue
		}
		mode, err := strconv.ParseUint(f.Mode, 8, 32)
		if err != nil {
			return fmt.Errorf("mode of %s: %w", name, err)
		}
		content, err := m.l.o.Pace.pagerFile(name, []byte(f.Content))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := writeFile(to, content, fs.FileMode(mode)); err != nil {
			return err
		}
		m.written[name] = f
	}
	return nil
}

// pagerFile returns the rules and configurations of a pager at this pace, and any other file as it is.
func (p Pace) pagerFile(name string, text []byte) ([]byte, error) {
	isYAML := path.Ext(name) == ".yml" || path.Ext(name) == ".yaml"
	if p == 0 || p == 1 || !isYAML || !strings.HasPrefix(name, pagerDir+"/") {
		return text, nil
	}
	file, err := p.File(text)
	if err != nil {
		return nil, err
	}
	return yaml.Marshal(file)
}
