package ammerge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

// A Choice is what the user has set with flags. A comment in the merged file keeps it for later runs.
type Choice struct {
	Critical []string `json:"critical,omitempty"` // names of receivers; if empty, the user's routes decide
	Warning  []string `json:"warning,omitempty"`
	Bundle   string   `json:"bundle,omitempty"` // the directory; if empty, `quorate` beside the file
}

const choiceNote = "quorate flags: "

type storedChoice struct {
	Version int `json:"version"`
	Choice
}

func (c Choice) note() (string, error) {
	text, err := json.Marshal(storedChoice{Version: 1, Choice: c})
	return choiceNote + string(text), err
}

// completeFrom fills the empty fields from the comment of an earlier run.
func (c *Choice) completeFrom(text []byte) error {
	for i, line := range strings.Split(string(text), "\n") {
		note, found := strings.CutPrefix(strings.TrimSpace(line), "# "+choiceNote)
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
