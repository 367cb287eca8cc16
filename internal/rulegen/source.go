package rulegen

import (
	"bytes"
	"fmt"
	"io/fs"
	"time"

	"go.yaml.in/yaml/v3"

	fileglob "github.com/quorate/quorate/internal/text/glob"
)

// A sourceFile is a file of alerts/source. If it has no groups, no rule file is generated from it.
type sourceFile struct {
	name    string
	comment string
	Macros  []macro
	States  []state
	Groups  []sourceGroup
	// OtherAlerts are alerts whose rules are not in alerts/source. Only the texts for their ends are defined here.
	OtherAlerts []sourceRule `yaml:"other_alerts"`
}

// A state is a recording rule that is written in the file of its subject, but is evaluated at the start of a group in another file. It is
// moved there so that the rules of that group read a current value. A series from another group can be up to one interval old.
type state struct {
	Group  string
	Record string
	Expr   string

	comments comments
}

type sourceGroup struct {
	Name     string
	Interval string
	Rules    []sourceRule

	comments comments
}

// A sourceRule is a recording rule or an alert, as written in alerts/source. docs/dev/alerts.md describes its keys.
type sourceRule struct {
	Record string
	Expr   string
	Labels map[string]string

	Alert            string
	Fault            string
	RecordedAs       string `yaml:"recorded_as"`
	Healthy          string
	For              string
	Hold             string
	While            string
	Steady           bool
	ZeroWithoutFault bool `yaml:"zero_without_fault"`
	KeepsValue       bool `yaml:"keeps_value"`
	Threshold        *Threshold
	Severity         string
	About            []string
	Object           []string
	NoProblem        string `yaml:"no_problem"`
	EndsByItself     string `yaml:"ends_by_itself"` // only the tests of package alerts read it
	Short            string
	Title            string
	End              string
	EndIf            string        `yaml:"end_if"`
	EndDelay         time.Duration `yaml:"end_delay"`
	Description      string

	comments comments
}

// readSource returns the files in the order of their names. The states are already inserted into their groups.
func readSource(dir fs.FS) ([]sourceFile, error) {
	names, err := fileglob.Files(dir, "*.yaml")
	if err != nil {
		return nil, err
	}

	var files []sourceFile
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}

		file := sourceFile{name: name}
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(&file); err != nil {
			return nil, fmt.Errorf("alerts/source/%s: %w", name, err)
		}
		if err := file.readComments(text); err != nil {
			return nil, fmt.Errorf("alerts/source/%s: %w", name, err)
		}
		files = append(files, file)
	}

	return files, placeStates(files)
}

func placeStates(files []sourceFile) error {
	byGroup := map[string][]sourceRule{}
	for _, file := range files {
		for _, s := range file.States {
			byGroup[s.Group] = append(byGroup[s.Group], sourceRule{Record: s.Record, Expr: s.Expr, comments: s.comments})
		}
	}

	for _, file := range files {
		for i, group := range file.Groups {
			file.Groups[i].Rules = append(byGroup[group.Name], group.Rules...)
			delete(byGroup, group.Name)
		}
	}

	for group, rules := range byGroup {
		return fmt.Errorf("alerts/source: state %s names the group %q, which no file has", rules[0].Record, group)
	}
	return nil
}

// allRules returns the rules of all groups.
func (f sourceFile) allRules() []sourceRule {
	var all []sourceRule
	for _, group := range f.Groups {
		all = append(all, group.Rules...)
	}
	return all
}
