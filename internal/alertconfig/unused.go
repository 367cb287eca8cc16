package alertconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/rulegen"
)

// removeUnusedRecords removes the shipped recording rules that nothing reads. A file without rules stays, so that it replaces its
// earlier version wherever that was copied to.
func (c Config) removeUnusedRecords(files, pagerFiles map[string][]byte) error {
	own, err := c.OwnFile()
	if err != nil {
		return err
	}
	otherText := string(own)
	if strings.Contains(otherText, "__name__") { // such a rule of the user can read any record
		return nil
	}

	parsed := map[string]rulegen.File{}
	var rules []alerts.Rule
	for name, text := range files {
		if pagerFiles[name] != nil {
			otherText += string(text)
			continue
		}
		if parsed[name], err = rulegen.ParseFile(text); err != nil {
			return fmt.Errorf("rule file %s: %w", name, err)
		}
		for _, group := range parsed[name].Groups {
			for _, rule := range group.Rules {
				rules = append(rules, rule.Rule)
			}
		}
	}

	unused := rulegen.UnusedRecords(rules, otherText)
	for name, file := range parsed {
		for i, group := range file.Groups {
			file.Groups[i].Rules = slices.DeleteFunc(group.Rules, func(r rulegen.Rule) bool { return unused[r.Record] })
		}
		file.Groups = slices.DeleteFunc(file.Groups, func(g rulegen.Group) bool { return len(g.Rules) == 0 })
		if files[name], err = file.Marshal(Header); err != nil {
			return fmt.Errorf("rule file %s: %w", name, err)
		}
	}
	return nil
}
