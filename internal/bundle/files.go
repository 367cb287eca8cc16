package bundle

import (
	"bytes"
	"cmp"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/packaging"
)

// ScrapeFile is the file of a bundle for scrape_config_files, which Prometheus has since 2.43.
const ScrapeFile = "scrape.yaml"

// ComposePrometheus is the prometheus.yml beside compose.yaml in a bundle that has a ScrapeFile.
const ComposePrometheus = `rule_files: [rules/*.yaml]
scrape_config_files: [` + ScrapeFile + `]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['localhost:9093']
`

// defaultMountPath is the path of the bundle in the shipped files. compose.yaml mounts it there.
const defaultMountPath = "/etc/prometheus/quorate"

// UseContainerPaths adapts the paths of the jobs' CA and password files to the containers. A file in dir, the directory of the bundle, gets
// the path at which the containers see it. The files outside of dir are returned, because they need mounts of their own.
func (c *Content) UseContainerPaths(dir string) (outside []string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	return useContainerPaths(c.Jobs, dir, cmp.Or(c.MountedAt, defaultMountPath)), nil
}

func useContainerPaths(jobs []Job, dir, mountedAt string) (outside []string) {
	move := func(file *string) {
		if name, inside := strings.CutPrefix(*file, dir+"/"); inside {
			*file = path.Join(mountedAt, name)
			return
		}
		isInMount := strings.HasPrefix(*file, path.Clean(mountedAt)+"/")
		if filepath.IsAbs(*file) && !isInMount && !slices.Contains(outside, *file) {
			outside = append(outside, *file)
		}
	}
	for _, job := range jobs {
		if job.TLS != nil {
			move(&job.TLS.CAFile)
		}
		if job.Login != nil {
			move(&job.Login.PasswordFile)
		}
	}
	return outside
}

// exampleConfigs matches prometheus.yml and alertmanager.yml in packaging.Examples.
const exampleConfigs = "*/*.yml"

// A part is a directory of the bundle with the embedded files that match a pattern.
type part struct {
	dir     string
	files   fs.FS
	pattern string
}

// readParts returns the files of parts by their slash-separated paths.
func readParts(parts []part) (map[string][]byte, error) {
	all := map[string][]byte{}
	for _, p := range parts {
		files, err := glob.Read(p.files, p.pattern)
		if err != nil {
			return nil, err
		}
		for name, text := range files {
			all[path.Join(p.dir, name)] = text
		}
	}
	return all, nil
}

// Files returns the files of the bundle by their slash-separated paths, except those that the user may edit. If compose is set, the result
// includes compose.yaml.
func (c Content) Files(compose bool) (map[string][]byte, error) {
	parts := []part{
		{"provisioning/dashboards", provisioning.Files(), "dashboards/*.yaml"},
		{"provisioning/datasources", provisioning.Files(), "datasources/*.yaml"},
		{"examples", packaging.Examples(), exampleConfigs},
	}
	if compose {
		parts = append(parts, part{".", packaging.Examples(), "compose/compose.yaml"})
	}

	files, err := readParts(parts)
	if err != nil {
		return nil, err
	}
	if c.MountedAt != "" {
		for name, text := range files {
			files[name] = bytes.ReplaceAll(text, []byte(defaultMountPath), []byte(path.Clean(c.MountedAt)))
		}
	}

	maps.Copy(files, manual.Files())
	maps.Copy(files, amtemplate.Files())
	for name, text := range c.Rules {
		files["rules/"+name] = text
	}
	for name, text := range c.Dashboards {
		files["dashboards/"+name] = text
	}

	if len(c.Jobs) > 0 {
		files[ScrapeFile], err = marshal("# Written by `quorate bundle write`, from "+SettingsFile+".\n", map[string][]Job{"scrape_configs": c.Jobs})
	}
	return files, err
}
