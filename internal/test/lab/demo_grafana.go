package lab

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

// writeGrafana writes a directory with which Grafana can be started on this machine: the dashboards, and the shipped
// provisioning files with the addresses of the demo.
func writeGrafana(dir string, o DemoOptions, prometheus, alertmanager, exporter string) error {
	dashboards := filepath.Join(dir, "dashboards")
	here := strings.NewReplacer(
		"http://localhost:9090", "http://"+prometheus,
		"http://localhost:9093", "http://"+alertmanager,
		"timeInterval: 15s", "timeInterval: "+o.Pace.duration("15s"),
		"/etc/prometheus/quorate/dashboards", dashboards)
	return errors.Join(writeDashboards(dashboards, o.Dashboards, exporter), fs.WalkDir(o.Provisioning, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(o.Provisioning, name)
		return errors.Join(err, writeFile(filepath.Join(dir, "provisioning", name), []byte(here.Replace(string(text))), 0o644))
	}))
}

// writeDashboards writes dashboards that link to the runbooks of an exporter.
func writeDashboards(dir string, files fs.FS, exporter string) error {
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, name)
		return errors.Join(err, writeFile(filepath.Join(dir, name), []byte(manual.Rebase(string(text), "http://"+exporter)), 0o644))
	})
}
