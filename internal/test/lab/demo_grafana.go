package lab

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// writeGrafana writes a directory with which Grafana can be started on this machine: the dashboards, and the shipped
// provisioning files with the addresses of the demo.
func writeGrafana(dir string, o DemoOptions, prometheus, alertmanager string) error {
	dashboards := filepath.Join(dir, "dashboards")
	here := strings.NewReplacer(
		"http://localhost:9090", "http://"+prometheus,
		"http://localhost:9093", "http://"+alertmanager,
		"timeInterval: 15s", "timeInterval: "+o.Pace.duration("15s"),
		"/etc/prometheus/quorate/dashboards", dashboards)
	return errors.Join(os.CopyFS(dashboards, o.Dashboards), fs.WalkDir(o.Provisioning, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := fs.ReadFile(o.Provisioning, name)
		return errors.Join(err, writeFile(filepath.Join(dir, "provisioning", name), []byte(here.Replace(string(text))), 0o644))
	}))
}
