package bootwatch

import (
	"encoding/json"
	"os"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/atomicfile"
)

// A state is the last boot in which the exporter has run. journald removes old entries, so the reason must be kept.
type state struct {
	Boot string             `json:"boot"`
	At   time.Time          `json:"at"` // a moment in it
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
