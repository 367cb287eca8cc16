package qemu

import (
	"encoding/json"
	"fmt"

	"github.com/digitalocean/go-qemu/qmp/raw"

	"github.com/quorate/quorate/internal/text/measured"
)

// unknown is the value of a field in Migration.RAM whose number could not be read.
const unknown = -1

// UnmarshalJSON reads a reply to query-migrate. An unreadable status is an error. Any other unreadable field only becomes unknown.
func (m *Migration) UnmarshalJSON(text []byte) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}

	*m = Migration{}
	if status, has := fields["status"]; has {
		if json.Unmarshal(status, &m.Status) != nil || m.Status == "" {
			return fmt.Errorf("%.40s is no status", status)
		}
	}
	if reason, has := fields["error-desc"]; has && json.Unmarshal(reason, &m.ErrorDesc) != nil {
		m.ErrorDesc = "the reason is unreadable"
	}

	m.TotalTime = optionalNumber(fields["total-time"])
	m.SetupTime = optionalNumber(fields["setup-time"])
	m.Downtime = optionalNumber(fields["downtime"])
	m.ExpectedDowntime = optionalNumber(fields["expected-downtime"])
	m.CPUThrottlePercentage = optionalNumber(fields["cpu-throttle-percentage"])

	var ram map[string]measured.Number
	if json.Unmarshal(fields["ram"], &ram) == nil && len(ram) > 0 {
		m.RAM = &raw.MigrationStats{
			Total:          int64(ram["total"].Or(unknown)),
			Transferred:    int64(ram["transferred"].Or(unknown)),
			Remaining:      int64(ram["remaining"].Or(unknown)),
			DirtyPagesRate: int64(ram["dirty-pages-rate"].Or(unknown)),
			DirtySyncCount: int64(ram["dirty-sync-count"].Or(unknown)),
			PageSize:       int64(ram["page-size"].Or(unknown)),
			Mbps:           ram["mbps"].Or(unknown),
		}
	}
	return nil
}

// optionalNumber returns nil if a number is missing or unreadable.
func optionalNumber(text json.RawMessage) *int64 {
	var n measured.Number
	if json.Unmarshal(text, &n) != nil || !n.Known() {
		return nil
	}
	return new(int64(n))
}
