package alerts

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"

	"go.yaml.in/yaml/v3"

	fileglob "github.com/quorate/quorate/internal/text/glob"
)

//go:embed rules/*.yaml source/*.yaml
var files embed.FS

// Rules returns the generated rule files, such as quorum.yaml.
func Rules() fs.FS { return folder("rules") }

// Source returns the files from which the Rules are generated. Their format can change in any release.
func Source() fs.FS { return folder("source") }

func folder(name string) fs.FS {
	sub, err := fs.Sub(files, name)
	if err != nil {
		panic(err) // the name is a constant and valid
	}
	return sub
}

// A Group is a group of rules in a rule file.
type Group struct {
	File     string `yaml:"-"` // name of the rule file
	Name     string `yaml:"name"`
	Interval string `yaml:"interval,omitempty"` // if empty, the evaluation_interval of Prometheus applies
	Rules    []Rule `yaml:"rules"`
}

// A Rule is an alert or a recording rule: either Alert or Record is set.
type Rule struct {
	Alert       string            `yaml:"alert,omitempty"`
	Record      string            `yaml:"record,omitempty"`
	Expr        string            `yaml:"expr"`
	For         string            `yaml:"for,omitempty"` // a Prometheus duration
	Labels      map[string]string `yaml:"labels,omitempty"`
	Annotations map[string]string `yaml:"annotations,omitempty"`

	KeepFiringFor string `yaml:"keep_firing_for,omitempty"` // a Prometheus duration
}

// Load reads the groups of all rule files in dir, in the order of the files' names. Its error names the first file that is not a valid
// rule file.
func Load(dir fs.FS) ([]Group, error) {
	names, err := fileglob.Files(dir, "*.yaml")
	if err != nil {
		return nil, err
	}

	var all []Group
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}

		var file struct {
			Groups []Group `yaml:"groups"`
		}
		d := yaml.NewDecoder(bytes.NewReader(text))
		d.KnownFields(true)
		if err := d.Decode(&file); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}

		for _, g := range file.Groups {
			g.File = name
			all = append(all, g)
		}
	}
	return all, nil
}
