package bootwatch

import (
	"encoding/json"
	"errors"
	"os"
	"time"

	"github.com/quorate/quorate/internal/source/boot/bootreason"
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
	f, err := os.OpenFile(w.config.StateFile, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}
