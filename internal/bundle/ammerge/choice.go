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
	// Critical and Warning are the names of the receivers for alerts of that severity. Without a name, the user's routes decide. A list
	// with only the empty name "" clears the names that an earlier run has stored.
	Critical []string `json:"critical,omitempty"`
	Warning  []string `json:"warning,omitempty"`
	// Bundle is the directory of the bundle. If it is empty, that is the directory `quorate` beside the file.
	Bundle string `json:"bundle,omitempty"`
	// Core is set if the bundle has the core alerts, which have their own inhibition rules. The bundle stores that choice.
	Core bool `json:"-"`
	// Delivery is nil, unless the merge is for `quorate connect`.
	Delivery *Delivery `json:"-"`
	// Sender has what is known about the user's Prometheus. The merge fills in Quorate's rules.
	Sender Sender `json:"-"`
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

// CompleteFrom fills the empty fields from the comment that an earlier run has left in text, the user's alertmanager.yml.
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

// distinctNames returns the names sorted, without duplicates and without the empty name.
func distinctNames(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
