package faults

import (
	"encoding/json"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A savedSilence is the report of a silent node in the Memory. The silence continues only while the node has this uptime, or none.
type savedSilence struct {
	Uptime     int64     `json:"uptime,omitempty"` // 0 if none was read
	Since      time.Time `json:"since"`            // shows which silences began together
	HasResumed bool      `json:"resumed,omitempty"`
	WasCommon  bool      `json:"common,omitempty"`

	Daemon pve.ServiceState `json:"daemon,omitempty"`
}

// Memory returns the silent nodes as JSON, for Restore.
func (s *Silences) Memory() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	all := map[string]savedSilence{}
	for node, r := range s.reports {
		if r.isSilent {
			all[node] = savedSilence{Uptime: r.uptime.V, Since: r.changedAt, HasResumed: r.hasResumed, WasCommon: r.wasCommon, Daemon: r.daemon}
		}
	}
	return json.Marshal(all)
}

// Restore continues from a saved Memory.
func (s *Silences) Restore(saved []byte) error {
	var all map[string]savedSilence
	if err := json.Unmarshal(saved, &all); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	// If the clock was set back, all starts move by the same time.
	now := s.now()
	var ahead time.Duration
	for _, silence := range all {
		ahead = max(ahead, silence.Since.Add(silentAfter).Sub(now))
	}

	for node, silence := range all {
		s.reports[node] = &nodeReport{
			uptime:     pve.Int{V: silence.Uptime, Known: silence.Uptime != 0},
			changedAt:  silence.Since.Add(-ahead),
			readAt:     now,
			isSilent:   true,
			hasResumed: silence.HasResumed,
			wasCommon:  silence.WasCommon,
			daemon:     silence.Daemon,
		}
	}
	return nil
}
