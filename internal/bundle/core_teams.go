package bundle

import (
	"errors"
	"io/fs"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

// TeamRules returns the rule file for teams, with the names and labels of a bundle that has the core.
func (s Settings) TeamRules() ([]byte, error) {
	text, readErr := fs.ReadFile(alerts.Teams(), alerts.TeamsFile)
	groups, loadErr := alerts.Load(alerts.Teams())
	if err := errors.Join(readErr, loadErr); err != nil {
		return nil, err
	}
	adapted, err := s.adaptCoreAlert(string(text), groups[0].Rules[0], alertconfig.Config{})
	return []byte(adapted), err
}
