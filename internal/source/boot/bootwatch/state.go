package bootwatch

import (
	"encoding/json"
	"os"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/atomicfile"
)

// A state is the content of the state file: the last boot in which the exporter has run, and the reason for that boot. The reason is
// saved because journald can remove the entries of the previous boot before the exporter restarts.
type state struct {
	Boot string             `json:"boot"` // the ID of the boot
	At   time.Time          `json:"at"`   // when the file was written, which was during that boot
	Why  bootreason.Summary `json:"why"`
}

// loadState returns the zero state if the file is missing or damaged.
func (w *Watch) loadState() state {
	var s state
	text, err := os.ReadFile(w.config.StateFile)
	if err != nil || json.Unmarshal(text, &s) != nil || !s.Why.Valid() {
		return state{}
	}
	return s
}

func (w *Watch) saveState(s state) error {
	if w.config.StateFile == "" {
		return nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.Write(w.config.StateFile, text, 0o600)
}
