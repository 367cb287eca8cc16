package alertpath

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"time"
)

// A Record keeps JSON across restarts of the exporter.
type Record interface {
	Load() []byte
	Save([]byte) error
}

const memoryVersion = 1

// memory is what a Watch needs after a restart, when Prometheus may not answer.
type memory struct {
	Version    int  `json:"version"`
	WasScraped bool `json:"scraped,omitempty"`

	Worked        []Code            `json:"worked,omitempty"`        // the links that were seen without this fault
	Alertmanagers []string          `json:"alertmanagers,omitempty"` // those of Prometheus that have answered this machine
	Cluster       string            `json:"cluster,omitempty"`       // the label of the exporter in Prometheus
	Labels        map[string]string `json:"labels,omitempty"`        // the external labels of Prometheus

	Reported *Fault    `json:"reported,omitempty"`
	SentAt   time.Time `json:"sentAt,omitzero"` // when an address last accepted Reported

	record Record
	saved  []byte
	log    *slog.Logger
}

func loadMemory(record Record, log *slog.Logger) *memory {
	m := &memory{}
	if record != nil && record.Load() != nil {
		if err := json.Unmarshal(record.Load(), m); err != nil || m.Version != memoryVersion {
			log.Warn("cannot read the saved state; Prometheus is watched again after its next scrape", "version", m.Version, "err", err)
			m = &memory{}
		}
	}

	m.Version = memoryVersion
	m.record = record
	m.log = log
	return m
}

// save writes each change.
func (m *memory) save() {
	text, _ := json.Marshal(m) // these types cannot fail to encode
	if m.record == nil || bytes.Equal(text, m.saved) {
		return
	}

	m.saved = text
	if err := m.record.Save(text); err != nil { // the store repeats it, and has its own alert
		m.log.Debug("cannot save the state", "err", err)
	}
}
