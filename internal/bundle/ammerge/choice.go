package ammerge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// A Choice is what the user has set with flags. A comment in the merged file keeps it for later runs.
type Choice struct {
	Critical []string `json:"critical,omitempty"` // names of receivers; if empty, the user's routes decide; "" clears the stored names
	Warning  []string `json:"warning,omitempty"`
	Bundle   string   `json:"bundle,omitempty"` // the directory; if empty, `quorate` beside the file
}

const choiceNotePrefix = "quorate flags: "

type storedChoice struct {
	Version int `json:"version"`
	Choice
}

// note returns the comment that stores the choice, or "" if there is nothing to store.
func (c Choice) note() (string, error) {
	if len(c.Critical)+len(c.Warning) == 0 && c.Bundle == "" {
		return "", nil
	}
	text, err := json.Marshal(storedChoice{Version: 1, Choice: c})
	return choiceNotePrefix + string(text), err
}

// CompleteFrom fills the empty fields from the comment of an earlier run.
func (c *Choice) CompleteFrom(text []byte) error {
	for i, line := range strings.Split(string(text), "\n") {
		note, found := strings.CutPrefix(strings.TrimSpace(line), "# "+choiceNotePrefix)
		if !found {
			continue
		}
		var stored storedChoice
		if json.Unmarshal([]byte(note), &stored) != nil || stored.Version != 1 {
			return fmt.Errorf("line %d: cannot read the flags of the last run: remove this line and give them again", i+1)
		}
		if len(c.Critical) == 0 {
			c.Critical = stored.Critical
		}
		if len(c.Warning) == 0 {
			c.Warning = stored.Warning
		}
		c.Bundle = cmp.Or(c.Bundle, stored.Bundle)
	}
	return nil
}

// distinctNames returns the distinct names of receivers.
func distinctNames(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
